/* drift_test.c - tests of comparing desired and observed containers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/plan/drift.h"
#include "cluster/plan/redact.h"
#include "util/base/buf.h"

/* Split `text` at spaces. */
static void fill(struct strvec *t, const char *words)
{
	while (*words != '\0') {
		size_t n = strcspn(words, " ");

		strvec_add(t, "%.*s", (int)n, words);
		words += n + (words[n] == ' ');
	}
}

static struct desired_container *want(struct desired *d, const char *name,
                                      const char *args, const char *env)
{
	struct desired_container *c = &d->list[d->count++];

	*c = (struct desired_container){
		.name = name, .image = "i:1", .host_network = true,
		.runs = true,
	};
	fill(&c->args, args);
	fill(&c->env, env);
	return c;
}

static void have(struct observed *r, const char *name, const char *state,
                 const char *args, const char *env)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	buf_printf(&b, "{\"Name\": \"/%s\", \"State\": {\"Status\": \"%s\"}, "
	           "\"Config\": {\"Image\": \"i:1\"}, \"HostConfig\": "
	           "{\"NetworkMode\": \"host\", \"RestartPolicy\": {\"Name\": "
	           "\"always\"}}}", name, state);
	if (observed_read(r, b.data, b.len, &e) < 0)
		fail_msg("%s", e.text);
	fill(&r->list[r->count - 1].args, args);
	fill(&r->list[r->count - 1].env, env);
	buf_close(&b);
}

/* Return lines of "NAME VERDICT: REASON; REASON". Clears both inputs. */
static void expect(struct desired *d, struct observed *r, const char *text)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct drift out = DRIFT_INIT;
	struct err e = ERR_INIT;

	if (drift_compare(d, r, &out, &e) < 0)
		fail_msg("%s", e.text);
	for (size_t i = 0; i < out.count; i++) {
		buf_printf(&b, "%s %s", out.list[i].name,
		           drift_word(out.list[i].verdict));
		for (size_t k = 0; k < out.list[i].reasons.count; k++)
			buf_printf(&b, "%s%s", k > 0 ? "; " : ": ",
			           out.list[i].reasons.list[k]);
		buf_puts(&b, "\n");
	}
	assert_string_equal(b.data == NULL ? "" : b.data, text);
	buf_close(&b);
	drift_clear(&out);
	desired_clear(d);
	observed_clear(r);
}

static void order_and_syntax_are_ignored(void **)
{
	struct desired d = { .count = 0 };
	struct observed r = OBSERVED_INIT;

	(void)want(&d, "kubelet", "run --a=1 --b=2 --c --d=x --d=y", "A=1");
	have(&r, "kubelet", "running", "run --c=true --d=x --b 2 --d=y --a=1",
	     "PATH=/bin A=0 A=1 RKE_AUDITLOG_CONFIG_CHECKSUM=1");
	expect(&d, &r, "kubelet same\n");
}

static void each_difference_is_named(void **)
{
	struct desired d = { .count = 0 };
	struct observed r = OBSERVED_INIT;
	struct desired_container *c;

	(void)want(&d, "kubelet", "--event-qps=5 --list=a,b,d --order=b,a "
	           "--new=1 --cloud=", "CP_HOSTS=1.1.1.1 B=2");
	have(&r, "kubelet", "running", "--event-qps=0 --list=a,b,c "
	     "--order=a,b --old=1 --cloud=aws", "CP_HOSTS=2.2.2.2");
	expect(&d, &r, "kubelet different: --cloud: aws becomes ''; "
	       "--event-qps: 0 becomes 5; --list: loses c; gains d; --new=1 is "
	       "added; --order: the order becomes b,a; --old=1 is removed; "
	       "variable B=2 is added; variable CP_HOSTS: 2.2.2.2 becomes "
	       "1.1.1.1\n");

	(void)want(&d, "kubelet", "--less=a,b --more=a,b,c --one=a,b", "");
	have(&r, "kubelet", "running", "--less=a,b,c --more=a,b --one=a", "");
	expect(&d, &r, "kubelet different: --less: loses c; --more: gains c; "
	       "--one: a becomes a,b\n");

	c = want(&d, "kubelet", "", "");
	(void)snprintf(c->image, sizeof(c->image), "i:2");
	(void)snprintf(c->user, sizeof(c->user), "1:1");
	c->host_network = false;
	c->host_pid = c->privileged = true;
	c->volumes_from = "service-sidekick";
	strvec_add(&c->binds, "/a:/a");
	strvec_add(&c->binds, "/c:/c:rw");
	have(&r, "kubelet", "exited", "", "");
	strvec_add(&r.list[0].binds, "/b:/b");
	strvec_add(&r.list[0].binds, "/c:/c:rw,z");
	r.list[0].restart = "no";
	expect(&d, &r, "kubelet different: image: i:1 becomes i:2; bind /a:/a "
	       "is added; bind /b:/b is removed; user: none becomes 1:1; host "
	       "networking is removed; the host PID namespace is added; "
	       "privileged mode is added; restart policy: no becomes always; "
	       "volumes of service-sidekick are added; it is not running, but "
	       "exited\n");
}

static void another_program_has_other_flags(void **)
{
	struct desired d = { .count = 0 };
	struct observed r = OBSERVED_INIT;

	(void)want(&d, "etcd-rolling-snapshots", "snapshotd run --b=1", "");
	have(&r, "etcd-rolling-snapshots", "running", "/opt/rke-etcd-backup "
	     "save --cacert /ca.pem --s3-secretKey hidden", "");
	expect(&d, &r, "etcd-rolling-snapshots different: program: "
	       "/opt/rke-etcd-backup save becomes snapshotd run\n");
}

static void bootstrap_flags_are_ignored(void **)
{
	static const char was[] = "etcd --initial-cluster=a=1 "
		"--initial-cluster-state=existing --initial-cluster-token=x "
		"--initial-advertise-peer-urls=https://1:2380";
	struct desired d = { .count = 0 };
	struct observed r = OBSERVED_INIT;

	(void)want(&d, "etcd", "etcd --initial-cluster=a=1,b=2 "
	           "--initial-cluster-state=new "
	           "--initial-advertise-peer-urls=https://2:2380", "");
	have(&r, "etcd", "running", was, "");
	expect(&d, &r, "etcd same\n");

	/* This flag applies at every start. */
	(void)want(&d, "etcd", "etcd --initial-election-tick-advance=false "
	           "--initial-advertise-peer-urls=https://2:2380", "");
	have(&r, "etcd", "running", was, "");
	expect(&d, &r, "etcd different: --initial-election-tick-advance=false "
	       "is added; --initial-advertise-peer-urls: https://1:2380 "
	       "becomes https://2:2380\n");
}

static void only_rke_leftovers_are_listed(void **)
{
	struct desired d = { .count = 0 };
	struct observed r = OBSERVED_INIT;

	(void)want(&d, "kubelet", "", "");
	(void)want(&d, "kube-proxy", "", "");
	want(&d, "service-sidekick", "", "")->runs = false;
	have(&r, "kube-proxy", "exited", "", "");
	have(&r, "service-sidekick", "created", "", "");
	have(&r, "k8s_POD_x", "running", "", "");
	have(&r, "old-mine", "running", "", "");
	have(&r, "old-kubelet", "exited", "", "");
	have(&r, "nginx-proxy", "running", "", "");
	have(&r, "cert-deployer", "exited", "", "");
	have(&r, "etcd-restore", "running", "", "");
	expect(&d, &r, "kubelet missing\n"
	       "kube-proxy stopped: it is not running, but exited\n"
	       "service-sidekick same\n"
	       "old-kubelet left: an old container from an interrupted RKE "
	       "update\n"
	       "nginx-proxy left: cluster.yml does not need it on this node\n"
	       "cert-deployer left: a leftover RKE helper\n"
	       "etcd-restore left: a running RKE helper: 'rke' may be in "
	       "progress\n");
}

static void secrets_are_redacted(void **)
{
	static const struct { const char *text, *shown; } t[] = {
		{ "HTTPS_PROXY=http://u:pw@p", "HTTPS_PROXY" },
		{ "TOKEN=/9j4AAQSkZJRg", "TOKEN" },
		{ "GOGC=50", "GOGC=50" }, { "DEBUG=true", "DEBUG=true" },
		{ "F=/etc/f", "F=/etc/f" },
		{ "ETCDCTL_CERT=abcdef", "ETCDCTL_CERT=abcdef" },
		{ "--s3-secretKey=abcdef", "--s3-secretKey" },
		{ "--basic-auth-password=abcdef", "--basic-auth-password" },
		{ "--key-file=/etc/k.pem", "--key-file=/etc/k.pem" },
		{ "--initial-cluster-token=abcdef",
		  "--initial-cluster-token=abcdef" },
		{ "--v=abcdef", "--v=abcdef" }, { "/bin/etcd", "/bin/etcd" },
	};
	struct desired d = { .count = 0 };
	struct observed r = OBSERVED_INIT;

	for (size_t i = 0; i < COUNT(t); i++)
		assert_int_equal(redact_shown(t[i].text),
		                 strlen(t[i].shown));
	(void)want(&d, "etcd", "--x-token=geheim1 --y-token=geheim",
	           "P=geheim");
	have(&r, "etcd", "running", "--x-token=geheim2 --z-token=geheim",
	     "P=geheim2");
	expect(&d, &r, "etcd different: --x-token changes (values that may be "
	       "secret are not shown); --y-token is added; --z-token is "
	       "removed; variable P changes (values that may be secret are not "
	       "shown)\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(order_and_syntax_are_ignored),
		cmocka_unit_test(each_difference_is_named),
		cmocka_unit_test(another_program_has_other_flags),
		cmocka_unit_test(bootstrap_flags_are_ignored),
		cmocka_unit_test(only_rke_leftovers_are_listed),
		cmocka_unit_test(secrets_are_redacted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
