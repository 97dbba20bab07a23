/* version.h - the Lifeboat version number. */
#pragma once

#define LIFEBOAT_VERSION "0.1.0"
