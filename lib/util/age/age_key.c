/* age_key.c - parses and generates age recipients and identity files. */
#include "util/age/age_key.h"

#include "util/age/age_identity.h"
#include "util/base/array.h"
#include "util/base/clock.h"
#include "util/base/digest.h"
#include "util/files/file.h"

#define PUBLIC "age"
#define SECRET "age-secret-key-"

enum { CHECK = 6, LETTERS_MAX = 128 };

/* ---- Bech32 (BIP 173): prefix, "1", five-bit characters, checksum ---- */

static const char letters[] = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";

static unsigned mix(unsigned sum, unsigned value)
{
	static const unsigned terms[] = {
		0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3,
	};
	unsigned top = sum >> 25;

	sum = (sum & 0x1ffffff) << 5 ^ value;
	for (int i = 0; i < 5; i++)
		sum ^= (top >> i & 1) != 0 ? terms[i] : 0;
	return sum;
}

static unsigned mix_name(const char *name)
{
	unsigned sum = 1;

	for (const char *c = name; *c != '\0'; c++)
		sum = mix(sum, (unsigned char)*c >> 5);
	sum = mix(sum, 0);
	for (const char *c = name; *c != '\0'; c++)
		sum = mix(sum, *c & 31);
	return sum;
}

/* Bech32 does not allow mixed case. */
static bool is_one_case(const char *text, size_t len)
{
	bool lower = false, upper = false;

	for (size_t i = 0; i < len; i++) {
		lower |= islower((unsigned char)text[i]) != 0;
		upper |= isupper((unsigned char)text[i]) != 0;
	}
	return !lower || !upper;
}

/* Decode a Bech32 key whose prefix must be `name`. */
static bool decode(const char *name, const char *text, size_t len,
                   unsigned char out[AGE_CRYPT_KEY])
{
	size_t at = strlen(name) + 1, n = 0, bits = 0;
	unsigned sum = mix_name(name), v = 0;

	if (len > LETTERS_MAX || len <= at + CHECK || text[at - 1] != '1' ||
	    strncasecmp(text, name, at - 1) != 0 || !is_one_case(text, len))
		return false;
	for (size_t i = at; i < len; i++) {
		int c = tolower((unsigned char)text[i]);
		const char *l = strchr(letters, c);
		unsigned five = l == NULL ? 0 : (unsigned)(l - letters);

		if (l == NULL)
			return false;
		sum = mix(sum, five);
		if (i >= len - CHECK)
			continue;
		v = (v << 5 | five) & 0xfff;
		bits += 5;
		if (bits < 8)
			continue;
		bits -= 8;
		if (n == AGE_CRYPT_KEY)
			return false;
		out[n++] = (unsigned char)(v >> bits);
	}
	return sum == 1 && n == AGE_CRYPT_KEY && bits < 5 &&
	       (v & ((1U << bits) - 1)) == 0;
}

static void encode(const char *name, const unsigned char key[AGE_CRYPT_KEY],
                   char out[AGE_KEY_TEXT])
{
	unsigned sum = mix_name(name);
	char *at = stpcpy(out, name);

	*at++ = '1';
	for (unsigned bit = 0; bit < 8 * AGE_CRYPT_KEY; bit += 5) {
		const unsigned i = bit / 8;
		const unsigned pair = (unsigned)key[i] << 8 |
		                      (i + 1 < AGE_CRYPT_KEY ? key[i + 1] : 0U);
		const unsigned five = pair >> (11 - bit % 8) & 31;

		sum = mix(sum, five);
		*at++ = letters[five];
	}
	for (int i = 0; i < CHECK; i++)
		sum = mix(sum, 0);
	for (int i = CHECK; i-- > 0; )
		*at++ = letters[(sum ^ 1) >> 5 * i & 31];
	*at = '\0';
}

void age_key_format(const unsigned char key[AGE_CRYPT_KEY],
                    char out[AGE_KEY_TEXT])
{
	encode(PUBLIC, key, out);
}

int age_key_generate(struct buf *file, char recipient[AGE_KEY_TEXT],
                     struct err *e)
{
	AUTO_KEY unsigned char secret[AGE_CRYPT_KEY] = {};
	unsigned char public[AGE_CRYPT_KEY];
	char text[AGE_KEY_TEXT], now[CLOCK_TEXT];

	if (digest_random(secret, sizeof(secret), e) < 0 ||
	    age_crypt_public(secret, public, e) < 0)
		return -1;
	encode(PUBLIC, public, recipient);
	encode(SECRET, secret, text);
	for (char *c = text; *c != '\0'; c++)
		*c = (char)toupper((unsigned char)*c);
	clock_format_utc(clock_wall_ns(), now);
	buf_printf(file, "# created: %s\n# public key: %s\n%s\n", now,
	           recipient, text);
	explicit_bzero(text, sizeof(text));
	return buf_check(file, e);
}

/* ---- key lists ---- */

static int add(struct age_keys *k, const unsigned char key[AGE_CRYPT_KEY],
               struct err *e)
{
	if (ARRAY_RESERVE(k->list, k->count, k->room, e) < 0)
		return -1;
	(void)memcpy(k->list[k->count++], key, AGE_CRYPT_KEY);
	return 0;
}

int age_key_include(struct age_keys *k, const unsigned char key[AGE_CRYPT_KEY],
                    struct err *e)
{
	return age_key_has(k, key) ? 0 : add(k, key, e);
}

bool age_key_has(const struct age_keys *k,
                 const unsigned char key[AGE_CRYPT_KEY])
{
	for (size_t i = 0; i < k->count; i++)
		if (memcmp(k->list[i], key, AGE_CRYPT_KEY) == 0)
			return true;
	return false;
}

/* Explain why `text` is not a usable recipient. */
static const char *diagnose(const char *text)
{
	if (strncasecmp(text, SECRET, strlen(SECRET)) == 0)
		return "is a secret key, which decrypts; use the public key "
			"from the same key file";
	if (strncmp(text, "ssh-", 4) == 0)
		return "is an SSH key, which is not supported";
	if (strncmp(text, "age1pq1", 7) == 0)
		return "is a post-quantum key, which is not supported";
	if (strncmp(text, "age1", 4) == 0)
		return "is mistyped, or belongs to an age plugin";
	return "is not an age public key";
}

int age_key_add(struct age_keys *k, const char *text, struct err *e)
{
	unsigned char key[AGE_CRYPT_KEY];

	if (decode(PUBLIC, text, strlen(text), key))
		return add(k, key, e);
	/* Show only a prefix, because the text may be a secret key. */
	(void)err_set(e, ERR_USAGE, "recipient '%.12s...' %s", text,
	              diagnose(text));
	return err_hint(e, "'age-keygen' creates a key pair; the public key "
	                "starts with \"age1\"");
}

int age_key_add_all(struct age_keys *k, const char *list, struct err *e)
{
	char *text = strdup(list), *rest = text, *one;
	int rc = text == NULL ? err_nomem(e) : 0;

	while (rc == 0 && (one = strsep(&rest, ",")) != NULL)
		rc = age_key_add(k, one, e);
	free(text);
	return rc;
}

static int parse_line(struct age_keys *k, const char *path, unsigned number,
                      const char *line, size_t len, struct err *e)
{
	AUTO_KEY unsigned char key[AGE_CRYPT_KEY] = {};

	if (len == 0 || line[0] == '#')
		return 0;
	if (decode(SECRET, line, len, key))
		return add(k, key, e);
	(void)err_set(e, ERR_USAGE, "'%s', line %u: not an age secret key",
	              path, number);
	return err_hint(e, "a secret key starts with AGE-SECRET-KEY-1; decrypt "
	                "a passphrase-protected key file with 'age -d', and "
	                "pipe it to '--identity -'");
}

static int read_file(struct age_keys *k, const char *path, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	size_t before = k->count;
	unsigned number = 0;
	int rc = age_identity_read(path, &text, e);
	const char *line = buf_text(&text);

	while (rc == 0 && *line != '\0') {
		size_t n = strcspn(line, "\n"), len = n;

		while (len > 0 && isspace((unsigned char)line[len - 1]))
			len--;
		rc = parse_line(k, path, ++number, line, len, e);
		line += n + (line[n] == '\n');
	}
	return rc < 0 || k->count > before ? rc
	       : err_set(e, ERR_USAGE, "'%s' contains no secret key", path);
}

int age_key_read(struct age_keys *k, const char *identity, struct err *e)
{
	char path[PATH_MAX];

	while (age_identity_next(&identity, path))
		if (read_file(k, path, e) < 0)
			return -1;
	return 0;
}

int age_key_read_public(struct age_keys *k, const char *identity, struct err *e)
{
	AUTO(age_key_clear) struct age_keys secret = AGE_KEYS_INIT;
	unsigned char key[AGE_CRYPT_KEY];

	if (age_key_read(&secret, identity, e) < 0)
		return -1;
	for (size_t i = 0; i < secret.count; i++)
		if (age_crypt_public(secret.list[i], key, e) < 0 ||
		    add(k, key, e) < 0)
			return -1;
	return 0;
}

void age_key_clear(struct age_keys *k)
{
	if (k->list != NULL)
		explicit_bzero(k->list, k->count * sizeof(*k->list));
	free(k->list);
	*k = (struct age_keys)AGE_KEYS_INIT;
}
