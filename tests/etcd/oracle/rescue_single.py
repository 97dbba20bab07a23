"""The rescue scenarios with a single member; see rescue_scenarios.py."""
import types

from bolt_file import LEAF, PAGE, tree_pages
from model import difference
from rescue_damage import (FLIPPED_BIT, SECTOR, STALE_PAGE, WAL_CUT, ZEROED_SECTOR, cut_wal_at,
                           empty_database, remove_database, remove_wal, with_database, with_zeroed)
from rescue_history import CHANGES, SNAPSHOT
from rescue_runner import EXACT
from rescue_staging import (Client, find_row, frame_with, leaf_with, purged_up_to, require,
                            require_data, require_end, require_histories, require_repair_or_loss,
                            rescue_doubtful, rng, with_gap, with_stale_root, with_stale_rows,
                            without_rows)
from servers import Failure, encode
from wal_file import entry_index, pack, unpack

# Values before and after a client has cleared a part.  No part is a multiple of a sector.
CLEARED = {
    '/cleared/little': (b'C' * 300, b'C' * 100 + bytes(100) + b'C' * 100),
    '/cleared/sector': (b'C' * 3000, b'C' * 900 + bytes(1100) + b'C' * 1000),
    '/cleared/bitmap': (b'C' + bytes(1100) + b'\1' + bytes(1100) + b'C', b'C' + bytes(2201) + b'C'),
    '/cleared/island': (b'C' + bytes(1100) + b'C' * 99 + bytes(1100), b'C' + bytes(2299)),
    '/cleared/beside': (b'C' * 300 + bytes(1100) + b'C' * 9,
                        bytes(100) + b'C' * 200 + bytes(1100) + b'C' * 9),
}


def put_all(recorder, values):
    recorder.cluster.call('kv/txn', {'success': [
        {'request_put': {'key': encode(key), 'value': encode(value)}}
        for key, value in values.items()]})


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
    put_all(recorder, {key: before for key, (before, _) in CLEARED.items()})
    client.delete('/deleted')
    h.late_revision = recorder.timeline.head
    client.fill('/busy/', 25)
    client.fill('/busy/', 25)
    recorder.commit()
    recorder.compact()
    h.last_week, = recorder.copy_members()
    client.put('/large/new', b'N' * 1600)
    # This must be the last write in the gap of around_a_gap().
    put_all(recorder, {key: after for key, (_, after) in CLEARED.items()})
    client.fill('/now/', 19)
    client.put_with_missing_lease(7)
    client.put('/now/last', 'value')
    client.grant(7)
    recorder.commit()
    h.member, = recorder.copy_members()

    # A mass deletion is undone by a restore that keeps the cluster ID and the revision.
    recorder.start_daemon()
    client.fill('/good/', 10)
    for value in 'abcde':
        recorder.cluster.call('kv/put', {'key': encode('/unguarded'), 'value': encode(value)})
    h.snapshot = recorder.snapshot()
    client.fill('/bad/', 30)
    recorder.cluster.call('kv/deleterange', {'key': encode('/app/'), 'range_end': encode('/app0')})
    h.abandoned_logs = [source for source in recorder.stop_daemon() if source.kind == CHANGES]
    h.abandoned_snapshot = recorder.snapshot()
    h.export = recorder.export(h.snapshot.revision + 5)
    h.abandoned_member, = recorder.stop()
    h.restored = []
    for bump in 0, 100000:
        recorder.restore(h.snapshot, bump=bump)
        if not bump:
            recorder.start_daemon()
        client.fill('/new/', 8)
        if not bump:
            recorder.commit()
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
            recorder.cluster.leader.call('maintenance/alarm', {'action': 'GET'})
        recorder.commit()
        h.restored += recorder.stop()

    # etcd 3.4 stores these leases with the index of the last row.
    recorder.restore(h.snapshot, with_etcdutl=False)
    client.fill('/before/', 5)
    client.put_with_missing_lease(8)
    client.grant(8)
    h.snapshot_with_lease = recorder.snapshot()
    recorder.cluster.call('lease/revoke', {'ID': 8})
    client.fill('/between/', 5)
    client.put_with_missing_lease(8)
    client.grant(8)
    recorder.commit()
    h.member_with_lease, = recorder.copy_members()
    client.fill('/after/', 5)
    recorder.commit()
    h.after_leases, = recorder.stop()
    return h


def abandoned_change_log_is_another_history(judge, h):
    require_histories(judge, h.restored[:1], h.abandoned_logs)


def abandoned_change_log_is_not_listed_with_the_restored_member(judge, h):
    member = remove_database(rng, h.restored[0])
    require_histories(judge, [member, h.snapshot], h.abandoned_logs)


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


def export_has_the_raft_index_of_an_earlier_revision(judge, h):
    member = h.abandoned_member
    require_data(judge, [remove_database(rng, member), h.export], member)
    member = purged_up_to(member, h.late_revision)
    # The WAL must not be applied to the export from that index.
    for pages in [1], *([leaf] for leaf in tree_pages(member.data, LEAF)[-8:]):
        require_data(judge, [with_zeroed(member, pages, 'pages'), h.export], member)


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


def rejected_put_before_the_first_grant_is_not_applied_silently(judge, h):
    member = h.after_leases.purged((5, h.snapshot.revision))
    result = judge.check([h.snapshot_with_lease, remove_database(rng, member)])
    require(result.code == 3 or result.state == member.state, 'the data or a doubt', result)


def later_snapshot_with_its_change_log_is_not_the_origin(judge, h):
    logs = [source for source in h.current_backups if source.kind == CHANGES]
    result = judge.check([remove_database(rng, h.just_restored), h.later_snapshot, *logs])
    require(result.state == h.restored[0].state and result.code == 3,
            'the data of the change log, with a doubt', result)
    require('was restored' not in str(result.report['sources']), 'no origin', result)


def wal_that_begins_at_the_end_of_another_does_not_continue_it(judge, h):
    # Without their first entries, the WALs do not show that restores began them.
    old, member = h.just_restored.purged((3, h.snapshot.revision)), h.restored[1]
    end = max(map(entry_index, old.frames))
    member = remove_database(rng, member.purged((end, member.revision)))
    result = judge.check([old, member])
    require(result.code in (3, 4), 'a loss or a refusal', result)


def replayed_old_copy_does_not_hide_the_writes_after_a_restore(judge, h):
    old = with_zeroed(purged_up_to(h.member, h.late_revision), [1], 'meta page')
    current = next(s for s in h.current_backups if s.kind == SNAPSHOT)
    require_histories(judge, [old], [current])
    # The backups contradict each other before anything is replayed.
    require_histories(judge, [old, *h.abandoned_logs], [current])


def whole_wal_shows_another_history_before_any_replay(judge, h):
    # The snapshot and the restored database contradict each other, so nothing is replayed.
    require_histories(judge, [remove_database(rng, h.member), h.older_snapshot],
                      [remove_wal(rng, h.restored[0])])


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
    def stale(member):
        return with_stale_root(member, b'/app/a050').but(name='stale')
    member, restored = purged_up_to(h.member, h.late_revision), h.restored[0]
    require_data(judge, [stale(member), member], member)
    require_data(judge, [stale(h.member)], h.member)
    result = judge.check([stale(member), remove_wal(rng, member)])
    require(result.code != 4, 'one history', result)
    require_data(judge, [stale(restored), h.just_restored, h.snapshot], restored)


def later_requests_without_a_change_do_not_hide_a_stale_root(judge, h):
    # The daemon has revoked its lease, and a client has listed the alarms.
    require_repair_or_loss(judge, with_stale_root(h.restored[0], b'/app/a050'))


def gap_in_the_wal_does_not_hide_a_stale_root(judge, h):
    # The root ends before the compaction, just after it, and in a WAL that a restore began.
    for member, rows, first, last in [
            (h.member, [b'/app/a050'], b'/now/010', b'/now/last'),
            (h.member, [b'/large/new'], b'/now/010', b'/now/last'),
            (h.restored[0], [b'/last/%03d' % n for n in range(6)], b'/last/020', b'/logged/002')]:
        result = judge.check([with_gap(with_stale_root(member, *rows), first, last)])
        require(result.code == 3, 'a loss', result)


def stale_root_without_a_wal_does_not_look_like_a_restore(judge, h):
    stale = remove_wal(rng, with_stale_root(h.member, b'/now/001', b'/now/002'))
    member = purged_up_to(h.member, h.late_revision)
    require_data(judge, [stale.but(name='stale'), member], member)


def keys_missing_has_no_deleted_key(judge, h):
    member = with_stale_rows(purged_up_to(h.member, h.early_revision), back=b'was deleted')
    member = with_zeroed(member, [leaf_with(member, b'/first/001')], f'{STALE_PAGE}, and leaf')
    result = judge.check([member])
    require(result.report['verdict'] == 'uncertain' or '/deleted' not in result.state,
            'the deleted key to be absent', result)


def wrong_version_is_reported_together_with_a_lost_end(judge, h):
    member = remove_wal(rng, h.abandoned_member)
    _, row = find_row(member.data, pack({4: 3, 5: b'c'}))
    db = member.data.replace(row, pack({**unpack(row), 4: 2}))
    later = f'{2:016x}-{member.applied_index + 9:016x}.snap', b''
    result = judge.check([with_database(member, db, FLIPPED_BIT).but(raft_snapshots=[later])])
    for cause in 'could not be replayed', 'not consecutive':
        require(cause in str(result.report['losses']), f'the cause "{cause}"', result)


def with_replaced(member, old, new):
    if old not in member.data:
        raise Failure(f'{member} lacks {old[:40]}')
    return with_database(member, member.data.replace(old, new), FLIPPED_BIT)


def deletion_of_a_key_that_did_not_exist_is_detected(judge, h):
    member = remove_wal(rng, h.abandoned_member)
    tombstones = (b't' + pack({1: key}) for key in (b'/app/a050', b'/app/q050'))
    require_repair_or_loss(judge, with_replaced(member, *tombstones))


def value_in_an_unknown_field_is_detected(judge, h):
    fields = (pack({number: b'new value'}) for number in (5, 7))
    require_repair_or_loss(judge, with_replaced(remove_wal(rng, h.member), *fields))


def earlier_compaction_shows_a_stale_page(judge, h):
    member = h.restored[0].but(old_databases=h.member.old_databases)
    stale = with_stale_rows(member, back=b'old value', without=b'restored value')
    result = judge.check([remove_wal(rng, source) for source in (stale, h.just_restored)])
    require('has changes that' in str(result.report['losses']), 'a doubt', result)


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


def around_a_gap(h):
    """Return an old WAL, and the member.  Neither has the two writes between them."""
    old = purged_up_to(h.last_week, h.early_revision)
    return (remove_database(rng, old),
            h.member.purged((max(map(entry_index, old.frames)) + 2, old.revision + 2)))


def wal_before_a_gap_shows_a_zeroed_sector(judge, h):
    old, member = around_a_gap(h)
    require_data(judge, [old, with_zeroed_sector(member, b'O')], member)


def zeros_that_a_client_wrote_in_a_gap_are_kept(judge, h):
    old, member = around_a_gap(h)
    if {member.state[key].mod for key in CLEARED} != {member.log_start}:
        raise Failure('the values were not cleared at the end of the gap')
    require_data(judge, [old, member], member)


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
    member = without_rows(purged_up_to(h.member, h.late_revision))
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


def database_without_rows_counts_as_missing(judge, h):
    result = judge.check([without_rows(h.restored[0]), h.snapshot])
    require(result.state == h.restored[0].state and result.code == 3, 'all data, with a doubt',
            result)
    require_data(judge, [h.snapshot, without_rows(h.just_restored), h.later_snapshot],
                 h.later_snapshot)


def rows_of_a_restored_member_confirm_its_snapshot(judge, h):
    member = h.restored[0]
    require_data(judge, [member, h.snapshot], member, 'known')
    damaged = with_zeroed(member, [leaf_with(member, b'/app/a050')], 'leaf page')
    require_data(judge, [damaged, h.snapshot], member, 'known')


def damaged_row_does_not_hide_the_snapshot_of_a_restored_member(judge, h):
    value = h.restored[0].state['/new/005'].value
    member = with_replaced(h.restored[0], value, bytes([value[0] ^ 1]) + value[1:])
    result = judge.check([member, h.snapshot])
    require(result.code != 4 and 'was restored' in str(result.report['sources']), 'its origin',
            result)


def wal_that_is_cut_just_after_a_restore_is_the_same_history(judge, h):
    later = remove_wal(rng, h.restored[0])
    for text in b'/new/000', b'/new/001':
        cut = cut_wal_at(h.just_restored, frame_with(h.just_restored, text), 100)
        last_leaf = tree_pages(cut.data, LEAF)[-1]
        for member in cut, with_zeroed(cut, [last_leaf], 'leaf page'):
            result = judge.check([member, later])
            require(result.state == later.state, 'the data of the later copy', result)


def restored_member_with_another_snapshot_does_not_succeed(judge, h):
    for member in h.restored:
        for snapshot in h.older_snapshot, h.abandoned_snapshot:
            result = judge.check([remove_database(rng, member), snapshot])
            require(result.code in (3, 4), 'a loss or a refusal', result)


SINGLE = [
    abandoned_change_log_is_another_history, abandoned_backups_are_another_history,
    abandoned_change_log_is_not_listed_with_the_restored_member,
    abandoned_backups_are_recognised_after_a_bump, current_backups_are_the_same_history,
    snapshot_links_two_copies_of_a_restored_member,
    later_snapshot_confirms_the_origin_of_a_member,
    lease_granted_after_the_last_write_did_not_exist_before,
    rejected_put_stays_rejected_after_a_restore, replay_of_a_rejected_put_does_not_outvote_a_member,
    rejected_put_before_the_first_grant_is_not_applied_silently,
    later_snapshot_with_its_change_log_is_not_the_origin,
    wal_that_begins_at_the_end_of_another_does_not_continue_it,
    replayed_old_copy_does_not_hide_the_writes_after_a_restore,
    whole_wal_shows_another_history_before_any_replay, wal_before_a_gap_shows_a_zeroed_sector,
    zeros_that_a_client_wrote_in_a_gap_are_kept, export_has_the_raft_index_of_an_earlier_revision,
    stale_root_without_a_wal_does_not_look_like_a_restore,
    later_requests_without_a_change_do_not_hide_a_stale_root,
    gap_in_the_wal_does_not_hide_a_stale_root,
    newest_copy_of_a_member_wins, old_copy_does_not_hide_a_damaged_wal_end,
    deleted_key_in_a_stale_page_is_detected, old_value_in_a_stale_page_is_detected,
    key_missing_from_a_stale_page_is_detected, keys_missing_has_no_deleted_key,
    zeroed_sector_in_a_value_is_detected, zeroed_sector_in_the_first_row_of_the_wal_is_detected,
    stale_root_of_the_rows_does_not_spoil_other_sources, intact_member_has_a_known_end,
    database_without_its_wal_has_an_unknown_end, snapshot_has_an_unknown_end,
    wal_cut_inside_a_record_has_an_unknown_end, leaves_of_a_lost_branch_page_come_back,
    values_of_a_lost_leaf_come_back_from_the_wal, nothing_is_doubtful_without_a_loss,
    restored_member_is_rebuilt_from_its_snapshot, restored_member_is_rebuilt_after_a_bump,
    database_without_rows_counts_as_missing, rows_of_a_restored_member_confirm_its_snapshot,
    restored_member_with_another_snapshot_does_not_succeed,
    wrong_version_is_reported_together_with_a_lost_end,
    deletion_of_a_key_that_did_not_exist_is_detected, value_in_an_unknown_field_is_detected,
    earlier_compaction_shows_a_stale_page,
    damaged_row_does_not_hide_the_snapshot_of_a_restored_member,
    wal_that_is_cut_just_after_a_restore_is_the_same_history,
]
