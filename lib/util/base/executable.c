/* executable.c - how the running executable was built. */
#include "util/base/executable.h"

#include <link.h>
#include <nss.h>
#include <sys/auxv.h>

_Bool executable_is_static(void)
{
	/* NOLINTNEXTLINE(performance-no-int-to-ptr) */
	const ElfW(Phdr) *headers = (const void *)getauxval(AT_PHDR);

	for (size_t i = 0; i < getauxval(AT_PHNUM); i++)
		if (headers[i].p_type == PT_INTERP)
			return 0;
	return 1;
}

void executable_restrict_nss(void)
{
	if (!executable_is_static())
		return;
	/* These calls fail only for an unknown database or without memory. */
	(void)__nss_configure_lookup("hosts", "files dns");
	(void)__nss_configure_lookup("passwd", "files");
	(void)__nss_configure_lookup("group", "files");
}
