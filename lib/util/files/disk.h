/* disk.h - the units in which a write can be lost. */
#ifndef FILES_DISK_H
#define FILES_DISK_H

enum {
	DISK_SECTOR = 512,              /* a disk writes this much at once */
	DISK_BLOCK = 4096,              /* a file system allocates this much */
};

#endif
