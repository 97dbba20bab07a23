/* age_fuzz.c - fuzz age decryption. An input is either rejected, or yields
 * fewer bytes than its own size. The key is fixed, so that the fuzzer can reach
 * the payload. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/archive/encrypted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	unsigned char key[1][AGE_CRYPT_KEY];
	const struct age_keys own = { .list = key, .count = 1 };
	struct buf b = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	struct stat st;
	int plain, fd = memfd_create("fuzz", MFD_CLOEXEC);

	(void)memset(key, 1, sizeof(key));
	if (fd < 0 || write(fd, data, size) != (ssize_t)size)
		abort();
	if (encrypted_manifest(fd, &b, &e) == 0 && b.len > size)
		abort();
	(void)!encrypted_check(fd, &e);
	if (encrypted_open(fd, &own, "/tmp", &plain, &e) == 0) {
		if (fstat(plain, &st) < 0 || (size_t)st.st_size >= size)
			abort();
		(void)close(plain);
	}
	buf_close(&b);
	(void)close(fd);
	return 0;
}
