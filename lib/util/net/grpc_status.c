/* grpc_status.c - parses and maps gRPC status codes and messages. */
#include "util/net/grpc_status.h"

#include "util/base/utf8.h"
#include "util/net/url.h"

static const struct {
	const char *word;
	enum err_kind kind;
} statuses[] = {
#define X(number, word, kind) [number] = { #word, kind },
	GRPC_STATUSES(X)
#undef X
};

static int known(int status)
{
	int count = (int)COUNT(statuses);

	return status >= 0 && status < count ? status : GRPC_STATUS_UNKNOWN;
}

const char *grpc_status_word(int status)
{
	return statuses[known(status)].word;
}

enum err_kind grpc_status_kind(int status)
{
	return statuses[known(status)].kind;
}

int grpc_status_parse(const char *value)
{
	char *end;
	long n = strtol(value, &end, 10);

	if (end == value || *end != '\0' || n < 0 || n > 16)
		return GRPC_STATUS_UNKNOWN;
	return (int)n;
}

int grpc_status_of_http(int http_status)
{
	switch (http_status) {
	case 400:
		return GRPC_STATUS_INTERNAL;
	case 401:
		return GRPC_STATUS_UNAUTHENTICATED;
	case 403:
		return GRPC_STATUS_PERMISSION_DENIED;
	case 404:
		return GRPC_STATUS_UNIMPLEMENTED;
	case 429: case 502: case 503: case 504:
		return GRPC_STATUS_UNAVAILABLE;
	default:
		return GRPC_STATUS_UNKNOWN;
	}
}

void grpc_status_decode(char *message)
{
	char *in = message, *out = message;
	size_t left;

	for (left = url_unescape(message); left > 0; ) {
		uint32_t c;
		size_t n = utf8_decode(in, left, &c);

		if (n == 0 || utf8_is_control(c)) {
			*out++ = '?';
			n = n == 0 ? 1 : n;
		} else {
			(void)memmove(out, in, n);
			out += n;
		}
		in += n;
		left -= n;
	}
	*out = '\0';
}
