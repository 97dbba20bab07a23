"""Rescue recorded sources, and decide from the record whether the result is true."""
import collections
import itertools
import json
import os
import pathlib
import shlex
import shutil
import tempfile

from bolt_file import read_state
from model import difference
from rescue_damage import FLIPPED_BIT, SILENT, WAL_CUT, WAL_GAP, WAL_MISSING, WAL_TORN
from rescue_history import CHANGES, FIRST_SEGMENT, MEMBER
from rescue_runner import EXACT
from servers import Failure, run_tool
from wal_file import pack

# Fewer conflicting keys than this could be damage instead of another history.
CLEAR_CONFLICTS = 5

# `report` is the JSON output, and `state` the data in the output file.  Either may be None.
Result = collections.namedtuple('Result', 'code report state stderr')


class Violation(Failure):
    """A property does not hold.  The message starts with its name."""

    def __init__(self, name, details):
        super().__init__(f'{name}: {details}')
        self.name = name


# ---- what the sources show

def is_one_history(sources):
    """A snapshot from before a restore counts only if a whole WAL can confirm it."""
    if len({source.timeline.origin for source in sources}) > 1 and not any(
            source.kind == MEMBER and not source.wal_damage and not source.timeline.origin.bump and
            source.wal_name == FIRST_SEGMENT for source in sources):
        return False
    return any(all(map(source.timeline.contains, sources)) for source in sources)


def replays_onto_flipped_key(source):
    """Whether the WAL changes a key after the database has lost it to a flipped bit.  The replay
    then differs from the real changes; the manual lists this limit."""
    if not source.data_damage.startswith(FLIPPED_BIT):
        return False
    stored, found = source.timeline.state_at(source.data_revision), read_state(source.data)
    return any(key not in found and source.state.get(key) != record
               for key, record in stored.items())


def has_unlinked_copy(sources):
    """Whether the WAL of a member ends before that of a later one begins, and no undamaged
    database of a later member has a row from it.  The later one then looks like a member from
    before the other's restore; the manual lists this limit."""
    members = [source for source in sources if source.kind == MEMBER]
    def is_cut_off(early, key, record):
        put = pack({1: key.encode(), 2: record.value})
        return early.wal_damage.startswith(WAL_CUT) and \
            not any(put in frame for frame in early.frames[:-1])
    def is_purged_since_cut(early, later):
        return early.wal_damage.startswith(WAL_CUT) and later.log_start > early.log_start and \
            later.revision >= early.revision
    def successors(early):
        return [later for later in members
                if later.revision > early.revision or is_purged_since_cut(early, later)]
    def is_linked(early):
        return any(early.log_start < record.mod <= early.revision and record.value and
                   not is_cut_off(early, key, record)
                   for later in successors(early) if not later.data_damage
                   for key, record in later.state.items())
    return any(not is_linked(early) for early in members
               if any(later.log_start >= early.revision or later.wal_damage or
                      is_purged_since_cut(early, later) for later in successors(early)))


def excuses_refusal(reason, sources):
    """Whether a rescue may list sources of one history as several for this reason."""
    if 'do not continue' in reason:
        return has_unlinked_copy(sources)
    if 'different changes at the same revision' in reason:
        return any(map(replays_onto_flipped_key, sources))
    # The daemon may begin a timeline at --force-new-cluster.
    return 'different timelines' in reason


def count_conflicts(a, b):
    """Count the keys that show that two undamaged sources are from different timelines."""
    older, newer = sorted((a, b), key=lambda source: (source.kind != CHANGES, source.revision))
    if newer.kind == CHANGES:
        return 0
    if older.kind == CHANGES:
        return sum(older.timeline.state_at(record.mod).get(key) != record
                   for key, record in newer.state.items()
                   if older.log_start < record.mod <= older.revision and
                   older.timeline.state_at(record.mod) is not None)
    return sum(older.state.get(key) != record
               for key, record in newer.state.items() if record.mod <= older.revision)


def clearly_differ(a, b):
    return count_conflicts(a, b) >= CLEAR_CONFLICTS or \
        (a.kind == b.kind == MEMBER and a.cluster_id != b.cluster_id)


def stored_revision(source):
    return 0 if source.data_damage else source.data_revision


def shown_revision(source):
    """The source shows that this revision existed, in spite of its damage."""
    if not source.wal_damage or source.wal_damage.startswith(WAL_GAP):
        return source.revision
    return stored_revision(source)


def last_change(timeline, revision, key):
    """Return the revision that wrote or deleted a key last, or None if it never existed."""
    later = None
    for earlier in reversed(timeline.revisions()):
        if earlier <= revision:
            if record := timeline.state_at(earlier).get(key):
                return later or record.mod
            later = earlier
    return None


def is_flip(got, want):
    return len(got.value) == len(want.value) and \
        sum(a != b for a, b in zip(got.value, want.value)) == 1


def is_first_row(source, want):
    """Whether fewer than two earlier rows show that the WAL wrote the row."""
    states = [source.timeline.state_at(revision) for revision in source.timeline.revisions()
              if source.compacted <= revision <= source.revision]
    return len({record.mod for state in states for record in state.values()
                if source.log_start < record.mod < want.mod and record.value}) < 2


def follow_logs(revision, logs):
    """Return the last revision that the WALs or change logs reach from `revision` without a gap."""
    for log in sorted(logs, key=lambda log: log.log_start):
        if log.log_start <= revision:
            revision = max(revision, log.revision)
    return revision


def precedes_gap(source, sources, revision):
    """Whether no chain of WALs leads from that of `source` to the rescued `revision`."""
    reached = follow_logs(source.revision,
                          [s for s in sources if s.kind == MEMBER and not s.wal_damage])
    # If only WALs with a damaged end have the revision, the damage comes after it.
    return reached < revision and not all(
        s.wal_damage.startswith((WAL_CUT, WAL_TORN)) and s.log_start <= reached and
        s.data_revision < revision for s in sources if s.revision >= revision)


def find_witness(sources, timeline, revision, key, got):
    """Return a source that contradicts `got`, which is a wrong record of `key` or None."""
    want = timeline.state_at(revision).get(key)
    # A row with a damaged key can be later than the last change of the key that it now has.
    change = max(last_change(timeline, revision, key) or 0, got.mod if got else 0)
    # A missing key could have been deleted at any time before the compaction.
    until = change if got else max(change, *(source.compacted for source in sources))
    is_same_write = got and want and got.mod == want.mod
    for source in sources:
        if not source.data_damage and source.data_revision >= until:
            return source
        if source.wal_damage or not 0 < source.log_start < change or source.revision < until:
            continue
        if source.kind == CHANGES or not is_same_write:
            return source
        # The manual lists these limits.
        if is_flip(got, want) and (is_first_row(source, want) or
                                   precedes_gap(source, sources, revision)):
            continue
        # A request has no version or create_revision, and may reuse the previous value.
        if got.value != want.value and any(want.value in frame for frame in source.frames):
            return source
    return None


def is_quorum(members):
    return any(len({s.member for s in members}) > source.voters // 2 for source in members)


def apparent_quorum(sources):
    """Return the members whose WALs look intact, if they are a quorum."""
    logs = [s for s in sources if s.kind == MEMBER and s.wal_damage != WAL_MISSING]
    cut = {(s.member, s.timeline) for s in logs if s.wal_damage.startswith(WAL_CUT)}
    logs = [source for source in logs if (source.member, source.timeline) not in cut]
    return logs if is_quorum(logs) else []


def reason_for_loss(sources, report):
    """Return why undamaged sources of one history cannot give all data, or None."""
    logs = [source for source in sources if source.kind == CHANGES]
    reached = follow_logs(max(s.revision for s in sources if s.kind != CHANGES), logs)
    if any(log.log_start > reached for log in logs):
        return 'a gap before a change log'
    # The manual lists these limits of etcd 3.4.
    return next((limit for limit in ('no Raft term', 'may not have existed yet')
                 if limit in str(report['losses'])), None)


class Judge:
    """Runs `lifeboat rescue` in `directory`, which it replaces for each set of sources."""

    def __init__(self, lifeboat, directory):
        self.lifeboat, self.directory = lifeboat, directory
        self.environment = {**os.environ, 'PATH': f'{lifeboat.parent}:{os.environ["PATH"]}'}
        self.counts = collections.Counter()
        self.output = None      # the last file that a rescue wrote
        self.placed, self.commands = {}, []

    # ---- running

    def clear(self):
        if self.directory.exists():
            shutil.rmtree(self.directory)
        self.directory.mkdir()
        self.placed, self.commands = {}, []

    def place(self, sources):
        for source in sources:
            if self.placed.get(source.name) is not source:
                if (self.directory / source.name).is_dir():
                    shutil.rmtree(self.directory / source.name)
                source.write(self.directory / source.name)
                self.placed[source.name] = source
        return [source.name for source in sources]

    def run_line(self, line):
        """Run a shell command, and return its result and the data in its output file."""
        words = shlex.split(line)
        output = self.directory / words[words.index('--output') + 1]
        self.commands.append(line)
        result = run_tool('sh', '-c', line, cwd=self.directory, env=self.environment)
        if not output.exists():
            return result, None
        self.output = output.read_bytes()
        output.unlink()
        return result, read_state(self.output)

    def run_text(self, sources, *options):
        return self.run_line(shlex.join(['lifeboat', 'rescue', *self.place(sources), *options,
                                         '--output', 'out.db']))

    def run(self, sources, *options):
        result, state = self.run_text(sources, *options, '--json', '--accept-loss')
        self.counts['rescues'] += 1
        return Result(result.returncode, json.loads(result.stdout) if result.stdout else None,
                      state, result.stderr.strip())

    def keep(self, events):
        """Keep the files, because a seed does not repeat etcd's timing.  Return a description."""
        kept = pathlib.Path(tempfile.mkdtemp(prefix='lifeboat-rescue-'))
        shutil.copytree(self.directory, kept, dirs_exist_ok=True)
        sources = [f'{name}: {source}' for name, source in self.placed.items()]
        (kept / 'record.txt').write_text('\n'.join([*events, *sources, *self.commands, '']))
        return '\n  '.join([*sources, f'repeat: cd {kept} && PATH={self.lifeboat.parent}:$PATH '
                            f'{self.commands[-1] if self.commands else "true"}'])

    # ---- judging

    def check(self, sources, may_split=True):
        """Rescue the sources, check every property that concerns one run, and return it."""
        result = self.run(sources)
        report, intact = result.report or {}, [s for s in sources if not s.is_damaged]
        if result.code == 4:
            if is_one_history(sources):
                if not any(excuses_refusal(history['reason'], sources)
                           for history in report.get('histories', [])[1:]):
                    raise Violation('one history is refused', report or result.stderr)
                self.counts['no proof of one history'] += 1
            if not may_split:
                raise Violation('a printed command is refused', report or result.stderr)
            command = self.commands[-1]
            self.check_histories(sources, result)
            self.commands.append(command)       # for keep()
            self.counts['several histories'] += 1
            return result
        for a, b in itertools.combinations(intact, 2):
            if clearly_differ(a, b):
                raise Violation('histories are combined', f'{a.name} and {b.name} differ in '
                                f'{count_conflicts(a, b)} keys: {report or result.stderr}')
        if not report:
            if result.code != 3 or any(source.kind != CHANGES for source in intact):
                raise Violation('no report', f'exit code {result.code}: {result.stderr}')
            self.counts['nothing'] += 1
            return result
        if result.code != (0 if report['verdict'] in EXACT else 3) or result.state is None:
            raise Violation('wrong exit code or no file', result._replace(state=None))
        self.counts[report['verdict']] += 1
        self.counts['only the end is lost'] += report['lostOnlyEnd']
        if report['verdict'] != 'uncertain' or report['lostOnlyEnd']:
            self.check_claims(sources, result)
        if intact == list(sources) and is_one_history(sources):
            self.check_no_alarm(sources, report)
        return result

    def check_claims(self, sources, result):
        report, revision = result.report, result.report['revision']
        def wrong_keys(timeline):
            want, got = timeline.state_at(revision), result.state
            if report['verdict'] in EXACT or report['lostOnlyEnd']:
                return [key for key in {*got, *want} if got.get(key) != want.get(key)]
            # The version and create_revision may be guessed after a loss.
            return [key for key, record in got.items() if key not in want or
                    (record.value, record.mod) != (want[key].value, want[key].mod)]
        timelines = [s.timeline for s in sources if s.timeline.state_at(revision) is not None]
        if not timelines:
            raise Violation('wrong data', f'no timeline has this revision: {report}')
        timeline = min(timelines, key=lambda t: (len(wrong_keys(t)), -t.number))
        own = [source for source in sources if timeline.contains(source)]
        if wrong := sorted(wrong_keys(timeline)):
            self.require_undetectable(sources, own, timeline, result, wrong)
        if report['lostOnlyEnd']:
            return
        for source in sources:
            is_later = source.timeline.number > timeline.number and not source.is_damaged
            # A replayed request that depends on an undetectably damaged row may fail.
            may_fail = wrong and source.kind == MEMBER and not is_later
            shown = stored_revision(source) if may_fail else shown_revision(source)
            if (source in own or is_later) and shown > revision or \
               is_later and any(count_conflicts(source, s) for s in own if not s.is_damaged):
                raise Violation('newer data is ignored', f'{source.name}: {report}')
        self.check_end(sources, timeline, report)

    def require_undetectable(self, sources, own, timeline, result, wrong):
        revision, verdict = result.report['revision'], result.report['verdict']
        is_silent = any(source.data_damage.startswith(SILENT) for source in sources)
        for key in wrong:
            got, want = result.state.get(key), timeline.state_at(revision).get(key)
            witness = is_silent and own and find_witness(own, timeline, revision, key, got)
            if witness or not is_silent:
                raise Violation(
                    'wrong data' if verdict in EXACT else 'a stale or deleted key',
                    f'{len(wrong)} wrong keys at revision {revision} of timeline '
                    f'{timeline.number}; {key!r} is {describe(got)}, expected {describe(want)} '
                    f'since revision {last_change(timeline, revision, key)}'
                    f'{f", as {witness.name} shows" if witness else ""}: {result.report}')
        self.counts['undetectable damage'] += 1

    def check_end(self, sources, timeline, report):
        """Old copies of a quorum look like the end, unless a source is newer than they are."""
        if report.get('end') not in ('known', 'unknown'):
            raise Violation('the end is not reported', report)
        if report['end'] == 'unknown':
            return
        if not is_quorum([s for s in sources if s.kind == MEMBER and s.wal_damage != WAL_MISSING]):
            raise Violation('the end is known without a quorum', report)
        if report['revision'] >= timeline.head:
            return
        # One more write than the quorum has could be a proposal that was never committed.
        quorum = apparent_quorum(sources)
        if not quorum or report['revision'] > max(source.revision for source in quorum) + 1:
            raise Violation('a known end is too early',
                            f'the history ends at revision {timeline.head}: {report}')
        if any(s.revision > report['revision'] for s in sources if s.timeline is timeline):
            self.counts['undetectable end'] += 1

    def check_no_alarm(self, sources, report):
        if report['verdict'] not in EXACT:
            if not (reason := reason_for_loss(sources, report)):
                raise Violation('a false alarm', report)
            self.counts[reason] += 1
            return
        newest = max(sources, key=lambda source: (source.timeline.number, source.revision))
        current = [s for s in sources if s.kind == MEMBER and
                   (s.timeline, s.revision) == (newest.timeline, newest.revision)]
        # A newer snapshot of the same revision may have a later Raft index.
        if apparent_quorum(current) and all(s.kind == MEMBER for s in sources) and \
           report['end'] != 'known':
            raise Violation('the end is unknown in spite of a quorum', report)

    def check_histories(self, sources, result):
        histories = (result.report or {}).get('histories', [])
        if len(histories) < 2 or result.state is not None:
            raise Violation('histories are not listed', result._replace(state=None))
        listed = {name for history in histories for name in history['sources']}
        if not {s.name for s in sources if not s.is_damaged} <= listed <= {s.name for s in sources}:
            raise Violation('histories are not listed', f'wrong sources: {histories}')
        for history in histories:
            own = [source for source in sources if source.name in history['sources']]
            if history['command'] is None:
                if any(source.kind != CHANGES and not source.is_damaged for source in own):
                    raise Violation('a history has no command', histories)
                continue
            expected = self.check(own, may_split=False)
            printed, state = self.run_line(history['command'])
            # A command without --accept-loss writes no file after a loss.
            if printed.returncode != expected.code or \
               (state != expected.state and (state is not None or expected.code == 0)):
                raise Violation('a printed command fails',
                                f'exit code {printed.returncode}, expected {expected.code}; '
                                f'{difference(state or {}, expected.state or {})}: '
                                f'{printed.stderr}')


def describe(record):
    return 'absent' if record is None else record._replace(
        value=f'{len(record.value)} bytes from {record.value[:4].hex()}')
