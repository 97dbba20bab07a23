/* state.c - read and write Lifeboat and RKE state files. */
#include "cluster/certs/state.h"

#include "backup/archive/archive_in.h"
#include "backup/archive/snapshot_file.h"
#include "backup/archive/trust.h"
#include "cluster/certs/pki.h"
#include "util/age/age_signer.h"
#include "util/base/array.h"
#include "util/files/atomic_file.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/formats/json.h"
#include "util/formats/jsonout.h"

/* Schema 2 has a dedicated etcd CA; a program that ignored it would make the
 * members reject each other. Schema 3 means that kubeadm runs the cluster. */
enum { SCHEMA = 1, SCHEMA_ETCD_CA = 2, SCHEMA_KUBEADM = 3 };

static struct cert_pair *find(const struct state *s, const char *name)
{
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->list[i]->name, name) == 0)
			return &s->list[i]->pair;
	return NULL;
}

const struct cert_pair *state_get(const struct state *s, const char *name)
{
	return find(s, name);
}

const struct buf *state_encryption(const struct state *s)
{
	const struct state_file *custom =
		state_custom_files_encryption(&s->files);

	if (custom != NULL)
		return &custom->data;
	return s->encryption.len > 0 ? &s->encryption : NULL;
}

struct cert_pair *state_add(struct state *s, const char *name, struct err *e)
{
	struct state_entry *n = NULL, **more;
	struct cert_pair *existing = find(s, name);

	if (existing != NULL)
		return existing;
	more = array_grow(s->list, s->count, &s->room,
	                  sizeof(struct state_entry *));
	if (more != NULL) {
		s->list = more;
		if (s->count < STATE_ENTRIES_MAX)
			n = malloc(sizeof(*n));
	}
	if (n == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	*n = (struct state_entry){ .pair = CERT_PAIR_INIT };
	STR_COPY(n->name, name);
	s->list[s->count++] = n;
	return &n->pair;
}

int state_put(struct state *s, const char *name, struct cert_pair *pair,
              struct err *e)
{
	struct cert_pair *to = state_add(s, name, e);

	if (to == NULL)
		return -1;
	cert_pair_clear(to);
	*to = *pair;
	*pair = (struct cert_pair)CERT_PAIR_INIT;
	return 0;
}

int state_set_signing_key(struct state *s, const char *pem, struct err *e)
{
	AUTO(age_signer_clear) struct age_signer key = { .public = {} };

	file_wipe(&s->signing_key);
	s->signer[0] = '\0';
	if (pem[0] == '\0')
		return 0;
	if (buf_collect(&s->signing_key, pem, strlen(pem), e) < 0)
		return -1;
	if (age_signer_parse(&key, &s->signing_key, e) < 0)
		return err_set(e, ERR_CORRUPT, "the signing key is invalid");
	(void)age_signer_format(key.public, s->signer);
	return 0;
}

void state_trust(const struct state *s)
{
	if (s->signer[0] != '\0')
		trust_set_settings(&(struct trust_settings){
			.signers = s->signer,
		});
}

void state_remove(struct state *s, const char *name)
{
	size_t i = 0;

	while (i < s->count && strcmp(s->list[i]->name, name) != 0)
		i++;
	if (i == s->count)
		return;
	cert_pair_clear(&s->list[i]->pair);
	free(s->list[i]);
	(void)memmove(&s->list[i], &s->list[i + 1],
	              (--s->count - i) * sizeof(s->list[0]));
}

void state_clear(struct state *s)
{
	for (size_t i = 0; i < s->count; i++) {
		cert_pair_clear(&s->list[i]->pair);
		free(s->list[i]);
	}
	free(s->list);
	file_wipe(&s->encryption);
	file_wipe(&s->signing_key);
	state_nodes_clear(&s->nodes);
	state_custom_files_clear(&s->files);
	*s = (struct state)STATE_INIT;
}

/* ---- reading ---- */

static int parse_entry(struct state *s, const char *name, const struct json *j,
                       const char *cert, const char *key, struct err *e)
{
	const char *c = json_text(json_member(j, cert));
	const char *k = json_text(json_member(j, key));
	struct cert_info i;
	struct cert_pair *p;

	if (c == NULL || c[0] == '\0')
		return 0;
	if (cert_read(c, strlen(c), &i, e) < 0)
		return err_wrap(e, "'%.90s'", name);
	p = state_add(s, name, e);
	if (p == NULL)
		return -1;
	buf_puts(&p->cert, c);
	buf_puts(&p->key, k == NULL ? "" : k);
	if (k != NULL && k[0] != '\0' && !cert_matches(p))
		return err_set(e, ERR_CORRUPT, "'%.90s': the key does not "
		               "match the certificate", name);
	return buf_check(&p->cert, e) < 0 ? -1 : buf_check(&p->key, e);
}

static int parse_all(struct state *s, const struct json *map, const char *cert,
                     const char *key, struct err *e)
{
	const struct json *entry;
	const char *name;
	void *it = NULL;

	while ((name = json_each(map, &it, &entry)) != NULL)
		if (parse_entry(s, name, entry, cert, key, e) < 0)
			return -1;
	return 0;
}

/* RKE stores both the desired state and the last applied state. */
static int parse_rke(struct state *s, const struct json *root, struct err *e)
{
	static const char *const states[] = { "desiredState", "currentState" };

	STR_COPY(s->kubernetes,
	         json_text_at(root,
	                      "currentState.rkeConfig.kubernetesVersion"));
	for (int i = 0; i < 2; i++) {
		const struct json *j = json_member(root, states[i]);
		const struct json *certs = json_find(j, "certificatesBundle");

		if (s->count == 0 && parse_all(s, certs, "certificatePEM",
		                               "keyPEM", e) < 0)
			return -1;
		if (s->encryption.len == 0)
			buf_puts(&s->encryption,
			         json_text_at(j, "encryptionConfig"));
		if (buf_check(&s->encryption, e) < 0)
			return -1;
		if (state_nodes_read(&s->nodes, json_find(
		    j, "rkeConfig.nodes"), e) < 0)
			return -1;
	}
	return 0;
}

static int parse_lifeboat(struct state *s, const struct json *root,
                          struct err *e)
{
	const char *next = "", *rke = "", *etcd = "", *signing_key = "";
	uint64_t schema = 0;

	if (json_get_u64(root, "schema", &schema, e) < 0)
		return -1;
	if (schema < SCHEMA || schema > SCHEMA_KUBEADM)
		return err_set(e, ERR_REFUSED,
		               "it was written by a newer version of Lifeboat");
	if (parse_all(s, json_find(root, "certificates"), "cert", "key",
	              e) < 0 ||
	    state_nodes_read(&s->nodes, json_member(root, "nodes"), e) < 0 ||
	    state_custom_files_read(&s->files, json_member(root, "customFiles"),
	                            e) < 0)
		return -1;
	if (json_opt_bool(root, "doors.loopback", &s->hardening.loopback,
	                  e) < 0 ||
	    json_opt_bool(root, "doors.kubeletCertificates",
	                  &s->hardening.kubelet_certs, e) < 0 ||
	    json_opt_str(root, "encryptionNext", &next, e) < 0 ||
	    json_opt_str(root, "etcdTag", &etcd, e) < 0 ||
	    json_opt_str(root, "handedOver", &rke, e) < 0 ||
	    json_opt_str(root, "signingKey", &signing_key, e) < 0 ||
	    state_set_signing_key(s, signing_key, e) < 0)
		return -1;
	s->engine = schema == SCHEMA_KUBEADM ? ENGINE_KUBEADM : ENGINE_RKE;
	STR_COPY(s->rke, rke);
	STR_COPY(s->etcd_tag, etcd);
	STR_COPY(s->encryption_next, next);
	STR_COPY(s->kubernetes, json_text_at(root, "kubernetes"));
	buf_puts(&s->encryption, json_text_at(root, "encryption"));
	return buf_check(&s->encryption, e);
}

int state_parse(struct state *out, const struct buf *text, struct err *e)
{
	struct state s = STATE_INIT;
	AUTO_JSON struct json *j = NULL;
	int rc = json_parse(&j, text->data, text->len, BUF_MAX_STATE, e);

	if (rc == 0)
		rc = json_member(j, "desiredState") != NULL ||
		     json_member(j, "currentState") != NULL
		     ? parse_rke(&s, j, e) : parse_lifeboat(&s, j, e);
	if (rc == 0 && s.count == 0)
		rc = err_set(e, ERR_CORRUPT, "it contains no certificates");
	if (rc < 0)
		state_clear(&s);
	else
		*out = s;
	return rc;
}

int state_read(struct state *out, const char *path, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);

	if (file_read(path, &text, e) == 0 && state_parse(out, &text, e) == 0)
		return 0;
	if (e->kind == ERR_MISSING)
		return -1;
	(void)err_wrap(e, "state file '%s'", path);
	if (e->kind == ERR_CORRUPT)
		(void)err_hint(e, "restore it from a backup: new keys would "
		               "lock out the running cluster");
	return -1;
}

/* ---- recovery from a snapshot ---- */

/* Extract the state file. The rest of the archive is read as well, to verify
 * that it is intact. */
static int read_parts(struct archive_in *a, struct buf *text, struct err *e)
{
	const struct tar_entry *p;

	do {
		if (archive_in_next(a, &p, e) < 0)
			return -1;
		if (p != NULL && p->role == TAR_ENTRY_STATE &&
		    archive_in_slurp(a, text, e) < 0)
			return -1;
	} while (p != NULL);
	if (text->len > 0)
		return 0;
	(void)err_set(e, ERR_MISSING, "the snapshot contains no cluster state");
	return err_fallback(e, "try another snapshot: the state is included if "
	                    "the daemon had access to the state file, and in "
	                    "most RKE zips");
}

int state_recover(const struct snapshot_file *from, const char *identity,
                  struct state *out, struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);
	AUTO_FD int fd = -1;
	AUTO_ARCHIVE struct archive_in *a = NULL;

	if (snapshot_file_open(from, identity, &fd, e) < 0)
		return -1;              /* the error names the file */
	if (archive_in_open(&a, fd, e) < 0 || read_parts(a, &text, e) < 0 ||
	    state_parse(out, &text, e) < 0)
		return err_wrap(e, "'%s'", from->label);
	return 0;
}

/* ---- writing ---- */

static unsigned schema_of(const struct state *s)
{
	if (s->engine == ENGINE_KUBEADM)
		return SCHEMA_KUBEADM;
	return state_get(s, PKI_ETCD_CA) == NULL ? SCHEMA : SCHEMA_ETCD_CA;
}

static int print(const struct state *s, struct buf *text, struct err *e)
{
	struct jsonout o = JSONOUT_INIT(text, 1);

	jsonout_object(&o, NULL);
	jsonout_u64(&o, "schema", schema_of(s));
	jsonout_str_if_set(&o, "handedOver", s->rke);
	jsonout_str_if_set(&o, "kubernetes", s->kubernetes);
	jsonout_str_if_set(&o, "etcdTag", s->etcd_tag);
	jsonout_object(&o, "certificates");
	for (size_t i = 0; i < s->count; i++) {
		const struct state_entry *n = s->list[i];

		jsonout_object(&o, n->name);
		jsonout_str(&o, "cert", n->pair.cert.data);
		jsonout_str(&o, "key", n->pair.key.data);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	if (s->encryption.len > 0)
		jsonout_str(&o, "encryption", s->encryption.data);
	if (s->signing_key.len > 0)
		jsonout_str(&o, "signingKey", s->signing_key.data);
	jsonout_str_if_set(&o, "encryptionNext", s->encryption_next);
	if (s->hardening.loopback || s->hardening.kubelet_certs) {
		jsonout_object(&o, "doors");
		jsonout_bool(&o, "loopback", s->hardening.loopback);
		jsonout_bool(&o, "kubeletCertificates",
		             s->hardening.kubelet_certs);
		jsonout_end(&o);
	}
	if (s->nodes.count > 0)
		state_nodes_print(&s->nodes, &o);
	if (s->files.count > 0)
		state_custom_files_print(&s->files, &o);
	jsonout_end(&o);
	return buf_check(text, e);
}

int state_write(const struct state *s, const char *path, bool replace,
                struct err *e)
{
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_STATE);

	if (print(s, &text, e) < 0)
		return -1;
	return atomic_file_save(path, &text, 0600, replace, e);
}
