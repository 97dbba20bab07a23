"""Run `lifeboat rescue`, and check its report."""
import json
import math

from bolt_file import walk_rows
from servers import Failure, run_tool

EXACT = ('confirmed', 'complete')


def require_hash(what, report, truth):
    if not report or report['verdict'] not in EXACT or \
       (report['revision'], report['hashKv']) != truth:
        raise Failure(f'{what}: expected revision and hash {truth}: {report}')


def require_doubt(what, report, reason):
    if not report or report['verdict'] != 'uncertain' or reason not in str(report['losses']):
        raise Failure(f'{what}: expected the loss "{reason}": {report}')


def edited(path, old, new):
    data = path.read_bytes()
    if old not in data:
        raise Failure(f'{path} does not contain {old}')
    return data.replace(old, new)


class Runner:
    """Writes the results to the directory `work`."""

    def __init__(self, lifeboat, work):
        self.lifeboat, self.work = lifeboat, work

    def rescue(self, *sources, name='out.db'):
        """Return the report, or None if nothing can be recovered."""
        (self.work / name).unlink(missing_ok=True)
        result = run_tool(self.lifeboat, 'rescue', *sources, '--json', '--accept-loss',
                          '--output', self.work / name)
        if 'nothing can be recovered' in result.stderr:
            return None
        if not result.stdout:
            raise Failure(f'exit code {result.returncode}: {result.stderr}')
        report = json.loads(result.stdout)
        if result.returncode != (0 if report['verdict'] in EXACT else 3):
            raise Failure(f'exit code {result.returncode}: {report}')
        return report

    def refused(self, code, message, *sources, limit='unlimited'):
        """Require a failure that leaves no file."""
        result = run_tool('sh', '-c', f'trap "" XFSZ; ulimit -f {limit}; exec "$@"', 'sh',
                          self.lifeboat, 'rescue', *sources, '--output-file', self.work / 'bad.db')
        if result.returncode != code or list(self.work.glob('*bad.db*')) or \
           message not in result.stderr + result.stdout.decode():
            raise Failure(f'expected "{message}": {result}')

    def check_lossy(self, report, state):
        """Return the keys that are right.

        A declared range must account for each other key.  With "keys missing", every
        key that is present must be current."""
        lost = [(r['first'], r['last'] or math.inf) for r in report['lostRevisions']]
        found, right = {}, set()
        for revision, row in walk_rows((self.work / 'out.db').read_bytes()):
            if row and revision[17:] == b't':           # a tombstone
                found.pop(row[2:2 + row[1]].decode(), None)
            elif row:
                found[row[2:2 + row[1]].decode()] = int.from_bytes(revision[:8], 'big'), row
        for key in state.keys() | found.keys():
            want, (mod, row) = state.get(key), found.get(key, (0, b''))
            if want and want.mod == mod and want.value in row:
                right.add(key)
            elif want and want.mod == mod and key in report['unconfirmedKeys']:
                pass                    # no source shows who wrote the zeros
            elif row and report['verdict'] != 'uncertain':
                raise Failure(f'{key} is stale or deleted: {report}')
            elif not any(first <= want.mod <= last if want else mod <= last
                         for first, last in lost):
                raise Failure(f'no lost range accounts for {key}: {report}')
        return right
