/* kubeadm_patch.c - render static pod patches and the kubelet's drop-in. */
#include "cluster/plan/kubeadm_patch.h"

#include "util/base/crc32c.h"
#include "util/base/str.h"
#include "util/formats/jsonout.h"

bool kubeadm_patch_has_lists(const struct k8s_release *k)
{
	return k->version.minor >= 31;
}

bool kubeadm_patch_repeats(const struct desired_container *d, size_t i)
{
	size_t n = strcspn(d->args.list[i], "=") + 1;

	for (size_t k = 0; k < i; k++)
		if (strncmp(d->args.list[k], d->args.list[i], n) == 0)
			return true;
	return false;
}

void kubeadm_patch_volume(const char *bind, struct kubeadm_patch_volume *out)
{
	const char *to = bind + strcspn(bind, ":"), *options;
	size_t n = 0;

	str_copy_upto(out->from, sizeof(out->from), bind, (size_t)(to - bind));
	to = *to == '\0' ? bind : to + 1;
	options = to + strcspn(to, ":");
	str_copy_upto(out->to, sizeof(out->to), to, (size_t)(options - to));
	out->read_only = str_list_has(options, ":,", "ro");
	/* Keep the end of a long path, which is the more distinctive part. */
	to = out->to + (strlen(out->to) > 63 ? strlen(out->to) - 63 : 0);
	for (; *to != '\0'; to++)
		if (isalnum((unsigned char)*to))
			out->name[n++] = (char)tolower((unsigned char)*to);
		else if (n > 0 && out->name[n - 1] != '-')
			out->name[n++] = '-';
	out->name[n - (n > 0 && out->name[n - 1] == '-')] = '\0';
}

/* The length of a path without trailing slashes. */
static size_t path_length(const char *path)
{
	size_t n = strlen(path);

	while (n > 0 && path[n - 1] == '/')
		n--;
	return n;
}

static bool is_same_path(const char *a, const char *b)
{
	return path_length(a) == path_length(b) &&
	       strncmp(a, b, path_length(a)) == 0;
}

/* The volumes that kubeadm mounts by itself. An extra volume with the same name
 * replaces kubeadm's. */
static const struct {
	const char *name, *path;
} builtin[] = {
	{ "ca-certs", "/etc/ssl/certs" },
	{ "etc-ca-certificates", "/etc/ca-certificates" },
	{ "etc-pki-ca-trust", "/etc/pki/ca-trust" },
	{ "etc-pki-tls-certs", "/etc/pki/tls/certs" },
	{ "usr-local-share-ca-certificates",
	  "/usr/local/share/ca-certificates" },
	{ "usr-share-ca-certificates", "/usr/share/ca-certificates" },
	{ "etcd-certs", NULL }, { "etcd-data", NULL },
	{ "flexvolume-dir", NULL }, { "k8s-certs", NULL },
	{ "kubeconfig", NULL },
};
enum { BUILTIN = COUNT(builtin) };

void kubeadm_patch_trust_binds(struct strvec *out)
{
	for (size_t i = 0; i < BUILTIN; i++)
		if (builtin[i].path != NULL)
			strvec_add(out, "%s:%s", builtin[i].path,
			           builtin[i].path);
}

/* Is the name of `v` in use for another mount path? */
static bool is_taken(const struct strvec *binds, size_t n,
                     const struct kubeadm_patch_volume *v)
{
	struct kubeadm_patch_volume other;

	for (size_t i = 0; i < BUILTIN; i++)
		if (strcmp(builtin[i].name, v->name) == 0)
			return true;
	for (size_t i = 0; i < n; i++) {
		kubeadm_patch_volume(binds->list[i], &other);
		if (strcmp(other.name, v->name) == 0)
			return !is_same_path(other.to, v->to);
	}
	return false;
}

void kubeadm_patch_volume_at(const struct strvec *binds, size_t n,
                             struct kubeadm_patch_volume *out)
{
	char stem[48];

	kubeadm_patch_volume(binds->list[n], out);
	for (size_t i = 0; i < BUILTIN; i++)
		if (builtin[i].path != NULL &&
		    is_same_path(builtin[i].path, out->to)) {
			STR_COPY(out->name, builtin[i].name);
			return;
		}
	if (out->name[0] != '\0' && !is_taken(binds, n, out))
		return;
	(void)snprintf(stem, sizeof(stem), "%.47s",
	               out->name[0] == '\0' ? "volume" : out->name);
	(void)snprintf(out->name, sizeof(out->name), "%s-%08x", stem,
	               (unsigned)crc32c_update(0, out->to,
	                                       path_length(out->to)));
}

/* ---- static pods ---- */

static void put_value(struct jsonout *o, const char *value)
{
	size_t n = strlen(KUBEADM_PATCH_FIELD);

	if (strncmp(value, KUBEADM_PATCH_FIELD, n) != 0 ||
	    !str_has_suffix(value + n, ")")) {
		jsonout_str(o, "value", value);
		return;
	}
	jsonout_object(o, "valueFrom");
	jsonout_object(o, "fieldRef");
	jsonout_text(o, "fieldPath", value + n, strlen(value + n) - 1);
	jsonout_end(o);
	jsonout_end(o);
}

static void put_env(struct jsonout *o, const struct strvec *env)
{
	jsonout_list(o, "env");
	for (size_t i = 0; i < env->count; i++) {
		const char *text = env->list[i];
		size_t n = strcspn(text, "=");

		jsonout_object(o, NULL);
		jsonout_text(o, "name", text, n);
		put_value(o, text + n + (text[n] == '='));
		jsonout_end(o);
	}
	jsonout_end(o);
}

/* kubeadm mounts etcd's data directory, which is the first bind, but has no
 * setting for additional etcd volumes. */
static void put_dirs(struct jsonout *o, const struct desired_container *d,
                     bool mounts)
{
	struct kubeadm_patch_volume v = { .read_only = false };

	if (strcmp(d->name, "etcd") != 0 || d->binds.count < 2)
		return;
	jsonout_list(o, mounts ? "volumeMounts" : "volumes");
	for (size_t i = 1; i < d->binds.count; i++) {
		kubeadm_patch_volume_at(&d->binds, i, &v);
		jsonout_object(o, NULL);
		jsonout_str(o, "name", v.name);
		if (mounts) {
			jsonout_str(o, "mountPath", v.to);
			jsonout_bool(o, "readOnly", v.read_only);
		} else {
			jsonout_object(o, "hostPath");
			jsonout_str(o, "path", v.from);
			jsonout_end(o);
		}
		jsonout_end(o);
	}
	jsonout_end(o);
}

static void put_user(struct jsonout *o, const char *user)
{
	char *colon;

	if (user[0] == '\0')
		return;
	jsonout_object(o, "securityContext");
	jsonout_u64(o, "runAsUser", strtoull(user, &colon, 10));
	jsonout_u64(o, "runAsGroup", strtoull(colon + 1, NULL, 10));
	jsonout_end(o);
}

/* An API server without anonymous authentication rejects the kubelet's HTTP
 * probes and would be killed, so use TCP probes. */
static void put_probes(struct jsonout *o, const struct desired_container *d)
{
	static const char *const probes[] = {
		"livenessProbe", "readinessProbe", "startupProbe",
	};

	for (size_t i = 0; i < COUNT(probes); i++)
		if (strcmp(d->name, "kube-apiserver") == 0 &&
		    strvec_has(&d->args, "--anonymous-auth=false"))
			jsonout_raw(o, probes[i], "{\"httpGet\":null,"
			            "\"tcpSocket\":{\"port\":6443}}");
}

void kubeadm_patch_pod(const struct desired_container *d, const char *digest,
                       struct buf *out)
{
	struct jsonout o = JSONOUT_INIT(out, 1);

	jsonout_object(&o, NULL);
	jsonout_object(&o, "metadata");
	jsonout_object(&o, "annotations");
	jsonout_str(&o, DESIRED_DIGEST, digest);
	jsonout_end(&o);
	jsonout_end(&o);
	jsonout_object(&o, "spec");
	jsonout_list(&o, "containers");
	jsonout_object(&o, NULL);
	jsonout_str(&o, "name", d->name);
	jsonout_str(&o, "image", d->image);
	if (d->env.count > 0)
		put_env(&o, &d->env);
	put_dirs(&o, d, true);
	put_user(&o, d->user);
	put_probes(&o, d);
	jsonout_end(&o);
	jsonout_end(&o);
	put_dirs(&o, d, false);
	jsonout_end(&o);
	jsonout_end(&o);
}

void kubeadm_patch_flags(const struct k8s_release *k,
                         const struct desired_container *d, struct buf *out)
{
	struct jsonout o = JSONOUT_INIT(out, 1);

	for (size_t i = 0; i < d->args.count; i++) {
		if (kubeadm_patch_has_lists(k) || !kubeadm_patch_repeats(d, i))
			continue;
		if (o.depth == 0)
			jsonout_list(&o, NULL);
		jsonout_object(&o, NULL);
		jsonout_str(&o, "op", "add");
		jsonout_str(&o, "path", "/spec/containers/0/command/-");
		jsonout_str(&o, "value", d->args.list[i]);
		jsonout_end(&o);
	}
	if (o.depth > 0)
		jsonout_end(&o);
}

/* ---- the kubelet ---- */

/* Append one quoted word, escaped so that systemd expands nothing in it.
 * systemd expands variables only in commands. */
static void put_word(struct buf *out, const char *text, bool command)
{
	buf_puts(out, "\"");
	for (; *text != '\0'; text++)
		if (*text == '%' || (*text == '$' && command))
			buf_printf(out, "%c%c", *text, *text);
		else if (*text == '"' || *text == '\\' ||
		         (unsigned char)*text < ' ')
			buf_printf(out, "\\x%02x", (unsigned char)*text);
		else
			buf_append(out, text, 1);
	buf_puts(out, "\"");
}

void kubeadm_patch_unit(const struct desired_container *d, const char *digest,
                        struct buf *out)
{
	/* The slice keeps the kubelet from limiting itself; see
	 * rollout/rolling_update.c. */
	buf_printf(out, "# " DESIRED_DIGEST "=%s\n"
	           "[Service]\nSlice=" DESIRED_SLICE "\n", digest);
	for (size_t i = 0; i < d->entrypoint.count; i++) {
		buf_puts(out, i == 0 ? "ExecStartPre=" : " ");
		put_word(out, d->entrypoint.list[i], true);
	}
	buf_puts(out, d->entrypoint.count > 0 ? "\n" : "");
	for (size_t i = 0; i < d->env.count; i++) {
		buf_puts(out, "Environment=");
		put_word(out, d->env.list[i], false);
		buf_puts(out, "\n");
	}
}
