"""The failures that advice.py stages.  Each function returns patterns for the findings that
`doctor` must report, in the form MEMBER:CODE: MESSAGE."""
import fcntl
import json
import os
import re
import shutil

from bolt_file import BRANCH, tree_pages, zero
from servers import Failure, Unavailable, encode, fetch, must_run, run_tool, wait_for

STAGINGS, UNPRIVILEGED = {}, []
NOBODY = 65534


def staging(function):
    UNPRIVILEGED.append(function.__name__)
    return special(function)


def special(function):
    """The staging needs root in its own namespaces, or an older release."""
    STAGINGS[function.__name__] = function
    return function


def database(member):
    return member.data_dir / 'member/snap/db'


def zero_key(member, key=b'/k/0020'):
    data = bytearray(database(member).read_bytes())
    for page in {found.start() // 4096 for found in re.finditer(key, data)}:
        data[page * 4096:(page + 1) * 4096] = bytes(4096)
    database(member).write_bytes(data)


def copy(source, target):
    must_run('cp', '-r', '--sparse=always', source, target)


def start_without_quorum(member):
    def is_locked():
        with open(database(member), 'rb') as file:
            try:
                return fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
    member.start()
    wait_for('the lock', is_locked)


def wait_for_no_leader(member):
    wait_for('quorum loss', lambda: 'leader' not in member.call('maintenance/status', {}))


def terminate(member):
    member.child.terminate()
    member.child.wait()
    member.child = None


def member_id(member):
    return member.call('maintenance/status', {})['header']['member_id']


def first_on_host(site, path='var/lib/etcd'):
    return lambda member: member.name == 'm1' and site.on_host(member, path)


# ---- quorum loss

@staging
def restarted_survivor(site):
    m1, m2, m3 = site.create(3)
    site.stop_cleanly(m1)
    site.lose(m2, m3)
    start_without_quorum(m1)
    return ['m1:member-down: etcd is running',
            f'm2:member-down: .*{m2.port}', f'm3:member-down: .*{m3.port}']


@staging
def stopped_survivor(site):
    m1, m2, m3 = site.create(3)
    site.stop_cleanly(m1)
    site.lose(m2, m3)
    return ['m1:member-down: etcd is not running']


@staging
def cut_wal(site):
    m1, m2, m3 = site.create(3)
    site.stop_cleanly(m1, m2, m3)
    database(m1).unlink()
    path, = m1.data_dir.glob('member/wal/*.wal')
    os.truncate(path, path.read_bytes().index(b'/k/0020'))
    return ['m1:wal-gap: .*cut off']


@staging
def lost_branch_page(site):
    member, = site.create(1)
    # No replay gets past this entry, so the WAL cannot rebuild the compacted rows.
    site.cluster.call('auth/role/add', {'name': 'reader'}, accept='already exists')
    site.write(30)
    revision = site.cluster.call('kv/range', {'key': encode('none')})['header']['revision']
    site.cluster.call('kv/compaction', {'revision': revision, 'physical': True},
                      accept='has been compacted')
    site.write(10)
    site.stop_cleanly(member)
    data = bytearray(database(member).read_bytes())
    zero(data, tree_pages(data, BRANCH))
    database(member).write_bytes(data)
    return ['m1:database-damaged']


@staging
def survivor_of_damaged_peers(site):
    m1, m2, m3 = site.create(3)
    site.stop_cleanly(m2, m3)
    zero_key(m2)
    zero_key(m3)
    wait_for_no_leader(m1)
    return ['m2:database-damaged', 'm3:database-damaged', 'None:quorum-lost']


@staging
def survivor_on_another_host(site):
    m1, m2, m3 = site.create(3)
    site.cluster.catch_up(m1)
    site.lose(m2, m3)
    wait_for_no_leader(m1)
    site.doctor_command = f'lifeboat doctor --endpoints {m1.url}'
    return ['None:quorum-lost']


@staging
def k3s_without_quorum(site):
    path = 'var/lib/rancher/k3s/server/db/etcd'
    m1, m2, m3 = site.create(3, prepare=first_on_host(site, path))
    site.stop_cleanly(m1)
    site.lose(m2, m3)
    start_without_quorum(m1)
    site.host_file(f'{path}/config', f'name: m1\ndata-dir: /{path}\nlisten-client-urls: {m1.url}\n')
    return ['m1:member-down: etcd is running']


# ---- lost or replaced files

@staging
def deleted_wal(site):
    m1, = site.create(1)
    site.stop_cleanly(m1)
    shutil.rmtree(m1.data_dir / 'member/wal')
    site.start(m1)
    site.settle()
    try:
        fetch(m1.port, '/v3/kv/put', json.dumps({'key': encode('lost')}), timeout_s=0.5)
    except Unavailable:
        return ['m1:writes-time-out']
    raise Failure('this etcd accepts writes')


@staging
def deleted_wal_on_another_host(site):
    findings = deleted_wal(site)
    site.doctor_command = f'lifeboat doctor --endpoints {site.endpoints()}'
    return findings


@staging
def restored_member_loses_database(site):
    m1, = site.create(1)
    site.stop_cleanly(m1)
    site.move_data_aside(m1)
    # The advice has this word in place of the snapshot's name.
    snapshot = (site.work / 'unused.db').rename(site.work / 'SNAPSHOT')
    must_run('lifeboat', 'restore', 'data-dir', snapshot, '--data-dir', m1.data_dir, '--name', 'm1',
             '--initial-advertise-peer-urls', site.peer_url(m1),
             '--initial-cluster', f'm1={site.peer_url(m1)}', env=site.environment)
    site.start(m1)
    site.settle()
    site.write(10)
    site.stop_cleanly(m1)
    database(m1).unlink()
    return ['m1:database-behind']


@staging
def torn_copy(site):
    m1, = site.create(1)
    site.stop_cleanly(m1)
    copy(m1.data_dir, site.work / 'copy')
    os.truncate(site.work / 'copy/member/snap/db', 3 * 4096)
    site.start(m1)
    site.settle()
    site.write(5)
    site.doctor_command = f'lifeboat doctor copy --endpoints {m1.url}'
    return ['copy:database-truncated', 'copy:directory-copy']


def roll_back(site, prepare=lambda member: None):
    """Put an old copy in the place of the files of m1, while the leader stays the same."""
    m1, m2, _ = site.create(3, prepare=prepare)
    if site.cluster.find_leader() is m1:
        m1.call('maintenance/transfer-leadership', {'targetID': member_id(m2)})
    site.stop_cleanly(m1)
    copy(m1.data_dir, site.work / 'old')
    site.start(m1)
    site.write(5)
    site.stop_cleanly(m1)
    shutil.rmtree(m1.data_dir)
    shutil.move(site.work / 'old', m1.data_dir)
    m1.start()
    site.wait_for_exit(m1, 'is out of range')
    return m1


@staging
def tocommit_out_of_range(site):
    roll_back(site)
    return ['m1:member-down']


@staging
def tocommit_in_pod_log(site):
    m1 = roll_back(site, first_on_host(site))
    site.static_pod(m1)
    site.host_file('var/log/pods/kube-system_etcd-m1_0/etcd/3.log', m1.log.read_text())
    return ['m1:wal-rolled-back']


@staging
def quorum_of_old_copies(site):
    zero_key(roll_back_two(site))
    return ['m3:database-damaged', 'm3:directory-ahead']


@staging
def old_copies_and_an_intact_member(site):
    roll_back_two(site)
    return ['m3:directory-ahead']


def roll_back_two(site):
    m1, m2, m3 = site.create(3)
    site.stop_cleanly(m1, m2, m3)
    for member in m1, m2, m3:
        copy(member.data_dir, site.work / f'old-{member.name}')
        site.start(member)
    site.write(10)
    site.stop_cleanly(m1, m2, m3)
    for member in m1, m2:
        shutil.rmtree(member.data_dir)
        (site.work / f'old-{member.name}').rename(member.data_dir)
    return m3


# ---- --force-new-cluster

def force(site):
    m1, m2, m3 = site.create(3)
    site.cluster.catch_up(m3)
    site.stop_cleanly(m1, m2)
    # The option discards the entries that the WAL does not record as committed.
    terminate(m3)
    site.start(m3, '--force-new-cluster')
    site.write(20)
    site.stop_cleanly(m3)
    return m1, m2, m3


@staging
def forced_member_is_damaged(site):
    zero_key(force(site)[2])
    return ['m1:member-removed', 'm2:member-removed', 'm3:database-damaged']


@staging
def forced_member_is_intact(site):
    force(site)
    return ['m1:member-removed', 'm2:member-removed', 'm3:member-down']


@staging
def old_members_overtake_forced_one(site):
    m1, m2, m3 = force(site)
    zero_key(m3)
    site.start(m1)
    site.start(m2)
    for _ in range(50):
        site.cluster.call('kv/put', {'key': encode('/lease')})
    return ['m3:split-brain']


@staging
def forced_learner(site):
    m1, = site.create(1)
    m2 = site.add(learner=True)
    site.start(m2)
    site.settle()
    wait_for('the learner', lambda: m2.call('kv/range', {
        'key': encode(max(site.record)), 'serializable': True}).get('kvs'))
    site.lose(m1)
    terminate(m2)
    m2.start('--force-new-cluster')
    site.wait_for_exit(m2, 'removed all voters')
    return ['m2:no-voters']


# ---- the membership

@staging
def removed_member(site):
    _, _, m3 = site.create(3)
    removed = member_id(m3)
    site.stop_cleanly(m3)
    site.cluster.call('cluster/member/remove', {'ID': removed}, accept='not found')
    m3.start()
    site.wait_for_exit(m3, 'permanently removed')
    return ['m3:member-removed']


@staging
def member_removed_while_running(site):
    m1, _, m3 = site.create(3)
    removed = member_id(m3)
    wait_for('the removal', lambda: m1.call('cluster/member/remove', {'ID': removed},
                                            accept='not found'))
    site.wait_for_exit(m3, 'removed')
    return ['m3:member-removed']


@staging
def new_member_is_lost(site):
    site.create(3)
    site.lose(site.add(learner=False))
    return ['[0-9a-f]+:member-never-started']


@staging
def second_member_never_started(site):
    m1, = site.create(1)
    site.add(learner=False)
    wait_for_no_leader(m1)
    return ['[0-9a-f]+:member-never-started', 'None:quorum-lost']


@staging
def second_member_is_lost(site):
    m1, = site.create(1)
    site.lose(site.add(learner=False))
    wait_for_no_leader(m1)
    site.stop(m1)
    start_without_quorum(m1)
    return ['m1:member-down: etcd is running']


# ---- space

@staging
def full_learner(site):
    m1, = site.create(1, '--quota-backend-bytes', '4000000')
    m2 = site.add(learner=True)
    m2.command += ['--quota-backend-bytes', '3000000']
    site.start(m2)
    site.settle()
    wait_for('the alarm', lambda: 'space exceeded' in str(m1.call(
        'kv/put', {'key': encode('big'), 'value': encode(os.urandom(100000))}, accept='exceeded')))
    return ['m2:learner-full', 'None:nospace-alarm']


@special
def failed_defragmentation(site):
    disk = site.host / 'disk'
    disk.mkdir(parents=True)
    must_run('mount', '-t', 'tmpfs', '-o', 'size=500m', 'none', disk)
    site.cleanups.append(lambda: must_run('umount', disk))
    m1, = site.create(1, prepare=first_on_host(site, 'disk/etcd'))
    for n in range(90):
        site.cluster.call('kv/put', {'key': encode(f'big{n}'), 'value': encode(b'x' * 10**6)})
    site.stop_cleanly(m1)
    site.start(m1)
    site.settle()
    with open(disk / 'other', 'wb') as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(disk).free - 75 * 10**6)
    if run_tool(site.etcd_bin / 'etcdctl', '--endpoints', m1.url, '--command-timeout', '60s',
                'defrag').returncode == 0:
        raise Failure('the defragmentation has succeeded')
    # Some releases crash now, and the others at a later write.
    site.stop(m1)
    site.doctor_command = f'lifeboat doctor {m1.data_dir} --endpoints {m1.url}'
    return [r'm1:defrag-leftover: .*member/snap/db\.tmp\.\d+ ', 'm1:disk-full']


# ---- the host

@special
def restored_by_root(site):
    def prepare(member):
        site.on_host(member)
        member.data_dir.mkdir(0o700)
        os.chown(member.data_dir, NOBODY, NOBODY)
        member.command[:1] = ['setpriv', f'--reuid={NOBODY}', f'--regid={NOBODY}', '--clear-groups',
                              shutil.copy(member.command[0], site.work)]
    m1, = site.create(1, prepare=prepare)
    site.stop_cleanly(m1)
    must_run('chown', '-R', '0:0', m1.data_dir)
    m1.start()
    site.wait_for_exit(m1, 'permission denied')
    site.host_file('etc/passwd', f'etcd:x:{NOBODY}:{NOBODY}::/:/bin/false\n')
    site.host_file('etc/systemd/system/etcd.service', '[Service]\nUser=etcd\n'
                   f'ExecStart=/usr/bin/etcd {" ".join(site.options_on_host(m1))}\n')
    return [f'm1:wrong-owner: .*user {NOBODY}, who runs etcd.service']


@special
def lost_address(site):
    def add_address(_=None):
        must_run('ip', 'address', 'add', '192.0.2.7/32', 'dev', 'lo')

    def prepare(member):
        site.on_host(member)
        member.command += ['--listen-metrics-urls', 'http://192.0.2.7:2381']
    add_address()
    m1, = site.create(1, prepare=prepare)
    site.stop_cleanly(m1)
    must_run('ip', 'address', 'delete', '192.0.2.7/32', 'dev', 'lo')
    m1.start()
    site.wait_for_exit(m1, 'cannot assign requested address')
    site.static_pod(m1)
    site.repair_host = add_address
    return ['m1:address-missing: .*192.0.2.7']


@special
def downgraded_image(site):
    def use(etcd_bin):
        version = must_run(etcd_bin / 'etcd', '--version').stdout.split()[2].decode()
        m1.command[0] = str(etcd_bin / 'etcd')
        site.static_pod(m1, f'registry.example:5000/etcd:{version}-0')
        return version.rsplit('.', 1)[0]

    def set_image(text):
        if f'back to etcd {use(site.etcd_bin)};' not in text:
            raise Failure(f'wrong version: {text}')
    m1, = site.create(1, prepare=site.on_host)
    wait_for('the cluster version', lambda: 'not_decided' not in fetch(m1.port, '/version')[1])
    site.stop_cleanly(m1)
    newer = use(site.etcd_bin)
    use(site.older_bin)
    m1.start()
    site.wait_for_exit(m1, 'cannot be downgraded|invalid downgrade')
    site.repair_host = set_image
    return [f'm1:data-too-new: its data was written by etcd {newer},']
