/** What a process learns about its machine, its user and its limits. The answers are the same on every machine. */
import { NS_PER_S } from '../../../../core/time.ts';
import type { Call, CallTable } from '../call.ts';
import { fail, keepsUser, longs, MACHINE, pack, padded, STACK, textIn, timeFields, unsupported } from '../linux.ts';
import { RESIDENT_KB } from '../machine-files.ts';
import { LIMITS } from '../protocol.ts';
import type { System } from '../system.ts';

const { user, processors, memory, release } = MACHINE;
const TICK_NS = NS_PER_S / 100;
const RLIMIT = { FSIZE: 1, STACK: 3, CORE: 4, NPROC: 6, NOFILE: 7, COUNT: 16 } as const;
const USUAL_LIMITS: { readonly [resource: number]: readonly [soft: number, hard: number] } = {
  [RLIMIT.STACK]: [STACK.size, -1],
  [RLIMIT.CORE]: [0, -1],
  [RLIMIT.NOFILE]: [LIMITS.descriptors, LIMITS.descriptors],
};

export const PR = {
  SET_PDEATHSIG: 1,
  SET_NAME: 15,
  GET_NAME: 16,
  CAPBSET_READ: 23,
  GET_SECUREBITS: 27,
  SET_CHILD_SUBREAPER: 36,
  CAP_AMBIENT: 47,
  SET_VMA: 0x5356_4d41,
} as const;
/** Options of `prctl` that are stored, with the option that reads each. */
const STORED_OPTIONS = [
  { name: 'PDEATHSIG', set: PR.SET_PDEATHSIG, get: 2, byPointer: true },
  { name: 'CHILD_SUBREAPER', set: PR.SET_CHILD_SUBREAPER, get: 37, byPointer: true },
  { name: 'DUMPABLE', set: 4, get: 3, usual: 1 },
  { name: 'KEEPCAPS', set: 8, get: 7 },
  { name: 'TIMERSLACK', set: 29, get: 30, usual: 50_000 },
  { name: 'NO_NEW_PRIVS', set: 38, get: 39 },
  { name: 'THP_DISABLE', set: 41, get: 42 },
  { name: 'PTRACER', set: 0x5961_6d61 },
];

export const usageOf = (spentNs: number): Buffer =>
  Buffer.concat([longs(...timeFields(spentNs, 1000), 0, 0, RESIDENT_KB)], 144);

const each = (names: string, handler: (call: Call) => number): CallTable =>
  Object.fromEntries(names.split(' ').map((name) => [name, handler]));

export const machineCalls = (system: System): CallTable => ({
  uname: (call) =>
    call.write(0, Buffer.concat(['Linux', system.name, release, '#1', 'x86_64', ''].map((text) => padded(text, 65)))),
  sysinfo: (call) =>
    call.write(0, longs(Math.floor(system.nowNs() / NS_PER_S), 0, 0, 0, memory, 0.75 * memory, 0, 0, 0, 0, 1, 0, 0, 1)),
  getrusage: (call) => call.write(1, usageOf(call.spentNs)),
  times: (call) =>
    call.write(0, longs(Math.floor(call.spentNs / TICK_NS), 0, 0, 0)) + Math.floor(system.nowNs() / TICK_NS),
  clock_getres: (call) => (call.int(0) > 11 ? fail('EINVAL') : call.write(1, longs(0, 1))),
  getcpu: (call) => call.write(0, pack('4')) + call.write(1, pack('4')),
  sched_getaffinity: (call) => (call.int(1) < 8 ? fail('EINVAL') : call.write(2, longs(2 ** processors - 1)) + 8),
  sched_getparam: (call) => call.write(1, pack('4')),
  sched_get_priority_min: (call) => Number(isRealTime(call.int(0))),
  sched_get_priority_max: (call) => (isRealTime(call.int(0)) ? 99 : 0),
  sched_setscheduler: (call) => (isRealTime(call.int(1)) ? fail('EPERM') : 0),
  getpriority: (call) => 20 - system.processes.of(call).niceness,
  setpriority(call) {
    system.processes.of(call).niceness = Math.max(-20, Math.min(19, call.int(2)));
    return 0;
  },
  // These only make some schedules likelier, or keep pages in memory, where they are anyway.
  ...each('sched_setaffinity sched_setparam ioprio_set mlock mlock2 munlock mlockall munlockall', () => 0),
  ...each('sched_getscheduler ioprio_get getgroups', () => 0),
  // Only one thread runs at a time, so each barrier holds. The first command asks which ones exist.
  membarrier: (call) => (call.int(0) === 0 ? 0x1ff : 0),
  // As on a Linux that was built without NUMA.
  ...each('get_mempolicy set_mempolicy mbind', () => fail('ENOSYS')),
  ...each('getuid geteuid getgid getegid setfsuid setfsgid', () => user),
  ...each('getresuid getresgid', (call) =>
    Math.max(...[0, 1, 2].map((position) => call.write(position, pack('4', user)))),
  ),
  ...each('setuid setgid', (call) => keepsUser(call.int(0))),
  ...each('setreuid setregid', (call) => keepsUser(call.int(0), call.int(1))),
  ...each('setresuid setresgid', (call) => keepsUser(call.int(0), call.int(1), call.int(2))),
  capget: (call) => call.write(0, pack('4', 0x2008_0522)) + call.write(1, pack('444444')),
  getrlimit: (call) => call.write(1, changeLimit(system, call, call.int(0))),
  setrlimit: (call) => changeLimit(system, call, call.int(0), call.read(1, 16)) && 0,
  prlimit64: (call) =>
    call.write(3, changeLimit(system, call, call.int(1), call.long(2) === 0 ? undefined : call.read(2, 16))),
  prctl: (call) => controlProcess(system, call),
});

const isRealTime = (policy: number): boolean => policy === 1 || policy === 2;

/** Returns the limit before. */
function changeLimit({ processes, channel, gap }: System, call: Call, resource: number, wanted?: Buffer): Buffer {
  const process = processes.of(call);
  if (resource < 0 || resource >= RLIMIT.COUNT) fail('EINVAL');
  const before = process.limits.get(resource) ?? longs(...(USUAL_LIMITS[resource] ?? [-1, -1]));
  if (wanted === undefined || wanted.equals(before)) return before;
  const [soft, hard] = [wanted.readBigUInt64LE(0), wanted.readBigUInt64LE(8)];
  if (soft > hard) fail('EINVAL');
  if (hard > before.readBigUInt64LE(8)) fail('EPERM');
  if (resource === RLIMIT.NOFILE) channel.send('limitDescriptors', [Number(soft)]);
  if (resource <= RLIMIT.FSIZE || (resource === RLIMIT.STACK && soft > STACK.size))
    gap(`setrlimit for the resource ${resource}`);
  process.limits = new Map(process.limits).set(resource, Buffer.from(wanted));
  return before;
}

function controlProcess({ processes }: System, call: Call): number {
  const { options, names, id } = processes.of(call);
  const option = call.int(0);
  const stored = STORED_OPTIONS.find(({ set, get }) => option === set || option === get);
  if (stored !== undefined && option === stored.get) {
    const value = options.get(stored.set) ?? stored.usual ?? 0;
    return stored.byPointer ? call.write(1, pack('4', value)) : value;
  }
  if (option === PR.GET_NAME) return call.write(1, padded(names.get(call.threadId) ?? names.get(id) ?? '', 16));
  if (option === PR.CAPBSET_READ) return call.int(1) > 40 ? fail('EINVAL') : 1;
  // The user has no capabilities, and can raise none.
  if (option === PR.CAP_AMBIENT && call.int(1) === 2) fail('EPERM');
  if (option === PR.CAP_AMBIENT || option === PR.GET_SECUREBITS) return 0;
  // Names of mappings are an option of the build of Linux.
  if (option === PR.SET_VMA) fail('EINVAL');
  if (option === PR.SET_NAME) names.set(call.threadId, textIn(call.read(1, 15)));
  else if (stored !== undefined) options.set(option, call.int(1));
  else unsupported(`with the option ${option}`);
  return 0;
}
