/** Creates pipes and the objects of event loops, and passes the calls on any descriptor to its object. */
import { type Answer, type Call, type CallTable, withPaths } from '../call.ts';
import type { Inode } from '../inode.ts';
import { fail, O, PAGE, POLL, pack, S, unsupported } from '../linux.ts';
import { inodeOf } from '../lookup.ts';
import { OpenObject } from '../objects.ts';
import { STATE } from '../protocol.ts';
import { describeInterface } from '../sockets/interfaces.ts';
import { brokenPipe } from '../sockets/socket.ts';
import type { System } from '../system.ts';
import { lockRange } from './files.ts';

const PIPE_SIZE = { usual: 65_536, most: 2 ** 20 } as const;
const F = { GETLK: 5, OFD_GETLK: 36, SETPIPE_SZ: 1031, GETPIPE_SZ: 1032, SET_RW_HINT: 1036 } as const;
const IOCTL = {
  FIONREAD: 0x541b,
  OF_INTERFACES: 0x89,
  FICLONE: 0x4004_9409,
} as const;
/** No descriptor is a terminal, so Linux would refuse these, too. Requests for all files have numbers between them. */
const TERMINAL_REQUESTS = Object.values({
  TCGETS: 0x5401,
  TCSETS: 0x5402,
  TCSETSW: 0x5403,
  TCSETSF: 0x5404,
  TCGETA: 0x5405,
  TCSBRK: 0x5409,
  TCFLSH: 0x540b,
  TIOCSCTTY: 0x540e,
  TIOCGPGRP: 0x540f,
  TIOCSPGRP: 0x5410,
  TIOCGWINSZ: 0x5413,
  TIOCSWINSZ: 0x5414,
  TIOCNOTTY: 0x5422,
  TCGETS2: 0x802c_542a,
});
const LOCK_ACTIONS = ['test', 'try', 'wait'] as const;
const EFD_SEMAPHORE = 1;

class PipeEnd extends OpenObject {
  override readonly fileType = S.FIFO;
  other: PipeEnd | undefined;
  size: number = PIPE_SIZE.usual;
  readonly #system: System;
  readonly #writes: boolean;

  constructor(system: System, flags: number) {
    super(system.objects, {
      flags,
      state: flags & O.WRONLY ? STATE.writesHere : STATE.readsHere,
      value: PIPE_SIZE.usual,
    });
    this.#system = system;
    this.#writes = (flags & O.WRONLY) !== 0;
  }

  override get description(): string {
    return 'pipe';
  }

  override read(): Answer {
    return this.#writes ? fail('EBADF') : 0;
  }

  override write(call: Call): Answer {
    return this.#writes ? call.long(2) && brokenPipe(this.#system, call) : fail('EBADF');
  }

  override released(): void {
    if (this.other === undefined) return;
    this.other.other = undefined;
    this.other.setState(0, this.#writes ? POLL.HUP : POLL.ERR | POLL.OUT);
  }

  resize(wanted: number): number {
    const size = wanted > PIPE_SIZE.most ? fail('EPERM') : 2 ** Math.ceil(Math.log2(Math.max(PAGE, wanted)));
    for (const end of [this, this.other ?? this]) {
      this.channel.send('credit', [end.index, size - end.size]);
      end.size = size;
    }
    return size;
  }
}

/** Many servers watch files that never change in a test. The tree reports a gap when one does. */
class Inotify extends OpenObject {
  readonly watched: (Inode | undefined)[] = [undefined];

  add(inode: Inode): number {
    if (this.watched.includes(inode)) return this.watched.indexOf(inode);
    inode.watchers++;
    return this.watched.push(inode) - 1;
  }

  remove(watch: number): 0 {
    (this.watched[watch] ?? fail('EINVAL')).watchers--;
    this.watched[watch] = undefined;
    return 0;
  }

  override released(): void {
    for (const inode of this.watched) if (inode !== undefined) inode.watchers--;
  }
}

/** The flags of a new object. `own` are those that its call has beside the usual two. */
export const flagsOfNew = (given: number, own = 0): number =>
  given & ~(O.NONBLOCK | O.CLOEXEC | own) ? fail('EINVAL') : O.RDWR | (given & O.NONBLOCK);

export function descriptorCalls(system: System): CallTable {
  const { objects } = system;
  const counter = (value: number, given: number): Answer => {
    const state = STATE.readsHere | STATE.writesHere | (given & EFD_SEMAPHORE ? STATE.isSemaphore : 0);
    return new OpenObject(objects, { type: 'counter', flags: flagsOfNew(given, EFD_SEMAPHORE), state, value }).handOver(
      given,
    );
  };
  const epoll = (given: number): Answer =>
    new OpenObject(objects, { type: 'epoll', flags: flagsOfNew(given) }).handOver(given);
  const inotify = (given: number): Answer =>
    new Inotify(objects, { flags: flagsOfNew(given), state: STATE.readsHere }).handOver(given);
  return {
    recvfrom: (call) => objects.at(call.objectAt(0)).read(call),
    sendto: (call) => objects.at(call.objectAt(0)).write(call),
    settle: () => 0,
    pipe: (call) => pipe(system, call, 0),
    pipe2: (call) => pipe(system, call, call.int(1)),
    eventfd: (call) => counter(call.int(0) >>> 0, 0),
    eventfd2: (call) => counter(call.int(0) >>> 0, call.int(1)),
    epoll_create: (call) => (call.int(0) > 0 ? epoll(0) : fail('EINVAL')),
    epoll_create1: (call) => epoll(call.int(0)),
    signalfd4: (call) =>
      new OpenObject(objects, { type: 'signals', flags: flagsOfNew(call.int(3)), state: STATE.readsHere }).handOver(
        call.int(3),
      ),
    inotify_init: () => inotify(0),
    inotify_init1: (call) => inotify(call.int(0)),
    inotify_add_watch: withPaths([1], (call) => objects.of(call, Inotify).add(inodeOf(system, call))),
    inotify_rm_watch: (call) => objects.of(call, Inotify).remove(call.int(1)),
    fcntl: (call) => control(system, call),
    ioctl: (call) => controlDevice(system, call),
  };
}

function pipe(system: System, call: Call, flags: number): 0 {
  if (flags & ~(O.NONBLOCK | O.CLOEXEC)) unsupported(`with the flags ${flags}`);
  const [reading, writing] = [new PipeEnd(system, flags), new PipeEnd(system, flags | O.WRONLY)];
  [reading.other, writing.other] = [writing, reading];
  system.channel.send('join', [reading.index, writing.index]);
  reading.handOver(flags, call.long(0));
  writing.handOver(flags, call.long(0) + 4);
  return 0;
}

function control(system: System, call: Call): Answer {
  const command = call.int(1);
  const action = LOCK_ACTIONS[command - F.GETLK] ?? LOCK_ACTIONS[command - F.OFD_GETLK];
  if (action !== undefined) return lockRange(system, call, action, command < F.OFD_GETLK ? 'process' : 'file');
  if (command === F.GETPIPE_SZ) return system.objects.of(call, PipeEnd, 'EBADF').size;
  if (command === F.SETPIPE_SZ) return system.objects.of(call, PipeEnd, 'EBADF').resize(call.int(2));
  return command === F.SET_RW_HINT ? 0 : unsupported(`with the command ${command}`);
}

function controlDevice(system: System, call: Call): Answer {
  const [object, request] = [system.objects.at(call.objectAt(0)), call.int(1) >>> 0];
  const group = (request >> 8) & 255;
  if (request === IOCTL.FIONREAD) return call.write(2, pack('4', object.readableSize(call)));
  if (group === IOCTL.OF_INTERFACES) return describeInterface(system, call);
  // ext4 cannot share the blocks of two files.
  if (request === IOCTL.FICLONE) fail('EOPNOTSUPP');
  call.isQuiet = true;
  if (TERMINAL_REQUESTS.includes(request)) fail('ENOTTY');
  return unsupported(`with the request 0x${request.toString(16)}`, 'ENOTTY');
}
