/* progress.h - a progress bar for interactive terminals.
 *
 *	save  [#########           ]  45%  1.2 GiB/2.6 GiB  98.0 MiB/s  14.6 s
 *
 * The bar is redrawn in place at most PROGRESS_PER_SECOND times a second.
 * Nothing is written if `fd` is not a terminal. All functions are thread-safe,
 * but only one bar should be visible at a time. */
#pragma once

#include "util/base/macro.h"

enum { PROGRESS_PER_SECOND = 10, PROGRESS_WIDTH_MAX = 160 };

struct progress {
	int fd;                         /* -1 if disabled */
	const char *label;
	uint64_t done_bytes, total_bytes;
	int64_t start_ms, drawn_ms;
	size_t drawn;                   /* characters on the line */
	bool brief, hidden;
};
#define PROGRESS_INIT { .fd = -1 }

/* Start a bar. `label` must outlive `p`. A total of 0 means unknown. `force`
 * draws the bar even if `fd` is not a terminal. */
void progress_start(struct progress *p, int fd, const char *label,
                    uint64_t total_bytes, bool force);
/* Start a bar for an operation that is usually quick. It appears only after one
 * second and is erased at the end. */
void progress_start_brief(struct progress *p, int fd, const char *label,
                          uint64_t total_bytes, bool force);
/* Add `bytes` to the total. */
void progress_expect(struct progress *p, uint64_t bytes);
/* Add `bytes` to the amount completed. */
void progress_add(struct progress *p, uint64_t bytes);
/* Set both amounts, in the form of a callback; `p` is the struct progress. */
void progress_report(void *p, uint64_t done, uint64_t total);
/* Hide or show the bar. A hidden bar keeps counting, so a thread can continue
 * to work while results are printed. */
void progress_hide(struct progress *p, bool hidden);
/* Draw the bar a last time and end the line. Safe to call twice, or on a
 * PROGRESS_INIT value. */
void progress_end(struct progress *p);

/* Disable all progress bars from now on. */
void progress_disable(void);

/* Call these before and after printing lines while another thread draws a bar.
 * The bar is erased first and redrawn below the output. */
void progress_clear_line(void);
void progress_resume(void);

/* Format the bar as it appears after `elapsed_ms`, in at most `width` ASCII
 * characters. Returns the length. */
size_t progress_format(const struct progress *p, int64_t elapsed_ms,
                       size_t width, char out[PROGRESS_WIDTH_MAX + 1]);
