"""Makes seeded random calls in a folder, and prints each result. Python has calls that Node.js lacks, such as fallocate.

Usage: file-calls.py FOLDER SEED CALLS. With 0 calls it only prints what the folder contains.
It prints nothing in which correct file systems differ, such as the order of a listing.
"""
import ctypes, errno, mmap, os, random, stat, sys, zlib

os.chdir(sys.argv[1])
random.seed(int(sys.argv[2]))
pick, below = random.choice, random.randrange
libc = ctypes.CDLL(None, use_errno=True)
NAMES = [b"a", b"b", b"c"] * 6 + [b"\xff", b"\xfe", "\u00fc".encode(), b"n" * 255, b"n" * 256]
REGIONS = [0, 0, 0, (1 << 32) - 9000, 1 << 40]
opened = []


def path():
    return b"/".join(pick(NAMES) for _ in range(pick([1, 1, 2, 2, 3])))


def position():
    return pick(REGIONS) + pick([below(20000), 4096 * below(5)])


def data():
    return pick([random.randbytes, random.randbytes, bytes])(below(10000))


def file():
    return pick(opened or [-1])


def attributes(of):
    return of.st_mode, of.st_gid, of.st_nlink > 0 if stat.S_ISDIR(of.st_mode) else (of.st_nlink, of.st_size)


def content(descriptor):
    ends = [max(0, os.fstat(descriptor).st_size - 20000)]
    return [zlib.crc32(os.pread(descriptor, 40000, at)) for at in REGIONS[2:] + ends]


def open_file():
    flags = os.O_RDWR | os.O_CREAT | pick([0, 0, os.O_APPEND, os.O_TRUNC, os.O_EXCL, os.O_DSYNC, os.O_NOFOLLOW])
    opened.append(os.open(path(), flags))
    if len(opened) > 6:
        os.close(opened.pop(0))


def allocate():
    mode, length = pick([(0, below(9000)), (1, below(9000)), (3, below(9000)), (3, 1 << 36)])  # 3 punches a hole.
    return libc.fallocate(file(), mode, ctypes.c_int64(position()), ctypes.c_int64(length)) and ctypes.get_errno()


def write_mapped():
    descriptor = file()
    if os.fstat(descriptor).st_size >= 8192:
        with mmap.mmap(descriptor, 8192) as memory:
            memory[below(8192)] = 7


def set_time():
    name, ns = path(), below(-10**11, 10**12) * 10**6
    os.utime(name, ns=(ns, ns))
    return os.stat(name).st_mtime_ns


def remove_open_directory():
    name = path()
    descriptor = os.open(name, os.O_DIRECTORY)
    try:
        os.rmdir(name)
        return attributes(os.fstat(descriptor)), os.listdir(descriptor)
    finally:
        os.close(descriptor)


def change_while_listing():
    """Each of the first entries must come once. The long names need several requests to the file system."""
    os.mkdir("many")
    fates = {f"many/{number:0200}": below(4) for number in range(400)}
    for name in fates:
        os.mknod(name)
    seen = []
    for entry in os.scandir("many"):
        if entry.path in fates:
            seen.append(entry.path)
            [os.stat, os.unlink, lambda old: os.rename(old, old + "r"), lambda old: os.mknod(old + "n")][fates[entry.path]](entry.path)
    for entry in os.scandir("many"):
        os.unlink(entry.path)
    os.rmdir("many")
    return sorted(seen) == list(fates)


CALLS = {
    "open": open_file,
    "write": lambda: os.write(file(), data()),
    "pwrite": lambda: os.pwrite(file(), data(), position()),
    "read": lambda: content(file()),
    "ftruncate": lambda: os.ftruncate(file(), position()),
    "truncate": lambda: os.truncate(path(), position()),
    "fallocate": allocate,
    "mmap": write_mapped,
    "fstat": lambda: attributes(os.fstat(file())),
    "lstat": lambda: attributes(os.lstat(path())),
    "mkdir": lambda: os.mkdir(path()),
    "rmdir": remove_open_directory,
    "rename": lambda: os.rename(path(), path()),
    "link": lambda: os.link(path(), path()),
    "symlink": lambda: os.symlink(path(), path()),
    "readlink": lambda: os.readlink(path()),
    "unlink": lambda: os.unlink(path()),
    "chmod": lambda: os.chmod(path(), pick([0o700, 0o2700]) + below(64)),
    "utime": set_time,
    "list": lambda: sorted(os.listdir(path())),
}

for number in range(int(sys.argv[3])):
    name, call = ("scandir", change_while_listing) if number == 100 else pick(list(CALLS.items()))
    try:
        print(number, name, call())
    except OSError as error:
        print(number, name, errno.errorcode[error.errno])

for name in sorted(os.path.join(top, one) for top, folders, files in os.walk(b".") for one in folders + files):
    found = os.lstat(name)
    print(name, attributes(found))
    if stat.S_ISREG(found.st_mode):
        with open(name, "rb") as one:
            print(content(one.fileno()))
            os.fsync(one.fileno())
