/* progress.c - formats and draws the progress bar. */
#include "util/base/progress.h"

#include <pthread.h>
#include <sys/ioctl.h>

#include "util/base/clock.h"
#include "util/base/units.h"
#include "util/base/wait.h"

enum {
	BAR = 20,
	LABEL = 40,                     /* maximum label length */
	WIDTH = 80,                     /* default terminal width */
	INTERVAL_MS = 1000 / PROGRESS_PER_SECOND,
	BRIEF_MS = 1000,                /* delay before a brief bar appears */
	ECHO = 2,                       /* width of an echoed "^C" */
};

/* All bars share one lock, because they share the terminal's last line. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct progress *drawn;          /* the visible bar, or NULL */
static bool disabled;

static size_t terminal_width(int fd)
{
	struct winsize w;

	if (ioctl(fd, TIOCGWINSZ, &w) < 0 || w.ws_col == 0)
		return WIDTH - 1;
	/* Many terminals wrap when the last column is written. */
	return w.ws_col - 1U;
}

/* Labels may be untrusted, so replace anything but printable ASCII. */
static void clean_label(const char *label, char out[LABEL + 1])
{
	size_t i;

	for (i = 0; i < LABEL && label[i] != '\0'; i++)
		out[i] = label[i] >= ' ' && label[i] <= '~' ? label[i] : '?';
	out[i] = '\0';
}

static void format_rate(const struct progress *p, int64_t elapsed_ms,
                        char rate[UNITS_TEXT], char left[UNITS_TEXT])
{
	double per_ms, ms;

	rate[0] = left[0] = '\0';
	if (elapsed_ms <= 0 || p->done_bytes == 0)
		return;
	per_ms = (double)p->done_bytes / (double)elapsed_ms;
	/* Values beyond 2^60 would be meaningless. */
	if (per_ms * 1000 < 0x1p60)
		units_format_bytes((uint64_t)(per_ms * 1000), rate);
	if (p->done_bytes >= p->total_bytes)
		return;
	ms = (double)(p->total_bytes - p->done_bytes) / per_ms;
	if (ms < 0x1p60)
		units_format_ms((int64_t)ms, left);
}

static void format_bar(const struct progress *p, char bar[BAR + 1],
                       unsigned *percent)
{
	double part = 1;
	size_t full;

	/* Round down, so that 100% appears only on completion. */
	if (p->done_bytes < p->total_bytes)
		part = (double)p->done_bytes / (double)p->total_bytes;
	*percent = (unsigned)(part * 100);
	if (*percent == 100 && p->done_bytes < p->total_bytes)
		*percent = 99;
	full = *percent * BAR / 100;
	(void)memset(bar, '#', full);
	(void)memset(bar + full, ' ', BAR - full);
	bar[BAR] = '\0';
}

size_t progress_format(const struct progress *p, int64_t elapsed_ms,
                       size_t width, char out[PROGRESS_WIDTH_MAX + 1])
{
	char label[LABEL + 1], done[UNITS_TEXT], total[UNITS_TEXT];
	char rate[UNITS_TEXT], left[UNITS_TEXT], bar[BAR + 1], amount[96];
	unsigned percent;
	size_t n;

	clean_label(p->label, label);
	units_format_bytes(p->done_bytes, done);
	units_format_bytes(p->total_bytes, total);
	format_rate(p, elapsed_ms, rate, left);
	format_bar(p, bar, &percent);
	if (p->total_bytes == 0)
		STR_COPY(amount, done);
	else
		(void)snprintf(amount, sizeof(amount), "[%s] %3u%%  %s/%s",
		               bar, percent, done, total);
	(void)snprintf(out, PROGRESS_WIDTH_MAX + 1, "%s  %s%s%s%s%s%s", label,
	               amount, rate[0] != '\0' ? "  " : "", rate,
	               rate[0] != '\0' ? "/s" : "", left[0] != '\0' ? "  " : "",
	               left);
	n = strlen(out);
	if (n > width) {
		out[width] = '\0';
		n = width;
	}
	return n;
}

static void draw(struct progress *p, int64_t now_ms, bool last)
{
	char line[PROGRESS_WIDTH_MAX + 1];
	char text[2 * PROGRESS_WIDTH_MAX + 4];
	size_t width = terminal_width(p->fd), n, pad;
	int len;

	n = progress_format(p, now_ms - p->start_ms, width, line);
	/* Overwrite the rest of a longer previous line, but do not wrap. */
	pad = p->drawn > n ? p->drawn - n : 0;
	if (n + pad > width)
		pad = width - n;
	len = snprintf(text, sizeof(text), "\r%s%*s%s", line, (int)pad, "",
	               last ? "\n" : "");
	p->drawn = n;
	p->drawn_ms = now_ms;
	drawn = last ? NULL : p;
	wait_postpone_report();
	/* The bar is cosmetic, so write errors are ignored. */
	(void)!write(p->fd, text, (size_t)len);
}

/* Erase the bar, leaving an empty line. */
static void wipe(struct progress *p)
{
	char text[PROGRESS_WIDTH_MAX + ECHO + 3];
	size_t width, n = p->drawn + ECHO;
	int len;

	if (drawn != p)
		return;
	width = terminal_width(p->fd);
	len = snprintf(text, sizeof(text), "\r%*s\r",
	               (int)(n < width ? n : width), "");
	p->drawn = 0;
	drawn = NULL;
	(void)!write(p->fd, text, (size_t)len);
}

/* ---- public functions ---- */

static bool begin(struct progress *p, int fd, const char *label,
                  uint64_t total_bytes, bool force)
{
	*p = (struct progress)PROGRESS_INIT;
	if (disabled || (!force && !isatty(fd)))
		return false;
	p->fd = fd;
	p->label = label;
	p->total_bytes = total_bytes;
	p->start_ms = clock_monotonic_ms();
	return true;
}

void progress_start(struct progress *p, int fd, const char *label,
                    uint64_t total_bytes, bool force)
{
	(void)pthread_mutex_lock(&lock);
	if (begin(p, fd, label, total_bytes, force))
		draw(p, p->start_ms, false);
	(void)pthread_mutex_unlock(&lock);
}

void progress_start_brief(struct progress *p, int fd, const char *label,
                          uint64_t total_bytes, bool force)
{
	(void)pthread_mutex_lock(&lock);
	if (begin(p, fd, label, total_bytes, force))
		p->brief = true;
	(void)pthread_mutex_unlock(&lock);
}

void progress_expect(struct progress *p, uint64_t bytes)
{
	(void)pthread_mutex_lock(&lock);
	p->total_bytes += bytes;
	(void)pthread_mutex_unlock(&lock);
}

/* The caller holds the lock. */
static void advance(struct progress *p, uint64_t done_bytes)
{
	int64_t now_ms;

	if (p->fd < 0)
		return;
	p->done_bytes = done_bytes;
	now_ms = clock_monotonic_ms();
	if (!p->hidden && now_ms - p->drawn_ms >= INTERVAL_MS &&
	    (!p->brief || now_ms - p->start_ms >= BRIEF_MS))
		draw(p, now_ms, false);
}

void progress_add(struct progress *p, uint64_t bytes)
{
	uint64_t sum;

	(void)pthread_mutex_lock(&lock);
	if (ckd_add(&sum, p->done_bytes, bytes))
		sum = UINT64_MAX;
	advance(p, sum);
	(void)pthread_mutex_unlock(&lock);
}

void progress_report(void *p, uint64_t done, uint64_t total)
{
	struct progress *bar = p;

	(void)pthread_mutex_lock(&lock);
	bar->total_bytes = total;
	advance(bar, done);
	(void)pthread_mutex_unlock(&lock);
}

void progress_hide(struct progress *p, bool hidden)
{
	(void)pthread_mutex_lock(&lock);
	p->hidden = hidden;
	if (hidden)
		wipe(p);
	(void)pthread_mutex_unlock(&lock);
}

void progress_end(struct progress *p)
{
	(void)pthread_mutex_lock(&lock);
	if (p->fd >= 0 && p->brief)
		wipe(p);
	else if (p->fd >= 0)
		draw(p, clock_monotonic_ms(), true);
	p->fd = -1;
	(void)pthread_mutex_unlock(&lock);
}

void progress_disable(void)
{
	disabled = true;
}

void progress_clear_line(void)
{
	(void)pthread_mutex_lock(&lock);
	if (drawn != NULL)
		wipe(drawn);
}

void progress_resume(void)
{
	(void)pthread_mutex_unlock(&lock);
}
