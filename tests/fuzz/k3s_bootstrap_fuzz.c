/* k3s_bootstrap_fuzz.c - fuzz the parsers of k3s's token, of its encrypted
 * bootstrap data, and of the plain text inside. */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "db/secrets/k3s_bootstrap.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf plain = BUF_INIT(BUF_MAX_TEXT);
	struct buf file = BUF_INIT(BUF_MAX_TEXT);
	struct k3s_bootstrap_token t;
	struct err e = ERR_INIT;

	if (k3s_bootstrap_parse_token(&t, "token", (const char *)data, size,
	                              &e) == 0 &&
	    t.password_at >= strlen(t.text))
		abort();
	/* Mutations do not get past the tag, so they are also tried as the
	 * plain text. */
	if (k3s_bootstrap_decrypt("password", data, size, &plain, &e) < 0)
		buf_append(&plain, data, size);
	if (k3s_bootstrap_file(&plain, K3S_BOOTSTRAP_ENCRYPTION, &file,
	                       &e) == 0 && file.len > size)
		abort();
	buf_close(&plain);
	buf_close(&file);
	return 0;
}
