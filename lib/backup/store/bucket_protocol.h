/* bucket_protocol.h - what differs between the protocols of object stores.
 *
 * The segments, the cache, ranges, the choice of parts and the retries are the
 * same for every protocol. */
#pragma once

#include "backup/store/s3.h"
#include "util/base/digest.h"

/* An object that is being uploaded in parts. */
struct bucket_upload {
	struct s3 *s;
	const char *key;
	char sha256[DIGEST_HEX + 1];    /* of the whole object */
	char id[1024];                  /* set by begin() */
	char tag[200];                  /* of the last part; opaque */
	bool encrypted;                 /* confirmed by the server */
};

struct bucket_protocol {
	const char *sha256_header;      /* the metadata with the checksum */
	bool deletes_batches;           /* it may have S3's DeleteObjects */
	bool lists_blobs;               /* with Azure's List Blobs */
	/* Like s3_sign(). */
	int (*sign)(const struct s3_request *r, const struct s3_keys *keys,
	            const char *region, int64_t now, struct buf *out_target,
	            struct strvec *out_headers, struct err *e);
	/* The permission that a request needs, for hints. */
	const char *(*permission)(const struct s3 *s, const struct s3_call *c);

	/* Parts are numbered from 1. The object is absent until finish(), which
	 * takes their tags. */
	int (*begin)(struct bucket_upload *u, struct err *e);
	int (*put_part)(struct bucket_upload *u, unsigned number,
	                const void *data, size_t len, struct err *e);
	int (*finish)(struct bucket_upload *u, const struct strvec *tags,
	              struct err *e);
	/* NULL if the server discards unused parts by itself. */
	int (*abort)(struct bucket_upload *u, struct err *e);
};

extern const struct bucket_protocol s3_protocol, azure_protocol;
