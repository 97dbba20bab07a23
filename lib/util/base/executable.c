/* executable.c - the running executable, and the files installed with it. */
#include "util/base/executable.h"

#include <link.h>
#include <nss.h>
#include <sys/auxv.h>

#include "util/base/version.h"

bool executable_is_static(void)
{
	/* NOLINTNEXTLINE(performance-no-int-to-ptr) */
	const ElfW(Phdr) *headers = (const void *)getauxval(AT_PHDR);

	for (size_t i = 0; i < getauxval(AT_PHNUM); i++)
		if (headers[i].p_type == PT_INTERP)
			return false;
	return true;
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

const char *executable_architecture(void)
{
#if defined(__x86_64__)
	return "amd64";
#elif defined(__aarch64__)
	return "arm64";
#else
	return "";
#endif
}

int executable_find(const char *name, char out[PATH_MAX], struct err *e)
{
	static const char *const dirs[] = { "", "../lib/lifeboat/" };
	char self[PATH_MAX], dir[PATH_MAX + 64], real[PATH_MAX];
	ssize_t n = readlink(EXECUTABLE_SELF, self, sizeof(self) - 1);

	if (n < 0)
		return err_sys(e, "cannot locate the lifeboat executable");
	self[n] = '\0';
	*(strrchr(self, '/') + 1) = '\0';
	for (size_t i = 0; i < COUNT(dirs); i++) {
		(void)snprintf(dir, sizeof(dir), "%s%s", self, dirs[i]);
		/* Resolve links only in the directory. `name` may be a link to
		 * lifeboat, which selects its behaviour by the name that it is
		 * run under. */
		if (realpath(dir, real) != NULL &&
		    snprintf(out, PATH_MAX, "%s/%s", real, name) < PATH_MAX &&
		    access(out, F_OK) == 0)
			return 0;
	}
	return err_set(e, ERR_MISSING, "'%s' is not installed in '%s'", name,
	               self);
}

/* The section headers are at the end, so they reveal a truncated file. */
static bool is_complete(const Elf64_Ehdr *h, unsigned machine, uint64_t size)
{
	return memcmp(h->e_ident, ELFMAG, SELFMAG) == 0 &&
	       h->e_machine == machine && h->e_shoff <= size &&
	       (uint64_t)h->e_shnum * h->e_shentsize <= size - h->e_shoff;
}

int executable_find_for(const char *architecture, char out[PATH_MAX],
                        struct err *e)
{
	bool arm64 = strcmp(architecture, "arm64") == 0;
	Elf64_Ehdr header = {};
	struct stat st;
	char name[80];
	int fd, rc = 0;

	if (!arm64 && strcmp(architecture, "amd64") != 0)
		return err_set(e, ERR_MISSING, "Lifeboat is released only for "
		               "amd64 and arm64");
	(void)snprintf(name, sizeof(name), "lifeboat-%s-linux-%s",
	               LIFEBOAT_VERSION, architecture);
	if (executable_find(name, out, e) < 0)
		return -1;
	fd = open(out, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0 || fstat(fd, &st) < 0 ||
	    read(fd, &header, sizeof(header)) < 0)
		rc = err_sys(e, "cannot read '%s'", out);
	else if (!is_complete(&header, arm64 ? EM_AARCH64 : EM_X86_64,
	                      (uint64_t)st.st_size))
		rc = err_set(e, ERR_CORRUPT, "'%s' is not a complete "
		             "executable for %s", out, architecture);
	if (fd >= 0)
		(void)close(fd);
	return rc;
}
