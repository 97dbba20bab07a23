#!/usr/bin/env python3
"""The backups of an idle cluster's past.  Two years take seconds.

usage: history.py bucket DIRECTORY SNAPSHOT FROM_HOURS UNTIL_HOURS
       history.py logs SNAPSHOT...

`bucket` adds what the nodes m1 to m3 have left in an append_only bucket between these
ages: a change log per hour with its segments, and two snapshots per day.  They have
the data of SNAPSHOT, which must not be encrypted.  To save space, the first segment is
the whole log, and the directories of the other segments are links to an empty one.

`logs` adds two hours of change logs next to each SNAPSHOT, which may be encrypted.
"""
import base64
import hashlib
import json
import os
import re
import struct
import subprocess
import sys
import tarfile
import time
from datetime import datetime
from pathlib import Path

HOUR, INDEX_BYTES = 3600, 72
CRC_TABLE = list(range(256))
for _ in range(8):
    CRC_TABLE = [n >> 1 ^ 0x82f63b78 * (n & 1) for n in CRC_TABLE]


def with_crc(data):
    crc = 0xffffffff
    for byte in data:
        crc = CRC_TABLE[crc & 255 ^ byte] ^ crc >> 8
    return data + struct.pack('<I', crc ^ 0xffffffff)


def read_manifest(path):
    if stanza := re.search(rb'-> lifeboat-manifest \S+\n([^-]*)', Path(path).read_bytes()):
        return json.loads(base64.b64decode(stanza[1] + b'=='))
    return json.loads(subprocess.check_output(['tar', '--zstd', '-xOf', path, 'manifest.json']))


def name_of(at, node, revision):
    return f'{time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(at))}-{node}-r{revision:012}'


def write(path, data, at):
    with open(path, 'wb') as file:
        file.write(data)
    os.utime(path, (at, at))


def write_log(directory, manifest, at, chain):
    revision = int(manifest['database']['revision'])
    number, series = manifest['timeline']['id'].split('-')
    name = name_of(at, manifest['node'], revision + 1) + '.changes'
    header = struct.pack('<6sHQQQq5I', b'LBCHG1', 0, int(manifest['etcd']['clusterId'], 16), chain,
                         revision, at * 1000, 0, 0, int(series, 16), int(number), 0)
    heartbeat = struct.pack('<4s3IqQQI', b'LBs1', 0, 0, 0, (at + HOUR) * 1000, revision + 1,
                            revision, 0)
    write(f'{directory}/{name}', with_crc(header) + with_crc(heartbeat), at + HOUR)
    return name


def write_snapshot(directory, archive, manifest, at):
    """Replace the manifest's frame with an uncompressed one."""
    name = name_of(at, manifest['node'], int(manifest['database']['revision']))
    date = time.strftime('%FT%TZ', time.gmtime(at))
    text = json.dumps(manifest | {'name': name, 'started': date, 'finished': date}).encode()
    member = tarfile.TarInfo('manifest.json')
    member.size = len(text)
    tar = member.tobuf(tarfile.USTAR_FORMAT) + text + bytes(-len(text) % 512 + 1024)
    frame = (struct.pack('<IBI', 0xfd2fb528, 0xa0, len(tar)) +
             (len(tar) << 3 | 1).to_bytes(3, 'little') + tar)
    index = archive[-INDEX_BYTES:][:32]
    write(f'{directory}/{name}.tar.zst',
          archive[:int.from_bytes(index[24:], 'little')] + frame + index +
          struct.pack('<Q', len(frame)) + hashlib.sha256(frame).digest(), at)


def bucket(directory, snapshot, from_hours, until_hours):
    archive, manifest, now = Path(snapshot).read_bytes(), read_manifest(snapshot), int(time.time())
    os.makedirs(f'{directory}/.pieces/.empty', exist_ok=True)
    for manifest['node'] in 'm1', 'm2', 'm3':
        for age in range(int(from_hours), int(until_hours), -1):
            name = write_log(directory, manifest, now - age * HOUR, int(from_hours))
            os.link(f'{directory}/{name}', f'{directory}/.{name}.first')
            os.symlink('.empty', f'{directory}/.pieces/{name}')
            if age % 12 == 0:
                write_snapshot(directory, archive, manifest, now - age * HOUR)


def logs(*snapshots):
    for snapshot in snapshots:
        manifest = read_manifest(snapshot)
        taken = int(datetime.fromisoformat(manifest['started']).timestamp())
        for at in taken, taken + HOUR:
            write_log(Path(snapshot).parent, manifest, at, taken)


if __name__ == '__main__':
    {'bucket': bucket, 'logs': logs}[sys.argv[1]](*sys.argv[2:])
