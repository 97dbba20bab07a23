/* kubelet_flags.c - remove an obsolete flag from kubeadm-flags.env. */
#include "cluster/plan/kubelet_flags.h"

bool kubelet_flags_drop_pause_image(struct buf *text)
{
	char *flag = text->len == 0 ? NULL
	             : strstr(text->data, "--pod-infra-container-image=");
	size_t n;

	if (flag == NULL)
		return false;
	n = strcspn(flag, " \"\n");
	n += flag[n] == ' ';
	text->len -= n;
	(void)memmove(flag, flag + n,
	              text->len - (size_t)(flag - text->data) + 1);
	return true;
}

bool kubelet_flags_rejects_pause_image(const char *version)
{
	const char *at = version == NULL ? NULL : strstr(version, "v1.");

	return at != NULL && strtoul(at + strlen("v1."), NULL, 10) >= 35;
}
