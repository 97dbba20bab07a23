/* sudo_install.c - sends the agent bundle to share/hosts/install_bundle.sh. */
#include "cluster/hosts/transport_sudo.h"

#include "cluster/hosts/agent_bundle.h"
#include "util/base/embed.h"

EMBED_FILE(install_script, "share/hosts/install_bundle.sh");
EMBED_FILE(private_home_script, "share/hosts/private_home.sh");

enum { PIECE = 1 << 16 };

/* Return the name in the bundle that contains `part`, or "-". */
static const char *name_with(const struct agent_bundle *b, const char *part)
{
	for (size_t i = 0; i < b->names.count; i++)
		if (strstr(b->names.list[i], part) != NULL)
			return b->names.list[i];
	return "-";
}

static int upload(struct ssh_exec *x, const struct agent_bundle *b,
                  struct err *e)
{
	AUTO(agent_bundle_tar_close) struct agent_bundle_tar t = { .sent = 0 };
	char piece[PIECE];
	size_t len = 1;
	int rc = 0;

	agent_bundle_tar_open(&t, b);
	while (rc == 0 && len > 0 && !x->input_closed) {
		rc = agent_bundle_tar_read(&t, piece, sizeof(piece), &len, e);
		if (rc == 0)
			rc = ssh_exec_write(x, piece, len, e);
	}
	ssh_exec_end_input(x);
	return rc;
}

static int converse(struct ssh_exec *x, const struct agent_bundle *b,
                    struct err *e)
{
	char step[8];

	if (ssh_exec_write(x, install_script, strlen(install_script), e) < 0)
		return -1;
	while (ssh_exec_expect(x, "lifeboat-", step, sizeof(step), e) == 0) {
		if (strcmp(step, "done") == 0)
			return 0;
		if (strcmp(step, "send") == 0 && upload(x, b, e) < 0)
			return -1;
	}
	return -1;
}

static int install(struct fleet_host *h, const struct agent_bundle *b,
                   bool activate, struct err *e)
{
	struct sudo_link *l = sudo_link_of(h);
	AUTO(strvec_clear) struct strvec words = STRVEC_INIT;
	/* A script that is still running cannot publish a partial bundle. */
	AUTO(ssh_exec_close) struct ssh_exec x = SSH_EXEC_INIT;

	strvec_add(&words, "/bin/sh");
	strvec_add(&words, "-s");
	strvec_add(&words, "%s", l->home);
	strvec_add(&words, "%s", b->digest);
	strvec_add(&words, "%d", activate);
	strvec_add(&words, "%s", name_with(b, "/ld-linux"));
	strvec_add(&words, "%s", name_with(b, "/libc.so"));
	if (strvec_check(&words, e) < 0 ||
	    transport_sudo_exec(&x, h, (const char *const *)words.list,
	                        WAIT_PROGRAM, e) < 0 ||
	    converse(&x, b, e) < 0)
		return -1;
	(void)strcpy(l->digest, b->digest);
	l->activated = activate;
	return 0;
}

/* A restore with --ssh removes the shared bundles when it ends, and a run
 * without the lock cannot know when it may do so. */
static int open_private_home(struct fleet_host *h, struct err *e)
{
	static const char *const words[] = { "/bin/sh", "-s", "--", NULL };
	struct sudo_link *l = sudo_link_of(h);
	struct ssh_exec *x = &l->private_home;

	(void)ssh_exec_close(x);        /* of an attempt that failed */
	if (transport_sudo_exec(x, h, words, WAIT_PROGRAM, e) < 0 ||
	    ssh_exec_write(x, private_home_script, strlen(private_home_script),
	                   e) < 0)
		return -1;
	return ssh_exec_expect(x, "lifeboat-home ", l->home, sizeof(l->home),
	                       e);
}

int sudo_install_bundle(struct fleet_host *h, bool activate, struct err *e)
{
	const struct sudo_link *l = sudo_link_of(h);
	const char *foreign = agent_bundle_foreign(l->host.architecture);
	AUTO(agent_bundle_clear) struct agent_bundle other = AGENT_BUNDLE_INIT;

	if (l->digest[0] != '\0' && (l->activated || !activate))
		return 0;
	if (h->config->unmanaged && !h->exclusive &&
	    open_private_home(h, e) < 0)
		return -1;
	if (foreign == NULL)
		return install(h, h->bundle, activate, e);
	if (agent_bundle_find_foreign(&other, h->bundle, foreign, e) < 0)
		return err_wrap(e, "%s", h->node->address);
	return install(h, &other, activate, e);
}
