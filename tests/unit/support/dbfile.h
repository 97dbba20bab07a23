/* dbfile.h - databases in unnamed files, for testing readers and writers. */
#pragma once

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "db/mvcc/db_check.h"

static inline int dbfile_new(void)
{
	int fd = open("/tmp", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	assert_true(fd >= 0);
	return fd;
}

/* Load a sample database without its digest. */
static inline int dbfile_load(const char *name)
{
	static unsigned char data[1 << 20];
	char cmd[128];
	int fd = dbfile_new();
	size_t n;
	FILE *f;

	(void)snprintf(cmd, sizeof(cmd), "zcat tests/data/etcd/%s.db.gz", name);
	f = popen(cmd, "r");
	assert_non_null(f);
	n = fread(data, 1, sizeof(data), f);
	assert_int_equal(pclose(f), 0);
	n -= n % 512 == 32 ? 32 : 0;
	assert_int_equal(write(fd, data, n), n);
	return fd;
}

/* The result of the last dbfile_check(). */
static enum err_kind dbfile_kind;

/* Check the whole file and return the first finding, or "". */
static inline const char *dbfile_check(int fd, struct db_check_summary *sum)
{
	static char text[ERR_MESSAGE_MAX];
	static unsigned char block[65536];
	struct db_check im = DB_CHECK_INIT;
	struct err e = ERR_INIT;
	struct stat st;
	ssize_t n;

	text[0] = '\0';
	assert_int_equal(fstat(fd, &st), 0);
	assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
	if (db_check_open(&im, (uint64_t)st.st_size, true, "/tmp", &e) < 0)
		fail_msg("%s", e.text);
	while ((n = read(fd, block, sizeof(block))) > 0)
		if (db_check_feed(&im, block, (size_t)n, &e) < 0)
			break;
	if (n > 0 || db_check_finish(&im, &e) < 0 ||
	    check_errors_check(&im.findings, &e) < 0)
		STR_COPY(text, ERR_TEXT(&e));
	dbfile_kind = e.kind;
	if (sum != NULL)
		*sum = im.sum;
	db_check_close(&im);
	return text;
}
