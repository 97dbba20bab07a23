/* agent_bundle.c - builds the image that delivers Lifeboat to a host. */
#include "cluster/hosts/agent_bundle.h"

#include "db/mvcc/fingerprint.h"
#include "util/base/digest.h"
#include "util/base/executable.h"
#include "util/base/proc.h"
#include "util/base/str.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/net/ca_bundle.h"
#include "util/pack/tarball.h"

#define LIBC "libc.so.6"
#define PLUGINS "/usr/lib/cni"
#define OR_NO_NETWORK \
	"or set network.plugin to none and deploy your own pod network"

enum { PIECE = 1 << 16 };

/* ---- the files ---- */

static void add_file(struct agent_bundle *o, const char *from, const char *name)
{
	strvec_add(&o->paths, "%s", from);
	strvec_add(&o->names, "%s", name);
}

/* Add the files in the output of ldd: "NAME => PATH (0x7f...)", or only NAME.
 * The loader has an absolute name.  The image has no ld.so.cache, so the
 * libraries go into the C library's directory, which the loader knows. */
static int add_libraries(struct agent_bundle *o, char *output, struct err *e)
{
	const char *libc = strstr(output, "\t" LIBC " => ");
	char *line, dir[1001], name[1001], path[1001];

	if (libc == NULL || sscanf(libc, " %*s => /%1000s", dir) != 1 ||
	    !str_has_suffix(dir, LIBC))
		return err_set(e, ERR_SYS, "ldd does not find " LIBC);
	dir[strlen(dir) - strlen(LIBC)] = '\0';
	while ((line = strsep(&output, "\n")) != NULL) {
		int words = sscanf(line, "%1000s => %1000s", name, path);
		const char *from = words == 2 ? path : name;

		if (line[0] != '\t' || words < 1 || from[0] != '/' ||
		    strvec_has(&o->paths, from))
			continue;
		strvec_add(&o->paths, "%s", from);
		if (name[0] == '/')
			strvec_add(&o->names, "%s", name + 1);
		else
			strvec_add(&o->names, "%s%s", dir, name);
	}
	return 0;
}

/* Add the shared libraries that ldd reports for the programs. */
static int add_dependencies(struct agent_bundle *o, struct err *e)
{
	AUTO(buf_close) struct buf output = BUF_INIT(BUF_MAX_TEXT);
	AUTO(strvec_clear) struct strvec argv = STRVEC_INIT;
	AUTO(proc_stop) struct proc p = PROC_INIT;

	strvec_add(&argv, "ldd");
	strvec_add_all(&argv, &o->paths);
	if (strvec_check(&argv, e) < 0 ||
	    proc_start(&p, (const char *const *)argv.list, e) < 0 ||
	    proc_wait(&p, "ldd", WAIT_PROGRAM, e) < 0)
		return -1;
	if (p.status != 0)
		return err_set(e, ERR_SYS, "ldd cannot list the libraries that "
		               "Lifeboat needs");
	proc_output(&p, &output);
	return add_libraries(o, output.data, e);
}

static int add_programs(struct agent_bundle *o, const char *const *programs,
                        struct err *e)
{
	char path[PATH_MAX], name[80];

	for (; *programs != NULL; programs++) {
		if (executable_find(*programs, path, e) < 0)
			return err_hint(e, "this copy of Lifeboat cannot act "
			                "on other hosts; use the package, "
			                "'make install' or the static "
			                "executable");
		(void)snprintf(name, sizeof(name), "usr/bin/%s", *programs);
		add_file(o, path, name);
	}
	return add_dependencies(o, e);
}

/* Find the directory of the CNI plugins for `foreign`, or for this machine if
 * that is NULL. */
static int find_plugins(const char *foreign, char out[PATH_MAX], struct err *e)
{
	char name[80], bridge[PATH_MAX];

	if (foreign == NULL) {
		(void)snprintf(out, PATH_MAX, PLUGINS);
		if (access(PLUGINS "/bridge", R_OK) == 0)
			return 0;
		(void)err_set(e, ERR_MISSING, "the CNI plugins are not "
		              "installed on this machine");
		return err_hint(e, "run 'apt install "
		                "containernetworking-plugins', " OR_NO_NETWORK);
	}
	(void)snprintf(name, sizeof(name), "cni-linux-%s/bridge", foreign);
	if (executable_find(name, bridge, e) < 0) {
		(void)err_wrap(e, "cannot find the CNI plugins for %s",
		               foreign);
		return err_hint(e, "unpack them into that directory, "
		                OR_NO_NETWORK);
	}
	*strrchr(bridge, '/') = '\0';
	(void)snprintf(out, PATH_MAX, "%s", bridge);
	return 0;
}

int agent_bundle_check_network(const char *architecture, struct err *e)
{
	char dir[PATH_MAX];

	return find_plugins(agent_bundle_foreign(architecture), dir, e);
}

static void add_plugins(struct agent_bundle *o, const char *foreign)
{
	static const char *const plugins[] = {
		"bridge", "host-local", "loopback", "portmap",
	};
	struct err ignored = ERR_INIT;
	char dir[PATH_MAX];

	/* Missing CNI plugins are not an error here. A cluster that needs them
	 * calls agent_bundle_check_network(). */
	if (find_plugins(foreign, dir, &ignored) < 0)
		return;
	for (size_t i = 0; i < COUNT(plugins); i++) {
		strvec_add(&o->paths, "%s/%s", dir, plugins[i]);
		strvec_add(&o->names, "cni/opt/cni/bin/%s", plugins[i]);
	}
}

/* Add the system's CA bundle, for verifying S3 services. */
static void add_cas(struct agent_bundle *o)
{
	for (const char *const *path = ca_bundle_paths; *path != NULL; path++)
		if (access(*path, R_OK) == 0)
			add_file(o, *path, *path + 1);
}

/* ---- the digest ---- */

/* Every command computes the digest, so each block is first reduced with a
 * fast, non-cryptographic hash.  This is safe because the digest only
 * identifies a local build, and does not protect against tampering. */
static int digest_file(struct digest *d, const char *path, struct err *e)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	char piece[PIECE];
	ssize_t n = -1;

	for (uint64_t at = 0;
	     fd >= 0 && (n = file_read_at(fd, piece, PIECE, at)) > 0;
	     at += (uint64_t)n) {
		const uint64_t hash = fingerprint_of(0, piece, (size_t)n);

		digest_update(d, &hash, sizeof(hash));
	}
	return n < 0 ? err_sys(e, "cannot read '%s'", path) : 0;
}

static int digest_files(struct agent_bundle *o, struct err *e)
{
	AUTO(digest_clear) struct digest d = DIGEST_INIT;

	if (strvec_check(&o->paths, e) < 0 || strvec_check(&o->names, e) < 0 ||
	    digest_init(&d, e) < 0)
		return -1;
	for (size_t i = 0; i < o->paths.count; i++) {
		const char *name = o->names.list[i];

		digest_update(&d, name, strlen(name) + 1);
		if (digest_file(&d, o->paths.list[i], e) < 0)
			return -1;
	}
	return digest_final_hex(&d, o->digest, e);
}

/* ---- the bundles ---- */

/* `single` is a static executable, or NULL for the local dynamic programs. */
static int collect(struct agent_bundle *o, const char *single,
                   const char *foreign, struct err *e)
{
	static const char *const programs[] = {
		"lifeboat-onhost", "lifeboat", NULL,
	};
	static const char *const links[] = {
		"lifeboat-onhost", "lifeboat-snapshotd", "lifeboat-restore",
		NULL,
	};

	o->links = single != NULL ? links : links + 1;
	if (single != NULL)
		add_file(o, single, "usr/bin/lifeboat");
	else if (add_programs(o, programs, e) < 0)
		return -1;
	add_plugins(o, foreign);
	add_cas(o);
	/* Directories for temporary files; see tar_from_files.h. */
	add_file(o, "/dev/null", "tmp/");
	add_file(o, "/dev/null", "var/tmp/");
	return digest_files(o, e);
}

static int collect_probe(struct agent_bundle *o, const char *single,
                         struct err *e)
{
	static const char *const programs[] = { "lifeboat-probe", NULL };

	o->name = DESIRED_PROBE_IMAGE;
	if (single != NULL)
		add_file(o, single, "usr/bin/lifeboat-probe");
	else if (add_programs(o, programs, e) < 0)
		return -1;
	return digest_files(o, e);
}

static const char *self_if_static(void)
{
	return executable_is_static() ? EXECUTABLE_SELF : NULL;
}

int agent_bundle_find(struct agent_bundle *o, struct err *e)
{
	return collect(o, self_if_static(), NULL, e);
}

int agent_bundle_find_probe(struct agent_bundle *o, struct err *e)
{
	return collect_probe(o, self_if_static(), e);
}

const char *agent_bundle_foreign(const char *architecture)
{
	const char *local = executable_architecture();

	if (strcmp(architecture, "x86_64") == 0)
		architecture = "amd64";
	else if (strcmp(architecture, "aarch64") == 0)
		architecture = "arm64";
	if (local[0] == '\0' || architecture[0] == '\0' ||
	    strcmp(architecture, local) == 0)
		return NULL;
	return architecture;
}

int agent_bundle_find_foreign(struct agent_bundle *o,
                              const struct agent_bundle *local,
                              const char *foreign, struct err *e)
{
	struct err why = ERR_INIT;
	char single[PATH_MAX];

	if (executable_find_for(foreign, single, &why) < 0) {
		(void)err_from(e, ERR_REFUSED, &why,
		               "the host's CPU architecture is "
	               "%s, but the local Lifeboat binaries, which must run "
	               "there, are built for %s", foreign,
	               executable_architecture());
		return err_hint(e, "install all executables from the release "
		                "tarball, or run Lifeboat on a machine with "
		                "the host's architecture");
	}
	if (strcmp(local->name, DESIRED_PROBE_IMAGE) == 0)
		return collect_probe(o, single, e);
	return collect(o, single, foreign, e);
}

void agent_bundle_clear(struct agent_bundle *o)
{
	strvec_clear(&o->paths);
	strvec_clear(&o->names);
}

/* ---- the archive ---- */

void agent_bundle_tar_open(struct agent_bundle_tar *t,
                           const struct agent_bundle *o)
{
	const struct tar_entry link = { .mode = 0777 };
	struct err why = ERR_INIT;
	char path[80];

	*t = (struct agent_bundle_tar){
		.links = BUF_INIT(BUF_MAX_TEXT),
		.files = TAR_FROM_FILES_INIT((const char *const *)o->paths.list,
		                             (const char *const *)o->names.list,
		                             0755),
	};
	for (size_t i = 0; o->links != NULL && o->links[i] != NULL; i++) {
		(void)snprintf(path, sizeof(path), "usr/bin/%s", o->links[i]);
		/* agent_bundle_tar_read() reports a failure. */
		if (tarball_link_header(&t->links, path, &link, "lifeboat",
		                        &why) < 0)
			t->links.failed = true;
	}
}

int agent_bundle_tar_read(void *arg, void *to, size_t size, size_t *out_len,
                          struct err *e)
{
	struct agent_bundle_tar *t = arg;
	size_t left = t->links.len - t->sent;

	if (buf_check(&t->links, e) < 0)
		return -1;
	if (left == 0)
		return tar_from_files_read(&t->files, to, size, out_len, e);
	*out_len = left < size ? left : size;
	(void)memcpy(to, t->links.data + t->sent, *out_len);
	t->sent += *out_len;
	return 0;
}

void agent_bundle_tar_close(struct agent_bundle_tar *t)
{
	buf_close(&t->links);
	tar_from_files_close(&t->files);
}

int agent_bundle_send(struct fleet_host *h, void *arg, struct err *e)
{
	return h->transport->install(h, arg, e);
}
