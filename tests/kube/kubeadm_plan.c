/* kubeadm_plan.c - the parts of `up` that surround a run of kubeadm, for the
 * first node of a cluster.yml.
 *
 *	kubeadm_plan host|shared CLUSTER.YML   print kubeadm's configuration
 *	kubeadm_plan drift CLUSTER.YML DIR     compare the manifests in DIR */
#include <stdio.h>
#include <string.h>

#include "cluster/config/validate.h"
#include "cluster/plan/drift.h"
#include "cluster/plan/kubeadm_config.h"
#include "cluster/plan/observed_pod.h"

static int print_drift(const struct desired_container *want, const char *dir,
                       struct err *e)
{
	const struct desired one = { .list = { *want }, .count = 1 };
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&text, 0);
	struct observed runs = OBSERVED_INIT;
	struct drift drift = DRIFT_INIT;
	struct yaml *pod = NULL;
	struct json *j = NULL;
	char path[400];
	int rc;

	(void)snprintf(path, sizeof(path), "%.300s/%s.yaml", dir, want->name);
	rc = yaml_read(&pod, path, e);
	if (rc == 0) {
		observed_pod_put(&o, want->name, yaml_root(pod), true);
		if (json_parse_buf(&j, &text, e) < 0 ||
		    observed_add(&runs, j, ENGINE_KUBEADM, e) < 0 ||
		    drift_compare(&one, &runs, &drift, e) < 0)
			rc = -1;
	}
	for (size_t i = 0; rc == 0 && i < drift.list[0].reasons.count; i++)
		(void)printf("%s: %s\n", want->name,
		             drift.list[0].reasons.list[i]);
	drift_clear(&drift);
	observed_clear(&runs);
	json_free(j);
	yaml_free(pod);
	buf_close(&text);
	return rc;
}

static int run(const struct kubeadm_config *t, const char *dir, struct err *e)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	int rc = 0;

	if (dir == NULL && (rc = kubeadm_config_print(t, &text, e)) == 0)
		(void)fputs(text.data, stdout);
	for (size_t i = 0; dir != NULL && rc == 0 && i < t->d->count; i++)
		if (t->d->list[i].kind == DESIRED_POD)
			rc = print_drift(&t->d->list[i], dir, e);
	buf_close(&text);
	return rc;
}

int main(int argc, char **argv)
{
	struct k8s_release k = K8S_RELEASE_INIT;
	struct desired d = { .count = 0 };
	struct config c = CONFIG_INIT;
	struct kubeadm_config t = { .c = &c, .k = &k, .d = &d };
	struct err e = ERR_INIT;
	int rc;

	if (argc < 3)
		return 2;
	t.shared = strcmp(argv[1], "shared") == 0;
	rc = validate_read(argv[2], &c, &e) < 0 ? -1
	     : k8s_release_open(&k, &c, &e);
	t.node = c.nodes;
	if (rc == 0)
		rc = (t.shared ? desired_shared : desired_node)(&c, &k, 0, &d,
		                                                &e);
	if (rc == 0)
		rc = run(&t, argv[3], &e);
	if (rc < 0)
		(void)fprintf(stderr, "%s\n", ERR_TEXT(&e));
	desired_clear(&d);
	k8s_release_close(&k);
	config_clear(&c);
	return rc < 0;
}
