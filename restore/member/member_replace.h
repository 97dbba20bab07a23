/* member_replace.h - list the members of any etcd cluster, or replace a lost
 * one, without a cluster.yml.
 *
 * The new member joins as a learner and is promoted once in sync. An
 * interrupted replacement is resumed by the next run. */
#pragma once

#include "db/etcd/etcd_flags.h"
#include "restore/member/member_list.h"

struct member_replace_flags {
	struct etcd_flags etcd;
	char *start;                    /* a shell command, or NULL */
	bool json;
};

/* `which` identifies the member, in a form that member_select.h accepts. */
int member_replace(const struct member_replace_flags *s, const char *which,
                 struct err *e) MUST_USE;

/* Query and compare the members, and return the result of `use`, or -1.  The
 * list is valid only during that call. */
typedef int (*member_replace_use)(void *arg, const struct member_list *l,
                                  struct err *e);
int member_replace_survey(const struct member_replace_flags *s,
                          member_replace_use use, void *arg,
                          struct err *e) MUST_USE;
/* List and compare the members; returns the exit code, or -1. */
int member_replace_list(const struct member_replace_flags *s,
                        struct err *e) MUST_USE;
