"""What must hold in the disaster simulation.  To add an invariant, list it in INVARIANTS."""
import json
import re
import shutil
from collections import namedtuple
from datetime import datetime

from kubeadm import ClusterKeys
from model import difference, summary
from promises import INTERVAL_H, may_stay, promise
from servers import Failure, run_tool
from simulated_time import HOUR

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


def check_data(sim, result, state):
    got = {row['key']: (row['createRevision'], row['modRevision'], row['version'], row['bytes'])
           for row in map(json.loads, result.stdout.splitlines())}
    if got != (expected := summary(state)):
        raise Failure(f'{" ".join(result.args)}: {difference(got, expected)}\n{result.stderr}')
    sim.counts['states compared'] += 1


def compare(sim, snapshot, revision, *options):
    result = sim.operator.read('ls', f'offsite:{snapshot.name}', '--json', *options)
    check_data(sim, result, snapshot.timeline.states[revision])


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


# ---- recoveries that leave the choice of files to Lifeboat

# `state` is the only right result, or None if the request is ambiguous.
# `undated` has the states, by revision, that a recovery may return if it warns.
Request = namedtuple('Request', 'options state has_route undated', defaults=[{}])
REFUSALS = 3, 4, 6      # exit codes


def states_of_round(timeline, time):
    first = max((c.revision for c in timeline.checkpoints if c.time < time), default=0)
    last = max(c.revision for c in timeline.checkpoints if c.time == time)
    return {revision: state for revision, state in timeline.states.items()
            if first <= revision <= last}


def requests_on(site, timeline):
    """Ask for the end, and for the rounds that had damage or a wrong clock."""
    points = [point for point in site.recovery_points() if point[0].timeline is timeline]
    if not points:
        return
    select = '--timeline', points[-1][0].name
    reached = {revision for _, revision in points}
    yield Request(select, timeline.states[timeline.stored], timeline.stored in reached)

    files = [file for file in site.files.values() if file.timeline is timeline]
    disturbed = {file.time for file in files if file.tampered or file.misdated}
    for revision, time in timeline.checkpoints:
        if time not in disturbed and (revision, time) not in timeline.checkpoints[-2:-1]:
            continue
        state = timeline.states[revision]
        yield Request((*select, '--revision', revision), state, revision in reached)
        # Two good clocks that saw this round and the next one date the pause between them.
        # A daemon continues its log only if it can compare the last revision with etcd.
        this, following = ({file.node for file, _ in points if file.time == t and not file.misdated}
                           for t in (time, time + INTERVAL_H * HOUR))
        if witnesses := this & following:
            yield Request((*select, '--at', time + INTERVAL_H * HOUR // 2), state,
                          len(witnesses) > 1 and revision not in timeline.erased,
                          states_of_round(timeline, time) if len(witnesses) == 1 else {})


def looks_foreign(site, timeline):
    """An empty etcd whose nodes never had the data could have been a second cluster."""
    files = site.files.values()
    return timeline.empty and {f.node for f in files if f.timeline is timeline}.isdisjoint(
        f.node for f in files if not f.timeline.empty)


def request_latest(sim):
    site, timeline = sim.site, sim.site.timeline
    if timeline.empty or sim.neighbour.snapshots():
        return Request((), None, False)
    return Request((), timeline.states[timeline.stored],
                   not any(looks_foreign(site, t) for t in site.timelines) and any(
                       (file.timeline, revision) == (timeline, timeline.stored)
                       for file, revision in site.recovery_points()))


def expected_state(request, result):
    """Unless another clock confirms the only witness, `--at` may end with the log of a
    node that died earlier in the round.  It must then name all revisions that it omits."""
    late = re.search(r'may lack changes .* revisions (\d+) to (\d+) were', result.stderr)
    if late and request.undated and int(late[2]) >= max(request.undated):
        return request.undated.get(int(late[1]) - 1, request.state)
    return request.state


def returns_the_data_or_refuses(sim, request, result):
    if result.returncode in REFUSALS and not result.stdout:
        sim.counts['recoveries refused'] += 1
    elif result.returncode == 0 and request.state is not None:
        check_data(sim, result, expected_state(request, result))
    else:
        raise Failure(f'{" ".join(result.args)}: exit code {result.returncode} '
                      f'instead of a refusal\n{result.stderr}')


def succeeds_if_a_route_exists(request, result):
    if request.has_route and result.returncode != 0:
        raise Failure(f'{" ".join(result.args)}: refused despite intact files\n{result.stderr}')


def last_signed_state(result):
    """Return the options that a refusal recommends, or None."""
    advice = re.search(r'last signed state, use (--revision \d+( --timeline \S+)?)$',
                       result.stderr, re.M)
    return advice and advice[1].split()


def is_refused_for_a_forgery(sim, result):
    """The warnings before a refusal name forged files too."""
    _, _, refusal = result.stderr.partition('cannot recover the newest state')
    return any(name in refusal for name in (*sim.forged, *sim.replaced))


def recover(sim, requests):
    for request in requests:
        result = sim.operator.read('ls', 'offsite:latest', '--json', *request.options,
                                   runner=run_tool)
        returns_the_data_or_refuses(sim, request, result)
        # A second writer's file can claim a later state of any timeline.
        if (request.has_route and '--revision' not in request.options
                and is_refused_for_a_forgery(sim, result)
                and (advice := last_signed_state(result))):
            recover(sim, [request._replace(options=advice)])
        else:
            succeeds_if_a_route_exists(request, result)


def latest_is_right(sim, site):
    if site is sim.sites[-1]:
        recover(sim, [request_latest(sim)])


def current_timeline_is_recovered(sim, site):
    """Search while the damaged and misdated files of the last rounds are not yet pruned."""
    if any(file.tampered or file.misdated for file in site.files.values()
           if 0 < sim.now - file.time <= 2 * INTERVAL_H * HOUR):
        recover(sim, requests_on(site, site.timeline))


def all_timelines_are_recovered(sim, site):
    for timeline in site.timelines:
        recover(sim, requests_on(site, timeline))


# ---- a second writer

def forged_states_are_not_recovered(sim, site):
    """The clone continued the current timeline, an hour after the round."""
    timeline = site.timeline
    select = '--timeline', max((f for f in site.snapshots() if f.timeline is timeline),
                               key=lambda f: (f.node is sim.cloned, f.time)).name
    end = timeline.states[timeline.stored]
    recover(sim, [
        Request((*select, '--revision', timeline.stored), end, True),
        *(Request((*select, '--revision', timeline.stored + n), None, False) for n in (1, 2, 4, 6)),
        *(Request((*select, '--at', sim.now + s), end, False) for s in (HOUR + 300, 2 * HOUR - 1))])


def refusal_names_the_last_signed_revision(sim, site):
    result = sim.operator.read('ls', 'offsite:latest', '--json', runner=run_tool)
    request = request_latest(sim)
    returns_the_data_or_refuses(sim, request, result)
    if result.returncode == 0:
        raise Failure(f'latest has ignored files that claim a later state\n{result.stderr}')
    if request.has_route:
        if not (advice := last_signed_state(result)):
            raise Failure(f'the refusal of latest names no revision\n{result.stderr}')
        recover(sim, [request._replace(options=advice)])
        sim.counts['advice followed'] += 1


def named_snapshots_are_real(sim, site):
    """Neither the data nor the node files may come from another file."""
    states = {name: None for name in sim.forged if not name.endswith('.changes')}
    states.update((file.name, file.timeline.states[file.revision]) for file in site.files.values()
                  if file.is_snapshot and file.tampered and file.size)
    for name, state in states.items():
        result = sim.operator.read('ls', f'offsite:{name}', '--json', runner=run_tool)
        returns_the_data_or_refuses(sim, Request((), state, False), result)
    for name in *states, 'latest':
        parts = sim.operator.home / 'parts'
        result = sim.operator.read('snapshot', 'extract', f'offsite:{name}', parts, runner=run_tool)
        if (tar := parts / 'node-files.tar').exists():
            if ClusterKeys.read(tar).files not in site.had_keys + sim.neighbour.had_keys:
                raise Failure(f'{name} has node files that the cluster never had')
        elif result.returncode not in REFUSALS:
            raise Failure(f'extract {name}: exit code {result.returncode}\n{result.stderr}')
        shutil.rmtree(parts, ignore_errors=True)


def only_forged_files_are_reported(sim, site):
    """Old files, by their own date or by a wrong clock, are not reported."""
    if site is not sim.site or any(file.misdated for file in site.files.values()):
        return
    least = sum(time == sim.now - INTERVAL_H * HOUR for time in sim.forged.values())
    most = len(sim.forged) + sum(file.tampered for file in site.files.values())
    for node, status in site.statuses().items():
        count = status['destinations'][0]['unsigned_files']
        if not least <= count <= most or count and not node.daemon.events('unsigned-files'):
            raise Failure(f'{node.name} reports {count} unsigned files instead of {least} to '
                          f'{most}, and has logged {node.daemon.events("unsigned-files")}')
        if least:
            sim.counts['forgeries reported'] += 1


# ---- health

def is_disturbed(site):
    """Whether a fault is present that the daemons cannot repair."""
    return (site.timeline.empty or site.wrong_clocks or site.live_nodes != site.nodes
            or any(file.misdated and file.size for file in site.files.values()))


def may_be_ambiguous(sim):
    return sim.neighbour.snapshots() or any(looks_foreign(sim.site, t) for t in sim.site.timelines)


def healthy_without_faults(sim, site):
    for node, status in site.statuses().items():
        if not status['healthy'] and not is_disturbed(site) and not may_be_ambiguous(sim):
            raise Failure(f'{node.name} is unhealthy without a fault: {status["reason"]}')
        sim.counts['healthy statuses' if status['healthy'] else 'failing statuses'] += 1


def window_start_is_recovered(sim, site, window):
    start, end = (datetime.fromisoformat(window[key]).timestamp() for key in ('from', 'until'))
    # Only a drill finds a flipped bit in an old file.  --at refuses to guess a cluster.
    if (start + 1 >= end or sim.neighbour.snapshots() or any(t.empty for t in site.timelines)
            or any((f.tampered or f.misdated) and f.size for f in site.files.values())):
        return
    result = sim.operator.read('ls', 'offsite:latest', '--at', int(start) + 1, runner=run_tool)
    # Even the good clocks of the simulation differ by seconds.
    if result.returncode != 0 and 'clocks disagree' not in result.stderr:
        raise Failure(f'the reported window {window} cannot be recovered\n{result.stderr}')
    sim.counts['windows recovered'] += result.returncode == 0


def healthy_means_recoverable(sim, site):
    """Recover both ends of what the last reconciliation has reported."""
    daemon = site.last_started.daemon
    if not (status := daemon.status())['healthy']:
        return
    destination, = status['destinations']
    if not destination['recoverable']:
        raise Failure(f'{site.last_started.name} is healthy, but reports {destination}')
    result = sim.operator.read('ls', 'offsite:latest', runner=run_tool)
    if 'ambiguous' in result.stderr:
        raise Failure(f'{site.last_started.name} is healthy, but:\n{result.stderr}')
    result = sim.operator.read('ls', 'offsite:latest', '--json',
                               '--revision', destination['revision'],
                               '--timeline', daemon.events('snapshot')[-1]['name'])
    check_data(sim, result, site.timeline.states[destination['revision']])
    for window in destination['recoveryWindows'][:1]:
        window_start_is_recovered(sim, site, window)


INVARIANTS = {
    # The daemons of `site` are running, and each has reconciled the destination.
    'reconciled': [healthy_without_faults, healthy_means_recoverable,
                   only_forged_files_are_reported],
    # A daemon of `site` has taken a snapshot and pruned, or the daemons have exited.
    'step': [promised_files_stay],
    # The daemons of `site` have completed a round.
    'round': [new_files_arrive, expired_files_go, latest_is_right, current_timeline_is_recovered],
    # A second writer has just changed the destination.
    'forgery': [forged_states_are_not_recovered, named_snapshots_are_real,
                refusal_names_the_last_signed_revision],
    # Only the destination and the operator's machine are left.
    'recovery': [old_snapshots_open, change_logs_replay, all_timelines_are_recovered],
}
