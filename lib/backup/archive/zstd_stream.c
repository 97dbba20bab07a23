/* zstd_stream.c - streaming compression and decompression with libzstd. */
#include "backup/archive/zstd_stream.h"

#define ZSTD_STATIC_LINKING_ONLY        /* for ZSTD_d_forceIgnoreChecksum */
#include <zstd.h>
#include <zstd_errors.h>

#include "util/files/file.h"

enum {
	WINDOW_LOG = 21,                /* 2 MiB */
	/* Bytes per worker job. The worker idles and the caller spins between
	 * two jobs, so small ones waste time. */
	JOB_SIZE = 2 << 20,
	OUT_SIZE = 128 << 10,
	IN_SIZE = 256 << 10,
};

struct zstd_stream_out {
	ZSTD_CCtx *z;
	zstd_stream_put put;
	void *arg;
	bool open;                      /* a frame has been started */
	char out[OUT_SIZE];
};

struct zstd_stream_in {
	ZSTD_DCtx *z;
	int fd;
	uint64_t offset, left;
	zstd_stream_get get;            /* if set, used instead of `fd` */
	void *arg;
	bool inside;                    /* within a frame */
	ZSTD_inBuffer in;
	char raw[IN_SIZE];
};

static int set(struct zstd_stream_out *f, ZSTD_cParameter p, int value,
               struct err *e)
{
	size_t rc = ZSTD_CCtx_setParameter(f->z, p, value);

	if (ZSTD_isError(rc))
		return err_set(e, ERR_SYS, "cannot set up zstd: %s",
		               ZSTD_getErrorName(rc));
	return 0;
}

static int configure(struct zstd_stream_out *f, int level, unsigned workers,
                     struct err *e)
{
	if (set(f, ZSTD_c_compressionLevel, level, e) < 0 ||
	    set(f, ZSTD_c_checksumFlag, 1, e) < 0)
		return -1;
	/* Fast levels keep their window of 2 MiB or less, because a larger one
	 * would slow them down. */
	if (level >= 4 && set(f, ZSTD_c_windowLog, WINDOW_LOG, e) < 0)
		return -1;
	/* A libzstd built without threads rejects the worker parameters. */
	if (workers == 0 ||
	    ZSTD_cParam_getBounds(ZSTD_c_nbWorkers).upperBound <= 0)
		return 0;
	if (set(f, ZSTD_c_nbWorkers, (int)workers, e) < 0)
		return -1;
	return set(f, ZSTD_c_jobSize, JOB_SIZE, e);
}

int zstd_stream_out_new(struct zstd_stream_out **out, int level,
                        unsigned workers, zstd_stream_put put, void *arg,
                        struct err *e)
{
	struct zstd_stream_out *f;

	if (level < ZSTD_STREAM_LEVEL_MIN || level > ZSTD_STREAM_LEVEL_MAX)
		return err_set(e, ERR_USAGE, "compression level %d is outside "
		               "the range %d to %d", level,
		               ZSTD_STREAM_LEVEL_MIN, ZSTD_STREAM_LEVEL_MAX);
	f = calloc(1, sizeof(*f));
	if (f == NULL || (f->z = ZSTD_createCCtx()) == NULL) {
		free(f);
		return err_nomem(e);
	}
	f->put = put;
	f->arg = arg;
	if (configure(f, level, workers, e) < 0) {
		zstd_stream_out_free(f);
		return -1;
	}
	*out = f;
	return 0;
}

int zstd_stream_out_window(struct zstd_stream_out *f, int log, struct err *e)
{
	return set(f, ZSTD_c_windowLog, log, e);
}

/* Call the compressor once. *left is the amount that it still has to flush. */
static int step(struct zstd_stream_out *f, ZSTD_inBuffer *in,
                ZSTD_EndDirective how, size_t *left, struct err *e)
{
	ZSTD_outBuffer o = { .dst = f->out, .size = sizeof(f->out) };
	size_t rc = ZSTD_compressStream2(f->z, &o, in, how);

	/* zstd has one error code for both causes. */
	if (ZSTD_getErrorCode(rc) == ZSTD_error_memory_allocation) {
		(void)err_set(e, ERR_SYS, "cannot compress: a thread could not "
		              "be started, or memory could not be allocated");
		return err_hint(e, "check the limits on tasks and memory, and "
		                "any system call filter");
	}
	if (ZSTD_isError(rc))
		return err_set(e, ERR_SYS, "cannot compress: %s",
		               ZSTD_getErrorName(rc));
	*left = rc;
	return o.pos > 0 ? f->put(f->arg, f->out, o.pos, e) : 0;
}

int zstd_stream_out_write(struct zstd_stream_out *f, const void *data,
                          size_t len, struct err *e)
{
	ZSTD_inBuffer in = { .src = data, .size = len };
	size_t left;

	if (len == 0)
		return 0;
	f->open = true;
	while (in.pos < in.size)
		if (step(f, &in, ZSTD_e_continue, &left, e) < 0)
			return -1;
	return 0;
}

static int drain(struct zstd_stream_out *f, ZSTD_EndDirective how,
                 struct err *e)
{
	ZSTD_inBuffer in = { .src = NULL };
	size_t left = f->open ? 1 : 0;

	while (left > 0)
		if (step(f, &in, how, &left, e) < 0)
			return -1;
	return 0;
}

int zstd_stream_out_flush(struct zstd_stream_out *f, struct err *e)
{
	return drain(f, ZSTD_e_flush, e);
}

int zstd_stream_out_cut(struct zstd_stream_out *f, struct err *e)
{
	if (drain(f, ZSTD_e_end, e) < 0)
		return -1;
	f->open = false;
	return 0;
}

void zstd_stream_out_free(struct zstd_stream_out *f)
{
	if (f == NULL)
		return;
	(void)ZSTD_freeCCtx(f->z);
	free(f);
}

int zstd_stream_in_new(struct zstd_stream_in **out, int fd, uint64_t offset,
                       uint64_t len, struct err *e)
{
	struct zstd_stream_in *f = calloc(1, sizeof(*f));

	if (f == NULL || (f->z = ZSTD_createDCtx()) == NULL) {
		free(f);
		return err_nomem(e);
	}
	f->fd = fd;
	f->offset = offset;
	f->left = len;
	f->in.src = f->raw;
	*out = f;
	return 0;
}

int zstd_stream_in_from(struct zstd_stream_in **out, zstd_stream_get get,
                        void *arg, struct err *e)
{
	if (zstd_stream_in_new(out, -1, 0, 0, e) < 0)
		return -1;
	(*out)->get = get;
	(*out)->arg = arg;
	return 0;
}

/* Refill the input; in.size is 0 at the end. */
static int refill(struct zstd_stream_in *f, struct err *e)
{
	size_t want = f->left < IN_SIZE ? (size_t)f->left : IN_SIZE;
	ssize_t n;

	if (f->get != NULL) {
		f->in = (ZSTD_inBuffer){ .src = NULL };
		return f->get(f->arg, &f->in.src, &f->in.size, e);
	}
	n = file_read_at(f->fd, f->raw, want, f->offset);
	if (n < 0)
		return err_sys(e, "cannot read the archive");
	f->in = (ZSTD_inBuffer){ .src = f->raw, .size = (size_t)n };
	f->offset += (uint64_t)n;
	f->left -= (uint64_t)n;
	return 0;
}

int zstd_stream_in_fill(struct zstd_stream_in *f, void *to, size_t capacity,
                        size_t *out_len, struct err *e)
{
	ZSTD_outBuffer o = { .dst = to, .size = capacity };

	while (o.pos < o.size) {
		bool full;
		size_t rc, before = o.pos;

		if (f->in.pos == f->in.size && refill(f, e) < 0)
			return -1;
		full = f->in.size > 0;
		rc = ZSTD_decompressStream(f->z, &o, &f->in);
		if (ZSTD_getErrorCode(rc) == ZSTD_error_memory_allocation)
			return err_nomem(e);
		if (ZSTD_isError(rc))
			return err_set(e, ERR_CORRUPT,
			               "compressed data is damaged: %s",
			               ZSTD_getErrorName(rc));
		/* 0 marks the end of a frame, unless nothing was processed. */
		if (full || o.pos > before)
			f->inside = rc != 0;
		else
			break;
	}
	if (o.pos == 0 && f->inside)
		return err_set(e, ERR_CORRUPT, "compressed data is truncated");
	*out_len = o.pos;
	return 0;
}

int zstd_stream_in_feed(struct zstd_stream_in *f, const void *data, size_t len,
                        struct err *e)
{
	/* This frame never ends, so its checksum would be computed in vain.  A
	 * library that rejects the parameter is merely slower. */
	if (f->in.src == f->raw)
		(void)ZSTD_DCtx_setParameter(f->z, ZSTD_d_forceIgnoreChecksum,
		                             ZSTD_d_ignoreChecksum);
	/* Consume the end of the previous flush, which produces no output. */
	while (f->in.pos < f->in.size) {
		ZSTD_outBuffer none = { .dst = f->raw };
		size_t before = f->in.pos;

		if (ZSTD_isError(ZSTD_decompressStream(f->z, &none, &f->in)) ||
		    f->in.pos == before)
			return err_set(e, ERR_CORRUPT, "compressed data is "
			               "longer than expected");
	}
	f->in = (ZSTD_inBuffer){ .src = data, .size = len };
	return 0;
}

void zstd_stream_in_free(struct zstd_stream_in *f)
{
	if (f == NULL)
		return;
	(void)ZSTD_freeDCtx(f->z);
	free(f);
}
