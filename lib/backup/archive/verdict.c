/* verdict.c - the names, descriptions and colours of verdicts. */
#include "backup/archive/verdict.h"

static const struct {
	const char *word, *text;
} verdicts[] = {
#define X(verdict, word, text) [verdict] = { word, text },
	VERDICTS(X)
#undef X
};

const char *verdict_word(enum verdict v)
{
	return verdicts[v].word;
}

const char *verdict_text(enum verdict v)
{
	return verdicts[v].text;
}

enum colour verdict_colour(enum verdict v)
{
	switch (v) {
	case VERDICT_VERIFIED:
		return COLOUR_GOOD;
	case VERDICT_DIVERGED:
	case VERDICT_DAMAGED:
		return COLOUR_BAD;
	default:
		return COLOUR_WARNING;
	}
}
