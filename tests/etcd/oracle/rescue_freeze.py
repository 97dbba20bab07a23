"""Record the files of a rescue test from a real etcd; see tests/data/rescue/README.md.

    rescue_freeze.py FILE LIFEBOAT ETCD_BIN DIR PORT...

The name of FILE begins with what to record.  Seven ports are needed.
"""
import itertools
import pathlib
import random
import runpy
import sys
from unittest import mock

import rescue_archive
from rescue_history import Recorder
from rescue_scenarios import HISTORIES
from rescue_trials import record_history
from servers import run_tool

SCRIPTS = {'conflicts': ['rescue.py', 'conflicts', '1', '1'], 'requests': ['rescue_requests.py']}


def compressible_bytes(rng, size):
    return (rng.getrandbits(56).to_bytes(7, 'big') * size)[:size]


def record_calls(script, work):
    """Run a test, and return the arguments and the files of each of its rescues."""
    calls = []
    def run(*command):
        paths = list(itertools.takewhile(lambda word: isinstance(word, pathlib.Path),
                                         command[command.index('rescue') + 1:]))
        calls.append(([str(path.relative_to(work)) for path in paths], [
            (str(file.relative_to(work)), file.read_bytes().rstrip(b'\0'), file.stat().st_size)
            for path in paths for file in (path, *path.rglob('*'))
            if file.is_file() and file.suffix != '.tmp']))
        return run_tool(*command)
    with mock.patch('rescue_runner.run_tool', run), mock.patch('sys.argv', script):
        runpy.run_path(str(pathlib.Path(__file__).with_name(script[0])))
    return calls


def record(name, arguments):
    lifeboat, etcd_bin, work = map(pathlib.Path, arguments[:3])
    cluster = lifeboat, etcd_bin, work / 'cluster', [int(port) for port in arguments[3:]]
    kind, number, *_ = name.split('-')
    if kind == 'trials':
        return record_history(int(number), *cluster)
    if kind == 'scenarios':
        with Recorder(*cluster, int(number)) as recorder:
            return vars(HISTORIES[number][0](recorder)), recorder.events
    return record_calls([*SCRIPTS[kind], *arguments], work)


if __name__ == '__main__':
    with mock.patch.object(random.Random, 'randbytes', compressible_bytes):
        rescue_archive.store(sys.argv[1], record(pathlib.Path(sys.argv[1]).name, sys.argv[2:]))
