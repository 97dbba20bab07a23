"""Damage a recorded member.  Each function returns a copy, or None if it does not apply."""
from bolt_file import (BRANCH, LEAF, PAGE, is_page, leaf_rows, root_page, tree_pages, walk_rows,
                       zero)
from wal_file import entry_index, unpack

SECTOR = 512

# The database still looks intact after these.
SILENT = ZEROED_SECTOR, FLIPPED_BIT, STALE_PAGE = 'zeroed sector', 'flipped bit', 'stale page'
WAL_MISSING, WAL_CUT, WAL_GAP = 'WAL missing', 'WAL cut inside a record', 'WAL block zeroed'
# This cannot be distinguished from a write that a power failure interrupted.
WAL_TORN = 'end of the WAL zeroed'


def with_database(source, db, damage):
    return source.but(data=None if db is None else bytes(db), data_damage=damage)


def with_zeroed(source, pages, damage):
    db = bytearray(source.data)
    zero(db, pages)
    return with_database(source, db, f'{damage} {pages} zeroed')


def zero_leaves(rng, source):
    leaves = tree_pages(source.data, LEAF)
    return leaves and with_zeroed(
        source, rng.sample(leaves, min(len(leaves), rng.choice([1, 1, 3]))), 'leaf pages')


def zero_branch(rng, source):
    pages = [*tree_pages(source.data, BRANCH) * 3, root_page(source.data)]
    return with_zeroed(source, [rng.choice(pages)], 'branch or root page')


def zero_meta(rng, source):
    return with_zeroed(source, rng.choice([[0], [1], [0, 1]]), 'meta pages')


def locate_rows(db):
    """Yield the offset and the content of each row, which starts with its revision."""
    for page in tree_pages(db, LEAF):
        for key, value in leaf_rows(db, page):
            yield db.index(key + value, page * PAGE), key, value


def zero_sector(rng, source):
    sectors = []
    for at, _, row in locate_rows(source.data):
        value = unpack(row).get(5, b'')
        start = source.data.index(value, at)
        sectors += range(start + -start % SECTOR, start + len(value) - SECTOR + 1, SECTOR)[:2]
    if not sectors:
        return None
    db, at = bytearray(source.data), rng.choice(sectors)
    db[at:at + SECTOR] = bytes(SECTOR)
    return with_database(source, db, f'{ZEROED_SECTOR} at {at}')


def flip_bit(rng, source):
    """Half of the flips are in the revision, the key or the numbers before the value."""
    rows = list(locate_rows(source.data))
    if not rows:
        return None
    db, (at, key, row) = bytearray(source.data), rng.choice(rows)
    at += rng.randrange(min(len(key + row), rng.choice([45, len(key + row)])))
    db[at] ^= 1 << rng.randrange(8)
    return with_database(source, db, f'{FLIPPED_BIT} at {at}')


def make_stale(rng, source):
    """Undo the writes to a page since a compaction began.

    An old leaf with the same first row is preferred, because it fits into the tree."""
    db, changed, fitting = bytearray(source.data), [], []
    for page in (page for page, value in walk_rows(db) if value is None):
        span = slice(page * PAGE, (page + 1) * PAGE)
        for old in source.old_databases:
            if old[span] == db[span] or not (is_page(old, page, LEAF) or
                                             is_page(old, page, BRANCH)):
                continue
            changed.append((span, old))
            if is_page(db, page, LEAF) and is_page(old, page, LEAF) and \
               leaf_rows(old, page)[:1] == leaf_rows(db, page)[:1]:
                fitting.append((span, old))
    if not changed:
        return None
    span, old = rng.choice(fitting if fitting and rng.random() < 0.7 else changed)
    db[span] = old[span]
    return with_database(source, db, f'{STALE_PAGE} {span.start // PAGE}')


def remove_database(_, source):
    return with_database(source, None, 'database missing')


def empty_database(_, source):
    return with_database(source, b'', 'database empty')


def truncate_database(rng, source):
    size = rng.randrange(1, len(source.data.rstrip(b'\0')))
    size -= size % rng.choice([1, PAGE])
    return with_database(source, source.data[:size], f'database truncated to {size} bytes')


def remove_wal(_, source):
    return source.but(frames=(), wal_damage=WAL_MISSING)


def zero_wal_block(rng, source):
    log = bytearray(b''.join(source.frames))
    at = rng.randrange(0, len(log), PAGE)
    last = max(n for n, frame in enumerate(source.frames) if entry_index(frame))
    is_torn = at + PAGE > sum(map(len, source.frames[:last]))
    log[at:at + PAGE] = bytes(len(log[at:at + PAGE]))
    return source.but(frames=(bytes(log),),
                      wal_damage=f'{WAL_TORN if is_torn else WAL_GAP} at {at}')


def cut_wal_at(source, number, offset):
    """End the file `offset` bytes into one of its frames."""
    return source.but(frames=(*source.frames[:number], source.frames[number][:offset]),
                      wal_size=0, wal_damage=f'{WAL_CUT} {number} of {len(source.frames)}')


def cut_wal(rng, source):
    count = len(source.frames)
    number = rng.randrange(max(3, count - rng.choice([30, count])), count)
    return cut_wal_at(source, number, rng.randrange(9, len(source.frames[number]) - 7))


DATABASE_DAMAGE = [zero_leaves, zero_leaves, zero_branch, zero_meta, zero_sector, flip_bit,
                   make_stale, make_stale, remove_database, empty_database, truncate_database]
WAL_DAMAGE = [remove_wal, zero_wal_block, cut_wal]


def damage_randomly(rng, source):
    """Damage the database, the WAL, or both."""
    for kinds in rng.choice([[DATABASE_DAMAGE]] * 3 + [[DATABASE_DAMAGE, WAL_DAMAGE]] * 2 +
                            [[WAL_DAMAGE]]):
        # A purge can leave a WAL without entries.
        if kinds is DATABASE_DAMAGE or any(map(entry_index, source.frames)):
            source = rng.choice(kinds)(rng, source) or source
    return source
