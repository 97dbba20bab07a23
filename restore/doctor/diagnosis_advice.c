/* diagnosis_advice.c - chooses the next steps for the most urgent finding. */
#include "restore/doctor/advice.h"

void diagnosis_advice(struct diagnosis *d)
{
	const struct diagnosis_finding *full = diagnosis_find(d,
	                                                      CAUSE_DISK_FULL);
	const struct diagnosis_finding *diverged =
		diagnosis_find(d, CAUSE_DIVERGED);

	if (diagnosis_find(d, CAUSE_CLOCK) != NULL)
		advice_host_clock(d);
	else if (diagnosis_find(d, CAUSE_CA_EXPIRED) != NULL)
		advice_host_ca(d);
	else if (diagnosis_find(d, CAUSE_CERTIFICATE) != NULL)
		advice_host_certificates(d);
	else if (d->split_undecided || d->rescue_refused)
		advice_restore_choose(d);
	else if (diagnosis_find(d, CAUSE_ADDRESS) != NULL)
		advice_host_address(d);
	else if (full != NULL)
		advice_host_space(d, full->member);
	else if (diverged != NULL && diverged->member == NULL)
		advice_restore_compare(d);
	else if (diagnosis_find(d, CAUSE_DATA_LOST) != NULL)
		advice_restore_timeline(d);
	else if (diagnosis_has_quorum(d))
		advice_quorum(d);
	else
		advice_outage(d);
	if (d->step_count == 0 && diagnosis_find(d, CAUSE_UNCHECKED) != NULL)
		(void)advice_step_add(d, "check-again", "fix what prevented "
		                      "the check, and run 'lifeboat doctor' "
		                      "again");
}
