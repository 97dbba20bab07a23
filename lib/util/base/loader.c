/* loader.c - reads the loader's command line, and lists what it has loaded. */
#include "util/base/loader.h"

#include <link.h>
#include <sys/auxv.h>

#include "util/base/executable.h"
#include "util/base/str.h"

enum { WORDS = 6 };

static const char *next(const char *word)
{
	return word + strlen(word) + 1;
}

int loader_find(struct loader *out, struct err *e)
{
	int fd, rc = 0;

	/* The kernel sets AT_BASE if it has mapped the loader itself. */
	if (executable_is_static() || getauxval(AT_BASE) != 0)
		return 0;
	(void)memset(out, 0, sizeof(*out));
	fd = open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC);
	if (fd < 0 || read(fd, out->text, sizeof(out->text) - WORDS) < 0)
		rc = err_sys(e, "cannot read the command line of this process");
	if (fd >= 0)
		(void)close(fd);
	if (rc < 0 || strcmp(next(out->text), LOADER_OPTION) != 0)
		return rc;
	out->path = out->text;
	out->libraries = next(next(out->path));
	out->program = next(out->libraries);
	if (strcmp(out->program, "--argv0") == 0)
		out->program = next(next(out->program));
	return 1;
}

void loader_command(const struct loader *l, const char *const *argv,
                    struct strvec *out)
{
	const char *const words[WORDS] = {
		l->path, LOADER_OPTION, l->libraries, "--argv0", argv[0],
		l->program,
	};

	for (size_t i = 0; i < WORDS; i++)
		strvec_add(out, "%s", words[i]);
	while (*++argv != NULL)
		strvec_add(out, "%s", *argv);
}

struct listing {
	const struct loader *loader;
	struct strvec *paths;
};

static int add_library(struct dl_phdr_info *info, size_t, void *arg)
{
	const struct listing *l = arg;
	const char *path = info->dlpi_name, *slash = strrchr(path, '/');
	char dir[PATH_MAX];

	if (slash == NULL || strvec_has(l->paths, path))
		return 0;
	str_copy_upto(dir, sizeof(dir), path, (size_t)(slash - path));
	if (str_list_has(l->loader->libraries, ":", dir))
		strvec_add(l->paths, "%s", path);
	return 0;
}

void loader_list(const struct loader *l, struct strvec *out)
{
	strvec_add(out, "%s", l->path);
	(void)dl_iterate_phdr(add_library, &(struct listing){ l, out });
}
