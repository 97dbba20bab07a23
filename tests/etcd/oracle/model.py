"""An independent model of etcd's history, built only from the requests sent.

It never reads a snapshot, a change log or a watch.
"""
from collections import namedtuple

Record = namedtuple('Record', 'value create mod version lease')

# A write was sent and acknowledged between these times (seconds since 1970).
Timing = namedtuple('Timing', 'sent acknowledged')

# At `time` no write was in flight, and the daemon had stored `revision`.
Checkpoint = namedtuple('Checkpoint', 'revision time')


class Timeline:
    """The history from one start or restore until the next restore."""

    def __init__(self, parent=None, restore_point=1, bump=0):
        self.parent = parent
        self.restore_point = restore_point
        self.first = self.head = restore_point + bump
        self.states = {self.head: parent.states[restore_point] if parent else {}}
        self.name = None        # the ID that Lifeboat gave it
        self.start_seen = True  # the daemon saw it before its first write
        self.timings = {}       # revision -> Timing
        self.checkpoints = []
        self.may_be_lost = set()        # compacted before they were stored
        self.erased = set()     # a compaction at them has removed their deletions
        self.unresumable = set()        # erased, and the last stored before a fault
        self.unobserved = {}    # revision -> when the killed daemon was restarted
        self.revoked = set()    # IDs of leases

    @property
    def state(self):
        return self.states[self.head]

    @property
    def stored(self):
        """The last revision that the daemon is known to have stored."""
        return self.checkpoints[-1].revision if self.checkpoints else self.first

    def own_revisions(self):
        return range(self.first + 1, self.head + 1)

    def must_have(self, revision):
        """Whether a refusal to restore this revision is a fault."""
        return (self.first < revision <= self.stored
                and revision not in self.may_be_lost)

    def state_at(self, revision):
        """The data at a revision of this timeline or its ancestors, or None."""
        if revision in self.states:
            return self.states[revision]
        if self.parent and revision <= self.restore_point:
            return self.parent.state_at(revision)
        return None

    def apply(self, operations):
        """Apply ('put', key, value, lease) and ('delete', key, end) atomically."""
        state, revision = dict(self.state), self.head + 1
        for kind, key, *rest in operations:
            if kind == 'put':
                old = state.get(key)
                state[key] = Record(rest[0], old.create if old else revision,
                                    revision, old.version + 1 if old else 1,
                                    rest[1])
            else:
                for k in [k for k in state if key <= k < rest[0]]:
                    del state[k]
        if state != self.state:
            self.states[revision] = state
            self.head = revision

    def revoke(self, lease):
        self.revoked.add(lease)
        self.apply([('delete', key, key + '\0')
                    for key, record in self.state.items()
                    if record.lease == lease])

    def compact(self, revision):
        self.may_be_lost.update(range(self.stored + 1, revision + 1))
        if self.states.get(revision - 1, {}).keys() - self.states.get(revision, {}).keys():
            self.erased.add(revision)


def summary(state):
    """The part of a state that `lifeboat-restore ls` shows."""
    return {key: (r.create, r.mod, r.version, len(r.value))
            for key, r in state.items()}


def difference(got, expected):
    keys = [k for k in sorted({*got, *expected}) if got.get(k) != expected.get(k)]
    return f'{len(keys)} keys differ: ' + '; '.join(
        f'{k} is {str(got.get(k))[:120]}, expected {str(expected.get(k))[:120]}'
        for k in keys[:3])
