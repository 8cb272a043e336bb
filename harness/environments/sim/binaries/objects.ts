/** What descriptors refer to. Each object has a counterpart in the native layer, which counts its references. */
import type { ByteRange } from '../os/file-data.ts';
import type { Answer, Call } from './call.ts';
import { type Channel, LayerStuck } from './channel.ts';
import { type ErrorCode, fail, O, padded } from './linux.ts';
import { LIMITS, OBJECT } from './protocol.ts';

interface Creation {
  readonly type?: keyof typeof OBJECT;
  readonly flags?: number;
  readonly state?: number;
  /** The slot of a file, the room of a stream, or a count. */
  readonly value?: number;
  readonly realPath?: string | undefined;
}

export class OpenObject {
  readonly index: number;
  /** The type for `fstat`. */
  readonly fileType: number = 0;
  protected readonly channel: Channel;

  constructor(objects: Objects, { type = 'stream', flags = O.RDWR, state = 0, value = 0, realPath }: Creation = {}) {
    this.index = objects.add(this);
    this.channel = objects.channel;
    const path = realPath === undefined ? undefined : padded(realPath);
    this.channel.send('create', [this.index, OBJECT[type], flags & ~O.CLOEXEC, state, value], path);
  }

  /** Its file or peer, for people. Empty for the objects of event loops. */
  get description(): string {
    return '';
  }

  /** Gives the calling process a descriptor, and writes it to the address if there is one. */
  install(flags = 0, address = 0): 'last' {
    this.channel.send('install', [this.index, Number((flags & O.CLOEXEC) !== 0), address]);
    return 'last';
  }

  /** From now on, it lives only as long as its descriptors and mappings. */
  drop(): void {
    this.channel.send('drop', [this.index]);
  }

  handOver(flags = 0, address = 0): 'last' {
    this.install(flags, address);
    this.drop();
    return 'last';
  }

  setState(state: number, pollEvents: number): void {
    this.channel.send('state', [this.index, state, pollEvents]);
  }

  /** A read that the layer cannot answer, with the arguments of `recvfrom`. */
  read(_call: Call): Answer {
    return fail('EINVAL');
  }

  /** The same for a write, with the arguments of `sendto`. */
  write(_call: Call): Answer {
    return fail('EINVAL');
  }

  /** For FIONREAD, if the layer has no bytes. */
  readableSize(_call: Call): number {
    return 0;
  }

  /** These methods get the notes of the same names. */
  sent(_bytes: Buffer): void {}
  consumed(_size: number): void {}
  wrote(_position: number, _bytes: Buffer): void {}
  sync(_thread: number, _range: ByteRange): void {}
  closed(_processId: number): void {}
  released(_unreadSize: number): void {}
}

export class Objects {
  readonly channel: Channel;
  readonly #all: (OpenObject | undefined)[] = [];
  readonly #free: number[] = [];

  constructor(channel: Channel) {
    this.channel = channel;
  }

  add(object: OpenObject): number {
    const index = this.#free.pop() ?? this.#all.length;
    if (index === LIMITS.objects) throw new LayerStuck(`has more than ${index} open files and sockets`);
    this.#all[index] = object;
    return index;
  }

  at(index: number): OpenObject {
    return this.#all[index] ?? fail('EBADF');
  }

  /** The object of the first argument, which must be of this class. */
  of<Kind>(call: Call, kind: abstract new (...parts: never[]) => Kind, otherwise: ErrorCode = 'EINVAL'): Kind {
    const object = this.at(call.objectAt(0));
    return object instanceof kind ? object : fail(otherwise);
  }

  /** The number of descriptors and mappings of these objects. */
  referencesTo(isMeant: (object: OpenObject) => boolean): number {
    return this.#all.reduce((sum, object) => {
      if (object === undefined || !isMeant(object)) return sum;
      this.channel.send('count', [object.index]);
      return sum + this.channel.until('reply').values[0];
    }, 0);
  }

  release(index: number, unreadSize: number): void {
    this.at(index).released(unreadSize);
    this.#all[index] = undefined;
    this.#free.push(index);
  }
}
