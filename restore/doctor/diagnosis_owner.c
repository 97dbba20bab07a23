/* diagnosis_owner.c - checks that the user that etcd runs as can write its
 * files. */
#include <glob.h>
#include <pwd.h>

#include "db/distro/distro.h"
#include "db/raft/raft_files.h"
#include "restore/doctor/diagnosis.h"
#include "util/base/str.h"
#include "util/files/file.h"
#include "util/files/rooted.h"

enum { USER_NAME_MAX = 64 };

struct etcd_user {
	uid_t uid;
	gid_t gid;
	const char *evidence;           /* continues "user N, " */
};

static int read_unit_user(const char *path, char name[USER_NAME_MAX],
                          struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(LAUNCH_TEXT_MAX);
	const int rc = file_read(path, &text, e);
	const char *at = text.len > 0 ? text.data : "", *line;
	size_t len;

	while (rc == 0 && str_list_next(&at, "\n", &line, &len))
		if (str_has_prefix(line, "User=") && len >= 5)
			str_copy_upto(name, USER_NAME_MAX, line + 5, len - 5);
	return rc;
}

/* Get User= of the unit and the administrator's drop-ins, or "" for root. */
static int read_service_user(const char *unit, char name[USER_NAME_MAX],
                             struct err *e)
{
	char dir[PATH_MAX], pattern[PATH_MAX + 8];
	int rc = read_unit_user(unit, name, e);
	glob_t drop_ins;

	rooted_path(distro_root(NULL), "/etc/systemd/system/etcd.service.d",
	            dir);
	(void)snprintf(pattern, sizeof(pattern), "%s/*.conf", dir);
	if (rc < 0 || glob(pattern, 0, NULL, &drop_ins) != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < drop_ins.gl_pathc; i++)
		rc = read_unit_user(drop_ins.gl_pathv[i], name, e);
	globfree(&drop_ins);
	return rc;
}

/* `user` stays as it is if the host's /etc/passwd lacks the name. */
static void look_up(const char *name, struct etcd_user *user)
{
	char path[PATH_MAX];
	const struct passwd *p;
	FILE *file;

	rooted_path(distro_root(NULL), "/etc/passwd", path);
	file = fopen(path, "re");
	if (file == NULL)
		return;
	while ((p = fgetpwent(file)) != NULL)
		if (strcmp(p->pw_name, name) == 0)
			*user = (struct etcd_user){
				p->pw_uid, p->pw_gid, "who runs etcd.service",
			};
	(void)fclose(file);
}

/* The other distributions run etcd as root, or set the owner themselves. */
static int find_user(const struct distro_etcd *found, struct etcd_user *user,
                     struct err *e)
{
	char name[USER_NAME_MAX] = "";

	if (found == NULL || strcmp(found->distribution, "RKE") == 0)
		return 0;
	if (strcmp(found->distribution, "package") == 0 &&
	    read_service_user(found->source, name, e) < 0)
		return -1;
	if (name[0] == '\0')
		user->uid = 0;
	else
		look_up(name, user);
	return 0;
}

/* Return whether a finding was added.  Other checks report a missing file. */
static bool check_path(struct diagnosis *d, const struct diagnosis_member *m,
                       const struct etcd_user *user, const char *path)
{
	mode_t needed = S_IROTH | S_IWOTH;
	struct stat st;

	if (stat(path, &st) < 0 || st.st_uid == user->uid)
		return false;
	if (S_ISDIR(st.st_mode))
		needed |= S_IXOTH;
	if (st.st_gid == user->gid)
		needed <<= 3;
	if ((st.st_mode & needed) == needed)
		return false;
	diagnosis_add(d, m, CAUSE_OWNER, "'%.300s' belongs to user %u, and "
	              "user %u, %s, cannot write it", path, (unsigned)st.st_uid,
	              (unsigned)user->uid, user->evidence);
	return true;
}

static int check_paths(struct diagnosis *d, const struct diagnosis_member *m,
                       const struct etcd_user *user, struct err *e)
{
	struct diagnosis_paths p = { .db = "" };
	const char *const fixed[] = { m->dir, p.member, p.snap, p.db, p.wal };
	AUTO_FREE struct raft_file *segments = NULL;
	char path[PATH_MAX];
	size_t count;

	if (diagnosis_files_paths(m, &p, e) < 0)
		return -1;
	for (size_t i = 0; i < COUNT(fixed); i++)
		if (check_path(d, m, user, fixed[i]))
			return 0;
	if (raft_files_list(p.wal, ".wal", &segments, &count, e) < 0)
		return -1;
	for (size_t i = 0; i < count; i++) {
		if (raft_files_path(p.wal, &segments[i], ".wal", path, e) < 0)
			return -1;
		if (check_path(d, m, user, path))
			break;
	}
	return 0;
}

int diagnosis_owner(struct diagnosis *d, struct diagnosis_member *m,
                    const struct distro_etcd *found, struct err *e)
{
	struct etcd_user user = { .evidence = "who owns the data directory" };
	struct stat st;

	/* A missing directory is already a finding. */
	if (stat(m->dir, &st) < 0)
		return 0;
	user.uid = st.st_uid;
	user.gid = st.st_gid;
	if (find_user(found, &user, e) < 0)
		return -1;
	m->etcd_uid = user.uid;
	return user.uid == 0 ? 0 : check_paths(d, m, &user, e);
}
