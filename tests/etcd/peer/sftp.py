#!/usr/bin/env python3
"""Stands in for ssh: runs an SFTP server, and loses the connection to it.

usage: sftp.py LOG COMMAND...

Each connection adds a line to LOG, with the bytes that it carried.  It ends after
CUT_BYTES in both directions.  The first one also ends in place of response number
LOSE, and then creates LOG.lost.
"""
import os
import signal
import subprocess
import sys
import threading
from pathlib import Path

log = Path(sys.argv[1])
lose = 0 if log.exists() else int(os.environ.get('LOSE', 0))
server = subprocess.Popen(sys.argv[2:], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
lock, total = threading.RLock(), 0


def end():
    with lock:
        with log.open('a') as file:
            print(total, file=file)
        server.kill()
        server.wait()
        os._exit(255)


def relay(source, target, lost):
    global total
    try:
        while size := source.read(4):
            packet = size + source.read(int.from_bytes(size, 'big'))
            with lock:
                total += len(packet)
            if (lost := lost - 1) == 0:
                return Path(f'{log}.lost').touch()
            if total > float(os.environ.get('CUT_BYTES', 'inf')):
                return
            target.write(packet)
            target.flush()
    finally:
        end()


signal.signal(signal.SIGTERM, signal.SIG_IGN)   # end() must write the log
threading.Thread(target=relay, args=(sys.stdin.buffer, server.stdin, 0)).start()
relay(server.stdout, sys.stdout.buffer, lose)
