"""Run a command as systemd 239 would: with the calls that are newer than it blocked.

    old_filter.py ERRNO-NAME COMMAND...
"""
import ctypes
import errno
import os
import sys

ALLOW, FAIL = 0x7fff0000, 0x50000

seccomp = ctypes.CDLL('libseccomp.so.2')
seccomp.seccomp_init.restype = ctypes.c_void_p
rules = ctypes.c_void_p(seccomp.seccomp_init(ALLOW))
for call in b'clone3', b'faccessat2', b'close_range', b'openat2':
    if seccomp.seccomp_rule_add(rules, FAIL | getattr(errno, sys.argv[1]),
                                seccomp.seccomp_syscall_resolve_name(call), 0) != 0:
        sys.exit(f'cannot block {call}')
if seccomp.seccomp_load(rules) != 0:
    sys.exit('cannot load the filter')
os.execvp(sys.argv[2], sys.argv[2:])
