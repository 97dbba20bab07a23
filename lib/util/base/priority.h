/* priority.h - CPU and I/O scheduling priority. */
#pragma once

/* Give this process, and the threads and children it creates from now on, the
 * lowest CPU priority and the idle I/O class. This cannot be undone. */
void priority_lowest(void);
