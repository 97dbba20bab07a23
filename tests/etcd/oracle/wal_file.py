"""Read and edit etcd's WAL files, and the protobuf messages in them."""
import io
import struct

TYPE, CRC, DATA = 1, 2, 3                   # the fields of a WAL record
ENTRY_RECORD, CRC_RECORD = 2, 4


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


def read_records(path):
    data, records, at = path.read_bytes(), [], 0
    while length := int.from_bytes(data[at:at + 7], 'little'):
        records.append(unpack(data[at + 8:at + 8 + length]))
        at += 8 + length + -length % 8
    return records


def write_records(path, records):
    with open(path, 'wb') as file:
        for record in map(pack, records):
            pad = -len(record) % 8
            file.write(struct.pack('<Q', len(record) | ((128 | pad) << 56 if pad else 0)))
            file.write(record + bytes(pad))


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


def append_request(path, request):
    records = read_records(path)
    last = unpack(next(r for r in reversed(records) if r[TYPE] == ENTRY_RECORD)[DATA])
    entry = pack({1: 0, 2: last[2], 3: last[3] + 1, 4: pack({100: pack({1: 1}), **request})})
    crc = records[-1][CRC] ^ 0xffffffff
    for byte in entry:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    write_records(path, [*records, {TYPE: ENTRY_RECORD, CRC: crc ^ 0xffffffff, DATA: entry}])
