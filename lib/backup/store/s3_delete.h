/* s3_delete.h - delete S3 objects, up to 1000 with one request. */
#ifndef STORE_S3_DELETE_H
#define STORE_S3_DELETE_H

#include "backup/store/s3.h"

/* Delete the objects with these keys, in any order. It is not an error if one
 * does not exist. */
int s3_delete(struct s3 *s, const struct strvec *keys, struct err *e) MUST_USE;

#endif
