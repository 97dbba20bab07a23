/* member_start_hint.h - instructions for starting a replacement etcd member. */
#pragma once

#include "restore/member/member_select.h"
#include "util/base/strvec.h"

/* Append the options that the new member needs for its first start, such as
 * "--name=m1". */
void member_start_hint_flags(const struct member_select *l,
                             const struct etcd_cluster *all,
                             struct strvec *out);
/* Print the steps to run on the host, including these options. With `json`,
 * print only the options, as a one-line object. */
int member_start_hint_print(const struct member_select *l,
                            const struct strvec *flags, bool json,
                            struct err *e) MUST_USE;
