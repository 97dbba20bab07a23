"""Rescue the sources of particular disasters, and check the exact outcome.

    rescue_scenarios.py MEMBERS LIFEBOAT ETCD_BIN DIR PORT...

MEMBERS is 1 or 3, and selects the history that the scenarios share.  Seven ports are needed.
Every rescue must also have the properties in rescue_judge.py.
"""
import pathlib
import random
import re
import sys
import types

from bolt_file import BRANCH, LEAF, PAGE, leaf_rows, tree_pages, walk_rows, write_leaf
from model import difference
from rescue_damage import (FLIPPED_BIT, SECTOR, STALE_PAGE, WAL_CUT, ZEROED_SECTOR, cut_wal_at,
                           empty_database, remove_database, remove_wal, with_database, with_zeroed)
from rescue_history import CHANGES, SNAPSHOT, Recorder
from rescue_judge import Judge
from rescue_runner import EXACT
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

    def put_without_lease(self, lease):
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


def purged_up_to(member, revision):
    return member.purged([point for point in member.purge_points if point[1] <= revision][-1])


def frame_with(member, text):
    return next(n for n, frame in enumerate(member.frames) if text in frame)


# ---- a single member

def record_single(recorder):
    h, client = types.SimpleNamespace(), Client(recorder)
    recorder.start()
    client.fill('/first/', 15)
    h.early_revision = recorder.timeline.head
    client.fill('/app/a', 140)
    h.older_snapshot = recorder.snapshot()
    client.put('/deleted', 'was deleted')
    client.put('/changed', 'old value')
    client.put('/changed', 'new value')
    client.fill('/app/b', 140)
    client.put('/large/old', b'O' * 1600)
    client.delete('/deleted')
    h.late_revision = recorder.timeline.head
    client.fill('/busy/', 25)
    client.fill('/busy/', 25)
    recorder.commit()
    recorder.compact()
    h.last_week, = recorder.copy_members()
    client.put('/large/new', b'N' * 1600)
    client.fill('/now/', 19)
    client.put_without_lease(7)
    client.put('/now/last', 'value')
    client.grant(7)
    recorder.commit()
    h.member, = recorder.copy_members()

    # A mass deletion is undone by a restore that keeps the cluster ID and the revision.
    recorder.start_daemon()
    client.fill('/good/', 10)
    h.snapshot = recorder.snapshot()
    client.fill('/bad/', 30)
    recorder.cluster.call('kv/deleterange', {'key': encode('/app/'), 'range_end': encode('/app0')})
    h.abandoned_logs = [source for source in recorder.stop_daemon() if source.kind == CHANGES]
    h.abandoned_snapshot = recorder.snapshot()
    recorder.stop()
    h.restored = []
    for bump in 0, 100000:
        recorder.restore(h.snapshot, bump=bump)
        if not bump:
            recorder.start_daemon()
        client.fill('/new/', 8)
        if not bump:
            h.just_restored, = recorder.copy_members()
        client.fill('/new/', 4)
        client.put('/changed', 'restored value')
        client.delete('/first/003')
        recorder.compact()
        client.fill('/last/', 40)
        if not bump:
            h.later_snapshot = recorder.snapshot()
            client.fill('/logged/', 3)
            h.current_backups = recorder.stop_daemon()
        recorder.commit()
        h.restored += recorder.stop()

    # etcd 3.4 stores these leases with the index of the last row.
    recorder.restore(h.snapshot, with_etcdutl=False)
    client.fill('/before/', 5)
    client.put_without_lease(8)
    client.grant(8)
    h.snapshot_with_lease = recorder.snapshot()
    recorder.cluster.call('lease/revoke', {'ID': 8})
    client.fill('/between/', 5)
    client.put_without_lease(8)
    client.grant(8)
    recorder.commit()
    h.member_with_lease, = recorder.copy_members()
    client.fill('/after/', 5)
    recorder.commit()
    h.after_leases, = recorder.stop()
    return h


def abandoned_change_log_is_another_history(judge, h):
    require_histories(judge, h.restored[:1], h.abandoned_logs)


def abandoned_backups_are_another_history(judge, h):
    require_histories(judge, h.restored[:1], [h.abandoned_snapshot])
    require_histories(judge, [h.restored[0], *h.current_backups],
                      [h.abandoned_snapshot, *h.abandoned_logs])


def abandoned_backups_are_recognised_after_a_bump(judge, h):
    require_histories(judge, h.restored[1:], [h.abandoned_snapshot])


def current_backups_are_the_same_history(judge, h):
    if {source.kind for source in h.current_backups} != {SNAPSHOT, CHANGES}:
        raise Failure('the daemon has not begun a timeline after the restore')
    require_data(judge, [h.restored[0], *h.current_backups], h.restored[0], 'known')


def newest_copy_of_a_member_wins(judge, h):
    require_data(judge, [h.last_week, purged_up_to(h.member, h.late_revision)], h.member, 'known')


def snapshot_links_two_copies_of_a_restored_member(judge, h):
    member = remove_database(rng, purged_up_to(h.restored[0], h.later_snapshot.revision - 1))
    require_data(judge, [h.just_restored, h.later_snapshot, member], h.restored[0])


def later_snapshot_confirms_the_origin_of_a_member(judge, h):
    member = remove_database(rng, h.just_restored)
    require_data(judge, [h.snapshot, member, h.later_snapshot], h.later_snapshot)


def lease_granted_after_the_last_write_did_not_exist_before(judge, h):
    require_data(judge, [purged_up_to(h.member, h.late_revision)], h.member)


def rejected_put_stays_rejected_after_a_restore(judge, h):
    require_data(judge, [h.member_with_lease], h.member_with_lease)


def replay_of_a_rejected_put_does_not_outvote_a_member(judge, h):
    require_data(judge, [h.snapshot_with_lease, h.after_leases], h.after_leases)


def later_snapshot_with_its_change_log_is_not_the_origin(judge, h):
    logs = [source for source in h.current_backups if source.kind == CHANGES]
    result = judge.check([remove_database(rng, h.just_restored), h.later_snapshot, *logs])
    require(result.state == h.restored[0].state and result.code == 3,
            'the data of the change log, with a doubt', result)
    require('was restored' not in str(result.report['sources']), 'no origin', result)


def old_copy_does_not_hide_a_damaged_wal_end(judge, h):
    number = frame_with(h.member, b'/now/005')
    garbage = b'x' * sum(map(len, h.member.frames[number:]))
    overwritten = h.member.but(frames=(*h.member.frames[:number], garbage), wal_damage=WAL_CUT)
    for damaged in overwritten, cut_wal_at(h.member, number, 100):
        sources = [empty_database(rng, damaged), h.last_week]
        results = [judge.check(order) for order in (sources, sources[::-1])]
        require(results[0].report['verdict'] == results[1].report['verdict'],
                f'the verdict of the other order, {results[0].report["verdict"]}', results[1])
        for order in sources, sources[::-1]:
            require_end(judge, order, 'unknown')


def deleted_key_in_a_stale_page_is_detected(judge, h):
    member = purged_up_to(h.member, h.early_revision)
    require_repair_or_loss(judge, with_stale_rows(member, back=b'was deleted'))


def old_value_in_a_stale_page_is_detected(judge, h):
    member = purged_up_to(h.member, h.early_revision)
    require_repair_or_loss(judge, with_stale_rows(member, back=b'old value', without=b'new value'))


def key_missing_from_a_stale_page_is_detected(judge, h):
    member = purged_up_to(h.member, h.early_revision)
    require_repair_or_loss(judge, with_stale_rows(member, without=b'/app/a050'))


def stale_root_of_the_rows_does_not_spoil_other_sources(judge, h):
    def with_stale_root(member):
        db = bytearray(member.data)
        write_leaf(db, tree_pages(db, BRANCH)[0], [find_row(db, b'/app/a050')])
        return with_database(member, db, STALE_PAGE)
    member, restored = purged_up_to(h.member, h.late_revision), h.restored[0]
    require_data(judge, [with_stale_root(member).but(name='stale'), member], member)
    require_data(judge, [with_stale_root(h.member)], h.member)
    require_data(judge, [with_stale_root(restored), h.just_restored, h.snapshot], restored)


def keys_missing_has_no_deleted_key(judge, h):
    member = with_stale_rows(purged_up_to(h.member, h.early_revision), back=b'was deleted')
    member = with_zeroed(member, [leaf_with(member, b'/first/001')], f'{STALE_PAGE}, and leaf')
    result = judge.check([member])
    require(result.report['verdict'] == 'uncertain' or '/deleted' not in result.state,
            'the deleted key to be absent', result)


def with_zeroed_sector(member, fill):
    db, (key, value) = bytearray(member.data), find_row(member.data, fill * 1600)
    at = db.index(fill * 1600, db.index(key + value, leaf_with(member, value) * PAGE))
    at += -at % SECTOR
    db[at:at + SECTOR] = bytes(SECTOR)
    return with_database(member, db, ZEROED_SECTOR)


def zeroed_sector_in_a_value_is_detected(judge, h):
    member = purged_up_to(h.member, h.early_revision)
    for fill in b'O', b'N':                     # before and after the compaction
        require_repair_or_loss(judge, with_zeroed_sector(member, fill))


def zeroed_sector_in_the_first_row_of_the_wal_is_detected(judge, h):
    member = purged_up_to(h.member, h.member.state['/large/old'].mod - 1)
    require_repair_or_loss(judge, with_zeroed_sector(member, b'O'))


def intact_member_has_a_known_end(judge, h):
    require_end(judge, [h.member], 'known')


def database_without_its_wal_has_an_unknown_end(judge, h):
    unflushed = h.member.but(data=h.last_week.data, data_revision=h.last_week.data_revision,
                             raft_snapshots=h.last_week.raft_snapshots)
    for member in h.member, unflushed:
        require_end(judge, [remove_wal(rng, member)], 'unknown')


def snapshot_has_an_unknown_end(judge, h):
    require_end(judge, [h.snapshot], 'unknown')


def wal_cut_inside_a_record_has_an_unknown_end(judge, h):
    member = cut_wal_at(h.member, frame_with(h.member, b'/now/011'), 100)
    require_end(judge, [empty_database(rng, member)], 'unknown')


def leaves_of_a_lost_branch_page_come_back(judge, h):
    member = purged_up_to(h.member, h.late_revision)
    member = with_zeroed(member, tree_pages(member.data, BRANCH)[:1], 'branch page')
    plain = judge.check([member])
    result, share = rescue_doubtful(judge, member)
    require(share >= 0.95, f'95% of the keys, not {share:.0%}', result)
    require(result.report['verdict'] == 'uncertain', 'the verdict "uncertain"', result)
    added = result.state.keys() - plain.state.keys()
    require(added <= set(result.report['doubtfulKeys']), 'each added key to be listed', result)
    count = len(result.report['doubtfulKeys'])
    for each in plain, result:
        require(each.report['doubtfulKeyCount'] == count, f'{count} doubtful keys', each)
    lost = len(member.state.keys() - plain.state.keys())
    require(lost / 2 <= plain.report['affectedKeys'] <= lost * 2, f'about {lost} affected keys',
            plain)
    require(result.report['affectedKeys'] > 0, 'an estimate of the affected keys', result)


def values_of_a_lost_leaf_come_back_from_the_wal(judge, h):
    member, db = purged_up_to(h.member, h.early_revision), h.member.data
    # Free pages must not have the rows either.
    pages = [n for n in range(len(db) // PAGE) if b'/app/a050' in db[n * PAGE:(n + 1) * PAGE]]
    result, share = rescue_doubtful(judge, with_zeroed(member, pages, 'pages'))
    require(result.state.keys() >= member.state.keys() and share >= 0.95, 'every key', result)


def nothing_is_doubtful_without_a_loss(judge, h):
    member = purged_up_to(h.member, h.early_revision)
    result, _ = rescue_doubtful(judge, member)
    require(result.report['verdict'] in EXACT and result.state == member.state, 'no change', result)


def require_rebuilt(judge, member, snapshot, field):
    sources = [remove_database(rng, member), snapshot]
    for order in sources, sources[::-1]:
        result = judge.check(order)
        require(result.state and result.report['verdict'] == 'uncertain',
                'the verdict "uncertain"', result)
        got, want = ({key: field(record) for key, record in state.items()}
                     for state in (result.state, member.state))
        require(got == want, f'all keys, but {difference(got, want)}', result)


def restored_member_is_rebuilt_from_its_snapshot(judge, h):
    require_rebuilt(judge, h.restored[0], h.snapshot, lambda record: record)


def restored_member_is_rebuilt_after_a_bump(judge, h):
    require_rebuilt(judge, h.restored[1], h.snapshot, lambda record: record.value)


def rows_of_a_restored_member_confirm_its_snapshot(judge, h):
    member = h.restored[0]
    require_data(judge, [member, h.snapshot], member, 'known')
    damaged = with_zeroed(member, [leaf_with(member, b'/app/a050')], 'leaf page')
    require_data(judge, [damaged, h.snapshot], member, 'known')


def restored_member_with_another_snapshot_does_not_succeed(judge, h):
    for member in h.restored:
        for snapshot in h.older_snapshot, h.abandoned_snapshot:
            result = judge.check([remove_database(rng, member), snapshot])
            require(result.code in (3, 4), 'a loss or a refusal', result)


SINGLE = [
    abandoned_change_log_is_another_history, abandoned_backups_are_another_history,
    abandoned_backups_are_recognised_after_a_bump, current_backups_are_the_same_history,
    snapshot_links_two_copies_of_a_restored_member,
    later_snapshot_confirms_the_origin_of_a_member,
    lease_granted_after_the_last_write_did_not_exist_before,
    rejected_put_stays_rejected_after_a_restore, replay_of_a_rejected_put_does_not_outvote_a_member,
    later_snapshot_with_its_change_log_is_not_the_origin,
    newest_copy_of_a_member_wins, old_copy_does_not_hide_a_damaged_wal_end,
    deleted_key_in_a_stale_page_is_detected, old_value_in_a_stale_page_is_detected,
    key_missing_from_a_stale_page_is_detected, keys_missing_has_no_deleted_key,
    zeroed_sector_in_a_value_is_detected, zeroed_sector_in_the_first_row_of_the_wal_is_detected,
    stale_root_of_the_rows_does_not_spoil_other_sources, intact_member_has_a_known_end,
    database_without_its_wal_has_an_unknown_end, snapshot_has_an_unknown_end,
    wal_cut_inside_a_record_has_an_unknown_end, leaves_of_a_lost_branch_page_come_back,
    values_of_a_lost_leaf_come_back_from_the_wal, nothing_is_doubtful_without_a_loss,
    restored_member_is_rebuilt_from_its_snapshot, restored_member_is_rebuilt_after_a_bump,
    rows_of_a_restored_member_confirm_its_snapshot,
    restored_member_with_another_snapshot_does_not_succeed,
]


# ---- three members

def record_three(recorder):
    h, client = types.SimpleNamespace(), Client(recorder)
    recorder.start()
    client.fill('/app/', 50)
    snapshot = recorder.snapshot()
    for _ in range(4):
        client.fill('/old/', 40)
    recorder.compact()
    h.lagging = recorder.copy_members()
    client.fill('/late/', 5)
    earlier = {copy.member: copy for copy in recorder.copy_members()}
    leader = recorder.cluster.leader
    stopped = {copy.member: copy for copy in recorder.stop()}
    h.stopped, h.first_revision = list(stopped.values()), snapshot.revision
    h.missed = stopped['m3']
    h.leader = stopped.pop(leader.name)

    def run_peers():
        client.put('/app/030', b'changed')
        # Enough writes for a purge point after the end of the forced member's WAL.
        for _ in range(2):
            client.fill('/peers/', 60)
        recorder.commit()
        h.peers = recorder.copy_members()
        h.peer_snapshot = recorder.snapshot()
    recorder.force_new_cluster(leader, run_peers)
    # A peer that has applied an entry that the forced member discarded has diverged.
    h.stale_peers = [copy if recorder.timeline.contains(copy) else earlier[name]
                     for name, copy in stopped.items()]
    client.fill('/forced/', 30)
    recorder.compact()
    client.fill('/alone/', 10)
    after_removal = recorder.snapshot()
    h.forced, = recorder.stop()

    recorder.restore(after_removal)
    client.fill('/again/', 10)
    h.readded_snapshot = recorder.snapshot()
    h.readded_early = recorder.copy_members()
    for n in range(5):
        client.fill(f'/more/{n}', 20)
    recorder.commit()
    h.readded = recorder.stop()

    h.restored = []
    for options in {}, {'bump': 100000}, {'token': 'new'}:
        recorder.restore(snapshot, missed_by=recorder.members[2], **options)
        client.fill('/new/', 30)
        recorder.commit()
        h.restored.append(recorder.stop())
    return h


def require_missed_restore(judge, h, restored):
    purged = h.missed.purged(h.missed.purge_points[-1])
    require_histories(judge, restored, [h.missed])
    require_histories(judge, restored, [purged])
    damaged = [with_zeroed(member, [leaf_with(member, b'/app/020')], 'leaf page')
               for member in restored]
    require_histories(judge, damaged, [purged])


def member_that_missed_a_restore_is_another_history(judge, h):
    require_missed_restore(judge, h, h.restored[0])


def member_that_missed_a_restore_with_a_bump_is_another_history(judge, h):
    require_missed_restore(judge, h, h.restored[1])


def member_that_missed_a_restore_with_a_new_token_is_another_history(judge, h):
    require_missed_restore(judge, h, h.restored[2])


def cut_wals_do_not_look_like_a_restore(judge, h):
    first, second, third = h.stopped
    first = remove_database(rng, purged_up_to(first, h.first_revision))
    second = second.purged(second.purge_points[-1])
    result = judge.check([cut_wal_at(member, 6, 10) for member in (first, second)])
    require(result.code == 3 and result.state, 'one history with a loss', result)
    # An intact WAL is ahead of the only database.
    second, = (copy for copy in h.lagging if copy.member == second.member)
    second = purged_up_to(second, h.first_revision + 80)
    third = remove_database(rng, third.purged(third.purge_points[-1]))
    result = judge.check([cut_wal_at(first, 6, 10), cut_wal_at(second, 6, 10), third])
    require(result.code != 4 and result.state, 'one history', result)


def newer_database_links_two_wals(judge, h):
    early, newest = h.readded_early[0], h.readded[1].purged(h.readded[1].purge_points[-1])
    def with_wal_of(member, revision, key):
        member = remove_database(rng, purged_up_to(member, revision))
        return judge.check([early, cut_wal_at(member, frame_with(member, key), 10), newest])
    result = with_wal_of(h.readded[2], early.revision + 20, b'/more/1010')
    require(result.state == newest.state, 'the data of the newest member', result)
    result = with_wal_of(h.missed, h.first_revision, b'/old/010')
    require(result.code == 4, 'two histories', result)


def newer_database_links_a_wal_and_a_damaged_database(judge, h):
    early, newest = h.readded_early[0], h.readded[1].purged(h.readded[1].purge_points[-1])
    third = remove_wal(rng, h.readded[2])
    pages = {leaf_with(third, b'/again/%03d' % n) for n in range(10)}
    require_data(judge, [early, with_zeroed(third, sorted(pages), 'leaf pages'), newest], newest)


def damaged_key_in_an_old_copy_is_not_another_history(judge, h):
    old = h.lagging[0].purged(h.lagging[0].purge_points[-1])
    old = with_database(old, old.data.replace(b'/app/030', b'/app/03p'), FLIPPED_BIT)
    result = judge.check([old, purged_up_to(h.peers[0], old.revision)])
    require(result.state == h.peers[0].state, 'the data of the newer member', result)
    peer = purged_up_to(h.peers[1], h.first_revision)
    result = judge.check([old, peer, h.peer_snapshot])
    require(result.state == peer.state, 'the data of the snapshot', result)


def database_shows_another_history_after_the_end_of_its_wal(judge, h):
    peer = cut_wal_at(h.peers[0], frame_with(h.peers[0], b'/old/010'), 10)
    require_histories(judge, [peer], [h.forced])


def deposed_leader_alone_has_an_unknown_end(judge, h):
    require_end(judge, [h.leader], 'unknown')


def quorum_overtakes_a_deposed_leader(judge, h):
    require_data(judge, [h.leader, *h.peers], h.peers[0], 'known')
    require_end(judge, h.peers, 'known')


def forced_member_continues_its_stale_peers(judge, h):
    require_data(judge, [*h.stale_peers, h.forced], h.forced, 'known')
    forced = h.forced.purged(h.forced.purge_points[0])
    damaged = with_zeroed(forced, [leaf_with(forced, b'/app/020')], 'leaf page')
    require_data(judge, [*h.stale_peers, damaged], h.forced, 'known')


def peers_that_continued_are_another_history(judge, h):
    require_histories(judge, h.peers, [h.forced])
    peers = [peer.purged(peer.purge_points[-1]) for peer in h.peers]
    require_histories(judge, peers, [h.forced.purged(h.forced.purge_points[-1])])
    require_histories(judge, peers, [with_zeroed(h.forced, [leaf_with(h.forced, b'/app/020')],
                                                 'leaf page')])


def wal_of_a_forced_member_is_not_continued_by_its_peers(judge, h):
    forced = remove_database(rng, h.forced.purged(h.forced.purge_points[0]))
    peer = h.peers[0].purged(h.peers[0].purge_points[-1])
    for order in [forced, peer], [peer, forced]:
        result = judge.check(order)
        require(result.code == 4, 'two histories', result)


def members_that_a_restore_added_again_are_not_removed(judge, h):
    require_data(judge, [h.readded_snapshot, *h.readded], h.readded[0], 'known')
    result = judge.check(h.readded)
    require('former member' not in str(result.report['sources']), 'no former member', result)


THREE = [
    member_that_missed_a_restore_is_another_history,
    member_that_missed_a_restore_with_a_bump_is_another_history,
    member_that_missed_a_restore_with_a_new_token_is_another_history,
    deposed_leader_alone_has_an_unknown_end, quorum_overtakes_a_deposed_leader,
    forced_member_continues_its_stale_peers, peers_that_continued_are_another_history,
    wal_of_a_forced_member_is_not_continued_by_its_peers,
    members_that_a_restore_added_again_are_not_removed, cut_wals_do_not_look_like_a_restore,
    newer_database_links_two_wals, newer_database_links_a_wal_and_a_damaged_database,
    damaged_key_in_an_old_copy_is_not_another_history,
    database_shows_another_history_after_the_end_of_its_wal,
]


def run_scenarios(scenarios, judge, history, events):
    """Return the number of failures."""
    failures = 0
    for scenario in scenarios:
        judge.clear()
        judge.counts.clear()
        try:
            scenario(judge, history)
            if judge.counts['undetectable damage'] or judge.counts['undetectable end']:
                raise Failure('the result is wrong, although the sources show the damage')
            print(f'passed: {scenario.__name__}', flush=True)
        except Failure as failure:
            failures += 1
            print(f'FAILED: {scenario.__name__}: {failure}\n  {judge.keep(events)}', flush=True)
    return failures


def main(count, *arguments):
    lifeboat, etcd_bin, work = map(pathlib.Path, arguments[:3])
    record, scenarios = {'1': (record_single, SINGLE), '3': (record_three, THREE)}[count]
    with Recorder(lifeboat, etcd_bin, work / 'cluster', [int(port) for port in arguments[3:]],
                  int(count)) as recorder:
        history = record(recorder)
    if failures := run_scenarios(scenarios, Judge(lifeboat, work / 'trial'), history,
                                 recorder.events):
        sys.exit(f'{failures} of {len(scenarios)} scenarios failed')


if __name__ == '__main__':
    main(*sys.argv[1:])
