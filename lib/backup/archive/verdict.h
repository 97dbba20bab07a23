/* verdict.h - the verification status of a snapshot. */
#pragma once

#include "util/base/colour.h"

/* Columns: verdict, its name in files and output, and its description. */
#define VERDICTS(X) \
	X(VERDICT_UNPROVEN, "unproven", \
	  "intact, but not every voting member was compared") \
	X(VERDICT_VERIFIED, "verified", \
	  "intact, and confirmed by the voting members") \
	X(VERDICT_DIVERGED, "diverged", \
	  "intact, but a member differs and no quorum confirms it") \
	X(VERDICT_DAMAGED, "damaged", "data is corrupt or missing") \
	X(VERDICT_NOT_CHECKED, "not-checked", \
	  "a limit was reached, or the file is unreadable") \
	X(VERDICT_NOT_UNDERSTOOD, "not-understood", \
	  "not a supported snapshot format")

enum verdict {
#define X(verdict, word, text) verdict,
	VERDICTS(X)
#undef X
#define X(verdict, word, text) + 1
	VERDICT_N = 0 VERDICTS(X)
#undef X
};

const char *verdict_word(enum verdict v);
const char *verdict_text(enum verdict v);
/* Return the colour for a verdict: good, warning or bad. */
enum colour verdict_colour(enum verdict v);
