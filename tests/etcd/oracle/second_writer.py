"""Someone who can write to the simulation's destination, and knows the age public key.

The writer has neither the age key nor the signing key.  Its files come from a
clone of one node, so that only the signature distinguishes them from real ones.
"""
import shutil
import struct
import time

from deployment import Deployment, Node, Operator
from promises import locate
from servers import must_run
from simulated_time import DAY
from stores import Directory
from wal_file import CRC_POLYNOMIAL


class Clone(Deployment):
    """One node with the name, cluster ID, timeline and change log of `original`."""

    def __init__(self, sim, original):
        home = sim.work / 'clone'
        shutil.rmtree(home, ignore_errors=True)
        own = Operator(sim.options.lifeboat, home / 'operator', Directory(home / 'offsite'))
        super().__init__(own, sim.options.etcd_bin, home, [])
        self.sim, self.only = sim, Node(own.program, home, original.name, sim.options.ports[9:])
        self.nodes.append(self.only)
        self.prepare_members(self.nodes)
        shutil.copytree(original.snapshots, self.only.snapshots, dirs_exist_ok=True)
        self.known = {path.name for path in self.only.snapshots.iterdir()}

    def start_from(self, site, original):
        """The real members are paused until the clone has forgotten them."""
        members = [node.member for node in site.live_nodes]
        site.etcd.catch_up(original.member)
        for member in members:
            member.pause()
        must_run('cp', '-r', '--sparse=always', original.data_dir, self.only.data_dir)
        self.start_members(self.nodes, 'new', '--force-new-cluster')
        for member in members:
            member.resume()

    def back_up(self, settings, clock_error):
        """Change the data before and after a snapshot, and return the new files by name."""
        self.settings = {'node_files': 'plaintext', **settings}
        self.configure()
        self.put('/clone', f'{clock_error} in the snapshot')
        self.only.daemon.start_with_snapshot(self.sim.clock.env(clock_error))
        self.put('/clone', f'{clock_error} in the change log')
        self.stop_daemons()
        new = {path.name: path.read_bytes() for path in self.only.snapshots.glob('[!.]*')
               if path.name not in self.known}
        self.known.update(new)
        return new


def clone_files(sim, original):
    """Return unencrypted and encrypted files, and files signed with another key."""
    encrypted = {'recipients': [sim.operator.recipient]}
    unsigned = {'signers': [], 'signing_key_file': None}
    kinds = [{**unsigned, 'recipients': []}, {**unsigned, **encrypted}, encrypted]
    sim.rng.shuffle(kinds)
    clone, files = Clone(sim, original), {}
    try:
        clone.start_from(sim.site, original)
        # Retention must not take the last date for the present.
        for settings, clock_error in zip(kinds, (0, 600, sim.rng.choice([1200, 400 * DAY]))):
            files.update(clone.back_up(settings, clock_error))
    finally:
        clone.kill()
    return files


def later_name(sim, node):
    """A name that claims a later time and revision than any real file."""
    when = time.strftime('%Y%m%dT%H%M%SZ', time.gmtime(sim.clock.now() + 1800))
    return f'{when}-{node.name}-r{sim.site.timeline.head + 1:012}'


def read_file(store, name):
    """Read a file, which may be stored in segments."""
    data = bytearray()
    for (_, offset), key in sorted((locate(key), key) for key in store.list()
                                   if locate(key)[0] == name):
        part = store.read(key)
        data[offset:offset + len(part)] = part
    return bytes(data)


# ---- changes to a change log that leave its checksums valid

SECTION = struct.Struct('<4sIIIqQQI')     # followed by its CRC
SIGNATURE_BYTES = 64


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ CRC_POLYNOMIAL * (crc & 1)
    return crc ^ 0xffffffff


def with_crc(header):
    return header + struct.pack('<I', crc32c(header))


def split_log(data):
    """Return the file header with the key, and each section's fields and payload."""
    start = at = 64 + struct.unpack_from('<I', data, 40)[0]
    sections = []
    while at + SECTION.size + 4 <= len(data):
        fields = SECTION.unpack_from(data, at)
        at += SECTION.size + 4 + fields[1]
        sections.append((fields, data[at - fields[1]:at]))
    return data[:start], sections


def join_log(head, sections):
    return head + b''.join(with_crc(SECTION.pack(*fields)) + payload
                           for fields, payload in sections)


def append_heartbeat(data):
    """Claim that nothing changed for another day, with a copy of the last signature."""
    head, sections = split_log(data)
    (magic, _, _, revision_crc, time_ms, _, last, _), payload = sections[-1]
    signature = payload[-SIGNATURE_BYTES:]
    fields = (magic, len(signature), crc32c(signature), revision_crc, time_ms + DAY * 1000,
              last + 1, last, 0)
    return join_log(head, [*sections, (fields, signature)])


def postdate(data):
    """Claim that the changes happened a day later."""
    head, sections = split_log(data)
    return join_log(head, [((*fields[:4], fields[4] + DAY * 1000, *fields[5:]), payload)
                           for fields, payload in sections])


def drop_last_changes(data):
    head, sections = split_log(data)
    last = max((n for n, (fields, _) in enumerate(sections) if fields[7]), default=0)
    return join_log(head, sections[:last])


LOG_EDITS = [append_heartbeat, postdate, drop_last_changes]
