/** Parents and children, groups and sessions, and signals between processes. */
import { type Answer, type Call, type CallTable, WAIT } from '../call.ts';
import { fail, MACHINE, O, POLL, pack, SIGNALS } from '../linux.ts';
import { OpenObject } from '../objects.ts';
import type { Process } from '../processes.ts';
import type { System } from '../system.ts';
import { PR, usageOf } from './machine.ts';

const W = { NOHANG: 1, EXITED: 4, NOWAIT: 0x100_0000 } as const;
const LAST_SIGNAL = 64;

class ProcessHandle extends OpenObject {
  readonly process: Process;
  readonly #all: Set<ProcessHandle>;

  constructor({ objects }: System, process: Process, all: Set<ProcessHandle>) {
    super(objects);
    this.process = process;
    this.#all = all.add(this);
    this.update();
  }

  update(): void {
    if (this.process.status !== undefined) this.setState(0, POLL.IN);
  }

  override released(): void {
    this.#all.delete(this);
  }
}

export function processCalls(system: System): CallTable {
  const { processes, objects } = system;
  const handles = new Set<ProcessHandle>();
  const named = (call: Call): Process => processes.all.get(call.int(0) || call.processId) ?? fail('ESRCH');
  return {
    forked(call) {
      const [parent, id] = [processes.of(call), call.int(0)];
      const names = new Map([[id, parent.names.get(parent.id) ?? '']]);
      const child = { ...parent, id, parent, names, exitSignal: call.int(1), options: new Map() };
      processes.all.set(id, child);
      return call.long(2) === 0 ? 0 : new ProcessHandle(system, child, handles).handOver(O.CLOEXEC, call.long(2));
    },
    exited(call) {
      end(system, processes.of(call), call.int(0), call.int(1) !== 0);
      for (const handle of handles) if (handle.process.id === call.processId) handle.update();
      return 0;
    },
    wait4: (call) =>
      waitFor(system, call, { id: call.int(0), options: call.int(2) | W.EXITED }, (child) => {
        if (child === undefined) return 0;
        call.write(1, pack('4', child.status ?? 0));
        call.write(3, usageOf(0));
        return child.id;
      }),
    waitid(call) {
      const handle = call.int(0) === 3 ? objects.at(call.objectAt(1)) : undefined;
      const id = handle instanceof ProcessHandle ? handle.process.id : [-1, call.int(1), -call.int(1)][call.int(0)];
      return waitFor(system, call, { id: id ?? fail('EINVAL'), options: call.int(3) }, (child) => {
        const { code, value } = causeOf(child?.status ?? 0);
        call.write(4, usageOf(0));
        return call.write(
          2,
          pack('448444', ...(child ? [SIGNALS.SIGCHLD, 0, code, child.id, MACHINE.user, value] : [])),
        );
      });
    },
    kill: (call) => send(system, call, call.int(0)),
    rt_sigqueueinfo: (call) => send(system, call, named(call).id, call.read(2, 32)),
    pidfd_open: (call) => new ProcessHandle(system, named(call), handles).handOver(O.CLOEXEC),
    pidfd_send_signal: (call) => send(system, call, objects.of(call, ProcessHandle, 'EBADF').process.id),
    getppid: (call) => processes.of(call).parent?.id ?? 1,
    getpgrp: (call) => processes.of(call).group,
    getpgid: (call) => named(call).group,
    getsid: (call) => named(call).session,
    setpgid(call) {
      const process = named(call);
      const wanted = call.int(1) || process.id;
      if (wanted < 0) fail('EINVAL');
      if (process.id !== call.processId && process.parent?.id !== call.processId) fail('ESRCH');
      const exists = [...processes.all.values()].some(
        ({ group, session }) => group === wanted && session === process.session,
      );
      process.group = process.session !== process.id && (exists || wanted === process.id) ? wanted : fail('EPERM');
      return 0;
    },
    setsid(call) {
      const id = call.processId;
      if (processes.running.some(({ group }) => group === id)) fail('EPERM');
      return Object.assign(processes.of(call), { group: id, session: id }).id;
    },
  };
}

/** The fields of SIGCHLD for the status of `wait`. */
const causeOf = (status: number) => (status & 127 ? { code: 2, value: status & 127 } : { code: 1, value: status >> 8 });

/** Those that `kill` and `wait4` mean by this number. */
function selected({ processes }: System, call: Call, wanted: number): readonly Process[] {
  const group = wanted === 0 ? processes.of(call).group : -wanted;
  return [...processes.all.values()].filter((one) =>
    wanted === -1 ? one.id !== call.processId : one.id === wanted || one.group === group,
  );
}

function send(system: System, call: Call, to: number, info?: Buffer): 0 {
  const [signal, receivers] = [call.int(1), selected(system, call, to)];
  if (signal < 0 || signal > LAST_SIGNAL) fail('EINVAL');
  if (receivers.length === 0) fail(to === 1 ? 'EPERM' : 'ESRCH');
  const details = { sender: call.processId, code: info?.readInt32LE(8) ?? 0, value: info?.readBigInt64LE(24) ?? 0 };
  for (const { id } of receivers) system.processes.signal(id, signal, details);
  return 0;
}

function waitFor(
  system: System,
  call: Call,
  { id, options }: { id: number; options: number },
  answer: (child: Process | undefined) => number,
): Answer {
  const children = selected(system, call, id).filter(({ parent }) => parent?.id === call.processId);
  const ended = children.find(({ status }) => status !== undefined && options & W.EXITED);
  if (children.length === 0) fail('ECHILD');
  if (ended === undefined && !(options & W.NOHANG)) return WAIT;
  if (ended !== undefined && !(options & W.NOWAIT)) system.processes.all.delete(ended.id);
  return answer(ended);
}

const reaperOf = ({ parent }: Process): Process | undefined =>
  parent && (parent.options.get(PR.SET_CHILD_SUBREAPER) ? parent : reaperOf(parent));

/** `isIgnored`: its parent has said that it waits for no child. */
function end(system: System, process: Process, status: number, isIgnored: boolean): void {
  const { processes } = system;
  const tellParent = ({ id, parent, exitSignal }: Process, ended: number): void => {
    if (parent === undefined) processes.all.delete(id);
    else {
      processes.signal(parent.id, exitSignal, { ...causeOf(ended), sender: id });
      processes.wake(parent.id);
    }
  };
  process.status = status;
  for (const listener of processes.onLeave) listener(process, 'exit');
  for (const child of processes.all.values()) {
    if (child.parent !== process) continue;
    child.parent = reaperOf(process);
    if (child.status !== undefined) tellParent(child, child.status);
    else processes.signal(child.id, child.options.get(PR.SET_PDEATHSIG) ?? 0);
  }
  tellParent(process, status);
  if (isIgnored) processes.all.delete(process.id);
  process.command.exited(process, status);
}
