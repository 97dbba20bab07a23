/* member_list.c - print the members of an etcd cluster and their health. */
#include "restore/member/member_list.h"

#include "util/base/colour.h"
#include "util/base/doc_hint.h"
#include "util/base/shown.h"
#include "util/cli/cli.h"
#include "util/formats/jsonout.h"

static const char *word_of(const struct etcd_cluster_member *m,
                           const struct member_list_seen *s)
{
	if (s->data == DIVERGENCE_FOREIGN)
		return "foreign";
	if (m->name[0] == '\0')
		return "not started";
	if (m->learner)
		return "learner";
	if (!s->answers)
		return "unreachable";
	if (s->is.leader_id == 0 || s->is.no_leader)
		return "no leader";
	return etcd_maintenance_leads(&s->is) ? "leader" : "follower";
}

#define SHOWN_MEMBER(m) SHOWN_NAME(MEMBER_LABEL((m)->name, (m)->id))

static size_t count_responding(const struct member_list *l)
{
	size_t n = 0;

	for (size_t i = 0; i < l->all->count; i++)
		n += l->seen[i].answers;
	return n;
}

static size_t count_data(const struct member_list *l, enum divergence_data data)
{
	size_t n = 0;

	for (size_t i = 0; i < l->all->count; i++)
		n += l->seen[i].answers && l->seen[i].data == data;
	return n;
}

static enum err_kind outcome_of(const struct member_list *l)
{
	if (l->split->clusters > 1 || count_data(l, DIVERGENCE_DIFFERENT) > 0)
		return ERR_CORRUPT;
	if (count_responding(l) < l->all->count ||
	    !split_brain_has_one_leader(l->split))
		return ERR_REMOTE;
	return ERR_NONE;
}

static void print_row(const struct etcd_cluster_member *m,
                      const struct member_list_seen *s, int width)
{
	bool bad = (!s->answers && !m->learner) ||
	           s->data == DIVERGENCE_FOREIGN ||
	           s->data == DIVERGENCE_DIFFERENT;
	enum colour c = bad ? COLOUR_BAD : COLOUR_NONE;
	char size[UNITS_TEXT] = "", revision[24] = "";

	if (s->answers) {
		units_format_bytes(s->is.db_size, size);
		(void)snprintf(revision, sizeof(revision), "%" PRId64,
		               s->is.revision);
	}
	(void)printf("%-*s  %s%-11s%s  %-8s  %12s  %10s  %-9s ", width,
	             SHOWN_MEMBER(m), colour_begin(c),
	             word_of(m, s), colour_end(c),
	             s->answers ? s->is.version : "", revision, size,
	             s->answers ? divergence_data_word(s->data) : "");
	for (char **url = m->peer_urls; *url != NULL; url++)
		(void)printf(" %s", *url);
	(void)printf("\n");
}

static void print_table(const struct member_list *l)
{
	int width = 6;

	for (size_t i = 0; i < l->all->count; i++) {
		int n = (int)escape_width(SHOWN_MEMBER(&l->all->members[i]));

		width = n > width ? n : width;
	}
	(void)printf("%-*s  %-11s  %-8s  %12s  %10s  %-9s  %s\n", width,
	             "MEMBER", "STATE", "VERSION", "REVISION", "SIZE", "DATA",
	             "PEER URL");
	for (size_t i = 0; i < l->all->count; i++)
		print_row(&l->all->members[i], &l->seen[i], width);
	(void)printf("\n");
}

static void print_differing(const struct member_list *l)
{
	const char *between = "the data differs on ";

	for (size_t i = 0; i < l->all->count; i++)
		if (l->seen[i].data == DIVERGENCE_DIFFERENT) {
			(void)printf("%s%s", between,
			             SHOWN_MEMBER(&l->all->members[i]));
			between = ", ";
		}
	if (count_data(l, DIVERGENCE_SAME) > l->all->count / 2)
		(void)printf("\nnext: stop etcd there, then run 'lifeboat "
		             "member replace NAME' with the same connection "
		             "options\n");
	else
		(void)printf("\nnext: no quorum of members is known to agree; "
		             "choose the data to keep, and restore all members "
		             "from it; see %s\n", SHOWN_RUNBOOK());
}

static void print_replace_hint(const struct member_list *l)
{
	(void)printf("etcd has quorum");
	for (size_t i = 0; i < l->all->count; i++) {
		const struct etcd_cluster_member *m = &l->all->members[i];

		if (l->seen[i].answers)
			continue;
		(void)printf("; to replace %s, run 'lifeboat member replace "
		             "%s' with the same connection options",
		             SHOWN_MEMBER(m),
		             m->name[0] != '\0' ? SHOWN_MEMBER(m) : "NAME");
	}
	(void)printf("\n");
}

static void print_summary(const struct member_list *l)
{
	const size_t responding = count_responding(l);

	(void)printf("%zu of %zu members respond: ", responding, l->all->count);
	if (count_data(l, DIVERGENCE_DIFFERENT) > 0)
		print_differing(l);
	else if (outcome_of(l) == ERR_NONE)
		(void)printf("the cluster is healthy\n");
	else if (responding == l->all->count)
		(void)printf("they do not all follow one leader; if this lasts "
		             "longer than an election, check the network "
		             "between the peer URLs\n");
	else if (l->has_quorum)
		print_replace_hint(l);
	else
		(void)printf("the others could not be reached, so quorum is "
		             "not confirmed; repeat the command, and if etcd "
		             "is down, see %s\n", SHOWN_RUNBOOK());
	if (responding > 1 && count_data(l, DIVERGENCE_UNKNOWN) > 0)
		(void)printf("  unknown data: no hashes could be compared, "
		             "only revisions; a large database is not hashed "
		             "on request, as that blocks clients\n");
}

static int print_text(const struct member_list *l, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);

	print_table(l);
	if (l->split->clusters > 1) {
		split_brain_text(l->split, &text);
		if (cli_print(&text, e) < 0)
			return -1;
	} else {
		print_summary(l);
	}
	for (size_t i = 0; i < l->all->count; i++)
		if (l->seen[i].why[0] != '\0' &&
		    l->seen[i].data != DIVERGENCE_FOREIGN)
			(void)printf("  %s: %s\n",
			             SHOWN_MEMBER(&l->all->members[i]),
			             l->seen[i].why);
	return 0;
}

static int print_json(const struct member_list *l, struct err *e)
{
	const struct etcd_cluster *all = l->all;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 1);

	jsonout_object(&o, NULL);
	jsonout_hex(&o, "clusterId", all->cluster_id);
	jsonout_bool(&o, "quorum", l->has_quorum);
	jsonout_bool(&o, "majority", l->has_quorum);
	jsonout_bool(&o, "splitBrain", l->split->clusters > 1);
	split_brain_json(l->split, &o);
	jsonout_list(&o, "members");
	for (size_t i = 0; i < all->count; i++) {
		const struct etcd_cluster_member *m = &all->members[i];
		const struct member_list_seen *s = &l->seen[i];

		jsonout_object(&o, NULL);
		jsonout_str(&o, "name", m->name);
		jsonout_hex(&o, "id", m->id);
		jsonout_list(&o, "peerUrls");
		for (char **url = m->peer_urls; *url != NULL; url++)
			jsonout_str(&o, NULL, *url);
		jsonout_end(&o);
		jsonout_str(&o, "state", word_of(m, s));
		jsonout_bool(&o, "reachable", s->answers);
		jsonout_bool(&o, "answers", s->answers);
		jsonout_str(&o, "data", divergence_data_word(s->data));
		if (s->answers) {
			jsonout_str(&o, "version", s->is.version);
			jsonout_i64(&o, "revision", s->is.revision);
			jsonout_u64(&o, "bytes", s->is.db_size);
		}
		jsonout_str_if_set(&o, "error", s->why);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	jsonout_end(&o);
	return cli_print(&text, e);
}

int member_list_print(const struct member_list *l, bool json, struct err *e)
{
	if ((json ? print_json(l, e) : print_text(l, e)) < 0)
		return -1;
	return err_exit_code(outcome_of(l));
}
