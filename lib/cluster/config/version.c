/* version.c - parse Kubernetes versions and image tags. */
#include "cluster/config/version.h"

/* Parse up to three digits. Return the text after them, or NULL. */
static const char *number(const char *s, unsigned *out)
{
	unsigned v = 0;
	int n = 0;

	for (; s != NULL && s[n] >= '0' && s[n] <= '9' && n < 4; n++)
		v = 10 * v + (unsigned)(s[n] - '0');
	if (n == 0 || n > 3)
		return NULL;
	*out = v;
	return s + n;
}

bool version_parse(const char *text, struct version *out)
{
	struct version v = { .patch = 0 };
	const char *s = number(text + (text[0] == 'v'), &v.major);

	if (s == NULL || *s != '.')
		return false;
	s = number(s + 1, &v.minor);
	if (s != NULL && *s == '.')
		s = number(s + 1, &v.patch);
	if (s == NULL || (*s != '\0' && *s != '-' && *s != '+') ||
	    strlen(text) >= sizeof(v.text))
		return false;
	STR_COPY(v.text, text);
	*out = v;
	return true;
}

bool version_of_image(const char *image, struct version *out)
{
	const char *slash = strrchr(image, '/'), *tag;
	char text[sizeof(out->text)];

	tag = strchr(slash == NULL ? image : slash, ':');
	if (tag == NULL || strcspn(tag + 1, "@") >= sizeof(text))
		return false;
	(void)snprintf(text, sizeof(text), "%.*s", (int)strcspn(tag + 1, "@"),
	               tag + 1);
	return version_parse(text, out);
}

bool version_of(const struct config *c, struct version *out,
                const struct yaml_node **at)
{
	static const char *const paths[] = {
		"kubernetes_version", "system_images.kubernetes",
	};

	for (int i = 0; i < 2; i++) {
		const struct yaml_node *n = config_find(c, paths[i]);

		if (n == NULL || n->kind != YAML_SCALAR)
			continue;
		if (at != NULL)
			*at = n;
		return i == 0 ? version_parse(n->text, out)
		       : version_of_image(n->text, out);
	}
	return false;
}
