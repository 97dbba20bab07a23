/* shown.h - values as text for people, without a buffer to declare.
 *
 * Like that of ERR_TEXT(), each result is valid until the end of the enclosing
 * block, so use it as an argument, and do not store it. */
#pragma once

#include "util/base/clock.h"
#include "util/base/escape.h"
#include "util/base/units.h"

#define SHOWN_NAME(text) escape_name(text, (char[ESCAPE_MAX]){})
#define SHOWN_LINES(text) escape_lines(text, (char[ESCAPE_LINES_MAX]){})
#define SHOWN_BYTES(bytes) units_format_bytes(bytes, (char[UNITS_TEXT]){})
#define SHOWN_SPAN(ms) units_format_ms(ms, (char[UNITS_TEXT]){})
#define SHOWN_TIME(ns) clock_format_local(ns, (char[CLOCK_TEXT]){})
#define SHOWN_TIME_MS(ms) clock_format_ms(ms, (char[CLOCK_TEXT]){})
