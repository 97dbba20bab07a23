"""The rescue scenarios with three members; see rescue_scenarios.py."""
import itertools
import types

from bolt_file import PAGE
from rescue_damage import (FLIPPED_BIT, STALE_PAGE, WAL_GAP, cut_wal_at, remove_database,
                           remove_wal, with_database, with_zeroed)
from rescue_staging import (Client, frame_with, leaf_with, purged_fully, purged_up_to, require,
                            require_data, require_end, require_histories, rng, with_stale_root,
                            without_rows)
from wal_file import entry_index


def record_three(recorder):
    h, client = types.SimpleNamespace(), Client(recorder)
    recorder.start()
    client.fill('/app/', 50)
    snapshot = recorder.snapshot()
    client.fill('/old/', 2)
    next_snapshot = recorder.snapshot()
    for _ in range(4):
        client.fill('/old/', 40)
    recorder.commit()
    h.before_compaction = recorder.copy_members()[0]
    recorder.compact()
    client.put('/large', b'L' * 2 * PAGE)
    recorder.commit()
    h.lagging = recorder.copy_members()
    client.fill('/late/', 5)
    recorder.commit()
    earlier = {copy.member: copy for copy in recorder.copy_members()}
    leader = recorder.cluster.leader
    stopped = {copy.member: copy for copy in recorder.stop()}
    h.stopped, h.first_snapshot = list(stopped.values()), snapshot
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
    recorder.commit()
    h.just_forced, = recorder.copy_members()
    recorder.compact()
    client.fill('/alone/', 10)
    after_removal = recorder.snapshot()
    h.forced, = recorder.stop()

    recorder.restore(after_removal)
    client.fill('/again/', 10)
    h.readded_snapshot = recorder.snapshot()
    recorder.commit()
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
    recorder.restore(next_snapshot, missed_by=recorder.members[2], token='later')
    client.fill('/new/', 30)
    recorder.commit()
    h.restored_later = recorder.stop()[0]
    return h


def require_missed_restore(judge, h, restored):
    purged = purged_fully(h.missed)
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
    first = remove_database(rng, purged_up_to(first, h.first_snapshot.revision))
    second = purged_fully(second)
    result = judge.check([cut_wal_at(member, 6, 10) for member in (first, second)])
    require(result.code == 3 and result.state, 'one history with a loss', result)
    # An intact WAL is ahead of the only database.
    second, = (copy for copy in h.lagging if copy.member == second.member)
    second = purged_up_to(second, h.first_snapshot.revision + 80)
    third = remove_database(rng, purged_fully(third))
    result = judge.check([cut_wal_at(first, 6, 10), cut_wal_at(second, 6, 10), third])
    require(result.code != 4 and result.state, 'one history', result)


def newer_database_links_two_wals(judge, h):
    early, newest = h.readded_early[0], purged_fully(h.readded[1])
    def with_wal_of(member, revision, key):
        member = remove_database(rng, purged_up_to(member, revision))
        return judge.check([early, cut_wal_at(member, frame_with(member, key), 10), newest])
    result = with_wal_of(h.readded[2], early.revision + 20, b'/more/1010')
    require(result.state == newest.state, 'the data of the newest member', result)
    result = with_wal_of(h.missed, h.first_snapshot.revision, b'/old/010')
    require(result.code == 4, 'two histories', result)


def newer_database_links_a_wal_and_a_damaged_database(judge, h):
    early, newest = h.readded_early[0], purged_fully(h.readded[1])
    third = remove_wal(rng, h.readded[2])
    pages = {leaf_with(third, b'/again/%03d' % n) for n in range(10)}
    require_data(judge, [early, with_zeroed(third, sorted(pages), 'leaf pages'), newest], newest)


def damaged_key_in_an_old_copy_is_not_another_history(judge, h):
    old = purged_fully(h.lagging[0])
    old = with_database(old, old.data.replace(b'/app/030', b'/app/03p'), FLIPPED_BIT)
    result = judge.check([old, purged_up_to(h.peers[0], old.revision)])
    require(result.state == h.peers[0].state, 'the data of the newer member', result)
    peer = purged_up_to(h.peers[1], h.first_snapshot.revision)
    result = judge.check([old, peer, h.peer_snapshot])
    require(result.state == peer.state, 'the data of the snapshot', result)


def later_compaction_shows_a_damaged_key_in_an_old_copy(judge, h):
    # The row was superseded before the compaction, and is older than the WALs.
    old = purged_fully(h.before_compaction)
    row = old.data.index(b'/old/000', leaf_with(old, b'/old/000') * PAGE)
    old = with_database(old, old.data[:row] + b'/nld' + old.data[row + 4:], FLIPPED_BIT)
    members = [purged_up_to(member, old.revision) for member in h.stopped[1:]]
    for later in members, members[:1]:
        result = judge.check([old, *later])
        require(result.code == 3 and any(old.name in loss for loss in result.report['losses']),
                'a loss that names the old copy', result)
    require_data(judge, [purged_fully(h.before_compaction), *members], members[0])


def torn_row_is_not_another_history(judge, h):
    torn, intact = map(purged_fully, h.peers)
    db, value = bytearray(torn.data), b'L' * 2 * PAGE
    # Free pages have copies of the value.
    at = db.index(value, leaf_with(torn, value) * PAGE)
    at += -at % PAGE
    db[at:at + 100] = b'x' * 100
    next_row = db.index(b'/late/000', leaf_with(torn, b'/late/000') * PAGE)
    db[next_row - 2:next_row] = b'xx'
    require_data(judge, [h.lagging[0], with_database(torn, db, STALE_PAGE), intact], intact)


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
    peers = [purged_fully(peer) for peer in h.peers]
    require_histories(judge, peers, [purged_fully(h.forced)])
    require_histories(judge, peers, [with_zeroed(h.forced, [leaf_with(h.forced, b'/app/020')],
                                                 'leaf page')])


def stale_root_does_not_hide_that_a_member_was_forced(judge, h):
    forced = with_stale_root(h.just_forced, b'/late/000', b'/late/001')
    require_histories(judge, h.peers, [remove_wal(rng, forced)])


def wal_of_a_forced_member_is_not_continued_by_its_peers(judge, h):
    forced = remove_database(rng, h.forced.purged(h.forced.purge_points[0]))
    peer = purged_fully(h.peers[0])
    for order in [forced, peer], [peer, forced]:
        result = judge.check(order)
        require(result.code == 4, 'two histories', result)


def wal_shows_the_history_of_a_database_without_rows(judge, h):
    require_histories(judge, [without_rows(h.forced)], [h.peer_snapshot])


def wal_without_its_cluster_id_is_compared(judge, h):
    def without_start(member):
        log = b''.join(member.frames)
        return remove_database(rng, member.but(frames=(bytes(PAGE) + log[PAGE:],),
                                               wal_damage=WAL_GAP))
    for order in [without_start(h.missed), h.readded[0]], [h.readded[0], without_start(h.missed)]:
        result = judge.check(order)
        require('different Raft entries' in str(result.report), 'two histories', result)


def wals_without_a_write_do_not_look_like_a_restore(judge, h):
    cut = [cut_wal_at(remove_database(rng, member), 5, 10) for member in h.stopped[:2]]
    result = judge.check([*cut, purged_fully(h.stopped[2])])
    require(result.state == h.stopped[2].state, 'the data of the intact member', result)


def wal_that_is_cut_after_a_shared_restore_is_the_same_history(judge, h):
    member, peer = remove_database(rng, h.restored[0][0]), h.restored[0][1]
    # The restore wrote one entry for each voter.
    end = next(n for n, frame in enumerate(member.frames) if entry_index(frame) > member.voters)
    result = judge.check([cut_wal_at(member, end, 10), peer])
    require(result.state == peer.state, 'the data of the intact member', result)
    result = judge.check([cut_wal_at(member, end, 10), purged_fully(h.missed)])
    require(result.code == 4, 'two histories, because only one WAL shows a restore', result)
    # A second restore with the same token leaves this WAL.
    result = judge.run([member.but(frames=member.frames[:end]), peer])
    require(result.code == 4, 'two histories, because the WAL ends normally', result)


def origin_is_listed_only_with_its_own_members(judge, h):
    for whole, other in itertools.permutations([h.restored[0][0], h.restored[2][0]]):
        require_histories(judge, [whole, h.first_snapshot], [other.purged((10, other.revision))])
        require_histories(judge, [whole, h.first_snapshot], [h.restored_later])


def names_do_not_decide_between_histories(judge, h):
    # The database contradicts neither WAL, and both WALs have no revision.
    members = [remove_database(rng, purged_fully(h.missed)),
               remove_database(rng, h.restored[2][0]), remove_wal(rng, h.lagging[0])]
    found = []
    for names in 'abc', 'bac':
        result = judge.check([member.but(name=name) for member, name in zip(members, names)])
        require(result.code == 4, 'two histories', result)
        found.append([sorted(map(names.index, history['sources']))
                      for history in result.report['histories']])
    require(found[0] == found[1], f'the histories {found[0]} under other names', result)


def members_that_a_restore_added_again_are_not_removed(judge, h):
    require_data(judge, [h.readded_snapshot, *h.readded], h.readded[0], 'known')
    result = judge.check(h.readded)
    require('former member' not in str(result.report['sources']), 'no former member', result)


def database_without_a_common_row_is_another_history(judge, h):
    # The WAL must create a key.  Guarded updates alone look like rejected requests.
    member = purged_up_to(h.before_compaction, h.first_snapshot.revision)
    db = member.data.replace(b'/app/', b'/ppa/').replace(b'/old/', b'/dlo/')
    foreign = with_database(member, db, 'database of another cluster').but(name='foreign')
    # The record has no other cluster, so judge.check() would expect one history.
    judge.check_histories([member, foreign], judge.run([member, foreign]))
    result = judge.run([member.but(raft_snapshots=[(f'{1:016x}.snap.db', db)])])
    require(result.code == 3 and 'no row in common' in str(result.report['losses']),
            'a loss, because one directory has both', result)


THREE = [
    member_that_missed_a_restore_is_another_history,
    member_that_missed_a_restore_with_a_bump_is_another_history,
    member_that_missed_a_restore_with_a_new_token_is_another_history,
    deposed_leader_alone_has_an_unknown_end, quorum_overtakes_a_deposed_leader,
    forced_member_continues_its_stale_peers, peers_that_continued_are_another_history,
    wal_of_a_forced_member_is_not_continued_by_its_peers,
    stale_root_does_not_hide_that_a_member_was_forced,
    members_that_a_restore_added_again_are_not_removed, cut_wals_do_not_look_like_a_restore,
    newer_database_links_two_wals, newer_database_links_a_wal_and_a_damaged_database,
    damaged_key_in_an_old_copy_is_not_another_history, torn_row_is_not_another_history,
    later_compaction_shows_a_damaged_key_in_an_old_copy,
    database_shows_another_history_after_the_end_of_its_wal,
    wal_shows_the_history_of_a_database_without_rows, wal_without_its_cluster_id_is_compared,
    wals_without_a_write_do_not_look_like_a_restore, names_do_not_decide_between_histories,
    wal_that_is_cut_after_a_shared_restore_is_the_same_history,
    origin_is_listed_only_with_its_own_members, database_without_a_common_row_is_another_history,
]
