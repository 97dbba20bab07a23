/* archive_in_test.c - tests for reading valid, damaged and malicious files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/archive/archive_in.h"
#include "backup/archive/archive_index.h"
#include "backup/archive/archive_out.h"
#include "backup/archive/rkezip_out.h"
#include "tests/unit/support/tempdir.h"
#include "util/files/file.h"

enum { DB = 20 * 4096 + 32 };

static char db[DB];
static const char text[] = "{\"schema\": 1}\n";

__attribute__((format(printf, 1, 2)))
static int sh(const char *fmt, ...)
{
	char cmd[1024];
	int n = snprintf(cmd, sizeof(cmd), "cd %s && ", tempdir);
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(cmd + n, sizeof(cmd) - (size_t)n, fmt, ap);
	va_end(ap);
	return system(cmd);
}

static const char *path(const char *name)
{
	static char p[160];

	(void)snprintf(p, sizeof(p), "%s/%s", tempdir, name);
	return p;
}

static void put_file(const char *name, const void *data, size_t len)
{
	FILE *f = fopen(path(name), "w");

	assert_non_null(f);
	assert_int_equal(fwrite(data, 1, len, f), len);
	assert_int_equal(fclose(f), 0);
}

static void build(const char *name, bool zip)
{
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;

	assert_int_equal(atomic_file_open(&st, tempdir, name, 0600, &e), 0);
	assert_int_equal(zip ? rkezip_out_new(&s, &st, "s1", &e)
	                     : archive_out_new(&s, &st, 1, 0, &e), 0);
	assert_int_equal(
		snapshot_writer_whole(s, TAR_ENTRY_DATABASE, 5, db, DB, &e), 0);
	if (!zip)
		assert_int_equal(snapshot_writer_whole(s, TAR_ENTRY_CONFIG, 5,
		                                       "a", 1, &e),
		                 0);
	assert_int_equal(
		snapshot_writer_whole(s, TAR_ENTRY_STATE, 5, "{}", 2, &e), 0);
	assert_int_equal(snapshot_writer_finish(s, text, strlen(text), &e), 0);
	snapshot_writer_free(s);
	assert_int_equal(atomic_file_publish(&st, &e), 0);
	atomic_file_close(&st);
}

static int make_dir(void **state)
{
	if (tempdir_make(state) < 0)
		return -1;
	for (size_t i = 0; i < DB; i++)
		db[i] = (char)((i * i * i) >> 7);
	(void)memcpy(db + 16, "\xed\xda\x0c\xed", 4);
	build("a.tar.zst", false);
	build("s1.zip", true);
	put_file("db", db, DB);
	put_file("bare", db, DB - 32);
	return sh("mkdir t && tar --zstd -xf a.tar.zst -C t && "
	          "tar -czf b.tar.gz -C t . && tar -cf b.tar -C t . && "
	          "tar --zstd -cf c.tar.zst t && mkfifo fifo");
}

/* Read a whole file; return a letter for each member's role, or the error. */
static const char *scan(const char *name, enum file_type *form)
{
	static char out[ARCHIVE_IN_PARTS + 1];
	static const char letter[] = "DCSMNO";
	struct archive_in *a = NULL;
	struct err e = ERR_INIT;
	const struct tar_entry *p;
	char *o = out;
	int fd = -1, rc = file_open(path(name), &fd, &e);

	if (rc == 0)
		rc = archive_in_open(&a, fd, &e);
	while (rc == 0 && (rc = archive_in_next(a, &p, &e)) == 0 && p != NULL) {
		struct buf b = BUF_INIT(BUF_MAX_STATE);

		rc = archive_in_slurp(a, &b, &e);
		*o++ = letter[p->role];
		if (rc == 0)
			assert_int_equal(b.len, p->size);
		if (rc == 0 && p->role == TAR_ENTRY_DATABASE)
			assert_memory_equal(b.data, db, b.len);
		buf_close(&b);
	}
	if (rc == 0 && form != NULL)
		*form = archive_in_form(a);
	archive_in_close(a);
	if (fd >= 0)
		assert_int_equal(close(fd), 0);
	*o = '\0';
	if (rc < 0)
		(void)snprintf(out, sizeof(out), "%s: %s", err_word(e.kind),
		               ERR_TEXT(&e));
	return out;
}

static const char *why(const char *name)
{
	return scan(name, NULL);
}

static void reads_every_file_type(void **)
{
	static const struct {
		const char *name, *roles;
		enum file_type form;
	} files[] = {
		{ "a.tar.zst", "DCSM", FILE_TYPE_TAR_ZSTD },
		{ "s1.zip", "DSM", FILE_TYPE_RKE_ZIP },
		{ "db", "D", FILE_TYPE_DB },
		{ "bare", "D", FILE_TYPE_DB_BARE },
	};
	enum file_type form = FILE_TYPE_DB;

	for (size_t i = 0; i < COUNT(files); i++) {
		assert_string_equal(scan(files[i].name, &form), files[i].roles);
		assert_int_equal(form, files[i].form);
	}
	/* After repacking with tar, the members are in directory order. */
	assert_int_equal(strlen(scan("b.tar.gz", &form)), 4);
	assert_int_equal(form, FILE_TYPE_TAR_GZIP);
	assert_int_equal(strlen(scan("b.tar", &form)), 4);
	assert_int_equal(form, FILE_TYPE_TAR);
	assert_int_equal(strlen(scan("c.tar.zst", &form)), 4);
	assert_string_equal(file_type_text(FILE_TYPE_RKE_ZIP), "an RKE zip");
}

static void foreign_files_are_rejected(void **)
{
	put_file("junk", "hello, world", 12);
	put_file("empty", "", 0);
	assert_string_equal(why("junk"), "not-understood: not a snapshot: "
	                    "neither an archive nor an etcd database");
	assert_string_equal(why("empty"), "damaged: the file is empty");
	assert_string_equal(why("fifo"), "refused: not a regular file");
	assert_string_equal(why("t"), "refused: not a regular file");
	assert_non_null(strstr(scan("none", NULL), "missing: cannot open '"));
	assert_int_equal(sh("zstd -q junk -o junk.zst && gzip -k junk"), 0);
	for (int i = 0; i < 2; i++)
		assert_string_equal(why(i == 0 ? "junk.zst" : "junk.gz"),
		                    "not-understood: the compressed file "
		                    "contains neither an archive nor an etcd "
		                    "database");
}

/* A database packed by other tools is detected by content, not by name. */
static void any_ordinary_packing_is_read(void **)
{
	static const struct {
		const char *command, *roles;
		enum file_type form;
	} packed[] = {
		{ "gzip -c db > x", "D", FILE_TYPE_DB_PACKED },
		{ "zstd -qc db > x", "D", FILE_TYPE_DB_PACKED },
		{ "xz -0c db > x", "D", FILE_TYPE_DB_PACKED },
		{ "bzip2 -c bare > x", "D", FILE_TYPE_DB_PACKED },
		{ "tar -czf x p", "OD", FILE_TYPE_TAR_GZIP },
		{ "tar -cJf x p", "OD", FILE_TYPE_TAR_PACKED },
		{ "tar --zstd -cf x p", "OD", FILE_TYPE_TAR_ZSTD },
		{ "tar -P --transform 's,^,/var/backups/,' -cf x p", "OD",
		  FILE_TYPE_TAR },
		{ "zip -qr x.zip p && mv x.zip x", "OD", FILE_TYPE_ZIP },
	};
	enum file_type form = FILE_TYPE_UNKNOWN;

	assert_int_equal(sh("mkdir p && cp db p/etcd-snapshot-node1-1766005200 "
	                    "&& echo a > p/._x && ln -s x p/latest"), 0);
	for (size_t i = 0; i < COUNT(packed); i++) {
		const char *roles;

		assert_int_equal(sh("%s", packed[i].command), 0);
		roles = scan("x", &form);
		if (strlen(roles) != strlen(packed[i].roles) ||
		    strchr(roles, 'D') == NULL)
			fail_msg("%s: %s", packed[i].command, roles);
		if (form != packed[i].form)
			fail_msg("%s: %s", packed[i].command,
			         file_type_text(form));
	}
}

static void other_files_get_no_role(void **)
{
	assert_int_equal(sh("mkdir backup && cp db backup/b && : >backup/c && "
	                    "echo sum >backup/a && "
	                    "echo '[{}]' >backup/manifest.json && "
	                    "zip -q mixed.zip backup/* && "
	                    "tar -cf mixed.tar backup/m* backup/?"), 0);
	assert_string_equal(why("mixed.zip"), "ODOO");
	assert_string_equal(why("mixed.tar"), "OODO");
}

static void truncation_is_damage(void **)
{
	struct stat st;
	struct err e = ERR_INIT;
	struct archive_index t;
	bool early = false;
	int fd;

	assert_int_equal(stat(path("a.tar.zst"), &st), 0);
	/* Truncate anywhere except within the index, which is optional. */
	for (off_t at = 4; at < st.st_size - 72; at += at < 4000 ? 37 : 1009) {
		const char *s;

		assert_int_equal(sh("head -c %ld a.tar.zst > cut", (long)at),
		                 0);
		s = why("cut");
		if (strncmp(s, "damaged: ", 9) != 0)
			fail_msg("cut at %ld: %s", (long)at, s);
		early |= strstr(s, "compressed data is truncated") != NULL;
	}
	assert_true(early);
	/* Cut between the frames: the tar's end mark is missing. */
	fd = open(path("a.tar.zst"), O_RDONLY | O_CLOEXEC);
	assert_int_equal(archive_index_read(fd, (uint64_t)st.st_size, &t, &e),
	                 0);
	(void)close(fd);
	assert_int_equal(sh("head -c %llu a.tar.zst > cut",
	                    (unsigned long long)t.offset), 0);
	assert_string_equal(why("cut"), "damaged: the archive is truncated: "
	                    "the end-of-archive marker is missing");
	assert_int_equal(stat(path("b.tar"), &st), 0);
	for (off_t at = 512; at < st.st_size - 20480; at += 4096) {
		assert_int_equal(sh("head -c %ld b.tar > cut", (long)at), 0);
		assert_memory_equal(why("cut"), "damaged: ", 9);
	}
	assert_int_equal(stat(path("s1.zip"), &st), 0);
	assert_int_equal(sh("head -c %ld s1.zip > cut", (long)st.st_size - 30),
	                 0);
	assert_memory_equal(why("cut"),
	                    "damaged: invalid or truncated zip file", 29);
}

static void flipped_bytes_are_damaged(void **)
{
	struct stat st;
	static const char *const files[] = { "a.tar.zst", "s1.zip" };

	for (size_t i = 0; i < 2; i++) {
		assert_int_equal(stat(path(files[i]), &st), 0);
		for (long at = 600; at < st.st_size - 400; at += 7919) {
			assert_int_equal(sh("cp %s flip && printf '\\125\\252"
			                    "\\001' | dd of=flip bs=1 seek=%ld "
			                    "conv=notrunc status=none",
			                    files[i], at), 0);
			assert_memory_equal(why("flip"), "damaged: ", 9);
		}
	}
}

static void hostile_members_are_refused(void **)
{
	assert_int_equal(sh("mkdir -p h && cd h && cp ../db db && "
	                    "ln -s /etc/passwd cluster.yml && "
	                    "tar -cf ../link.tar db cluster.yml && "
	                    "tar -P --transform 's,^,../../,' -cf ../up.tar db "
	                    "&& tar -P --transform 's,^,/backup/,' "
	                    "-cf ../abs.tar db && "
	                    "ln db db2 && tar -cf ../hard.tar db db2 && "
	                    "tar --transform 's,db2,x/db,' --hard-dereference "
	                    "-cf ../twice.tar db db2"), 0);
	/* Links and member names are harmless, because nothing is extracted. */
	assert_string_equal(why("link.tar"), "D");
	assert_string_equal(why("hard.tar"), "D");
	assert_string_equal(why("up.tar"), "D");
	assert_string_equal(why("abs.tar"), "D");
	assert_string_equal(why("twice.tar"),
	                    "refused: the archive has more than one database; "
	                    "the second is 'x/db'\nhint: unpack it, and name "
	                    "the snapshot that you want");
	assert_int_equal(sh(": >0 && tar -cf - 0 | head -c 512 >0.tar && "
	                    "for i in $(seq 16); do cat 0.tar 0.tar >many.tar; "
	                    "mv many.tar 0.tar; done; cat b.tar >>0.tar"), 0);
	assert_string_equal(why("0.tar"),
	                    "refused: the archive has more than 65536 members");
	assert_int_equal(sh("truncate -s 2M manifest.json && "
	                    "tar --zstd -cf big.tar.zst manifest.json"), 0);
	assert_string_equal(why("big.tar.zst"), "refused: member "
	                    "'manifest.json' is larger than 1048576 bytes");
	assert_int_equal(sh("truncate -s 9M cluster.state && "
	                    "echo >> cluster.state && "
	                    "tar -S -cf holes.tar cluster.state"), 0);
	assert_string_equal(why("holes.tar"), "refused: archive entry "
	                    "'cluster.state' is a sparse file\nhint: create "
	                    "the archive without --sparse");
	assert_int_equal(sh("(cat b.tar; head -c 3M /dev/zero) > tail.tar"), 0);
	assert_string_equal(why("tail.tar"),
	                    "damaged: unexpected data after the end of the "
	                    "archive");
}

static void python_zip(const char *name, const char *members)
{
	assert_int_equal(sh("python3 -c \"import zipfile\n"
	                    "z = zipfile.ZipFile('%s', 'w', "
	                    "zipfile.ZIP_DEFLATED)\n"
	                    "for n in [%s]: z.writestr(zipfile.ZipInfo(n), "
	                    "b'x' * 99)\nz.close()\"", name, members), 0);
}

static void zip_names_are_rkes_or_harmless(void **)
{
	python_zip("e.zip", "'/etc/kubernetes/a.rkestate', 'note'");
	assert_string_equal(why("e.zip"), "SO");
	python_zip("p.zip", "'/etc/passwd', '/backup/../x', '/backup/..'");
	assert_string_equal(why("p.zip"), "OOO");
	python_zip("o.zip", "'readme'");
	assert_string_equal(why("o.zip"), "O");
	assert_int_equal(sh("python3 - <<'E'\n"
	                    "b = bytearray(open('o.zip', 'rb').read())\n"
	                    "c = b.index(b'PK\\1\\2')\n"
	                    "b[c + 8] |= 1\nb[6] |= 1\n"
	                    "open('enc.zip', 'wb').write(b)\nE"), 0);
	assert_string_equal(why("enc.zip"),
	                    "refused: archive entry 'readme' is encrypted");
}

static void members_get_their_roles(void **)
{
	static const struct {
		const char *name;
		bool zip;
		enum tar_entry_role role;
	} m[] = {
		{ "/backup/n1", true, TAR_ENTRY_DATABASE },
		{ "backup/n1", true, TAR_ENTRY_DATABASE },
		{ "/etc/kubernetes/n1.rkestate", true, TAR_ENTRY_STATE },
		{ "etc/kubernetes/n1.rkestate", true, TAR_ENTRY_STATE },
		{ "backup/n1", false, TAR_ENTRY_OTHER },
		{ "./db", false, TAR_ENTRY_DATABASE },
		{ "x/manifest.json", false, TAR_ENTRY_MANIFEST },
		{ "cluster.yml.bak", false, TAR_ENTRY_OTHER },
		{ "/etc/kubernetes/n1.yml", true, TAR_ENTRY_OTHER },
		{ "/backup/x/n1", true, TAR_ENTRY_OTHER },
		{ "/backup/", true, TAR_ENTRY_OTHER },
		{ "/backup/..", true, TAR_ENTRY_OTHER },
		{ "/backup/n1", false, TAR_ENTRY_OTHER },
		{ "", false, TAR_ENTRY_OTHER },
		{ "..", false, TAR_ENTRY_OTHER },
		{ "..db", false, TAR_ENTRY_OTHER },
	};

	for (size_t i = 0; i < COUNT(m); i++)
		if (archive_in_role(m[i].name, m[i].zip) != m[i].role)
			fail_msg("'%s' is no %d", m[i].name, (int)m[i].role);
}

static void manifest_without_an_index(void **)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	int fd;

	fd = open(path("c.tar.zst"), O_RDONLY | O_CLOEXEC);
	assert_int_equal(archive_in_manifest_fast(fd, &b, &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	assert_string_equal(ERR_TEXT(&e), "the archive has no index");
	(void)close(fd);
	buf_close(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reads_every_file_type),
		cmocka_unit_test(foreign_files_are_rejected),
		cmocka_unit_test(any_ordinary_packing_is_read),
		cmocka_unit_test(other_files_get_no_role),
		cmocka_unit_test(truncation_is_damage),
		cmocka_unit_test(flipped_bytes_are_damaged),
		cmocka_unit_test(hostile_members_are_refused),
		cmocka_unit_test(zip_names_are_rkes_or_harmless),
		cmocka_unit_test(members_get_their_roles),
		cmocka_unit_test(manifest_without_an_index),
	};

	return cmocka_run_group_tests(tests, make_dir, tempdir_remove);
}
