/* snapshot_parts_test.c - tests for reading node files without the database. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "backup/archive/archive_out.h"
#include "backup/archive/manifest_print.h"
#include "backup/archive/snapshot_parts.h"
#include "tests/unit/support/tempdir.h"
#include "util/files/file.h"

#define OK(call) assert_int_equal(call, 0)

enum { ENCRYPTED = 1, NO_FILES = 2, WRONG_CHECKSUM = 4, KEY_BYTES = 200000 };

static char noise[1 << 20];
static struct err e = ERR_INIT;

static void sh(const char *command)
{
	char line[512];

	(void)snprintf(line, sizeof(line), "cd %s && { %s; } 2>/dev/null",
	               tempdir, command);
	OK(system(line));
}

static void add_part(struct snapshot_writer *w, struct manifest *m,
                     enum tar_entry_role role, const void *data, size_t len)
{
	unsigned char sha256[DIGEST_LEN];

	OK(snapshot_writer_whole(w, role, 0, data, len, &e));
	OK(digest_of(data, len, sha256, &e));
	manifest_add_part(m, tar_entry_name(role), len, sha256);
}

static void write_snapshot(unsigned how)
{
	struct atomic_file file = ATOMIC_FILE_INIT;
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct age_keys to = AGE_KEYS_INIT;
	struct manifest m = MANIFEST_INIT;
	struct node_tar t = NODE_TAR_INIT;
	struct memtar tar = MEMTAR_INIT;
	struct snapshot_writer *w;

	sh("rm -f *; umask 77; age-keygen -o other; age-keygen -o key; "
	   "age-keygen -y key >public");
	OK(file_read_secret(tempdir_path("public"), &text, &e));
	OK(age_key_add(&to, text.data, &e));
	OK(digest_random(noise, sizeof(noise), &e));
	/* This looks like the start of a frame. */
	(void)memcpy(noise + KEY_BYTES / 2, "\x28\xb5\x2f\xfd", 4);
	OK(node_tar_put(&t, "/key", 0600, noise, KEY_BYTES, &e));
	OK(node_tar_write(&t, &tar, &e));
	OK(atomic_file_open(&file, tempdir, "s", 0600, &e));
	OK(archive_out_new(&w, &file, 1, 0, &e));
	if (how & ENCRYPTED)
		OK(snapshot_writer_encrypt(w, &to, &e));
	add_part(w, &m, TAR_ENTRY_DATABASE, noise, sizeof(noise));
	if (!(how & NO_FILES))
		add_part(w, &m, TAR_ENTRY_NODE_FILES, tar.tar.data,
		         tar.tar.len);
	if (how & WRONG_CHECKSUM)
		m.parts[1].sha256[0]++;
	manifest_set(&m, &m.name, "s");
	buf_clear(&text);
	OK(manifest_print(&m, &text, &e));
	OK(snapshot_writer_finish(w, text.data, text.len, &e));
	OK(atomic_file_publish_as(&file, "s", &e));
	snapshot_writer_free(w);
	atomic_file_close(&file);
	manifest_clear(&m);
	memtar_clear(&tar);
	node_tar_clear(&t);
	age_key_clear(&to);
	buf_close(&text);
}

static enum err_kind read_with(const char *identity)
{
	char path[128];
	const struct snapshot_file f = { .path = path };
	struct node_tar t = NODE_TAR_INIT;

	STR_COPY(path, tempdir_path("s"));
	if (snapshot_parts_node_files(&f, identity ? tempdir_path(identity)
	                              : NULL, &t, &e) < 0)
		return e.kind;
	assert_memory_equal(t.list[0].data.data, noise, KEY_BYTES);
	node_tar_clear(&t);
	return ERR_NONE;
}

static void only_damage_to_the_files_matters(void **)
{
	for (unsigned how = 0; how <= ENCRYPTED; how++) {
		write_snapshot(how);
		sh("dd if=/dev/zero of=s bs=1k seek=64 count=800 conv=notrunc");
		OK(read_with("key"));
		sh("dd if=/dev/zero of=s bs=1k seek=1150 count=1 conv=notrunc");
		assert_int_equal(read_with("key"), ERR_CORRUPT);
		write_snapshot(how | WRONG_CHECKSUM);
		assert_int_equal(read_with("key"), ERR_CORRUPT);
	}
}

static void a_key_problem_differs_from_no_files(void **)
{
	write_snapshot(ENCRYPTED);
	assert_int_equal(read_with(NULL), ERR_REFUSED);
	assert_int_equal(read_with("other"), ERR_REFUSED);
	assert_int_not_equal(read_with("absent"), ERR_MISSING);
	write_snapshot(ENCRYPTED | NO_FILES);
	assert_int_equal(read_with("key"), ERR_MISSING);
}

static void repacked_snapshots_are_read_completely(void **)
{
	write_snapshot(0);
	sh("mv s plain; age -R public -o s plain");
	OK(read_with("key"));
	sh("zstd -dc plain >s");
	OK(read_with(NULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_damage_to_the_files_matters),
		cmocka_unit_test(a_key_problem_differs_from_no_files),
		cmocka_unit_test(repacked_snapshots_are_read_completely),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
