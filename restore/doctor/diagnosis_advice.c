/* diagnosis_advice.c - chooses the next steps for the most urgent finding. */
#include "restore/doctor/advice.h"

/* A member that has restarted empty next to a quorum is only replaced. */
static bool has_lost_data(const struct diagnosis *d)
{
	const struct diagnosis_finding *f = diagnosis_find(d, CAUSE_DATA_LOST);

	return f != NULL && (f->node == NULL || f->node->member == NULL ||
	                     f->node->member->data != DIVERGENCE_FOREIGN);
}

/* A fault of a host without etcd must not delay the repair of etcd. */
static const struct diagnosis_finding *find_urgent(const struct diagnosis *d,
                                                   enum diagnosis_cause cause)
{
	for (size_t i = 0; i < d->finding_count; i++) {
		const struct diagnosis_finding *f = &d->findings[i];

		if (f->cause == cause && (f->node == NULL || f->node->member))
			return f;
	}
	if (diagnosis_worst(d, NULL) == DIAGNOSIS_DAMAGE ||
	    (d->voters > 0 && !diagnosis_has_quorum(d)))
		return NULL;
	return diagnosis_find(d, cause);
}

static void advise_urgent(struct diagnosis *d)
{
	const struct diagnosis_finding *full = diagnosis_find(d,
	                                                      CAUSE_DISK_FULL);
	const struct diagnosis_finding *diverged =
		diagnosis_find(d, CAUSE_DIVERGED);

	if (diagnosis_find(d, CAUSE_CLOCK) != NULL)
		advice_host_clock(d);
	else if (diagnosis_find(d, CAUSE_CA_EXPIRED) != NULL)
		advice_host_ca(d);
	else if (find_urgent(d, CAUSE_FILES) != NULL && full == NULL)
		advice_node_files(d);
	else if (find_urgent(d, CAUSE_CERTIFICATE) != NULL &&
	         diagnosis_find(d, CAUSE_ADDRESS) == NULL)
		advice_host_certificates(d, find_urgent(d, CAUSE_CERTIFICATE));
	else if (d->split_undecided || d->rescue_refused)
		advice_restore_choose(d);
	else if (diagnosis_find(d, CAUSE_ADDRESS) != NULL)
		advice_host_address(d);
	else if (full != NULL)
		advice_host_space(d, full->member);
	else if (diverged != NULL && diverged->member == NULL)
		advice_restore_compare(d);
	else if (has_lost_data(d))
		advice_restore_timeline(d);
	else if (advice_node_change(d) != NULL)
		advice_node_undo(d, advice_node_change(d));
	else if (d->member_count == 0)
		advice_ssh_rebuild(d);
	else if (diagnosis_has_quorum(d))
		advice_quorum(d);
	else
		advice_outage(d);
}

/* Commands without --ssh need the files and the network of an etcd host. */
static void run_on_host(struct diagnosis *d, struct diagnosis_step *step)
{
	AUTO(buf_close) struct buf line = step->command;

	step->command = (struct buf){ .max = line.max, .failed = line.failed };
	if (line.len > 0)
		advice_ssh_line(&step->command, d->witness, line.data);
}

void diagnosis_advice(struct diagnosis *d)
{
	const struct diagnosis_finding *due = diagnosis_find(d, CAUSE_REJECTED);

	if (due == NULL)
		due = diagnosis_find(d, CAUSE_EXPIRING);
	advise_urgent(d);
	if (d->step_count == 0 && !advice_node(d) && due != NULL)
		advice_host_certificates(d, due);
	for (size_t i = 0; d->nodes != NULL && i < d->step_count; i++)
		if (!d->steps[i].runs_here)
			run_on_host(d, &d->steps[i]);
	if (d->step_count == 0 && (diagnosis_find(d, CAUSE_UNCHECKED) != NULL ||
	                           diagnosis_find(d, CAUSE_HOST) != NULL))
		(void)advice_step_add(d, "check-again", "fix what prevented "
		                      "the check, and run 'lifeboat doctor' "
		                      "again");
	if (d->step_count == 0 && diagnosis_find(d, CAUSE_EMPTY) != NULL)
		(void)advice_step_add(d, "check-again", "if the empty host is "
		                      "a worker, use 'kubeadm join'; to make "
		                      "it a control plane node, run 'lifeboat "
		                      "member replace HOST --ssh ALL_HOSTS'");
}
