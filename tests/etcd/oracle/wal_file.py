"""Read and edit etcd's WAL files, and the protobuf messages in them."""
import functools
import io
import struct

TYPE, CRC, DATA = 1, 2, 3                   # the fields of a WAL record
ENTRY_RECORD, STATE_RECORD, CRC_RECORD = 2, 3, 4
CRC_POLYNOMIAL = 0x82f63b78


def varint(number):
    return bytes([number & 127 | 128]) + varint(number >> 7) if number > 127 else bytes([number])


def pack(fields):
    """Encode a protobuf message of numbers and byte strings."""
    return b''.join(varint(number << 3) + varint(value) if isinstance(value, int) else
                    varint(number << 3 | 2) + varint(len(value)) + value
                    for number, value in fields.items())


def unpack(message):
    stream, fields = io.BytesIO(message), {}
    def number():
        byte, = stream.read(1)
        return byte if byte < 128 else byte & 127 | number() << 7
    while stream.tell() < len(message):
        tag, value = number(), number()
        fields[tag >> 3] = stream.read(value) if tag & 7 else value
    return fields


def split_frames(file):
    """Yield the records as they are stored, without reading the preallocated zeros."""
    while length := int.from_bytes((head := file.read(8))[:7], 'little'):
        yield head + file.read(length + -length % 8)


def read_frames(path):
    with open(path, 'rb') as file:
        return list(split_frames(file))


def record_of(frame):
    return unpack(frame[8:8 + int.from_bytes(frame[:7], 'little')])


def read_records(path):
    return [record_of(frame) for frame in read_frames(path)]


def frame_of(record):
    data = pack(record)
    pad = -len(data) % 8
    return struct.pack('<Q', len(data) | ((128 | pad) << 56 if pad else 0)) + data + bytes(pad)


def write_records(path, records):
    path.write_bytes(b''.join(map(frame_of, records)))


def cut_wal(directory, keep):
    """Keep the newest part of the only segment, as if the rest had been purged."""
    path, = directory.glob('*.wal')
    records = read_records(path)
    first = int(len(records) * (1 - keep))
    write_records(path, records[:2])                # the member's identity
    write_records(directory / f'{1:016x}-{0:016x}.wal',
                  [{TYPE: CRC_RECORD, CRC: records[first - 1][CRC]}, *records[first:]])
    for leftover in directory.glob('*.tmp'):
        leftover.unlink()


def drop_last_commit(directory):
    """Remove the records after the last entry, which say that it is committed."""
    path, = directory.glob('*.wal')
    records = read_records(path)
    while records[-1][TYPE] != ENTRY_RECORD:
        records.pop()
    write_records(path, records)


def append_request(path, request):
    records = read_records(path)
    last = unpack(next(r for r in reversed(records) if r[TYPE] == ENTRY_RECORD)[DATA])
    entry = pack({1: 0, 2: last[2], 3: last[3] + 1, 4: pack({100: pack({1: 1}), **request})})
    crc = records[-1][CRC] ^ 0xffffffff
    for byte in entry:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (CRC_POLYNOMIAL if crc & 1 else 0)
    write_records(path, [*records, {TYPE: ENTRY_RECORD, CRC: crc ^ 0xffffffff, DATA: entry}])


@functools.lru_cache(maxsize=1 << 14)
def entry_index(frame):
    """Return the Raft index of an entry, or 0 for another record."""
    record = record_of(frame)
    return unpack(record[DATA])[3] if record[TYPE] == ENTRY_RECORD else 0


def commit_index(frames):
    state = next(r for r in map(record_of, reversed(frames)) if r[TYPE] == STATE_RECORD)
    return unpack(state[DATA])[3]


def crc_before(crc, data):
    """Run CRC-32C backwards: return the value that `data` turns into `crc`."""
    crc ^= 0xffffffff
    for byte in reversed(data):
        for _ in range(8):
            crc = (crc ^ CRC_POLYNOMIAL) << 1 | 1 if crc >> 31 else crc << 1
        crc ^= byte
    return crc ^ 0xffffffff


def later_segment(frames, index):
    """Return the name and the frames of the segment that etcd would have begun after `index`."""
    first = max(n for n, frame in enumerate(frames) if entry_index(frame) == index) + 1
    metadata = record_of(frames[1])
    state = next(r for r in map(record_of, reversed(frames[:first])) if r[TYPE] == STATE_RECORD)
    state[CRC] = record_of(frames[first - 1])[CRC]
    metadata[CRC] = crc_before(state[CRC], state[DATA])
    seed = {TYPE: CRC_RECORD, CRC: crc_before(metadata[CRC], metadata[DATA])}
    return (f'{1:016x}-{index + 1:016x}.wal',
            [*map(frame_of, (seed, metadata, state)), *frames[first:]])
