"""Store what a rescue test has recorded in a .tar.xz file.

`record.json` has the timelines, the sources and the structure that refers to them.  All byte
strings are concatenated in `bytes`, so that xz finds what the files have in common.
"""
import io
import json
import lzma
import tarfile

from model import Record
from rescue_history import Branch, Source
from wal_file import split_frames


def changes_of(states):
    """Reduce the state at each revision to the keys that differ from the previous one."""
    before = {}
    for revision, state in states.items():
        yield revision, [(key, state.get(key)) for key in sorted({*before, *state})
                         if before.get(key) != state.get(key)]
        before = state


def states_of(changes):
    state = {}
    for revision, keys in changes:
        state = dict(state)
        for key, record in keys:
            if record:
                state[key] = Record(*record)
            else:
                del state[key]
        yield revision, state


def store(path, content):
    """`content` consists of JSON's types, byte strings and sources."""
    strings, objects = {}, {}
    def encode(item):
        if isinstance(item, bytes):
            return {'bytes': strings.setdefault(item, len(strings))}
        if item in objects:
            return {'same': objects[item]}
        number = objects[item] = len(objects)
        if isinstance(item, Source):
            return {'id': number, 'source': {**vars(item), 'frames': b''.join(item.frames)}}
        return {'id': number, 'kept_index': item.kept_index, 'changes': [*changes_of(item.states)],
                'branch': [item.number, item.parent, item.restore_point, item.bump, item.snapshot]}
    files = {'record.json': json.dumps(content, default=encode).encode(),
             'lengths.json': json.dumps([*map(len, strings)]).encode(), 'bytes': b''.join(strings)}
    with tarfile.open(path, 'w:xz', preset=8 | lzma.PRESET_EXTREME) as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))


def load(path):
    with tarfile.open(path) as archive:
        files = {entry.name: archive.extractfile(entry).read() for entry in archive}
    strings = [*map(io.BytesIO(files['bytes']).read, json.loads(files['lengths.json']))]
    objects = {}
    def decode(item):
        if 'bytes' in item:
            return strings[item['bytes']]
        if 'same' in item:
            return objects[item['same']]
        if 'source' in item:
            frames = tuple(split_frames(io.BytesIO(item['source'].pop('frames'))))
            objects[item['id']] = Source(**item['source'], frames=frames)
        elif 'branch' in item:
            branch = objects[item['id']] = Branch(*item['branch'])
            branch.states = dict(states_of(item['changes']))
            branch.head, branch.kept_index = max(branch.states), item['kept_index']
        return objects.get(item.get('id'), item)
    return json.loads(files['record.json'], object_hook=decode)
