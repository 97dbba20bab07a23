/* page_stream_test.c - tests splitting a stream into pages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "db/bolt/page_stream.h"
#include "util/base/buf.h"

enum { PAGE = 512, PAGES = 300 };

static unsigned char image[PAGES * PAGE];

/* Write a page header with the given ID. The rest of the page identifies it. */
static void page(uint64_t at, uint64_t id, uint16_t flags, uint32_t overflow)
{
	unsigned char *p = image + at * PAGE;

	(void)memset(p, (int)(at % 251), PAGE);
	(void)memcpy(p, &id, 8);
	(void)memcpy(p + 8, &flags, 2);
	(void)memset(p + 10, 0, 2);
	(void)memcpy(p + 12, &overflow, 4);
}

static void clear_image(void)
{
	for (uint64_t i = 0; i < PAGES; i++)
		page(i, i, PAGE_LEAF, 0);
}

/* ---- a text log of the callbacks ---- */

struct events {
	struct buf text;
	int64_t stop_at;                /* fail at this page; -1: never */
};

static int on_page(void *arg, const struct page *p, enum page_fault fault,
                   struct err *e)
{
	struct events *t = arg;

	if ((int64_t)p->id == t->stop_at)
		return err_set(e, ERR_CORRUPT, "enough");
	if (fault == PAGE_OK) {
		assert_int_equal(p->size, (p->overflow + 1) * (size_t)PAGE);
		assert_memory_equal(p->data, image + p->id * PAGE, p->size);
		if (p->overflow > 0)
			buf_printf(&t->text, "%d+%u ", (int)p->id, p->overflow);
		else
			buf_printf(&t->text, "%d ", (int)p->id);
	} else {
		buf_printf(&t->text, "%d! ", (int)p->id);
		if (fault != PAGE_WRONG_ID)
			buf_printf(&t->text, "(%s) ", page_fault_text(fault));
	}
	return 0;
}

static int run(struct events *t, uint64_t first, uint64_t pages, size_t piece,
               struct err *e)
{
	const struct page_stream_owner owner = { .page = on_page, .arg = t };
	struct page_stream w = PAGE_STREAM_INIT;
	size_t end = pages * PAGE;
	int rc = page_stream_open(&w, &owner, PAGE, first, pages, e);

	t->text = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	for (size_t at = first * PAGE; rc == 0 && at < end; at += piece) {
		size_t n = end - at < piece ? end - at : piece;
		/* Allocate the exact size, so that ASan detects overreads. */
		unsigned char *p = malloc(n);

		assert_non_null(p);
		(void)memcpy(p, image + at, n);
		rc = page_stream_feed(&w, p, n, e);
		free(p);
	}
	if (rc == 0)
		assert_int_equal(page_stream_feed(&w, "", 0, e), 0);
	page_stream_close(&w);
	page_stream_close(&w);
	return rc;
}

/* Assert the callbacks, however the input is chunked. */
static void assert_events(uint64_t first, uint64_t pages, const char *want)
{
	static const size_t pieces[] = {
		1, 7, 511, 512, 513, 1024, 4000, 1 << 20,
	};

	for (size_t i = 0; i < COUNT(pieces); i++) {
		struct events t = { .stop_at = -1 };
		struct err e = ERR_INIT;

		assert_int_equal(run(&t, first, pages, pieces[i], &e), 0);
		assert_string_equal(t.text.data == NULL ? "" : t.text.data,
		                    want);
		buf_close(&t.text);
	}
}

static void splits_pages_and_runs(void **)
{
	clear_image();
	assert_events(2, 6, "2 3 4 5 ");
	assert_events(0, 2, "0 1 ");
	/* A run is delivered after its last byte. Its overflow pages have no
	 * IDs of their own. */
	page(3, 3, PAGE_BRANCH, 2);
	page(4, 99, 0, 0);
	page(5, 0, 0, 0);
	assert_events(2, 8, "2 4! 5! 3+2 6 7 ");
}

static void stale_runs_overlap_live_ones(void **)
{
	clear_image();
	/* A stale run of 4 at page 2 covers a live run of 2 at page 4. */
	page(2, 2, PAGE_LEAF, 3);
	page(3, 77, 0, 0);
	page(4, 4, PAGE_LEAF, 1);
	page(5, 77, 0, 0);
	assert_events(2, 9, "3! 5! 2+3 4+1 6 7 8 ");
	/* A run that starts inside another and ends after it. */
	page(4, 4, PAGE_LEAF, 3);
	assert_events(2, 9, "3! 5! 2+3 6 7 4+3 8 ");
	/* Two runs that end at the end of the file. */
	page(5, 5, PAGE_LEAF, 2);
	assert_events(2, 8, "3! 2+3 6 7 4+3 5+2 ");
}

static void reports_invalid_pages(void **)
{
	clear_image();
	page(2, 2, 0x20, 0);
	page(3, 3, PAGE_META, 0);
	page(4, 4, PAGE_LEAF, 9);
	page(5, 6, PAGE_LEAF, 0);
	page(6, 6, PAGE_FREELIST, 0);
	page(7, 7, PAGE_LEAF, UINT32_MAX);
	assert_events(2, 9,
	              "2! (is neither a branch nor a leaf) 3! (is neither a "
	              "branch nor a leaf) 4! (extends past the end of the "
	              "file) 5! 6 7! (extends past the end of the file) 8 ");
}

static void overlapping_runs_are_limited(void **)
{
	struct buf want = BUF_INIT(BUF_MAX_TEXT);

	clear_image();
	/* 70 runs that all end with page 200. */
	for (uint64_t i = 2; i < 72; i++)
		page(i, i, PAGE_LEAF, (uint32_t)(200 - i));
	for (uint64_t i = 66; i < 72; i++)
		buf_printf(&want, "%d! (overlaps too many overflow pages) ",
		           (int)i);
	for (uint64_t i = 72; i < 201; i++)
		buf_printf(&want, "%d ", (int)i);
	for (uint64_t i = 2; i < 66; i++)
		buf_printf(&want, "%d+%d ", (int)i, (int)(200 - i));
	buf_puts(&want, "201 ");
	assert_events(2, 202, want.data);
	buf_close(&want);
}

static void oversized_runs_are_not_buffered(void **)
{
	const uint32_t most = PAGE_STREAM_RUN_MAX / PAGE;
	struct events t = { .text = BUF_INIT(BUF_MAX_TEXT), .stop_at = -1 };
	const struct page_stream_owner owner = { .page = on_page, .arg = &t };
	struct page_stream w = PAGE_STREAM_INIT;
	struct err e = ERR_INIT;

	clear_image();
	page(2, 2, PAGE_LEAF, most);
	assert_int_equal(page_stream_open(&w, &owner, PAGE, 2, most + 100, &e),
	                 0);
	assert_int_equal(page_stream_feed(&w, image + 2 * PAGE, 2 * PAGE, &e),
	                 0);
	assert_string_equal(t.text.data,
	                    "2! (exceeds the supported page size) 3 ");
	assert_int_equal(w.n_open, 0);
	assert_int_equal(w.held_len, 0);
	page_stream_close(&w);
	buf_clear(&t.text);
	/* A run with one page less is accepted. */
	page(2, 2, PAGE_LEAF, most - 1);
	assert_int_equal(page_stream_open(&w, &owner, PAGE, 2, most + 100, &e),
	                 0);
	assert_int_equal(page_stream_feed(&w, image + 2 * PAGE, 2 * PAGE, &e),
	                 0);
	assert_string_equal(t.text.data, "3 ");
	assert_int_equal(w.n_open, 1);
	page_stream_close(&w);
	buf_close(&t.text);
}

static void stops_on_error_and_at_file_end(void **)
{
	struct events t = { .stop_at = 4 };
	const struct page_stream_owner owner = { .page = on_page, .arg = &t };
	struct page_stream w = PAGE_STREAM_INIT;
	struct err e = ERR_INIT;

	clear_image();
	for (size_t piece = 100; piece <= 2048; piece += 487) {
		assert_int_equal(run(&t, 2, 9, piece, &e), -1);
		assert_string_equal(ERR_TEXT(&e), "enough");
		assert_string_equal(t.text.data, "2 3 ");
		buf_close(&t.text);
	}
	/* The callback can also fail on a run. */
	page(4, 4, PAGE_LEAF, 1);
	assert_int_equal(run(&t, 2, 9, 512, &e), -1);
	assert_string_equal(t.text.data, "2 3 5 ");
	buf_close(&t.text);
	t = (struct events){ .text = BUF_INIT(BUF_MAX_TEXT), .stop_at = -1 };
	assert_int_equal(page_stream_open(&w, &owner, PAGE, 2, 4, &e), 0);
	assert_int_equal(
		page_stream_feed(&w, image + 2 * PAGE, 2 * PAGE + 1, &e), -1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	assert_string_equal(ERR_TEXT(&e),
	                    "data continues after the 4 pages of the database");
	page_stream_close(&w);
	buf_close(&t.text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(splits_pages_and_runs),
		cmocka_unit_test(stale_runs_overlap_live_ones),
		cmocka_unit_test(reports_invalid_pages),
		cmocka_unit_test(overlapping_runs_are_limited),
		cmocka_unit_test(oversized_runs_are_not_buffered),
		cmocka_unit_test(stops_on_error_and_at_file_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
