/* drift.c - compare desired and observed containers. */
#include "cluster/plan/drift.h"

#include "cluster/plan/desired_kubeadm.h"
#include "cluster/plan/redact.h"
#include "util/base/array.h"
#include "util/base/buf.h"
#include "util/base/str.h"
#include "util/base/strvec.h"

static const char peer_urls[] = "--initial-advertise-peer-urls=";

/* ---- differences ---- */

/* Return the entry with the same name, or NULL. */
static const char *same_name(const struct strvec *t, const char *entry)
{
	size_t n = strcspn(entry, "=") + 1;

	for (size_t i = 0; i < t->count; i++)
		if (strncmp(t->list[i], entry, n) == 0)
			return t->list[i];
	return NULL;
}

bool drift_is_for_first_start(const char *entry)
{
	static const char *const names[] = {
		"--initial-cluster=", "--initial-cluster-state=",
		"--initial-cluster-token=", peer_urls,
	};

	for (size_t i = 0; i < COUNT(names); i++)
		if (strncmp(entry, names[i], strlen(names[i])) == 0)
			return true;
	return false;
}

enum { LIST_MAX = 4096 };               /* longest list that is split up */

static bool has_item(const char *list, const char *item, size_t len)
{
	for (;; list++) {
		size_t n = strcspn(list, ",");

		if (n == len && strncmp(list, item, n) == 0)
			return true;
		list += n;
		if (*list == '\0')
			return false;
	}
}

/* Append ", ITEM" for each item of `list` that `other` lacks. Return the number
 * of items that they share. */
static size_t add_missing(struct buf *b, const char *list, const char *other)
{
	size_t shared = 0;

	for (;; list++) {
		size_t n = strcspn(list, ",");

		if (has_item(other, list, n))
			shared++;
		else
			buf_printf(b, ", %.*s", (int)n, list);
		list += n;
		if (*list == '\0')
			return shared;
	}
}

/* Describe the items that differ. Return false unless both values are lists
 * with an item in common. */
static bool add_list(struct strvec *reasons, const char *kind,
                     const char *name, int name_len, const char *was,
                     const char *is)
{
	AUTO(buf_close) struct buf removed = BUF_INIT(4 * LIST_MAX);
	AUTO(buf_close) struct buf added = BUF_INIT(4 * LIST_MAX);
	size_t shared;

	if (strchr(was, ',') == NULL || strlen(was) >= LIST_MAX ||
	    strlen(is) >= LIST_MAX)
		return false;
	shared = add_missing(&removed, was, is);
	(void)add_missing(&added, is, was);
	reasons->failed |= removed.failed || added.failed;
	if (shared > 0 && removed.len + added.len == 0)
		strvec_add(reasons, "%s%.*s: the order becomes %s", kind,
		           name_len, name, is);
	else if (shared > 0)
		strvec_add(reasons, "%s%.*s: %s%s%s%s%s", kind, name_len, name,
		           removed.len > 0 ? "loses " : "",
		           removed.len > 0 ? removed.data + 2 : "",
		           removed.len > 0 && added.len > 0 ? "; " : "",
		           added.len > 0 ? "gains " : "",
		           added.len > 0 ? added.data + 2 : "");
	return shared > 0;
}

static const char *or_empty(const char *value)
{
	return value[0] == '\0' ? "''" : value;
}

/* Describe the change from `was` to `is`. Both are "NAME=VALUE" with the same
 * name, and either may be NULL. `kind` is a prefix such as "variable ", or "".
 * For a list, only the differing items are shown; for a possible secret, only
 * the name. */
static void add_change(struct strvec *reasons, const char *kind,
                       const char *was, const char *is)
{
	const char *text = is != NULL ? is : was;
	const int n = text != NULL ? (int)strcspn(text, "=") : 0;

	if (text == NULL)
		return;
	if (was == NULL || is == NULL)
		strvec_add(reasons, "%s%.*s is %s", kind,
		           (int)redact_shown(text), text,
		           was == NULL ? "added" : "removed");
	else if (was[redact_shown(was)] != '\0' || is[redact_shown(is)] != '\0')
		strvec_add(reasons, "%s%.*s changes (values that may be secret "
		           "are not shown)", kind, n, is);
	else if (!add_list(reasons, kind, is, n, was + n + 1, is + n + 1))
		strvec_add(reasons, "%s%.*s: %s becomes %s", kind, n, is,
		           or_empty(was + n + 1), or_empty(is + n + 1));
}

static void compare_flags(const struct strvec *was, const struct strvec *is,
                          struct strvec *reasons)
{
	for (size_t i = 0; i < is->count; i++) {
		const char *old = same_name(was, is->list[i]);

		if (!drift_is_for_first_start(is->list[i]) &&
		    (old == NULL || strcmp(old, is->list[i]) != 0))
			add_change(reasons, "", old, is->list[i]);
	}
	for (size_t i = 0; i < was->count; i++)
		if (!drift_is_for_first_start(was->list[i]) &&
		    same_name(is, was->list[i]) == NULL)
			add_change(reasons, "", was->list[i], NULL);
}

/* Ignore variables that only the running container has: the image may set
 * them. */
static void compare_env(const struct strvec *was, const struct strvec *is,
                        struct strvec *reasons)
{
	for (size_t i = 0; i < is->count; i++) {
		const char *old = same_name(was, is->list[i]);

		if (old == NULL || strcmp(old, is->list[i]) != 0)
			add_change(reasons, "variable ", old, is->list[i]);
	}
}

/* Return the length of a bind without its SELinux label, so that "/a:/a:rw,z"
 * equals "/a:/a:rw". */
static size_t bind_len(const char *bind)
{
	size_t n = strlen(bind);

	return n > 2 && bind[n - 1] == 'z' &&
	       (bind[n - 2] == ',' || bind[n - 2] == ':') ? n - 2 : n;
}

static bool has_bind(const struct strvec *binds, const char *bind)
{
	size_t n = bind_len(bind);

	for (size_t i = 0; i < binds->count; i++)
		if (bind_len(binds->list[i]) == n &&
		    strncmp(binds->list[i], bind, n) == 0)
			return true;
	return false;
}

static void compare_binds(const struct strvec *was, const struct strvec *is,
                          struct strvec *reasons)
{
	for (size_t i = 0; i < is->count; i++)
		if (!has_bind(was, is->list[i]))
			strvec_add(reasons, "bind %s is added", is->list[i]);
	for (size_t i = 0; i < was->count; i++)
		if (!has_bind(is, was->list[i]))
			strvec_add(reasons, "bind %s is removed", was->list[i]);
}

static void join(const struct strvec *t, char out[200])
{
	size_t n = 0;

	out[0] = '\0';
	for (size_t i = 0; i < t->count && n < 200; i++)
		n += (size_t)snprintf(out + n, 200 - n, "%s%s",
		                      i > 0 ? " " : "", t->list[i]);
}

/* A canonical form of a container's arguments and environment. */
struct spec {
	struct strvec program;          /* "etcd-backup", "save" */
	/* "NAME=VALUE", sorted by name. "--x 1" equals "--x=1", and the values
	 * of a repeated flag are joined with commas. */
	struct strvec flags;
	struct strvec env;
};

enum { NAME_SIZE = 256 };               /* of a flag or variable */

/* Copy the name of "NAME=VALUE", truncated to fit. Return the value, or
 * NULL. */
static const char *split(const char *text, char name[NAME_SIZE])
{
	size_t n = strcspn(text, "=");

	str_copy_upto(name, NAME_SIZE, text, n);
	return text[n] == '=' ? text + n + 1 : NULL;
}

static void add_flag(struct strvec *flags, const char *name, const char *value)
{
	const char *old = strvec_get(flags, name);

	if (old == NULL)
		strvec_set(flags, name, "%s", value);
	else
		strvec_set(flags, name, "%s,%s", old, value);
}

/* `next` is the following word, or NULL. Return true if it was used as a
 * value. */
static bool read_word(struct spec *s, const char *text, const char *next)
{
	char name[NAME_SIZE];
	const char *value = split(text, name);

	if (text[0] != '-' && value == NULL) {
		strvec_add(&s->program, "%s", text);
	} else if (text[0] != '-') {
		/* nginx-proxy has its variable as an argument, too. */
		strvec_set(&s->env, name, "%s", value);
	} else if (value != NULL) {
		add_flag(&s->flags, name, value);
	} else if (next == NULL || next[0] == '-') {
		add_flag(&s->flags, name, "true");
	} else {
		add_flag(&s->flags, name, next);
		return true;
	}
	return false;
}

/* Return word `i` of the entrypoint followed by the arguments, or NULL. */
static const char *word(const struct strvec *entrypoint,
                        const struct strvec *args, size_t i)
{
	if (i < entrypoint->count)
		return entrypoint->list[i];
	i -= entrypoint->count;
	return i < args->count ? args->list[i] : NULL;
}

static int spec_read(struct spec *s, const struct strvec *entrypoint,
                     const struct strvec *args, const struct strvec *env,
                     struct err *e)
{
	const char *text;
	char name[NAME_SIZE];

	for (size_t i = 0; i < env->count; i++) {
		const char *value = split(env->list[i], name);

		if (value != NULL)
			strvec_set(&s->env, name, "%s", value);
	}
	for (size_t i = 0; (text = word(entrypoint, args, i)) != NULL; i++)
		if (read_word(s, text, word(entrypoint, args, i + 1)))
			i++;
	if (strvec_check(&s->program, e) < 0 || strvec_check(&s->flags, e) < 0)
		return -1;
	return strvec_check(&s->env, e);
}

static void spec_clear(struct spec *s)
{
	strvec_clear(&s->program);
	strvec_clear(&s->flags);
	strvec_clear(&s->env);
}

static void compare_spec(const struct spec *was, const struct spec *is,
                         struct strvec *reasons)
{
	char old[200], new[200];
	const char *url = same_name(&is->flags, peer_urls);
	const char *old_url = same_name(&was->flags, peer_urls);

	join(&was->program, old);
	join(&is->program, new);
	/* The flags of different programs are not comparable. */
	if (strcmp(old, new) != 0)
		strvec_add(reasons, "program: %s becomes %s", old, new);
	else
		compare_flags(&was->flags, &is->flags, reasons);
	compare_env(&was->env, &is->env, reasons);
	if (reasons->count > 0 && url != NULL && old_url != NULL &&
	    strcmp(url, old_url) != 0)
		add_change(reasons, "", old_url, url);
}

static void compare_text(const char *what, const char *was, const char *is,
                         struct strvec *reasons)
{
	if (strcmp(was, is) != 0)
		strvec_add(reasons, "%s: %s becomes %s", what,
		           was[0] == '\0' ? "none" : was,
		           is[0] == '\0' ? "none" : is);
}

static void compare_settings(const struct desired_container *d,
                             const struct observed_container *r,
                             struct strvec *reasons)
{
	bool network = strcmp(r->network, "host") == 0;
	bool pid = strcmp(r->pid, "host") == 0;

	if (d->user[0] != '\0')
		compare_text("user", r->user, d->user, reasons);
	if (network != d->host_network)
		strvec_add(reasons, "host networking is %s",
		           d->host_network ? "added" : "removed");
	if (pid != d->host_pid)
		strvec_add(reasons, "the host PID namespace is %s",
		           d->host_pid ? "added" : "removed");
	if (r->privileged != d->privileged)
		strvec_add(reasons, "privileged mode is %s",
		           d->privileged ? "added" : "removed");
	if (d->runs)
		compare_text("restart policy", r->restart, "always", reasons);
	if (d->volumes_from != NULL &&
	    !strvec_has(&r->volumes_from, d->volumes_from))
		strvec_add(reasons, "volumes of %s are added", d->volumes_from);
}

static int compare(const struct desired_container *d,
                   const struct observed_container *r, struct strvec *reasons,
                   struct err *e)
{
	static const struct strvec none = STRVEC_INIT;
	AUTO(spec_clear) struct spec was = { .program = STRVEC_INIT };
	AUTO(spec_clear) struct spec is = { .program = STRVEC_INIT };

	if (spec_read(&is, &d->entrypoint, &d->args, &d->env, e) < 0 ||
	    spec_read(&was, d->entrypoint.count == 0 ? &none : &r->entrypoint,
	              &r->args, &r->env, e) < 0)
		return -1;
	compare_text("image", r->image, d->image, reasons);
	compare_spec(&was, &is, reasons);
	compare_binds(&r->binds, &d->binds, reasons);
	compare_settings(d, r, reasons);
	return 0;
}

bool drift_is_added_flag(const struct desired_container *d,
                         const struct observed_container *r, const char *flag)
{
	const char *wanted = same_name(&d->args, flag);

	if (d->kind != DESIRED_POD || !d->known_kubeadm ||
	    r->engine != ENGINE_KUBEADM || drift_is_for_first_start(flag) ||
	    strvec_has(&d->args, flag))
		return false;
	/* A changed value is not an added flag. */
	return wanted != NULL ? strvec_has(&r->args, wanted)
	                      : !desired_kubeadm_adds(d->name, flag);
}

/* Mounts and variables are not compared, since kubeadm adds its own. */
static void compare_kubeadm(const struct desired_container *d,
                            const struct observed_container *r,
                            struct strvec *reasons)
{
	if (r->engine != desired_engine(d)) {
		strvec_add(reasons, r->engine == ENGINE_KUBEADM
		           ? "it is rolled back to Docker"
		           : "it is migrated to kubeadm");
		return;
	}
	compare_text("image", r->image, d->image, reasons);
	for (size_t i = 0; i < d->args.count; i++)
		if (!drift_is_for_first_start(d->args.list[i]) &&
		    !strvec_has(&r->args, d->args.list[i]))
			add_change(reasons, "", same_name(
				&r->args, d->args.list[i]), d->args.list[i]);
	for (size_t i = 1; i < r->args.count; i++)
		if (drift_is_added_flag(d, r, r->args.list[i]))
			add_change(reasons, "", r->args.list[i], NULL);
}

/* ---- leftover RKE containers ---- */

/* Return the reason to remove a container, or NULL if it is not one of
 * RKE's. */
static const char *why_remove(const char *name, bool runs)
{
	static const char *const parts[] = {
		"etcd", "etcd-rolling-snapshots", "service-sidekick",
		"kube-apiserver", "kube-controller-manager", "kube-scheduler",
		"nginx-proxy", "kubelet", "kube-proxy", DESIRED_PROGRAMS, NULL,
	};
	static const char *const helpers[] = {
		"cert-deployer", "file-deployer", "cert-fetcher",
		"etcd-fix-perm", "etcd-snapshot-once", "etcd-restore",
		"etcd-Serve-backup", "etcd-download-backup",
		"etcd-checksum-checker", "etcd-remove-snapshot",
		"etcd-extract-statefile", "extract-statefile-configmap",
		"cluster-state-deployer", "rke-etcd-port-listener",
		"rke-cp-port-listener", "rke-worker-port-listener",
		"rke-port-checker", "rke-log-linker", "rke-log-cleaner",
		"rke-bundle-cert", "rke-selinux-checker", "kube-cleaner", NULL,
	};

	if (str_is_one_of(name, parts))
		return "cluster.yml does not need it on this node";
	if (str_is_one_of(name, helpers))
		return runs ? "a running RKE helper: 'rke' may be in progress"
		            : "a leftover RKE helper";
	if (strncmp(name, "old-", 4) == 0 && str_is_one_of(name + 4, parts))
		return "an old container from an interrupted RKE update";
	return NULL;
}

bool drift_is_rke(const char *name)
{
	return why_remove(name, false) != NULL;
}

/* ---- the whole host ---- */

static struct drift_item *add(struct drift *d, const char *name)
{
	struct drift_item *n = array_grow(d->list, d->count, &d->room,
	                                  sizeof(*n));

	if (n == NULL)
		return NULL;
	d->list = n;
	n += d->count++;
	*n = (struct drift_item){ .name = name };
	return n;
}

static int check_one(const struct desired_container *d,
                     const struct observed_container *r, struct drift_item *out,
                     struct err *e)
{
	if (r == NULL) {
		out->verdict = DRIFT_MISSING;
		return 0;
	}
	if (r->engine == ENGINE_KUBEADM || d->kind != DESIRED_CONTAINER)
		compare_kubeadm(d, r, &out->reasons);
	else if (compare(d, r, &out->reasons, e) < 0)
		return -1;
	out->verdict = out->reasons.count > 0 ? DRIFT_DIFFERENT : DRIFT_SAME;
	if (!d->runs || r->state[0] == '\0' || strcmp(r->state, "running") == 0)
		return 0;
	if (out->verdict == DRIFT_SAME)
		out->verdict = DRIFT_STOPPED;
	strvec_add(&out->reasons, "it is not running, but %s", r->state);
	return 0;
}

static int add_left(const struct desired *d, const struct observed_container *r,
                    struct drift *out, struct err *e)
{
	const char *why = why_remove(r->name, strcmp(r->state, "running") == 0);
	struct drift_item *item;

	if (why == NULL || desired_find(d, r->name) != NULL)
		return 0;
	item = add(out, r->name);
	if (item == NULL)
		return err_nomem(e);
	item->verdict = DRIFT_LEFT;
	strvec_add(&item->reasons, "%s", why);
	return strvec_check(&item->reasons, e);
}

int drift_compare(const struct desired *d, const struct observed *r,
                  struct drift *out, struct err *e)
{
	for (size_t i = 0; i < d->count; i++) {
		const struct desired_container *c = &d->list[i];
		struct drift_item *item = add(out, c->name);

		if (item == NULL)
			return err_nomem(e);
		if (check_one(c, observed_find(r, c->name), item, e) < 0 ||
		    strvec_check(&item->reasons, e) < 0)
			return -1;
	}
	for (size_t i = 0; i < r->count; i++)
		if (add_left(d, &r->list[i], out, e) < 0)
			return -1;
	for (size_t i = 0; i < out->count; i++)
		out->counts[out->list[i].verdict]++;
	return 0;
}

void drift_clear(struct drift *d)
{
	for (size_t i = 0; i < d->count; i++)
		strvec_clear(&d->list[i].reasons);
	free(d->list);
	*d = (struct drift)DRIFT_INIT;
}

static const struct {
	const char *word, *fate;
} verdicts[] = {
#define X(verdict, word, fate) { word, fate },
	DRIFT_VERDICTS(X)
#undef X
};

const char *drift_word(enum drift_verdict v)
{
	return verdicts[v].word;
}

const char *drift_action(enum drift_verdict v)
{
	return verdicts[v].fate;
}
