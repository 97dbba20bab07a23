/* diagnosis_pod.c - checks etcd's listen addresses, and compares a stopped
 * member's files with the image and the log of kubeadm's static pod.
 *
 * If the last two cannot be read, the advice still names these causes. */
#include <glob.h>

#include "cluster/rebuild/node_start.h"
#include "db/distro/distro.h"
#include "restore/doctor/diagnosis.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/rooted.h"
#include "util/formats/yaml.h"

enum { LOG_TAIL_BYTES = 64 << 10 };

/* Return the minor version in a tag such as "etcd:3.5.16-0" or
 * "etcd:v3.5.16@sha256:...", or 0. */
static unsigned minor_of_image(const char *image)
{
	const char *name = strrchr(image, '/');
	const char *tag = strchr(name != NULL ? name : image, ':');

	if (tag == NULL)
		return 0;
	tag += tag[1] == 'v' ? 2 : 1;
	return diagnosis_log_minor(tag, strlen(tag));
}

static void check_image(struct diagnosis *d, const struct diagnosis_member *m,
                        const char *manifest)
{
	const struct yaml_node *containers;
	struct err ignored = ERR_INIT;
	AUTO_YAML struct yaml *file = NULL;
	const char *image;
	unsigned minor;

	if (yaml_read_loose(&file, manifest,
	                    &(struct yaml_notes){ .report = NULL },
	                    &ignored) < 0)
		return;
	containers = yaml_first(yaml_get(yaml_root(file), "spec"),
	                        "containers");
	image = yaml_text(containers, "image");
	minor = minor_of_image(image);
	if (minor != 0 && minor < m->minor_version && containers->next == NULL)
		diagnosis_add(d, m, CAUSE_DOWNGRADE, "its data was written by "
		              "etcd 3.%u, but '%.250s' runs the image %.250s",
		              m->minor_version, manifest, image);
}

static bool ends_with_text(const char *path, const char *text)
{
	char tail[LOG_TAIL_BYTES];
	struct err ignored = ERR_INIT;
	struct stat st;
	ssize_t n = -1;
	AUTO_FD int fd = -1;

	if (file_open(path, &fd, &ignored) == 0 && fstat(fd, &st) == 0)
		n = file_read_at(fd, tail, sizeof(tail),
		                 st.st_size > LOG_TAIL_BYTES
		                 ? (uint64_t)st.st_size - LOG_TAIL_BYTES : 0);
	return n > 0 && memmem(tail, (size_t)n, text, strlen(text)) != NULL;
}

/* Only the leader knows which entries the member has acknowledged.  The index
 * in the message shows that it is about these files. */
static void check_log(struct diagnosis *d, const struct diagnosis_member *m)
{
	char pods[PATH_MAX], pattern[PATH_MAX + 64], text[80];
	bool found = false;
	glob_t logs;

	rooted_path(distro_root(NULL), "/var/log/pods", pods);
	(void)snprintf(pattern, sizeof(pattern),
	               "%s/kube-system_etcd-*/etcd/*.log", pods);
	(void)snprintf(text, sizeof(text), ") is out of range [lastIndex(%"
	               PRIu64 ")]", m->last_index);
	if (glob(pattern, 0, NULL, &logs) != 0)
		return;
	for (size_t i = 0; !found && i < logs.gl_pathc; i++)
		found = ends_with_text(logs.gl_pathv[i], text);
	globfree(&logs);
	if (found)
		diagnosis_add(d, m, CAUSE_WAL_OLD, "etcd logs \"tocommit is "
		              "out of range\": its WAL ends at Raft index %"
		              PRIu64 ", but it has acknowledged later entries",
		              m->last_index);
}

/* A single member also gets its peer URL, if its database lacks that. */
static int check_listen(struct diagnosis *d, struct diagnosis_member *m,
                        struct err *e)
{
	struct err why = ERR_INIT;
	struct distro_etcd etcd;
	struct launch l;
	const int found = distro_find_launch(NULL, &etcd, &l, e);

	if (found != 1)
		return found;
	if (node_start_etcd(&l, etcd.source, &why) < 0)
		diagnosis_add(d, m, CAUSE_ADDRESS, "%s", why.text);
	if (d->voters == 1 && m->peer_url[0] == '\0')
		STR_COPY(m->peer_url,
		         launch_setting(&l, "initial-advertise-peer-urls"));
	launch_clear(&l);
	return 0;
}

int diagnosis_pod(struct diagnosis *d, struct diagnosis_member *m,
                  const struct distro_etcd *found, struct err *e)
{
	if (check_listen(d, m, e) < 0)
		return -1;
	if (m->examined && !m->copy &&
	    strcmp(found->distribution, "kubeadm") == 0 &&
	    diagnosis_worst(d, m) != DIAGNOSIS_DAMAGE) {
		check_image(d, m, found->source);
		check_log(d, m);
	}
	return 0;
}
