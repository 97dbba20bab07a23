/* own_manager.h - the field managers of Lifeboat's writes.  An object has one
 * only until a second write has restored its original managers. */
#ifndef RESTORE_OWN_MANAGER_H
#define RESTORE_OWN_MANAGER_H

#define OWN_MANAGER_UNDELETE "lifeboat-undelete"
#define OWN_MANAGER_REVERT "lifeboat-revert"

#endif
