"""The events of the disaster simulation.  To add one, list it in EVENTS.

An event happens between two rounds, while the daemons are stopped, and must be
possible in any state.  An event that lasts is a generator: it yields the number
of rounds after which it continues.  Other events happen meanwhile.
"""
import second_writer
from kubeadm import ClusterKeys
from promises import locate
from simulated_time import DAY, HOUR


# ---- routine

def compact(sim):
    revision = sim.site.timeline.stored
    sim.note(f'compact at {revision}')
    sim.site.workload.compact(revision)


def rotate_secrets_key(sim):
    sim.note('rotate the Secrets key')
    sim.site.rotate_secrets_key()


def rotate_age_key(sim):
    sim.note('rotate the age key')
    sim.operator.add_age_key()
    sim.site.configure()


def pin(sim, on_node):
    site = sim.site

    def is_on_node(file):
        return file.node in site.live_nodes and (file.node.snapshots / file.name).exists()

    def run(command):
        local = on_node and is_on_node(file)
        sim.note(f'{command} {file.name} ' + ('on its node' if local else 'in the destination'))
        if local:
            file.node.run('snapshot', command, file.name, env=site.env(file.node))
        else:
            sim.operator.run('snapshot', command, file.name, '--destination', 'offsite')
        file.pinned = command == 'pin'

    def candidates():
        return [f for f in site.snapshots()
                if f.timeline is site.timeline and not f.pinned and is_on_node(f)]

    while not candidates():
        yield 1
    file = sim.rng.choice(candidates()[:3])     # these expire next
    run('pin')
    if sim.rng.random() < 0.5:
        yield 4
        if file.intact and (file.node in site.live_nodes or file.node not in site.nodes):
            run('unpin')


def pin_on_node(sim):
    return pin(sim, on_node=True)


def pin_in_destination(sim):
    return pin(sim, on_node=False)


def add_neighbour(sim):
    """The second cluster dies after some rounds, and its files grow old."""
    if not sim.neighbour.nodes[0].member:
        sim.note('a second cluster starts to use the prefix')
        sim.neighbour.create()
        sim.sites.append(sim.neighbour)
        yield sim.rng.randint(1, 3)
        sim.note('the second cluster dies')
        sim.neighbour.kill()
        sim.sites.remove(sim.neighbour)


# ---- one node

def fail_node(sim, reinstall=False, rename=False):
    site = sim.site
    while sim.dying or len(site.live_nodes) < len(site.nodes):
        yield 1
    node = sim.dying = sim.rng.choice(site.nodes)
    yield sim.rng.randint(1, 3)
    if node not in site.nodes or node.member.running:   # a restore has revived it
        return
    if reinstall:
        new = site.reinstall(node, sim.new_name() if rename else None)
        sim.note(f'{node.name} returns empty, as {new.name}')
        site.join(new)
    else:
        sim.note(f'{node.name} returns')
        site.start_members([node])


def reinstall_node(sim):
    return fail_node(sim, reinstall=True)


def rename_node(sim):
    return fail_node(sim, reinstall=True, rename=True)


def skew_clock(sim, sign):
    while sim.site.wrong_clocks:
        yield 1
    node = sim.rng.choice(sim.site.live_nodes)
    error = sign * sim.rng.choice([7 * HOUR, 100 * HOUR, 400 * DAY])
    sim.note(f'the clock of {node.name} jumps by {error // HOUR:+} h')
    sim.site.wrong_clocks[node] = error
    yield sim.rng.randint(1, 4)
    sim.note(f'the clock of {node.name} is corrected')
    sim.site.wrong_clocks.clear()


def fast_clock(sim):
    return skew_clock(sim, +1)


def slow_clock(sim):
    return skew_clock(sim, -1)


# ---- the whole cluster

def reinstall_all(sim):
    rename = sim.rng.random() < 0.5
    for node in list(sim.site.nodes):
        sim.site.reinstall(node, sim.new_name() if rename else None)
    sim.site.keys = None
    sim.note('all nodes are reinstalled, as ' + ', '.join(n.name for n in sim.site.nodes))


def lose_etcd(sim):
    sim.note('etcd starts empty')
    sim.site.lose_data()


def lose_all_nodes(sim):
    reinstall_all(sim)
    sim.site.keys = ClusterKeys.create(sim.operator.add_signing_key())
    if sim.neighbour in sim.sites:
        sim.neighbour.configure()
    lose_etcd(sim)


def restore(sim):
    site = sim.site
    snapshot, last = sim.rng.choice(sim.recovery_points()[-6:])
    revision = sim.rng.randint(snapshot.revision, last)
    bump = sim.rng.choice([0, 1000000 * len(site.timelines)])
    site.token = sim.rng.choice([site.token, f'restore-{len(site.timelines)}'])
    sim.note(f'restore revision {revision} (+{bump}) from {snapshot.name}, token {site.token}')
    site.restore_to(snapshot, revision, bump)


def restore_on_new_nodes(sim):
    reinstall_all(sim)
    restore(sim)


# ---- the destination

def dispensable_files(sim):
    """The files of the rounds that another node's files can still recover."""
    points = sim.site.recovery_points()
    return [file for file in sim.site.files.values() if file.intact and any(
        other.time == file.time and other.node is not file.node and not other.misdated
        for other, _ in points)]


def choose_object(sim):
    names = {file.name for file in dispensable_files(sim)}
    key = sim.rng.choice([key for key in sorted(sim.store.list()) if locate(key)[0] in names])
    sim.site.files[locate(key)[0]].tampered = True
    return key


def damage_object(sim):
    key = choose_object(sim)
    data = bytearray(sim.store.read(key))
    offset = int(sim.rng.random() * len(data))
    if sim.rng.random() < 0.5:
        sim.note(f'flip a bit at offset {offset} of {key}')
        data[offset] ^= 1
    else:
        sim.note(f'truncate {key} to {offset} bytes')
        del data[offset:]
    sim.store.write(key, bytes(data))


def delete_object(sim):
    key = choose_object(sim)
    sim.note(f'delete {key}')
    sim.store.delete(key)


def replace_file(sim, is_snapshot, change):
    """Replace one of the newest files with the result of `change`."""
    if files := [file for file in dispensable_files(sim) if file.is_snapshot == is_snapshot]:
        file = sim.rng.choice(files[-2:])
        sim.note(f'    {change.__name__}: {file.name}')
        file.tampered = True
        sim.replaced.append(file.name)
        sim.store.write(file.name, change(second_writer.read_file(sim.store, file.name)))


def forge_files(sim):
    site = sim.site
    original = sim.cloned = sim.rng.choice(site.live_nodes)
    sim.note(f'a second writer uses a clone of {original.name}')
    sim.skip_to(sim.now + HOUR)
    theirs = second_writer.clone_files(sim, original)
    added = dict(theirs)
    for is_snapshot, suffix in (True, '.tar.zst.age'), (False, '.changes'):
        oldest = next(f for f in site.files.values() if f.intact and f.name.endswith(suffix))
        replayed = second_writer.read_file(sim.store, oldest.name)
        added[second_writer.later_name(sim, original) + suffix] = replayed

        def use_their_file(_):
            return theirs[sim.rng.choice([name for name in theirs if name.endswith(suffix)])]

        def use_oldest_file(_):
            return replayed

        def truncate(data):
            return data[:-sim.rng.randint(1, 100)]

        edits = [] if is_snapshot else second_writer.LOG_EDITS
        for change in sim.rng.sample([use_their_file, use_oldest_file, truncate, *edits],
                                     1 if is_snapshot else 3):
            replace_file(sim, is_snapshot, change)
    sim.note('    add ' + ' '.join(added))
    for name, data in added.items():
        sim.store.write(name, data)
        sim.forged[name] = sim.now
    sim.skip_to(sim.now + 2 * HOUR)
    sim.check('forgery', site)


# A seed gets one of these groups.  The default seeds must cover all groups, and
# the other seeds add some events of any group.
EVENTS = [
    [restore_on_new_nodes, slow_clock, fail_node, damage_object, pin_in_destination, lose_etcd],
    [lose_all_nodes, forge_files, rename_node, rotate_age_key, delete_object, compact],
    [restore, fast_clock, reinstall_node, rotate_secrets_key, pin_on_node, add_neighbour],
]
