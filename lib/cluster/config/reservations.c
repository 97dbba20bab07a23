/* reservations.c - parse kubelet reservations and compute node allocatable. */
#include "cluster/config/reservations.h"

#include "cluster/config/service_settings.h"

/* CONTROL_PLANE: bytes of memory that the control plane of an empty cluster
 * needs on a host. */
enum { MILLI = 1000, CONTROL_PLANE = 741000000 };

static const struct {
	const char *suffix;
	double factor;
} suffixes[] = {
	{ "", 1e3 }, { "m", 1 },
	{ "k", 1e6 }, { "M", 1e9 }, { "G", 1e12 }, { "T", 1e15 },
	{ "Ki", 1024e3 }, { "Mi", 1048576e3 }, { "Gi", 1073741824e3 },
	{ "Ti", 1099511627776e3 },
};

bool reservations_quantity(const char *text, int64_t *out_milli)
{
	char *end;
	double v = strtod(text, &end);

	if (end == text || text[0] < '0' || text[0] > '9' ||
	    text[strspn(text, "0123456789.")] == 'x')
		return false;
	for (size_t i = 0; i < COUNT(suffixes); i++)
		if (strcmp(end, suffixes[i].suffix) == 0 &&
		    v * suffixes[i].factor < 9e18) {
			*out_milli = (int64_t)(v * suffixes[i].factor);
			return true;
		}
	return false;
}

int reservations_parse_size(const char *text, struct reservations_size *out,
                            struct err *e)
{
	int64_t v[3];
	char part[64];
	const char *at = text;

	for (int i = 0; i < 3; i++) {
		size_t n = strcspn(at, ",");

		(void)snprintf(part, sizeof(part), "%.*s", (int)n, at);
		if (!reservations_quantity(part, &v[i]) || v[i] == 0 ||
		    (at[n] == ',') != (i < 2))
			return err_set(e, ERR_USAGE, "invalid node size "
			               "'%.60s': expected cores, memory and "
			               "disk, such as 32,64Gi,100Gi", text);
		at += n + (at[n] == ',');
	}
	*out = (struct reservations_size){
		.cpu = v[0], .memory = v[1] / MILLI, .storage = v[2] / MILLI,
	};
	return 0;
}

/* Parse one list item, "name=value" or "name<value". Return NULL at the end. */
static const char *next_item(const char *at, char mark, char name[64],
                             char value[64])
{
	size_t n, m;

	if (at == NULL || *at == '\0')
		return NULL;
	n = strcspn(at, ",");
	m = strcspn(at, mark == '=' ? "=," : "<,");
	(void)snprintf(name, 64, "%.*s", (int)m, at);
	(void)snprintf(value, 64, "%.*s", (int)(m < n ? n - m - 1 : 0),
	               at + m + (m < n));
	return at + n + (at[n] == ',');
}

static int64_t *field(struct reservations_size *s, const char *name)
{
	if (strcmp(name, "cpu") == 0)
		return &s->cpu;
	if (strcmp(name, "memory") == 0 ||
	    strcmp(name, "memory.available") == 0)
		return &s->memory;
	if (strcmp(name, "ephemeral-storage") == 0 ||
	    strcmp(name, "nodefs.available") == 0)
		return &s->storage;
	return NULL;                    /* such as pid, imagefs */
}

static int refuse(const char *flag, const char *value, struct err *e)
{
	return err_set(e, ERR_USAGE,
	               "the kubelet flag '%s' has an invalid quantity '%.60s'",
	               flag, value);
}

static int subtract_reserved(const char *flag, const char *list,
                             struct reservations_size *left, struct err *e)
{
	char name[64], value[64];
	int64_t v;

	while ((list = next_item(list, '=', name, value)) != NULL) {
		int64_t *f = field(left, name);

		if (!reservations_quantity(value, &v))
			return refuse(flag, value, e);
		if (f != NULL)
			*f -= f == &left->cpu ? v : v / MILLI;
	}
	return 0;
}

/* An eviction threshold may be a percentage of the capacity. */
static int subtract_evicted(const char *list,
                            const struct reservations_size *node,
                            struct reservations_size *left, struct err *e)
{
	struct reservations_size whole = *node;
	char name[64], value[64], *end;
	int64_t v;

	while ((list = next_item(list, '<', name, value)) != NULL) {
		int64_t *f = field(left, name), *all = field(&whole, name);
		double percent = strtod(value, &end);

		if (strcmp(end, "%") == 0 && percent >= 0 && percent <= 100)
			/* The kubelet uses a float for this. */
			v = all == NULL ? 0
			    : (int64_t)((double)*all *
			                (double)((float)percent / 100));
		else if (reservations_quantity(value, &v))
			v /= MILLI;
		else
			return refuse("eviction-hard", value, e);
		if (f != NULL)
			*f -= v;
	}
	return 0;
}

/* Return the name of the first resource that is used up, or NULL. */
static const char *exhausted(const struct reservations_size *left)
{
	if (left->cpu <= 0)
		return "CPU";
	if (left->memory <= 0)
		return "memory";
	return left->storage <= 0 ? "disk" : NULL;
}

int reservations_allocatable(const struct config *c,
                             const struct reservations_size *node,
                             struct reservations_size *out, struct err *e)
{
	static const char *const flags[] = {
		"kube-reserved", "system-reserved",
	};
	struct reservations_size left = *node;
	const struct yaml_node *n;
	char path[80];

	for (int i = 0; i < 2; i++) {
		(void)snprintf(path, sizeof(path),
		               "services.kubelet.extra_args.%s", flags[i]);
		if (subtract_reserved(flags[i], config_text(c, path), &left,
		                      e) < 0)
			return -1;
	}
	n = config_find(c, "services.kubelet.extra_args.eviction-hard");
	if (subtract_evicted(n == NULL || n->kind != YAML_SCALAR
	                     ? "memory.available<100Mi,nodefs.available<10%"
	                     : n->text, node, &left, e) < 0)
		return -1;
	if (exhausted(&left) != NULL)
		return err_set(e, ERR_USAGE, "the kubelet's reservations leave "
			       "no %s for pods", exhausted(&left));
	*out = left;
	return 0;
}

/* ---- enforced reservations ---- */

static int64_t memory_of(const char *list)
{
	char name[64], value[64];
	int64_t v;

	while ((list = next_item(list, '=', name, value)) != NULL)
		if (strcmp(name, "memory") == 0 &&
		    reservations_quantity(value, &v))
			return v / MILLI;
	return 0;
}

int reservations_limits_on(const struct config *c,
                           const struct config_node *node,
                           struct reservations_limit out[RESERVATIONS_LIMITS])
{
	static const struct {
		const char *flag, *group;
	} all[RESERVATIONS_LIMITS] = {
		{ "system-reserved", "system-reserved-cgroup" },
		{ "kube-reserved", "kube-reserved-cgroup" },
	};
	const char *enforced = service_settings_kubelet_flag(
		c, node, "enforce-node-allocatable");
	int n = 0;

	for (int i = 0; i < RESERVATIONS_LIMITS; i++) {
		if (strstr(enforced, all[i].flag) == NULL)
			continue;
		out[n].flag = all[i].flag;
		out[n].group = service_settings_kubelet_flag(c, node,
		                                             all[i].group);
		out[n++].memory = memory_of(
			service_settings_kubelet_flag(c, node, all[i].flag));
	}
	return n;
}

bool reservations_is_systems(const struct reservations_limit *l)
{
	const char *slash = strrchr(l->group, '/');
	const char *name = slash == NULL ? l->group : slash + 1;

	return strcmp(name, "system.slice") == 0 || strcmp(name, "system") == 0;
}

bool reservations_is_tight(const struct reservations_limit *l, char out[300])
{
	if (l->memory == 0 || l->memory >= CONTROL_PLANE ||
	    !reservations_is_systems(l))
		return false;
	(void)snprintf(out, 300, "the kubelet limits %.60s to %" PRId64 " MiB "
	               "of memory; that cgroup contains Docker, sshd and, in a "
	               "cluster built by RKE, the control plane, which needs "
	               "741 MB even in an empty cluster", l->group,
	               l->memory >> 20);
	return true;
}
