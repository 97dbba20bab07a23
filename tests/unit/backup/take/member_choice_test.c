/* member_choice_test.c - tests for choosing the source member. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "backup/take/member_choice.h"

static const struct err refused = { .text = "x: connection refused" };
static const struct err refused_briefly = { .text = "x: refused" };
static const struct err no_tls[] = {
	{ .text = "y: no TLS", .hints = "\nhint: write http://y" },
	{ .text = "z: no TLS", .hints = "\nhint: write http://z" },
};

static struct member_choice three[3];

static void reset(void)
{
	static const char *const urls[] = { "a", "b", "c" };

	for (unsigned i = 0; i < 3; i++)
		three[i] = (struct member_choice){
			.endpoint = urls[i], .responded = true, .cluster_id = 7,
			.member_id = i + 1, .leader = 1, .applied_index = 100,
		};
}

static int choose(const struct member_choice_policy *p, size_t *at,
                  struct buf *w, struct err *e)
{
	buf_clear(w);
	return member_choice_choose(three, 3, p, at, w, e);
}

static void takes_the_freshest_follower(void **)
{
	const struct member_choice_policy any = {};
	struct buf w = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;
	size_t at = 9;

	reset();
	assert_int_equal(choose(&any, &at, &w, &e), 0);
	assert_int_equal(at, 1);        /* not the leader, a */
	three[2].applied_index = 101;
	assert_int_equal(choose(&any, &at, &w, &e), 0);
	assert_int_equal(at, 2);
	three[0].applied_index = 102;
	assert_int_equal(choose(&any, &at, &w, &e), 0);
	assert_int_equal(at, 0);        /* a higher index wins */
	three[0].leader = 0;
	three[2].learner = true;
	assert_int_equal(choose(&any, &at, &w, &e), 0);
	assert_int_equal(at, 1);
	assert_string_equal(w.data, "a has no leader\n"
	                            "c is a learner, which may lag behind\n");
	buf_close(&w);
}

static void refuses(const struct member_choice_policy *p, enum err_kind kind,
                    const char *text)
{
	struct buf w = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;
	size_t at = 9;

	assert_int_equal(choose(p, &at, &w, &e), -1);
	assert_int_equal(e.kind, kind);
	assert_string_equal(ERR_TEXT(&e), text);
	assert_int_equal(at, 9);
	buf_close(&w);
}

static void refuses_what_cannot_be_trusted(void **)
{
	struct member_choice_policy p = {};

	reset();
	three[1].corrupt = true;
	refuses(&p, ERR_REFUSED,
	        "the cluster has a CORRUPT alarm (reported by b)\nhint: the "
	        "members have different data; determine which is correct "
	        "before taking snapshots");
	reset();
	three[2].cluster_id = 8;
	refuses(&p, ERR_REFUSED,
	        "a belongs to cluster 7 and c to cluster 8");
	reset();
	p.cluster_id = 9;
	refuses(&p, ERR_REFUSED,
	        "a belongs to cluster 7, but the existing snapshots are from "
	        "cluster 9\nhint: a restore changes the cluster ID; run "
	        "'lifeboat snapshot save --new-cluster' once, or use another "
	        "directory");
	p.cluster_id = 7;
	for (int i = 0; i < 3; i++) {
		three[i].responded = false;
		three[i].why = &refused;
	}
	refuses(&p, ERR_REMOTE, "no member to take a snapshot from: x: "
	        "connection refused; x: connection refused; x: connection "
	        "refused\nhint: if etcd is down, see runbook.md in the "
	        "Lifeboat manual");
	three[1].why = &no_tls[0];
	three[2].why = &no_tls[1];
	refuses(&p, ERR_REMOTE, "no member to take a snapshot from: "
	        "x: connection refused; y: no TLS; z: no TLS\n"
	        "hint: write http://y");
}

static void a_member_without_a_leader_is_taken_on_request(void **)
{
	struct member_choice_policy p = {};
	struct buf w = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;
	size_t at = 9;

	reset();
	for (int i = 0; i < 3; i++) {
		three[i].responded = i == 2;
		three[i].leader = 0;
		three[i].why = &refused_briefly;
	}
	refuses(&p, ERR_REFUSED,
	        "no member to take a snapshot from: x: refused; x: refused; c "
	        "has no leader\nhint: if quorum is permanently lost, 'lifeboat "
	        "snapshot save --without-leader' saves this member's data");
	p.without_leader = true;
	assert_int_equal(choose(&p, &at, &w, &e), 0);
	assert_int_equal(at, 2);
	buf_close(&w);
}

static void warns_of_a_full_cluster(void **)
{
	const struct member_choice_policy any = {};
	struct buf w = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;
	size_t at;

	reset();
	three[0].no_space = true;
	assert_int_equal(choose(&any, &at, &w, &e), 0);
	assert_string_equal(w.data, "the cluster has a NOSPACE alarm and "
	                    "rejects writes\n");
	buf_close(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(takes_the_freshest_follower),
		cmocka_unit_test(refuses_what_cannot_be_trusted),
		cmocka_unit_test(a_member_without_a_leader_is_taken_on_request),
		cmocka_unit_test(warns_of_a_full_cluster),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
