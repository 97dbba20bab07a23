/* service_pod.c - render a service as a static pod. */
#include "cluster/hosts/service_pod.h"

#include "util/formats/jsonout.h"

/* The value of the class system-node-critical.  The kubelet cannot look it up
 * for a static pod. */
enum { NODE_CRITICAL = 2000001000 };
/* The node has no API access while its proxy stops. */
enum { GRACE_S = 2 };

/* The kubelet expands "$(NAME)" in commands and variables. */
static void print_literal(struct jsonout *o, const char *key, const char *text)
{
	AUTO(buf_close) struct buf escaped = BUF_INIT(BUF_MAX_TEXT);

	for (; *text != '\0'; text++)
		buf_append(&escaped, *text == '$' ? "$$" : text,
		           *text == '$' ? 2 : 1);
	jsonout_str(o, key, buf_text(&escaped));
	o->b->failed |= escaped.failed;
}

static void print_words(struct jsonout *o, const char *key,
                        const struct strvec *words)
{
	jsonout_list(o, key);
	for (size_t i = 0; i < words->count; i++)
		print_literal(o, NULL, words->list[i]);
	jsonout_end(o);
}

static void print_container(struct jsonout *o, const char *name,
                            const struct desired_container *c)
{
	jsonout_object(o, NULL);
	jsonout_str(o, "name", name);
	jsonout_str(o, "image", c->image);
	jsonout_str(o, "imagePullPolicy", "IfNotPresent");
	print_words(o, "command", &c->entrypoint);
	print_words(o, "args", &c->args);
	jsonout_list(o, "env");
	for (size_t i = 0; i < c->env.count; i++) {
		const char *entry = c->env.list[i];
		size_t n = strcspn(entry, "=");

		jsonout_object(o, NULL);
		jsonout_text(o, "name", entry, n);
		print_literal(o, "value", entry + n + (entry[n] == '='));
		jsonout_end(o);
	}
	jsonout_end(o);
	jsonout_end(o);
}

int service_pod_print(const struct service_spec *s, struct buf *out,
                      struct err *e)
{
	struct jsonout o = JSONOUT_INIT(out, 1);
	const char *name = SERVICE_SPEC_ON_HOST(s->c.name);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "apiVersion", "v1");
	jsonout_str(&o, "kind", "Pod");
	jsonout_object(&o, "metadata");
	jsonout_str(&o, "name", name);
	jsonout_str(&o, "namespace", "kube-system");
	jsonout_end(&o);
	jsonout_object(&o, "spec");
	jsonout_bool(&o, "hostNetwork", true);
	jsonout_str(&o, "priorityClassName", "system-node-critical");
	jsonout_u64(&o, "priority", NODE_CRITICAL);
	jsonout_u64(&o, "terminationGracePeriodSeconds", GRACE_S);
	jsonout_list(&o, "containers");
	print_container(&o, name, &s->c);
	jsonout_end(&o);
	jsonout_end(&o);
	jsonout_end(&o);
	return buf_check(out, e);
}
