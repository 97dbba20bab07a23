"""Compare what lifeboat-restore returns with the model.

Wrong data with exit code 0 is always a failure.  A refusal is a failure unless
the revision was compacted or abandoned before the daemon could store it.
"""
import json
from collections import Counter
from datetime import datetime, timezone

from model import difference, summary
from servers import Failure, must_run, run_tool

REFUSED, NOT_FOUND = 4, 6

# The clock of the change log has a resolution of a millisecond.
CLOCK_S = 0.002

# A running daemon must flag a change that it receives more than 2 s late.  This
# limit adds a margin for a loaded machine.
DELAY_S = 5


def format_time(seconds):
    return datetime.fromtimestamp(seconds, timezone.utc).isoformat(
        timespec='milliseconds').replace('+00:00', 'Z')


def fail(result, problem):
    raise Failure(f'{problem}\n$ {" ".join(result.args)}\n'
                  f'{result.stderr}exit code {result.returncode}')


class Comparison:
    def __init__(self, program, snapshots, timelines, ttls, rng):
        self.program, self.latest = program, snapshots / 'latest'
        self.timelines, self.ttls, self.rng = timelines, ttls, rng
        self.counts = Counter()

    def ls(self, *options):
        """Run `ls`; the result's `keys` are None if it failed."""
        result = run_tool(self.program, 'ls', self.latest, '--json', *options)
        result.keys = None
        if result.returncode == 0:
            rows = [json.loads(line) for line in result.stdout.splitlines()]
            result.keys = {r['key']: (r['createRevision'], r['modRevision'],
                                      r['version'], r['bytes']) for r in rows}
        return result

    def expect(self, result, states, required):
        """The result must be one of `states`, or a permitted refusal."""
        if result.keys is None:
            if required or result.returncode not in (REFUSED, NOT_FOUND):
                fail(result, 'unexpected refusal')
            self.counts['permitted refusals'] += 1
        elif not states:
            fail(result, 'wrong data: etcd never had this revision')
        elif all(result.keys != summary(state) for state in states):
            fail(result, 'wrong data: ' + difference(result.keys, summary(states[-1])))

    def latest_is_current(self):
        """`latest` may lag, but never behind a checkpoint."""
        timeline = self.timelines[-1]
        result = self.ls()
        # The changes after a compacted gap need the snapshot that the daemon then takes.
        may_have_gap = timeline.may_be_lost or timeline.stored in timeline.unresumable
        awaits_snapshot = may_have_gap and 'has a gap' in result.stderr
        self.expect(result, [timeline.states[r] for r in
                             range(timeline.stored, timeline.head + 1)], not awaits_snapshot)
        return result.keys == summary(timeline.state)

    def revision(self, timeline, revision):
        options = ['--timeline', timeline.name, '--revision', revision]
        state = timeline.state_at(revision)
        result = self.ls(*options)
        self.expect(result, [] if state is None else [state],
                    timeline.must_have(revision))
        self.counts['revisions'] += 1
        if result.keys:
            key = self.rng.choice(sorted(state))
            result = must_run(self.program, 'get', self.latest, key, '-o', 'raw', *options)
            if result.stdout != state[key].value:
                fail(result, 'wrong value')

    def revision_without_timeline(self, revision):
        owners = [t for t in self.timelines if revision in t.own_revisions()]
        certain = [t for t in owners if t.must_have(revision)]
        result = self.ls('--revision', revision)
        self.counts['revisions without a timeline'] += 1
        if len(certain) > 1:
            if result.returncode != REFUSED:
                fail(result, f'{len(certain)} timelines have this revision')
            return
        # A restored timeline starts with a copy of an earlier revision.  If the
        # daemon missed that start, it cannot tell which revisions are inherited.
        heirs = [t for t in self.timelines if t not in owners and (
            t.first == revision or not t.start_seen and revision < t.first)]
        self.expect(result, [t.states[revision] for t in certain or owners + heirs
                             if revision in t.states],
                    len(certain) == len(owners + heirs) == 1)

    def time(self, timeline, before, after, at):
        """Compare a time between two consecutive checkpoints."""
        between = range(before.revision + 1, after.revision + 1)
        sent = [r for r in between if timeline.timings[r].sent <= at + CLOCK_S]
        states = [timeline.states[r] for r in [before.revision, *sent]]
        named = ['--timeline', timeline.name] if self.rng.random() < 0.5 else []
        result = self.ls('--at', format_time(at), *named)
        # A change log that stops after a write covers no time beyond that write.
        covered = (at <= timeline.timings[after.revision].sent
                   or timeline.must_have(after.revision + 1)
                   and after.revision not in timeline.unresumable)
        # The daemon cannot resume its log at a revision that etcd has erased.
        covered = covered and before.revision not in timeline.unresumable
        self.expect(result, states, covered and timeline.may_be_lost.isdisjoint(between))
        self.counts['times'] += 1
        # Without a warning, only the most recent writes may be missing.
        due = [r for r in sent if timeline.timings[r].acknowledged + (
            CLOCK_S if at < timeline.unobserved.get(r, 0) else DELAY_S) < at]
        if due and result.keys is not None and 'recorded late' not in result.stderr:
            self.expect(result, states[due[-1] - before.revision:], True)

    def times(self, timeline, count):
        pairs = list(zip(timeline.checkpoints, timeline.checkpoints[1:]))
        for before, after in pairs:
            self.time(timeline, before, after, before.time)
            for restart in sorted(set(timeline.unobserved.values())):
                if before.time < restart < after.time:
                    self.time(timeline, before, after, restart - CLOCK_S)
        for _ in range(count):
            before, after = self.rng.choice(pairs)
            revision = self.rng.randint(before.revision + 1, after.revision)
            at = timeline.timings[revision].acknowledged + self.rng.random() * 0.02
            self.time(timeline, before, after, min(at, after.time))

    def restored_cluster(self, cluster, timeline, revision, bump=0):
        """Compare a restored etcd.  Return its leases whose TTL is unknown."""
        got_revision, got = cluster.read_all()
        if got != timeline.states[revision] or got_revision != revision + bump:
            raise Failure(f'the restore of revision {revision} (+{bump}) is at '
                          f'revision {got_revision}; '
                          + difference(got, timeline.states[revision]))
        leases = {record.lease for record in got.values()} - {0}
        # The daemon cannot ask for the TTL of a lease that is already gone.
        for lease in leases - timeline.revoked:
            if (ttl := cluster.granted_ttl(lease)) != self.ttls[lease]:
                raise Failure(f'the restore of revision {revision} gives lease {lease} '
                              f'a TTL of {ttl} s instead of {self.ttls[lease]} s')
        self.counts['restored clusters'] += 1
        return leases & timeline.revoked

    def everything(self, count):
        for timeline in self.timelines:
            own = timeline.own_revisions()
            edges = {own[0], timeline.head + 1, max(timeline.restore_point - 1, 2)}
            edges.update(c.revision + step for c in timeline.checkpoints for step in (0, 1))
            for revision in sorted(edges) + self.rng.choices(own, k=count):
                self.revision(timeline, revision)
            for revision in self.rng.choices(own, k=count):
                self.revision_without_timeline(revision)
            self.times(timeline, count)
            self.expect(self.ls('--timeline', timeline.name),
                        [timeline.states[r] for r in
                         range(timeline.stored, timeline.head + 1)], True)
        self.expect(self.ls(), [self.timelines[-1].state], True)
