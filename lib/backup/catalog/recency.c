/* recency.c - compare dates that may come from a wrong clock. */
#include "backup/catalog/recency.h"

bool recency_is_future(int64_t taken, int64_t now)
{
	return taken > now && taken - now > RECENCY_SLACK;
}

bool recency_is_newer(int64_t a, int64_t b, int64_t now)
{
	bool wrong = recency_is_future(a, now);

	return wrong != recency_is_future(b, now) ? !wrong : a > b;
}
