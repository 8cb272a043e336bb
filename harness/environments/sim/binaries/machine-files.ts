/** The files that describe the simulated machine. They hide those of this one, and are the same everywhere. */
import { basename, dirname } from 'node:path';
import { NS_PER_S } from '../../../core/time.ts';
import type { Call } from './call.ts';
import { PROGRAMS, PROJECT, RANDOM_DEVICE, TEMPORARY } from './host-paths.ts';
import { directory, Inode, realInode, symbolicLink, textFile } from './inode.ts';
import { MACHINE, PAGE, S, STACK } from './linux.ts';
import { memoryMap } from './memory-map.ts';
import { OpenFile } from './open-file.ts';
import type { Process } from './processes.ts';
import { LIMITS } from './protocol.ts';
import { randomBytes, type System } from './system.ts';

export interface MachineOptions {
  readonly userName: string;
  /** The addresses of all hosts, by name. */
  readonly hosts: { readonly [name: string]: string };
  /** The compiled native/random-device.c. */
  readonly randomDevice: string;
}

/** What each process is said to use. The real figure differs between runs. */
export const RESIDENT_KB = 65_536;

const { user, processors, memory, release } = MACHINE;
const CORES = Array.from({ length: processors }, (_, core) => core);
/** Those of x86-64-v3, for which start scripts look. */
const FEATURES =
  'fpu tsc cmov mmx sse sse2 pni ssse3 cx16 sse4_1 sse4_2 popcnt aes pclmulqdq avx avx2 bmi1 bmi2 fma lm';
const MOUNTS = '/dev/root / ext4 rw 0 0\n';
const READ_ONLY = { mode: S.DIR | 0o555, isVolatile: true };

export function mountMachineFiles(system: System, options: MachineOptions): void {
  const { tree, paths } = system;
  const folderAt = (path: string): Inode => {
    if (path === '/') return tree.root;
    const parent = folderAt(dirname(path));
    return parent.find(basename(path)) ?? parent.put(basename(path), directory({ mode: parent.mode }));
  };
  const put = (path: string, inode: Inode | undefined): void => void folderAt(dirname(path)).put(basename(path), inode);
  for (const path of ['/proc', '/sys', '/dev']) put(path, directory(READ_ONLY));
  // Java writes its counters to a mapped file all the time.
  for (const path of ['/dev/shm', `/tmp/hsperfdata_${options.userName}`]) put(path, directory({ isVolatile: true }));
  for (const name of ['null', 'zero', 'full', 'random', 'urandom', 'tty'])
    put(`/dev/${name}`, new Inode(S.CHR | 0o666));
  for (const [fd, name] of ['stdin', 'stdout', 'stderr'].entries()) put(`/dev/${name}`, symbolicLink(`fd/${fd}`));
  put('/etc/localtime', symbolicLink('/usr/share/zoneinfo/Etc/UTC'));
  put('/dev/fd', symbolicLink('/proc/self/fd'));
  for (const path of ['/etc/gai.conf', '/etc/ld.so.preload', '/.dockerenv']) put(path, undefined);
  for (const [path, text] of Object.entries(fixedTexts(system, options))) put(path, textFile(text));
  folderAt('/proc').generated = listed((call) => changingFiles({ system, ...options }, call)).generated;
  folderAt('/proc/sys/kernel/random').generated = listed(() => ({ uuid: () => uuid(system) })).generated;
  for (let [shown, real] = [PROJECT, paths.project]; real !== undefined && shown !== '/';) {
    folderAt(shown).realPath = real;
    [shown, real] = [dirname(shown), dirname(real)];
  }
  // The other ways to the project must not lead to a second copy of its files.
  for (const path of paths.project ? [paths.project, `${dirname(PROJECT)}/${basename(paths.project)}`] : [])
    if (path !== PROJECT && !path.startsWith('/data/')) put(path, symbolicLink(PROJECT));
  folderAt(TEMPORARY);
  const programNamed = (name: string): Inode | undefined => {
    const path = paths.programNamed(name);
    return path === undefined ? undefined : symbolicLink(path);
  };
  put(PROGRAMS, directory({ ...READ_ONLY, generated: { find: programNamed, list: () => [] } }));
  put(RANDOM_DEVICE, realInode(options.randomDevice));
}

function fixedTexts(system: System, { userName, hosts }: MachineOptions): { readonly [path: string]: string } {
  const sizes = {
    MemTotal: 1,
    MemFree: 0.75,
    MemAvailable: 0.75,
    Buffers: 0,
    Cached: 0,
    Active: 0.25,
    Inactive: 0,
    Shmem: 0,
    SwapTotal: 0,
    SwapFree: 0,
  };
  const bootS = Math.floor(system.wallMs() / 1000 - system.nowNs() / NS_PER_S);
  const lines = <T>(all: readonly T[], line: (one: T) => string): string => all.map((one) => `${line(one)}\n`).join('');
  return {
    '/etc/hosts': lines(
      Object.entries({ localhost: '127.0.0.1', ...hosts }),
      ([name, address]) => `${address} ${name}`,
    ),
    '/etc/hostname': `${system.name}\n`,
    '/etc/machine-id': `${Buffer.from(system.address).toString('hex').padStart(32, '0')}\n`,
    '/etc/passwd': `root:x:0:0::/root:/bin/sh\n${userName}:x:${user}:${user}::/data:/bin/sh\n`,
    '/etc/group': `root:x:0:\n${userName}:x:${user}:\n`,
    '/etc/nsswitch.conf': lines(['hosts', 'passwd', 'group', 'services'], (name) => `${name}: files`),
    '/etc/resolv.conf': 'nameserver 127.0.0.1\n',
    '/etc/timezone': 'Etc/UTC\n',
    '/proc/cpuinfo': lines(
      CORES,
      (core) =>
        `processor\t: ${core}\nmodel name\t: simulated\ncpu MHz\t\t: 1000.000\nphysical id\t: 0\ncore id\t\t: ${core}\ncpu cores\t: ${processors}\nflags\t\t: ${FEATURES}\n`,
    ),
    '/proc/diskstats': '',
    '/proc/filesystems': '\text4\n',
    '/proc/loadavg': '0.00 0.00 0.00 1/1 1\n',
    '/proc/meminfo': lines(Object.entries(sizes), ([name, share]) => `${name}: ${(share * memory) / 1024} kB`),
    '/proc/mounts': MOUNTS,
    '/proc/stat': `${lines([' ', ...CORES], (core) => `cpu${core} 1 0 1 1 0 0 0 0 0 0`)}btime ${bootS}\n`,
    '/proc/version': `Linux version ${release}\n`,
    '/proc/sys/kernel/hostname': `${system.name}\n`,
    '/proc/sys/kernel/osrelease': `${release}\n`,
    '/proc/sys/kernel/random/boot_id': `${system.host.incarnation.host.bootId}\n`,
    '/proc/sys/net/core/somaxconn': '4096\n',
    '/proc/sys/vm/max_map_count': '65530\n',
    '/proc/sys/vm/overcommit_memory': '1\n',
    '/sys/devices/system/cpu/online': `0-${processors - 1}\n`,
    '/sys/devices/system/cpu/possible': `0-${processors - 1}\n`,
    '/sys/devices/system/cpu/present': `0-${processors - 1}\n`,
  };
}

const uuid = (system: System): string =>
  Buffer.from(randomBytes(system, 16))
    .toString('hex')
    .replace(/(.{8})(.{4}).(.{3}).(.{3})(.{12})/, '$1-$2-4$3-8$4-$5\n');

type Entries = { readonly [name: string]: () => Inode | string };

function listed(entriesFor: (call: Call) => Entries): Inode {
  const find = (name: string, call: Call): Inode | undefined => {
    const entries = entriesFor(call);
    const made = Object.hasOwn(entries, name) ? entries[name]?.() : undefined;
    return typeof made === 'string' ? textFile(made) : made;
  };
  return directory({ ...READ_ONLY, generated: { find, list: (call) => Object.keys(entriesFor(call)) } });
}

type Machine = MachineOptions & { readonly system: System };

function changingFiles(machine: Machine, call: Call): Entries {
  const { system } = machine;
  const folders = [...system.processes.all].map(([id, process]) => [id, () => folderOf(machine, process, id)]);
  return {
    ...Object.fromEntries(folders),
    self: () => symbolicLink(String(call.processId)),
    'thread-self': () => symbolicLink(`${call.processId}/task/${call.threadId}`),
    uptime: () => `${(system.nowNs() / NS_PER_S).toFixed(2)} 0.00\n`,
  };
}

function folderOf(machine: Machine, process: Process, thread: number): Inode {
  const { system, randomDevice } = machine;
  const { id, parent, group, session, names, program } = process;
  const [name, state, pages] = [
    names.get(thread) ?? names.get(id),
    process.status === undefined ? 'S' : 'Z',
    (RESIDENT_KB * 1024) / PAGE,
  ];
  const ids = `\t${user}`.repeat(4);
  return listed((call) => ({
    // The root group has no limits. No file system of cgroups is mounted, so programs find no other files to read.
    cgroup: () => '0::/\n',
    cmdline: () => Buffer.from(`${process.words.join('\0')}\0`, 'latin1').toString(),
    comm: () =>
      Object.assign(textFile(`${name}\n`), {
        mode: S.REG | 0o644,
        onWrite: (text: string) => names.set(thread, text.slice(0, 15)),
      }),
    cwd: () => symbolicLink(process.directory.path),
    exe: () => symbolicLink(program?.path ?? ''),
    ...(id === call.processId && {
      fd: () => listed((later) => descriptorsOf(system, later)),
      maps: () => memoryMap(system, randomDevice),
      smaps: () => `${memoryMap(system, randomDevice)}Rss: ${RESIDENT_KB} kB\n`,
    }),
    limits: () =>
      `Limit  Soft Limit  Hard Limit  Units\nMax open files  ${LIMITS.descriptors}  ${LIMITS.descriptors}  files\n`,
    mountinfo: () => '1 0 0:1 / / rw - ext4 /dev/root rw\n',
    mounts: () => MOUNTS,
    stat: () =>
      `${thread} (${name}) ${state} ${parent?.id ?? 1} ${group} ${session} 0 -1${' 0'.repeat(9)} 20 0 ${call.threadsOf(id).length} 0 0 ` +
      `${pages * PAGE} ${pages} ${memory} 0 0 ${STACK.end - PAGE}${' 0'.repeat(24)}\n`,
    statm: () => `${pages} ${pages} 0 0 0 ${pages} 0\n`,
    status: () =>
      `Name:\t${name}\nState:\t${state}\nTgid:\t${id}\nPid:\t${thread}\nPPid:\t${parent?.id ?? 1}\nTracerPid:\t0\nUid:${ids}\nGid:${ids}\n` +
      `VmSize:\t${RESIDENT_KB} kB\nVmRSS:\t${RESIDENT_KB} kB\nThreads:\t${call.threadsOf(id).length}\n`,
    task: () =>
      listed((later) =>
        Object.fromEntries(later.threadsOf(id).map((one) => [one, () => folderOf(machine, process, one)])),
      ),
  }));
}

function descriptorsOf({ objects }: System, call: Call): Entries {
  const linkTo = (index: number): Inode => {
    const object = objects.at(index);
    const kind = { [S.FIFO]: 'pipe', [S.SOCK]: 'socket' }[object.fileType] ?? 'anon_inode';
    return Object.assign(symbolicLink(object instanceof OpenFile ? object.inode.path : `${kind}:[${index}]`), {
      object,
    });
  };
  return Object.fromEntries(call.descriptors().flatMap((index, fd) => (index < 0 ? [] : [[fd, () => linkTo(index)]])));
}
