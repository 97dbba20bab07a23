"""An independent model of what docs/reference/storage.md promises for a destination.

It uses what really happened: the true time of each file, its timeline, and what
the operator did.  It reads no manifest, and never asks Lifeboat for a listing.
"""
import re
from collections import defaultdict, namedtuple
from dataclasses import dataclass

from model import Timeline
from simulated_time import DAY, HOUR

INTERVAL_H = 12


class Policy(namedtuple('Policy', 'age_h count daily at_least window_h')):
    def settings(self):
        return {'interval': f'{INTERVAL_H}h', 'pitr_window': f'{self.window_h}h',
                'retention': {'age': f'{self.age_h}h', 'count': self.count,
                              'daily': self.daily, 'at_least': self.at_least}}


class History(Timeline):
    """A timeline, and how it ended."""
    ended = None        # the time of its last round
    replaced = False    # the daemons have completed a round on a later timeline
    lost = False        # etcd came back empty, and has not been restored since
    empty = False       # this is that empty etcd


@dataclass(eq=False)
class File:
    """A snapshot or a change log that a daemon wrote."""
    name: str
    site: object
    node: object
    timeline: History
    time: int                   # the true start of its round
    misdated: bool              # its node's clock was wrong
    revision: int = 0           # the last one that it is known to contain
    verified: bool = False
    pinned: bool = False
    tampered: bool = False      # the simulation has damaged or deleted the copy
    size: int = 0               # of the copy; 0 if there is none
    whole: bool = False         # the copy is one object, and not segments
    uploaded: int = 0           # the round in which the copy last grew or was joined
    overdue: int = 0            # undisturbed rounds since the last promise ended

    @property
    def is_snapshot(self):
        return not self.name.endswith('.changes')

    @property
    def intact(self):
        return self.size > 0 and not self.tampered


def locate(key):
    """Return the file that an object is part of, and its offset in that file."""
    if piece := re.fullmatch(r'\.pieces/(.+)/(\d+)', key):
        return piece[1], int(piece[2])
    return re.sub(r'^\.(.+)\.first$', r'\1', key), 0


def readable_sizes(objects):
    """Return how much of each file a listing contains, up to the first missing segment."""
    sizes = defaultdict(int)
    for (name, offset), size in sorted((locate(key), size) for key, size in objects.items()):
        if offset <= sizes[name]:
            sizes[name] = max(sizes[name], offset + size)
    return sizes


def rounds(file):
    """The times of the rounds with a verified snapshot of its timeline, newest first."""
    return sorted({f.time for f in file.site.files.values()
                   if f.verified and f.timeline is file.timeline}, reverse=True)


def repeats(file):
    """Count the extra snapshots since the file's round.  Each may begin a round of its own."""
    taken = [(f.time, f.node) for f in file.site.files.values()
             if f.verified and f.timeline is file.timeline and f.time >= file.time]
    return len(taken) - len(set(taken))


# ---- the rules

def is_young(file, now):
    return file.is_snapshot and now - file.time < file.site.policy.age_h * HOUR


def is_of_a_recent_round(file, _):
    policy = file.site.policy
    newer = sum(time > file.time for time in rounds(file)) + repeats(file)
    return file.is_snapshot and newer < max(policy.at_least, policy.count * file.verified)


def is_last_of_a_recent_day(file, _):
    """Lifeboat cannot know the day of a misdated snapshot."""
    if file.misdated or repeats(file):
        return False
    last = {time // DAY: time for time in reversed(rounds(file))}
    return file.verified and file.time in sorted(last.values())[::-1][:file.site.policy.daily]


def covers_the_window(file, now):
    """The window needs the logs since the last round before it."""
    return (not file.is_snapshot and
            now - file.time < (file.site.policy.window_h + INTERVAL_H) * HOUR)


RULES = {
    'it is younger than `age`': is_young,
    'its round is within `count` or `at_least`': is_of_a_recent_round,
    'its round is within `daily`': is_last_of_a_recent_day,
    'it covers `pitr_window`': covers_the_window,
}


# ---- the exemptions

def outlives_timeline(file):
    """Until the daemons have seen the next timeline, they may delete what had expired."""
    timeline = file.timeline
    return timeline.ended and (
        timeline.replaced or any(rule(file, timeline.ended) for rule in RULES.values()))


EXEMPTIONS = {
    'it is pinned': lambda f: f.pinned,
    'its timeline was lost': lambda f: f.timeline.lost and outlives_timeline(f),
    'it was taken before a restore': lambda f: f.is_snapshot and outlives_timeline(f),
    'it has the last changes of its timeline': lambda f: f.time == f.timeline.ended,
}


def promise(file, now, site):
    """Return why the daemons of `site` must keep the file, or None."""
    if file.site is not site:
        return 'it belongs to another cluster'
    reasons = [reason for reason, applies in EXEMPTIONS.items() if applies(file)]
    reasons += [reason for reason, rule in RULES.items() if rule(file, now)]
    return reasons[0] if reasons else None


def is_disputed(file):
    """Whether the order of its date and a stored wrong one contradicts their revisions."""
    return file.is_snapshot and any(
        (f.name < file.name) != (f.revision < file.revision) for f in file.site.files.values()
        if f.misdated and f.is_snapshot and f.size and f.timeline is file.timeline)


def may_stay(file):
    """Whether a file may stay indefinitely, although it is not promised."""
    timeline, site = file.timeline, file.site
    if file.misdated or is_disputed(file):
        return True
    if file.is_snapshot:        # the first round distinguishes its timeline from the others
        return timeline is not site.timelines[0] and file.time == timeline.checkpoints[0].time
    if timeline.ended and any(f.misdated and f.time >= timeline.checkpoints[0].time
                              for f in site.files.values()):
        return True             # the timelines seem to overlap, like those of two clusters
    if timeline.ended and timeline.empty:       # it was another Kubernetes cluster
        return True
    # A node's last verified snapshot keeps the logs that arrived after it.  So
    # do those of the other nodes, once the timeline has ended.
    last = {f.node: f.time for f in site.files.values()
            if f.verified and f.size and f.timeline is timeline}
    # A daemon that starts sends the end of its previous log again.
    resent = min((f.time for f in site.files.values()
                  if f.node is file.node and f.time > file.time), default=0)
    return any(max(file.uploaded, resent) >= time for node, time in last.items()
               if node is file.node or timeline.ended)
