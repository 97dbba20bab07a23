/* advice_node.c - the steps that repair a node's files and components. */
#include "db/distro/distro.h"
#include "restore/doctor/advice.h"

static void advise_files(struct diagnosis *d, const char *condition)
{
	(void)advice_step_add(d, "restore-files", "%srestore the files of the "
	                      "control plane nodes (workers have no backups); "
	                      "etcd's data is not changed", condition);
	advice_ssh_lifeboat(d, "restore files", NULL, ADVICE_BACKUPS);
}

static const struct diagnosis_member *member_on(const struct diagnosis *d,
                                                const struct diagnosis_node *n)
{
	return n != NULL ? n->member : d->members;
}

/* `restore files` needs etcd's data, and the other commands need either all
 * files or an empty host. */
void advice_node_files(struct diagnosis *d)
{
	for (size_t i = 0; i < d->member_count; i++) {
		const struct diagnosis_member *m = &d->members[i];

		if (m->responds || !diagnosis_has(d, m, CAUSE_NO_DATA) ||
		    diagnosis_find_on(d, m->node, CAUSE_FILES) == NULL)
			continue;
		if (d->step_count == 0)
			(void)advice_step_add(d, "reset-node", "if etcd's data "
			                      "is lost too, move the remaining "
			                      "files aside, and run 'lifeboat "
			                      "doctor' again");
		advice_ssh_on(d, m->node, "mv -T --backup=numbered "
		              "/etc/kubernetes /etc/kubernetes.old");
	}
	advise_files(d, d->step_count == 0 ? "" : "if the data is in another "
	             "directory, or once its disk is mounted, ");
}

/* A change may be months old.  It does not explain why a working member lacks
 * quorum, and a rollback is not worth its lost writes while the API works. */
static bool explains(const struct diagnosis *d,
                     const struct diagnosis_finding *f)
{
	const struct diagnosis_member *m = member_on(d, f->node);

	if (!diagnosis_has_quorum(d) && (m == NULL || m->responds))
		return false;
	return diagnosis_find_on(d, f->node, CAUSE_API) != NULL ||
	       (f->cause == CAUSE_CHANGED &&
	        diagnosis_find_on(d, f->node, CAUSE_COMPONENT) != NULL);
}

const struct diagnosis_finding *advice_node_change(const struct diagnosis *d)
{
	const struct diagnosis_finding *found = NULL;

	if (diagnosis_worst(d, NULL) == DIAGNOSIS_DAMAGE ||
	    diagnosis_find(d, CAUSE_NOSPACE) != NULL ||
	    diagnosis_find(d, CAUSE_SERVICE) != NULL ||
	    diagnosis_find(d, CAUSE_HIDDEN) != NULL)
		return NULL;
	for (size_t i = 0; i < d->finding_count; i++) {
		const struct diagnosis_finding *f = &d->findings[i];

		if (f->cause == CAUSE_UPGRADED && explains(d, f))
			return f;
		if (f->cause == CAUSE_CHANGED && explains(d, f))
			found = f;
	}
	return found;
}

void advice_node_undo(struct diagnosis *d, const struct diagnosis_finding *f)
{
	if (f->cause == CAUSE_CHANGED) {
		advise_files(d, "");
		return;
	}
	(void)advice_step_add(d, "roll-back", "if the upgrade cannot be "
	                      "completed, roll it back; this discards all "
	                      "writes since that backup");
	/* The snapshot is on that host, but may not have been uploaded. */
	advice_ssh_lifeboat(d, "restore cluster --with-files", f->subject,
	                    ADVICE_KEY | ADVICE_LOST);
}

/* The kubelet would also start an etcd that must stay stopped. */
static bool may_start(const struct diagnosis *d, const struct diagnosis_node *n)
{
	const struct diagnosis_member *m = member_on(d, n);

	return m == NULL ||
	       (!m->removed && diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE);
}

bool advice_node_start(struct diagnosis *d, const char *condition)
{
	const size_t before = d->step_count;
	char line[DIAGNOSIS_TEXT];

	for (size_t i = 0; i < d->finding_count; i++) {
		const struct diagnosis_finding *f = &d->findings[i];

		if (f->cause != CAUSE_SERVICE || !may_start(d, f->node))
			continue;
		if (d->step_count == before)
			(void)advice_step_add(d, "start-service", "%sstart the "
			                      "stopped services", condition);
		(void)snprintf(line, sizeof(line), "systemctl restart %s",
		               f->subject);
		advice_ssh_on(d, f->node, line);
	}
	return d->step_count > before;
}

bool advice_node(struct diagnosis *d)
{
	if (advice_node_start(d, ""))
		return true;
	if (diagnosis_find(d, CAUSE_HIDDEN) != NULL) {
		(void)advice_step_add(d, "start-service", "if a Lifeboat "
		                      "command was interrupted, repeat it; "
		                      "otherwise remove '" DISTRO_STOPPED "' "
		                      "from the names in " DISTRO_MANIFESTS);
	} else if (diagnosis_find(d, CAUSE_COMPONENT) != NULL ||
	           diagnosis_find(d, CAUSE_API) != NULL ||
	           diagnosis_find(d, CAUSE_CANNOT_START) != NULL) {
		(void)advice_step_add(d, "check-again", "correct the error "
		                      "above, and run 'lifeboat doctor' again; "
		                      "the kubelet restarts a failed pod "
		                      "within five minutes");
		advise_files(d, "if an edit has caused it, ");
	} else if (diagnosis_find(d, CAUSE_ENDPOINT) != NULL) {
		(void)advice_step_add(d, "check-network", "check the load "
		                      "balancer, virtual address or DNS name "
		                      "of that endpoint");
	}
	return d->step_count > 0;
}
