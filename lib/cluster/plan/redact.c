/* redact.c - heuristics for values that may be secret. */
#include "cluster/plan/redact.h"

#include "util/base/str.h"

enum { SHORT = 3 };

static bool begins_with_any(const char *text, const char *const *list)
{
	for (; *list != NULL; list++)
		if (str_has_prefix(text, *list))
			return true;
	return false;
}

static bool is_harmless(const char *value)
{
	/* A leading slash is not enough: a base64 key may also have one. */
	static const char *const directories[] = {
		"/etc/", "/var/", "/opt/", "/run/", "/usr/", "/srv/", "/mnt/",
		"/home/", "/root/", "/data/", NULL,
	};

	return strlen(value) <= SHORT || strcmp(value, "true") == 0 ||
	       strcmp(value, "false") == 0 ||
	       begins_with_any(value, directories);
}

static bool is_public_variable(const char *text)
{
	static const char *const names[] = {
		"ETCDCTL_API=", "ETCDCTL_CACERT=", "ETCDCTL_CERT=",
		"ETCDCTL_KEY=", "ETCDCTL_ENDPOINT=", "ETCDCTL_ENDPOINTS=",
		"CP_HOSTS=", NULL,
	};

	return begins_with_any(text, names);
}

static bool is_public_flag(const char *text, size_t name_len)
{
	static const char *const words[] = {
		"token", "passw", "secret", "key", "credential",
	};
	/* etcd's cluster token only distinguishes clusters and is not
	 * secret. */
	if (str_has_prefix(text, "--initial-cluster-token="))
		return true;
	for (size_t i = 0; i < name_len; i++)
		for (size_t k = 0; k < COUNT(words); k++)
			if (strncasecmp(text + i, words[k],
			                strlen(words[k])) == 0)
				return false;
	return true;
}

size_t redact_shown(const char *text)
{
	size_t name_len = strcspn(text, "=");

	if (text[name_len] == '\0' || is_harmless(text + name_len + 1) ||
	    (text[0] == '-' ? is_public_flag(text, name_len)
	                    : is_public_variable(text)))
		return strlen(text);
	return name_len;
}
