"""The client, the expectations and the edits that the rescue scenarios share."""
import random
import re

from bolt_file import BRANCH, LEAF, leaf_rows, tree_pages, walk_rows, write_leaf
from rescue_damage import STALE_PAGE, WAL_GAP, with_database, with_zeroed
from rescue_history import CHANGES
from servers import Failure, encode

rng = random.Random(1)


class Client:
    """Writes with guarded transactions, as the API server does."""

    def __init__(self, recorder):
        self.recorder = recorder

    def send(self, key, operation):
        record = self.recorder.timeline.state.get(key)
        self.recorder.cluster.call('kv/txn', {'success': [operation], 'compare': [
            {'key': encode(key), 'target': 'MOD', 'mod_revision': record.mod if record else 0}]})

    def put(self, key, value):
        self.recorder.sync()
        self.send(key, {'request_put': {'key': encode(key), 'value': encode(value)}})

    def delete(self, key):
        self.recorder.sync()
        self.send(key, {'request_delete_range': {'key': encode(key)}})

    def put_with_missing_lease(self, lease):
        self.recorder.cluster.call('kv/put', {'key': encode('/leased'), 'lease': lease},
                                   accept='lease not found')

    def grant(self, lease):
        self.recorder.cluster.call('lease/grant', {'ID': lease, 'TTL': 90000})

    def fill(self, prefix, count):
        self.recorder.sync()
        for key in (f'{prefix}{n:03}' for n in range(count)):
            self.send(key, {'request_put': {'key': encode(key),
                                            'value': encode(rng.randbytes(200))}})
        self.recorder.sync()


# ---- expectations

def require(condition, what, result):
    if not condition:
        raise Failure(f'expected {what}: exit code {result.code}, {result.report or result.stderr}')


def require_data(judge, sources, truth, end=None):
    """Require a successful verdict with the data of the source `truth`, in both orders."""
    for order in sources, sources[::-1]:
        result = judge.check(order)
        require(result.code == 0 and result.report['revision'] == truth.revision and
                result.state == truth.state, f'the data of {truth}', result)
        require(end is None or result.report['end'] == end, f'the end to be {end}', result)


def require_histories(judge, *groups):
    """Require exactly these histories, in both orders, as JSON and as text."""
    sources = [source for group in groups for source in group]
    for order in sources, sources[::-1]:
        result = judge.check(order)
        require(result.code == 4, 'several histories', result)
        found = {frozenset(item['sources']): item for item in result.report['histories']}
        for group in groups:
            item = found.pop(frozenset(source.name for source in group), None)
            require(item, f'a history of {[s.name for s in group]}', result)
            require((item['command'] is None) == all(s.kind == CHANGES for s in group),
                    'a command unless there are only change logs', result)
            require(any(source.is_damaged for source in group) or
                    item['revision'] == max(s.revision if s.kind == CHANGES else s.data_revision
                                            for s in group),
                    'the revision of each history before any replay', result)
        require(all(item['reason'] for item in result.report['histories'][1:]),
                'the reason why each further history differs', result)
        require(not found, 'no other history', result)
    text, state = judge.run_text(sources)
    commands = re.findall(r'^\s*(lifeboat rescue .*)$', text.stdout.decode() + text.stderr, re.M)
    rescuable = [group for group in groups if any(s.kind != CHANGES for s in group)]
    if text.returncode != 4 or state is not None or len(commands) != len(rescuable):
        raise Failure(f'expected a command for each history, and no file: {text}')
    states = [judge.run_line(command)[1] for command in commands]
    for group in rescuable:
        newest = max(group, key=lambda source: source.revision)
        if not any(source.is_damaged for source in group) and newest.state not in states:
            raise Failure(f'none of {commands} gives the data of {newest}')


def require_end(judge, sources, end):
    result = judge.check(sources)
    require(result.report and result.report.get('end') == end, f'the end to be {end}', result)
    for options in [], ['--dry-run']:
        text, _ = judge.run_text(sources, *options)
        last_line = text.stdout.decode().splitlines()[-1]
        if bool(re.search('unknown|not known', last_line, re.I)) != (end == 'unknown'):
            raise Failure(f'the end is {end}, but the last line is "{last_line}"')


def require_repair_or_loss(judge, member):
    result = judge.check([member])
    require(result.code == 3 or result.state == member.state, 'a repair or a loss', result)


def rescue_doubtful(judge, member):
    """Return the result of --include-doubtful, and the share of the keys that is right."""
    result, truth = judge.run([member], '--include-doubtful'), member.state
    require(result.state is not None, 'a file', result)
    doubtful = set(result.report.get('doubtfulKeys', []))
    wrong = {key for key, record in result.state.items() if key not in truth or
             (record.value, record.mod) != (truth[key].value, truth[key].mod)}
    require(wrong <= doubtful, f'{sorted(wrong - doubtful)[:3]} to be right or doubtful', result)
    require(not doubtful or (result.code, result.report['verdict']) == (3, 'uncertain'),
            'the verdict "uncertain" with doubtful keys', result)
    return result, len(result.state.keys() - wrong) / len(truth)


# ---- edits

def find_row(db, text):
    return next((key, value) for key, value in walk_rows(db) if value and text in value)


def leaf_with(member, text):
    return next(page for page in tree_pages(member.data, LEAF)
                if any(text in value for _, value in leaf_rows(member.data, page)))


def with_stale_rows(member, back=None, without=None):
    """Put a compacted row back into its leaf, or leave out a current row."""
    db = bytearray(member.data)
    if without:
        page = leaf_with(member, without)
        write_leaf(db, page, [row for row in leaf_rows(db, page) if without not in row[1]])
    if back:
        row = find_row(member.old_databases[-1], back)
        page = [page for page in tree_pages(db, LEAF) if leaf_rows(db, page)[0] < row][-1]
        write_leaf(db, page, sorted([*leaf_rows(db, page), row]))
    return with_database(member, db, STALE_PAGE)


def with_stale_root(member, *texts):
    """Replace the root of the rows with a leaf, which has only the rows with these texts."""
    db = bytearray(member.data)
    write_leaf(db, tree_pages(db, BRANCH)[0], [find_row(db, text) for text in texts])
    return with_database(member, db, STALE_PAGE)


def without_rows(member):
    return with_zeroed(member, tree_pages(member.data, BRANCH)[:1], 'branch page')


def purged_up_to(member, revision):
    return member.purged([point for point in member.purge_points if point[1] <= revision][-1])


def purged_fully(member):
    return member.purged(member.purge_points[-1])


def frame_with(member, text):
    return next(n for n, frame in enumerate(member.frames) if text in frame)


def with_gap(member, first, last):
    """Zero the WAL from the frame with one text to that with another."""
    lost = range(frame_with(member, first), frame_with(member, last) + 1)
    return member.but(wal_damage=WAL_GAP, frames=tuple(
        bytes(len(frame)) if n in lost else frame for n, frame in enumerate(member.frames)))
