/** Lists the calls of one start of a node, for `harness replay --calls`. It only reads notes, so the run stays the same. */
import { constants } from 'node:os';
import type { CallListing, ListedCall } from '../../environment.ts';
import { Call } from './call.ts';
import { callName } from './call-names.ts';
import type { OpenObject } from './objects.ts';
import type { Note } from './protocol.ts';
import type { System } from './system.ts';

/** The calls whose first argument is a descriptor. */
const ON_DESCRIPTOR = new Set(
  `read write pread64 pwrite64 readv writev preadv pwritev preadv2 pwritev2 sendfile splice copy_file_range close dup dup2
  dup3 fcntl ioctl lseek fstat fstatfs fsync fdatasync syncfs sync_file_range ftruncate fallocate fadvise64 readahead flock
  fchmod fchown fchdir getdents64 openat newfstatat statx mkdirat unlinkat renameat renameat2 linkat readlinkat faccessat
  faccessat2 fchmodat fchownat utimensat bind listen connect accept accept4 shutdown getsockname getpeername getsockopt
  setsockopt sendto recvfrom sendmsg recvmsg sendmmsg recvmmsg`.split(/\s+/),
);
/** Of two names for one number, the first one wins: EAGAIN, and not EWOULDBLOCK. */
const ERRORS = new Map(
  Object.entries(constants.errno)
    .map(([name, number]) => [-number, name] as const)
    .reverse(),
);

interface Begun extends Omit<ListedCall, 'endNs' | 'result'> {
  readonly processId: number;
}

export class CallList {
  readonly #system: System;
  readonly #listing: CallListing;
  /** By thread. It changes with the effects of a turn, because a crash undoes the rest of the turn. */
  readonly #open = new Map<number, Begun>();
  /** By thread. A socket may learn its peer during the call. */
  readonly #objects = new Map<number, OpenObject | undefined>();

  constructor(system: System, listing: CallListing) {
    this.#system = system;
    this.#listing = listing;
    system.channel.send('listCalls', []);
    system.processes.onLeave.push(({ id }, how) => {
      const endNs = this.#timeOf(system.nowNs());
      system.later(() => {
        for (const { thread, processId, call } of this.#open.values())
          if (processId === id) this.#close(thread, endNs, how === 'exec' && call.startsWith('execve') ? 0 : null);
      });
    });
  }

  entered(note: Note): void {
    const { channel, objects, processes, name: node, later } = this.#system;
    const [number, processId, thread, layerNs] = note.values;
    const [call, given, startNs] = [callName(number), new Call(note, channel), this.#timeOf(layerNs)];
    const object = ON_DESCRIPTOR.has(call) && given.objectAt(0) >= 0 ? objects.at(given.objectAt(0)) : undefined;
    const { paths } = given;
    const { names } = processes.of(given);
    const threadName = names.get(thread) ?? names.get(processId) ?? '';
    const subject = [object?.description ?? '', ...paths].filter(Boolean).join(', ');
    this.#objects.set(thread, paths.length === 0 ? object : undefined);
    later(() => {
      this.#open.set(thread, { node, processId, thread, threadName, call, subject, startNs });
      if (call === 'exit') this.#close(thread, startNs, null);
    });
  }

  returned({ values: [thread, layerNs, result, hasResult] }: Note): void {
    const [endNs, subject] = [this.#timeOf(layerNs), this.#objects.get(thread)?.description];
    this.#system.later(() => this.#close(thread, endNs, hasResult ? (ERRORS.get(result) ?? result) : null, subject));
  }

  end(): void {
    for (const thread of this.#open.keys()) this.#close(thread, this.#nowNs, null);
  }

  #close(thread: number, endNs: number, result: ListedCall['result'], subject?: string): void {
    const begun = this.#open.get(thread);
    this.#open.delete(thread);
    if (begun !== undefined) this.#listing.onCall({ ...begun, subject: subject ?? begun.subject, endNs, result });
  }

  get #nowNs(): number {
    return this.#system.host.incarnation.host.context.scheduler.now;
  }

  /** During a turn, the layer is ahead of the clock of the run. */
  #timeOf(layerNs: number): number {
    return this.#nowNs + layerNs - this.#system.host.incarnation.host.clock.monotonic();
  }
}
