/* etcd_errors.c - classifies etcd's error messages. */
#include "db/etcd/etcd_errors.h"

static const struct {
	const char *words, *hint;
	enum err_kind kind;
} faults[] = {
	[ETCD_ERRORS_NONE] = { "", "", ERR_NONE },
#define X(name, words, kind, hint) [ETCD_FAULT_##name] = { words, hint, kind },
	ETCD_FAULTS(X)
#undef X
};

enum etcd_errors etcd_errors_of(const char *message)
{
	for (size_t i = 1; i < COUNT(faults); i++)
		if (strstr(message, faults[i].words) != NULL)
			return (enum etcd_errors)i;
	return ETCD_ERRORS_NONE;
}

void etcd_errors_refine(enum etcd_errors fault, struct err *e)
{
	if (fault == ETCD_ERRORS_NONE)
		return;
	(void)err_reclassify(e, faults[fault].kind);
	if (fault == ETCD_FAULT_BAD_TOKEN || fault == ETCD_FAULT_NO_USER ||
	    fault == ETCD_FAULT_BAD_LOGIN || fault == ETCD_FAULT_DENIED)
		e->cause = ERR_CAUSE_DENIED;
	else if (fault == ETCD_FAULT_NO_SPACE)
		e->cause = ERR_CAUSE_FULL;
	if (faults[fault].hint[0] != '\0')
		(void)err_hint(e, "%s", faults[fault].hint);
}
