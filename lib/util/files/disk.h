/* disk.h - the units in which a write can be lost. */
#pragma once

enum {
	DISK_SECTOR = 512,              /* a disk writes this much at once */
	DISK_BLOCK = 4096,              /* a file system allocates this much */
};
