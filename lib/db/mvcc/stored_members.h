/* stored_members.h - reads the member list in an etcd database. */
#pragma once

#include "util/base/buf.h"

/* Append the members in the bbolt file `fd` as "NAME=PEER-URL,...".  A member
 * that has never started has an empty name.  Only a few pages are read, so this
 * usually works for a damaged file and for that of a running member. */
int stored_members_read(int fd, struct buf *out, struct err *e) MUST_USE;
