/* file_type.c - detect the type of a snapshot file from its content. */
#include "backup/archive/file_type.h"

#include "backup/archive/archive_index.h"
#include "util/age/age_armor.h"
#include "util/files/file.h"

enum {
	TAR_MAGIC_AT = 257,
	ZIP_END = 22,                   /* size of a zip's end record */
};

static const struct {
	enum file_type form;
	size_t len;
	const char *magic;
} magics[] = {
	{ FILE_TYPE_TAR_ZSTD, 4, "\x28\xb5\x2f\xfd" },
	{ FILE_TYPE_TAR_GZIP, 2, "\x1f\x8b" },
	{ FILE_TYPE_TAR_PACKED, 6, "\xfd""7zXZ" },
	{ FILE_TYPE_TAR_PACKED, 3, "BZh" },
	{ FILE_TYPE_TAR_PACKED, 4, "\x04\x22\x4d\x18" }, /* lz4 */
	{ FILE_TYPE_ENCRYPTED, 22, "age-encryption.org/v1\n" },
	{ FILE_TYPE_ENCRYPTED, sizeof(AGE_ARMOR_BEGIN) - 1, AGE_ARMOR_BEGIN },
	{ FILE_TYPE_RKE_ZIP, 4, "PK\3\4" },
	{ FILE_TYPE_RKE_ZIP, 4, "PK\5\6" },             /* empty zip */
};

const char *file_type_text(enum file_type form)
{
	static const char *const texts[] = {
#define X(form, text) [form] = text,
		FORMS(X)
#undef X
	};

	return texts[form];
}

bool file_type_has_digest(uint64_t size)
{
	return size % 512 == FILE_TYPE_DIGEST;
}

size_t file_type_split(uint64_t done, uint64_t size, const void *data,
                       size_t len, unsigned char digest[FILE_TYPE_DIGEST])
{
	uint64_t left = done < size ? size - done : 0;
	size_t own = len < left ? len : (size_t)left;

	if (len > own)
		(void)memcpy(digest + (done + own - size),
		             (const unsigned char *)data + own, len - own);
	return own;
}

/* Possible offsets of the bbolt magic: page 0, or page 1 for common page
 * sizes. */
static const size_t meta_magics[] = { 16, 4096 + 16, 16384 + 16, 65536 + 16 };

static bool is_magic(const void *p)
{
	return memcmp(p, "\xed\xda\x0c\xed", 4) == 0;
}

bool file_type_is_database(const void *data, size_t len)
{
	for (size_t i = 0; i < sizeof(meta_magics) / sizeof(size_t); i++)
		if (len >= meta_magics[i] + 4 &&
		    is_magic((const char *)data + meta_magics[i]))
			return true;
	return false;
}

bool file_type_is_tar(const void *data, size_t len)
{
	return len >= TAR_MAGIC_AT + 5 &&
	       memcmp((const char *)data + TAR_MAGIC_AT, "ustar", 5) == 0;
}

bool file_type_starts_as(const void *data, size_t len, enum file_type form)
{
	for (size_t i = 0; i < COUNT(magics); i++)
		if (magics[i].form == form && len >= magics[i].len &&
		    memcmp(data, magics[i].magic, magics[i].len) == 0)
			return true;
	return false;
}

static bool holds_database(int fd)
{
	char b[4];

	for (size_t i = 0; i < sizeof(meta_magics) / sizeof(size_t); i++)
		if (file_read_at(fd, b, 4, meta_magics[i]) == 4 && is_magic(b))
			return true;
	return false;
}

/* Recognise an archive whose first bytes were overwritten by its trailer. */
static bool detect_trailer(int fd, uint64_t size, enum file_type *out)
{
	char b[ZIP_END];
	struct archive_index t;
	struct err e = ERR_INIT;

	if (archive_index_read(fd, size, &t, &e) == 0)
		*out = FILE_TYPE_TAR_ZSTD;
	else if (size > ZIP_END &&
	         file_read_at(fd, b, ZIP_END, size - ZIP_END) == ZIP_END &&
	         memcmp(b, "PK\5\6", 4) == 0)
		*out = FILE_TYPE_RKE_ZIP;
	else
		return false;
	return true;
}

int file_type_recognise(int fd, enum file_type *out, struct err *e)
{
	char b[512];
	struct stat st;
	ssize_t n = file_read_at(fd, b, sizeof(b), 0);

	if (n < 0 || fstat(fd, &st) < 0)
		return err_sys(e, "cannot read the file");
	if (n == 0)
		return err_set(e, ERR_CORRUPT, "the file is empty");
	for (size_t i = 0; i < COUNT(magics); i++)
		if (file_type_starts_as(b, (size_t)n, magics[i].form)) {
			*out = magics[i].form;
			return 0;
		}
	if (n >= 16 && memcmp(b, "SQLite format 3", 16) == 0) {
		(void)err_set(e, ERR_FORM, "not a snapshot: it is a SQLite "
		              "database, which Lifeboat does not support");
		return err_hint(e, "k3s uses SQLite unless it is started with "
		                "--cluster-init, which converts the data to "
		                "etcd");
	}
	if (file_type_is_tar(b, (size_t)n))
		*out = FILE_TYPE_TAR;
	else if (holds_database(fd))
		*out = file_type_has_digest((uint64_t)st.st_size)
		       ? FILE_TYPE_DB : FILE_TYPE_DB_BARE;
	else if (!detect_trailer(fd, (uint64_t)st.st_size, out))
		return err_set(e, ERR_FORM, "not a snapshot: neither an "
		               "archive nor an etcd database");
	return 0;
}
