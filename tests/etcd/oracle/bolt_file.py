"""Read and edit the bytes of etcd's bbolt database."""
import struct

from model import Record
from wal_file import unpack

PAGE = 4096
BRANCH, LEAF = 1, 2


def root_page(db):
    return max((struct.unpack_from('<Q', db, at + 64), struct.unpack_from('<Q', db, at + 32))
               for at in (0, PAGE))[1][0]


def walk(db, page):
    """Yield (page, None) for each page of a tree, and (key, value) for each entry."""
    at = page * PAGE
    _, flags, count, overflow = struct.unpack_from('<QHHI', db, at)
    yield from ((p, None) for p in range(page, page + overflow + 1))
    for element in range(at + 16, at + 16 + 16 * count, 16):
        if flags == 1:
            yield from walk(db, struct.unpack_from('<Q', db, element + 8)[0])
        else:
            _, offset, key, value = struct.unpack_from('<IIII', db, element)
            offset += element
            yield bytes(db[offset:offset + key]), bytes(db[offset + key:offset + key + value])


def walk_rows(db):
    """Walk the bucket `key`.  A small one has no pages, and is stored within its entry."""
    bucket = dict(walk(db, root_page(db)))[b'key']
    root, = struct.unpack_from('<Q', bucket)
    return list(walk(db, root)) if root else leaf_rows(bucket[16:], 0)


def with_large_pages(db, size=1 << 16):
    """Rewrite a database with 64 KiB pages, one leaf per bucket, and no meta pages."""
    out = bytearray(2 * size)
    def leaf(items, flags):
        page, head, body = len(out) // size, b'', b''
        for i, (key, value) in enumerate(items):
            head += struct.pack('<IIII', flags, 16 * (len(items) - i) + len(body),
                                len(key), len(value))
            body += key + value
        out.extend(struct.pack('<QHHI', page, 2, len(items), (15 + len(head + body)) // size))
        out.extend(head + body)
        out.extend(bytes(-len(out) % size))
        return struct.pack('<QQ', page, 0)
    def entries(page):
        return [item for item in walk(db, page) if item[1] is not None]
    leaf([(name, value if len(value) > 16 else leaf(entries(struct.unpack('<QQ', value)[0]), 0))
          for name, value in entries(root_page(db))], 1)
    return out


def zero(db, pages):
    for page in pages:
        db[page * PAGE:(page + 1) * PAGE] = bytes(PAGE)


def is_page(db, page, kind):
    return db[page * PAGE:page * PAGE + 9] == struct.pack('<QB', page, kind)


def meta_number(db, name):
    at = db.index(name, root_page(db) * PAGE) + len(name)
    return int.from_bytes(db[at:at + 8], 'big')


def compaction_of(db):
    return meta_number(db, b'finishedCompactRev')


def consistent_index(db):
    name = b'consistent_index'
    return meta_number(db, name) if db.find(name, root_page(db) * PAGE) >= 0 else 0


def row_paths(db):
    """Map each revision to the pages that a reader needs to reach and read its row."""
    def visit(page, path):
        at = page * PAGE
        _, flags, count, overflow = struct.unpack_from('<QHHI', db, at)
        for element in range(at + 16, at + 16 + 16 * count, 16):
            if flags == BRANCH:
                yield from visit(struct.unpack_from('<Q', db, element + 8)[0],
                                 {*path, *range(page, page + overflow + 1)})
                continue
            _, offset, key, value = struct.unpack_from('<IIII', db, element)
            start = element + offset
            yield int.from_bytes(db[start:start + 8], 'big'), {
                *path, page, *range(start // PAGE, (start + key + value - 1) // PAGE + 1)}
    root, = struct.unpack_from('<Q', dict(walk(db, root_page(db)))[b'key'])
    return dict(visit(root, {root_page(db)}))


def readable_rows(paths, intact, db):
    changed = {at // PAGE for at in range(0, len(intact), PAGE)
               if db[at:at + PAGE] != intact[at:at + PAGE]}
    return {revision for revision, pages in paths.items() if changed.isdisjoint(pages)}


def tree_pages(db, kind):
    """Return the branch or leaf pages of the bucket `key`, in the order of their rows."""
    return [page for page, value in walk_rows(db) if value is None and is_page(db, page, kind)]


def leaf_rows(db, page):
    return [item for item in walk(db, page) if item[1] is not None]


def write_leaf(db, page, rows):
    """Replace the rows of a leaf.  They must fit into its pages."""
    overflow, = struct.unpack_from('<I', db, page * PAGE + 12)
    head, body, size = struct.pack('<QHHI', page, LEAF, len(rows), overflow), b'', overflow + 1
    for i, (key, value) in enumerate(rows):
        head += struct.pack('<IIII', 0, 16 * (len(rows) - i) + len(body), len(key), len(value))
        body += key + value
    db[page * PAGE:(page + size) * PAGE] = head + body + bytes(size * PAGE - len(head + body))


def revision_of(row_key):
    return int.from_bytes(row_key[:8], 'big')


def last_revision(db):
    return max((revision_of(key) for key, value in walk_rows(db) if value is not None), default=0)


def read_state(db):
    """Return the keys that etcd would serve, in the model's form."""
    state = {}
    for row_key, row in walk_rows(db):
        fields = unpack(row or b'')
        key = fields.get(1, b'').decode('latin-1')
        if key and row_key[17:] == b't':
            state.pop(key, None)
        elif key:
            state[key] = Record(fields.get(5, b''), *(fields.get(n, 0) for n in (2, 3, 4, 6)))
    return state
