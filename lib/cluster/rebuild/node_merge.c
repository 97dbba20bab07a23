/* node_merge.c - protect keys and certificates from older node files. */
#include "cluster/rebuild/node_merge.h"

#include "backup/query/line_diff.h"
#include "backup/source/location.h"
#include "cluster/plan/redact.h"
#include "cluster/rebuild/word_map.h"
#include "util/base/str.h"

static int keep(struct node_tar *earlier, const struct node_tar *later,
                const char *path, struct err *e)
{
	const struct node_tar_file *f = node_tar_find(later, path);
	const bool is_new = node_tar_find(earlier, path) == NULL;
	struct node_tar_file *kept;

	if (f == NULL || f->data.len == 0)
		return 0;
	if (node_tar_put(earlier, path, f->mode, f->data.data, f->data.len,
	                 e) < 0)
		return -1;
	if (is_new && (kept = node_profile_file(earlier, path)) != NULL) {
		kept->uid = f->uid;
		kept->gid = f->gid;
	}
	return 0;
}

/* ---- keys for Secrets ---- */

/* A provider or a key that the API server rejects has never written data. */
static void add_provider(const char *resource, const struct yaml_node *p,
                         struct strvec *out)
{
	if (p == NULL || p->key == NULL)
		return;
	if (str_list_has("identity kms", " ", p->key))
		strvec_add(out, "%s %s %s", p->key, resource,
		           config_text_in(p, "name", ""));
	if (!str_list_has("aescbc aesgcm secretbox", " ", p->key))
		return;
	for (const struct yaml_node *k = yaml_first(p, "keys"); k != NULL;
	     k = k->next) {
		const char *secret = config_text_in(k, "secret", "");
		const int len = (int)strcspn(secret, "=\r\n");

		if (len == 22 || len == 32 || len == 43)
			strvec_add(out, "%s %s %s %.*s", p->key, resource,
			           config_text_in(k, "name", ""), len, secret);
	}
}

struct keys {
	char path[PATH_MAX];
	struct strvec forms;            /* of the values that they can read */
};

static void clear_keys(struct keys *k)
{
	strvec_wipe(&k->forms);
}

/* `k->path` stays if the manifest names no file. */
static void read_keys(const struct node_tar *files, struct keys *k)
{
	AUTO(launch_clear) struct launch api = LAUNCH_INIT;
	struct err why = ERR_INIT;      /* an invalid file is not in use */
	const struct yaml_node *r, *n, *p;
	AUTO_YAML struct yaml *doc = NULL;
	const char *named = NULL;
	char host[PATH_MAX];

	if (node_inspect_pod(files, "kube-apiserver", &api, &why) == 1)
		named = launch_flag(&api, "encryption-provider-config");
	if (named != NULL && launch_host_path(&api, named, host) &&
	    node_tar_find(files, host) != NULL)
		STR_COPY(k->path, host);
	if (node_profile_yaml(&doc, files, k->path, &why) < 0)
		return;
	for (r = yaml_first(yaml_root(doc), "resources"); r; r = r->next)
		for (n = yaml_first(r, "resources"); n; n = n->next)
			for (p = yaml_first(r, "providers");
			     p != NULL && n->kind == YAML_SCALAR; p = p->next)
				add_provider(n->text, p->first, &k->forms);
}

bool node_merge_has_keys(const struct node_tar *files)
{
	AUTO(clear_keys) struct keys k = { .path = "" };

	read_keys(files, &k);
	return k.forms.count > 0;
}

/* Any API server may write with a key at any time, so none is ever removed.
 * A later KMS plugin also needs the later manifests, which run and mount it. */
static int merge_keys(struct node_tar *earlier, const struct node_tar *later,
                      bool with_data, struct strvec *warnings, struct err *e)
{
	AUTO(clear_keys) struct keys old = { .path = "" }, new = { .path = "" };
	bool lacks = false, lacks_kms = false;

	read_keys(earlier, &old);
	STR_COPY(new.path, old.path);
	read_keys(later, &new);
	if (strvec_check(&old.forms, e) < 0 || strvec_check(&new.forms, e) < 0)
		return -1;
	for (size_t i = 0; i < new.forms.count; i++)
		if (!strvec_has(&old.forms, new.forms.list[i])) {
			lacks = true;
			lacks_kms |= str_has_prefix(new.forms.list[i], "kms ");
		}
	if (!lacks && !with_data && new.forms.count > 0 &&
	    !strvec_has(&new.forms, old.forms.list[0]))
		strvec_add(warnings, "with the earlier %s, new Secrets use a "
		           "key that was removed since; restore every control "
		           "plane node that lacks it", old.path);
	if (lacks && !lacks_kms && strcmp(old.path, new.path) == 0) {
		strvec_add(warnings, "%s keeps its later contents, because the "
		           "data may need their keys; 'lifeboat snapshot "
		           "extract' gets the earlier file", new.path);
		return keep(earlier, later, new.path, e);
	}
	if (!lacks || with_data)
		return 0;
	(void)err_set(e, ERR_REFUSED, "the earlier API server cannot use all "
	              "keys of %.200s, which the data may need", new.path);
	return err_hint(e, "restore the files of 'latest', or correct "
	                "that file and kube-apiserver.yaml by hand");
}

/* ---- certificates ---- */

/* Return when a certificate or a kubeconfig expires, or 0 for other files. */
static int64_t expiry_of(const struct node_tar *files, const char *path)
{
	AUTO(buf_close) struct buf embedded = BUF_INIT(BUF_MAX_TEXT);
	const struct buf *pem = node_profile_text(files, path);
	struct err other = ERR_INIT;
	AUTO_YAML struct yaml *doc = NULL;
	struct cert_info is;

	if (node_profile_yaml(&doc, files, path, &other) == 0 &&
	    node_profile_certificate(doc, &embedded) && embedded.len > 0)
		pem = &embedded;
	return cert_read(pem->data, pem->len, &is, &other) == 0 ? is.until : 0;
}

static int merge_certificate(struct node_tar *earlier,
                             const struct node_tar *later, const char *path,
                             int64_t now, struct strvec *warnings,
                             struct err *e)
{
	const struct buf *new = node_profile_text(later, path);
	const int64_t until = expiry_of(earlier, path);
	char key[NODE_TAR_PATH + 8];

	/* A kubeconfig may name a file with the certificate instead. */
	if (until == 0 || until > now || (expiry_of(later, path) <= until &&
	    strstr(new->data, "client-certificate: ") == NULL))
		return 0;
	strvec_add(warnings, "%s keeps its later certificate, because the "
	           "earlier one has expired", path);
	(void)snprintf(key, sizeof(key), "%.*s%s", (int)strlen(path) - 4, path,
	               str_has_suffix(path, ".pem") ? "-key.pem" : ".key");
	if (keep(earlier, later, path, e) < 0)
		return -1;
	return keep(earlier, later, key, e);
}

/* ---- all files ---- */

static int check_compatible(const struct node_tar *earlier,
                            const struct node_tar *later, struct err *e)
{
	static const char path[] = KUBEADM_PKI "ca.crt";
	const struct buf *ca = node_profile_text(later, path);

	if (expiry_of(later, path) != 0 &&
	    !cert_share_key(ca, node_profile_text(earlier, path))) {
		(void)err_set(e, ERR_REFUSED, "the saved files have another CA "
		              "than the node");
		return err_hint(e, "use this cluster's backups, from after any "
		                "CA rotation");
	}
	for (size_t i = 0; i < NODE_COMPONENTS_STATEFUL; i++) {
		const char *pod = node_inspect_pods[i];
		struct version old = node_components_version(earlier, pod);
		struct version new = node_components_version(later, pod);

		if (old.minor == 0 || old.minor >= new.minor)
			continue;
		(void)err_set(e, ERR_REFUSED, "%s %s may be unable to read the "
		              "data of %s", pod, old.text, new.text);
		return err_hint(e, "restore the files of 'latest', or roll "
		                "back the upgrade and all writes since with "
		                "'lifeboat restore cluster SNAPSHOT "
		                "--with-files --ssh HOSTS'");
	}
	return 0;
}

static bool always_stays(const struct node_tar *later,
                         const struct node_tar_file *f, bool with_data)
{
	const struct buf *daemon = node_profile_text(later, LOCATION_CONFIG);

	if (strcmp(f->path, LOCATION_CONFIG) == 0 ||
	    (!str_has_prefix(f->path, KUBEADM_DIR) &&
	     word_map_occurs(daemon, f->path)))
		return true;
	return with_data && (str_has_prefix(f->data.data, "-----BEGIN") ||
	                     strstr(f->data.data, "\ncurrent-context:"));
}

int node_merge_credentials(struct node_tar *earlier,
                           const struct node_tar *later, struct err *e)
{
	for (size_t i = 0; i < later->count; i++)
		if (always_stays(later, &later->list[i], true) &&
		    keep(earlier, later, later->list[i].path, e) < 0)
			return -1;
	return 0;
}

int node_merge_run(struct node_tar *earlier, const struct node_tar *later,
                   bool with_data, int64_t now, struct strvec *warnings,
                   struct err *e)
{
	if ((!with_data && check_compatible(earlier, later, e) < 0) ||
	    merge_keys(earlier, later, with_data, warnings, e) < 0)
		return -1;
	for (size_t i = 0; i < later->count; i++) {
		const struct node_tar_file *f = &later->list[i];

		if (f->type != NODE_TAR_FILE)
			continue;
		if ((always_stays(later, f, with_data) &&
		     keep(earlier, later, f->path, e) < 0) ||
		    merge_certificate(earlier, later, f->path, now, warnings,
		                      e) < 0)
			return -1;
	}
	return strvec_check(warnings, e);
}

/* ---- differences ---- */

/* The text may be invalid YAML.  Only names are shown, and values whose names
 * are harmless.  "value:" is that of an environment variable. */
static void add_line(void *out, bool added, const struct line_diff_line *line)
{
	char text[400], pair[2 * sizeof(text)], *rest = text;
	const char *word, *name = "";
	int shown = 0;

	str_copy_upto(text, sizeof(text), line->text, line->len);
	text[strcspn(text, "\r\n")] = '\0';
	while ((word = strsep(&rest, " \t\"'")) != NULL) {
		size_t len = 0;

		(void)snprintf(pair, sizeof(pair), "-%.99s=%.400s", name, word);
		if (str_has_suffix(name, ":")) {
			if (strstr(name, "value:") == NULL &&
			    redact_shown(pair) == strlen(pair))
				len = strlen(word);
		} else if (word[0] == '-' || str_has_suffix(word, ":") ||
		           str_has_prefix(word, "KUBELET_")) {
			len = redact_shown(word);
		}
		shown = (int)(word + len - text);
		if (word[len] != '\0')
			break;
		if (word[0] != '\0')
			name = word;
	}
	strvec_add(out, "  %c %.*s%s", added ? '+' : '-', shown, line->text,
	           word != NULL ? "[hidden]" : "");
}

int node_merge_diff(const struct node_tar_file *from,
                    const struct node_tar_file *to, struct strvec *out,
                    struct err *e)
{
	if (node_components_defined_by(to->path) == 0 || from->data.len == 0 ||
	    strstr(to->data.data, "-----BEGIN") != NULL ||
	    str_has_suffix(to->path, ".conf"))
		return 0;
	return line_diff_run(from->data.data, to->data.data, add_line, out, e);
}
