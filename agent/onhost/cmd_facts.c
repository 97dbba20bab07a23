/* cmd_facts.c - the "look" command: collect host facts for preflight checks. */
#include "agent/onhost/commands.h"

#include <sys/statvfs.h>

#include "util/base/clock.h"
#include "util/files/file.h"
#include "util/formats/jsonout.h"

/* The disk latency test imitates etcd's WAL writes. */
enum { SYNCS = 20, SYNC_BYTES = 2300 };

/* Read a file into `text` and return its contents; "" if it cannot be read. */
static const char *read_text(const char *root, const char *directory,
                             const char *file, struct buf *text)
{
	struct err ignored = ERR_INIT;
	char path[4096];

	(void)snprintf(path, sizeof(path), "%s%s/%s", root, directory, file);
	return file_read(path, text, &ignored) == 0 && text->len > 0
	       ? text->data : "";
}

static bool exists(const char *root, const char *path)
{
	char full[4096];
	struct stat st;

	(void)snprintf(full, sizeof(full), "%s%s", root, path);
	return lstat(full, &st) == 0;
}

/* Return a /proc/meminfo value, such as "MemTotal: 123 kB", in bytes. */
static uint64_t memory(const char *key)
{
	FILE *f = fopen("/proc/meminfo", "re");
	char line[200];
	uint64_t kib = 0;
	size_t n = strlen(key);

	while (f != NULL && kib == 0 && fgets(line, sizeof(line), f) != NULL)
		if (strncmp(line, key, n) == 0 && line[n] == ':')
			kib = strtoull(line + n + 1, NULL, 10);
	if (f != NULL)
		(void)fclose(f);
	return kib << 10;
}

static int by_value(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return x < y ? -1 : x > y;
}

/* Measure the second-slowest fdatasync in microseconds; 0 on failure. */
static uint64_t sync_us(const char *directory)
{
	static const char data[SYNC_BYTES];
	int64_t took[SYNCS];
	char path[4096 + 32];
	int fd, n = 0;

	(void)snprintf(path, sizeof(path), "%s/.lifeboat-sync.XXXXXX",
	               directory);
	fd = mkstemp(path);
	if (fd < 0)
		return 0;
	/* mkstemp() has just created it. */
	(void)unlink(path);
	for (; n < SYNCS; n++) {
		int64_t begun = clock_wall_ns();

		if (write(fd, data, sizeof(data)) != (ssize_t)sizeof(data) ||
		    fdatasync(fd) < 0)
			break;
		took[n] = clock_wall_ns() - begun;
	}
	(void)close(fd);
	if (n < SYNCS)
		return 0;
	qsort(took, SYNCS, sizeof(took[0]), by_value);
	return (uint64_t)took[SYNCS - 2] / 1000;
}

/* Describe the disk of the directory, or of its nearest existing ancestor. */
static void append_disk(struct jsonout *o, const char *root,
                        const char *directory)
{
	char path[4096], *slash;
	struct statvfs v;
	struct stat st;

	(void)snprintf(path, sizeof(path), "%s%s", root, directory);
	while (stat(path, &st) < 0 && (slash = strrchr(path, '/')) != NULL &&
	       slash > path)
		*slash = '\0';
	jsonout_object(o, NULL);
	jsonout_str(o, "folder", directory);
	if (statvfs(path, &v) == 0) {
		jsonout_u64(o, "freeBytes", (uint64_t)v.f_bavail * v.f_frsize);
		/* btrfs and others have no fixed number of inodes. */
		if (v.f_files > 0)
			jsonout_u64(o, "freeInodes", v.f_favail);
	}
	jsonout_u64(o, "syncUs", sync_us(path));
	jsonout_end(o);
}

/* Read the number after `key`, which may be "", in a file of system.slice.
 * Return 0 if there is none, as for "max". */
static uint64_t slice_value(const char *root, bool v2, const char *file,
                            const char *key)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	const char *slice = v2 ? "/sys/fs/cgroup/system.slice"
	                       : "/sys/fs/cgroup/memory/system.slice";
	const char *at = strstr(read_text(root, slice, file, &text), key);

	return at == NULL ? 0 : strtoull(at + strlen(key), NULL, 10);
}

/* Report the memory usage of system.slice without reclaimable cache, and its
 * limit. */
static void append_system(struct jsonout *o, const char *root, bool v2)
{
	uint64_t used = slice_value(root, v2, v2 ? "memory.current"
	                            : "memory.usage_in_bytes", "");
	uint64_t cache = slice_value(root, v2, "memory.stat", v2
	                             ? "\ninactive_file "
	                             : "\ntotal_inactive_file ");
	uint64_t limit = slice_value(root, v2, v2 ? "memory.max"
	                             : "memory.limit_in_bytes", "");

	jsonout_u64(o, "systemBytes", used > cache ? used - cache : 0);
	/* cgroup v1 reports "no limit" as a huge number. */
	jsonout_u64(o, "systemLimitBytes", limit >> 60 == 0 ? limit : 0);
}

/* Append the listening ports from a table such as /proc/net/tcp. */
static void append_ports(struct jsonout *o, const char *table)
{
	FILE *f = fopen(table, "re");
	char line[400], *port, *state;

	while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
		port = strchr(line, ':');
		port = port == NULL ? NULL : strchr(port + 1, ':');
		state = port == NULL ? NULL : strstr(port, " 0A ");
		if (state != NULL)
			jsonout_u64(o, NULL, strtoull(port + 1, NULL, 16));
	}
	if (f != NULL)
		(void)fclose(f);
}

int cmd_facts_run(int argc, char **argv, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf file = BUF_INIT(BUF_MAX_TEXT);
	const bool v2 = exists("", "/sys/fs/cgroup/cgroup.controllers");
	struct jsonout o = JSONOUT_INIT(&text, 1);
	char line[512];

	if (argc < 2)
		return err_set(e, ERR_USAGE, "look requires the host's root "
		               "directory and the etcd data directory");
	jsonout_object(&o, NULL);
	STR_COPY(line, read_text(argv[0], "/etc", "machine-id", &file));
	line[strcspn(line, "\n")] = '\0';
	jsonout_str(&o, "machineId", line);
	jsonout_i64(&o, "processors", sysconf(_SC_NPROCESSORS_ONLN));
	jsonout_u64(&o, "memoryBytes", memory("MemTotal"));
	jsonout_u64(&o, "swapBytes", memory("SwapTotal"));
	jsonout_bool(&o, "cgroup2", v2);
	/* This file is provided by the br_netfilter kernel module. */
	jsonout_bool(&o, "bridgeFilter", exists("", "/proc/sys/net/bridge/"
	                                        "bridge-nf-call-iptables"));
	append_system(&o, argv[0], v2);
	(void)snprintf(line, sizeof(line), "%.500s/member", argv[1]);
	jsonout_bool(&o, "etcdData", exists(argv[0], line));
	jsonout_list(&o, "disks");
	for (int i = 1; i < argc; i++)
		append_disk(&o, argv[0], argv[i]);
	jsonout_end(&o);
	jsonout_list(&o, "ports");
	append_ports(&o, "/proc/net/tcp");
	append_ports(&o, "/proc/net/tcp6");
	jsonout_end(&o);
	jsonout_end(&o);
	return cmd_print(&text, e);
}
