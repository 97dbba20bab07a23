/* cliprog.h - a sample program with one option of each type, for the tests of
 * util/cli. */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tempname.h"
#include "util/cli/cli.h"

enum { WORDS = 16 };                    /* maximum on a command line */

struct sample {
	char *config, *dir, *user, *secret;
	bool dry_run, deep;
	uint64_t count, size;
	int64_t wait_ms;
	int form;
	struct cli_rows spots;          /* of struct spot */
};

struct spot {
	char *at;
	uint64_t count;
};

static const char *const forms[] = { "archive", "zip", NULL };
#define AT(field) offsetof(struct sample, field)

static const struct cli_opt opts[] = {
	{ .name = "config", .letter = 'c', .type = CLI_PATH, .arg = "FILE",
	  .offset = AT(config), .help = "read settings from FILE" },
	{ .name = "dir", .letter = 'd', .type = CLI_PATH, .arg = "DIR",
	  .offset = AT(dir), .dflt = "/var/lib/x", .help = "keep files in DIR",
	  .yaml = "dir" },
	{ .name = "user", .alias = "login", .similar = "account",
	  .type = CLI_TEXT, .arg = "NAME", .offset = AT(user),
	  .yaml_alias = "auth.login",
	  .help = "log in as NAME", .yaml = "etcd.user" },
	{ .name = "secret", .type = CLI_SECRET, .arg = "WORD",
	  .offset = AT(secret), .help = "log in with WORD" },
	{ .name = "wait", .type = CLI_SPAN, .arg = "TIME", .dflt = "5m",
	  .offset = AT(wait_ms), .min = 1000, .max = 86400000,
	  .help = "wait for TIME", .yaml = "etcd.limits.wait" },
	{ .name = "count", .letter = 'n', .type = CLI_COUNT, .arg = "N",
	  .offset = AT(count), .dflt = "3", .min = 1, .max = 10,
	  .help = "keep N", .yaml = "keep.count",
	  .shorthand = true },
	{ .name = "size", .type = CLI_SIZE, .arg = "SIZE", .offset = AT(size),
	  .min = 4096, .dflt = "1MiB", .help = "at most SIZE",
	  .yaml = "keep.size" },
	{ .name = "form", .type = CLI_CHOICE, .arg = "FORM", .dflt = "zip",
	  .offset = AT(form), .choices = forms, .help = "write FORM",
	  .yaml = "form" },
	{ .name = "dry-run", .type = CLI_FLAG, .offset = AT(dry_run),
	  .help = "change nothing" },
	{ .name = "deep", .type = CLI_FLAG, .offset = AT(deep), .dflt = "true",
	  .help = "look into \\files - all of them", .yaml = "deep" },
	{ .name = NULL },
};

static const struct cli_opt spot_opts[] = {
	{ .name = "at", .type = CLI_TEXT, .arg = "WHERE", .yaml = "at",
	  .yaml_alias = "where",
	  .offset = offsetof(struct spot, at), .help = "the location" },
	{ .name = "count", .type = CLI_COUNT, .arg = "N", .dflt = "5",
	  .offset = offsetof(struct spot, count), .max = 9,
	  .help = "how many", .yaml = "keep.count" },
	{ .name = NULL },
};
static const struct cli_table tables[] = {
	{ .key = "spots", .alias = "sites",
	  .help = "more locations", .offset = AT(spots),
	  .opts = spot_opts, .size = sizeof(struct spot) },
	{ .key = NULL },
};

static inline int find_file(struct cli *cli, struct err *)
{
	const char *usual = cli->program->config_file;

	cli->file = cli_typed(cli, "config");
	if (cli->file == NULL && usual != NULL && access(usual, F_OK) == 0)
		cli->file = usual;
	return 0;
}

static const struct cli_group sample_group = { .opts = opts };
static const struct cli_file sample_file = {
	.group = &sample_group, .tables = tables, .find = find_file,
};

struct list_flags {
	struct sample sample;
};

static const struct cli_opt list_opts[] = {
	{ CLI_PART(sample, list_flags, sample, config) },
	{ CLI_PART(sample, list_flags, sample, dir) },
	{ CLI_PART(sample, list_flags, sample, deep) },
	{ .name = NULL },
};

static inline int run(struct cli *cli, struct err *)
{
	const struct sample *s = cli->options;

	return s->dry_run ? 40 + cli->n_args : 0;
}

static const struct cli_cmd save_cmd = {
	.name = "save", .args = "NAME...", .help = "save things",
	.text = "Save all that is named.", .min_args = 1, .max_args = 2,
	.example = "test-prog save a",
	.opts = opts, .size = sizeof(struct sample), .file = &sample_file,
	.run = run,
};
static const struct cli_cmd list_cmd = {
	.name = "list", .help = "list things",
	.text = "It may be that\n.dots and 'quotes' begin lines - or not.",
	.opts = list_opts, .size = sizeof(struct list_flags),
	.file = &sample_file, .run = run,
};
static const struct cli_cmd *const cmds[] = { &save_cmd, &list_cmd, NULL };

static const struct cli_section sections[] = {
	{ "FILES", "One paragraph.\n\nAnother - with a dash.\n"
	  "\t.verbatim \\line\n\tand 'one' more\nThe end.\n" },
	{ NULL, NULL },
};

static struct cli_program program = {
	.name = "test-prog", .purpose = "try the command line",
	.text = "Does nothing - well.", .man_section = 8,
	.cmds = cmds, .sections = sections,
};

static char dir[64], file[96];

static inline int set_up(void **)
{
	tempname(dir, sizeof(dir), "cli");
	program.config_file = NULL;
	if (mkdtemp(dir) == NULL)
		return -1;
	(void)snprintf(file, sizeof(file), "%s/c.yml", dir);
	return 0;
}

static inline int tear_down(void **)
{
	char cmd[96];

	(void)snprintf(cmd, sizeof(cmd), "rm -rf %s", dir);
	return system(cmd);
}

static inline void put(const char *path, const char *text, size_t len)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	assert_int_equal(fwrite(text, 1, len, f), len);
	assert_int_equal(fclose(f), 0);
}

/* Split `words` in place at spaces, and return the number of words. */
static inline int split(char *words, char *argv[WORDS])
{
	char *save = NULL;
	int argc = 0;

	for (char *w = strtok_r(words, " ", &save); w != NULL && argc < WORDS;
	     w = strtok_r(NULL, " ", &save))
		argv[argc++] = w;
	return argc;
}
