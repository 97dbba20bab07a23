/* suggest.h - "did you mean" suggestions for misspelled words. */
#pragma once

#include "util/base/err.h"

/* Return the one of `n` words that is closest to `word`, or NULL if each
 * differs in more than a third of its characters. Case is ignored, a
 * transposition counts as one edit, and the first word wins a tie. */
const char *suggest_word(const char *word, const char *const *words, size_t n);
/* Append a "did you mean" hint to `e`, an error about the unknown `word`, if
 * one of `words` is close enough. */
void suggest_hint(struct err *e, const char *word, const char *const *words,
                  size_t n);
