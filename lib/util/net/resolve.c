/* resolve.c - look up host names. */
#include "util/net/resolve.h"

#include <netdb.h>

bool resolve_matches(const char *name, const char *address)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	struct addrinfo *all;
	char text[NI_MAXHOST];
	bool found = false;

	if (getaddrinfo(name, NULL, &hints, &all) != 0)
		return false;
	for (struct addrinfo *a = all; a != NULL && !found; a = a->ai_next)
		found = getnameinfo(a->ai_addr, a->ai_addrlen, text,
		                    sizeof(text), NULL, 0,
		                    NI_NUMERICHOST) == 0 &&
		        strcmp(text, address) == 0;
	freeaddrinfo(all);
	return found;
}
