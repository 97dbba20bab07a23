"""What must hold in the disaster simulation.  To add an invariant, list it in INVARIANTS."""
import json

from model import difference, summary
from promises import may_stay, promise
from servers import Failure

# Pruning may be this many undisturbed rounds later than the rules allow.
GRACE_ROUNDS = 3


def promised_files_stay(sim, site):
    for file in sim.deleted:
        if not file.tampered and (reason := promise(file, sim.now, site)):
            raise Failure(f'{file.name} was deleted, although {reason}')


def new_files_arrive(sim, site):
    for file in site.files.values():
        if file.time == sim.now and file.revision and not file.size:
            raise Failure(f'{file.name} has not reached the destination')


def expired_files_go(sim, site):
    if site.timeline.empty or site.wrong_clocks or not all(
            f.verified for f in site.files.values() if f.is_snapshot and f.time == sim.now):
        return
    for file in site.files.values():
        expired = file.intact and not may_stay(file) and not promise(file, sim.now, site)
        file.overdue = file.overdue + 1 if expired else 0
        if file.overdue > GRACE_ROUNDS:
            raise Failure(f'{file.name} expired {file.overdue} rounds ago, and is still there')


def compare(sim, snapshot, revision, *options):
    result = sim.operator.read('ls', f'offsite:{snapshot.name}', '--json', *options)
    got = {row['key']: (row['createRevision'], row['modRevision'], row['version'], row['bytes'])
           for row in map(json.loads, result.stdout.splitlines())}
    if got != (expected := summary(snapshot.timeline.states[revision])):
        raise Failure(f'{" ".join(result.args)}: {difference(got, expected)}')
    sim.counts['states compared'] += 1


def old_snapshots_open(sim, site):
    """Read the pinned snapshots, and the oldest one of each timeline."""
    oldest = {file.timeline: file for file in reversed(site.snapshots())}
    for file in site.snapshots():
        if file.pinned or oldest[file.timeline] is file:
            compare(sim, file, file.revision)


def change_logs_replay(sim, site):
    """Replay the oldest and the newest recoverable round of each timeline."""
    for timeline in site.timelines:
        points = [point for point in site.recovery_points() if point[0].timeline is timeline]
        for snapshot, revision in points[:1] + points[1:][-1:]:
            compare(sim, snapshot, revision, '--revision', revision)


INVARIANTS = {
    # A daemon of `site` has taken a snapshot and pruned, or the daemons have exited.
    'step': [promised_files_stay],
    # The daemons of `site` have completed a round.
    'round': [new_files_arrive, expired_files_go],
    # Only the destination and the operator's machine are left.
    'recovery': [old_snapshots_open, change_logs_replay],
}
