/**
 * The unchanged programs of one node, from their start to their end. They run in turns: the native layer gets the time
 * and all that has happened, and runs until every thread waits. What they did takes effect when that time has passed.
 */
import type { Timer } from '../../../../targets/runtime.ts';
import type { Random } from '../../../core/random.ts';
import { NS_PER_MS, NS_PER_US } from '../../../core/time.ts';
import type { CallListing } from '../../environment.ts';
import type { ProcessStacks } from '../../snapshot.ts';
import type { FileChange } from '../os/file-changes.ts';
import type { ProcessHost } from '../os/process-host.ts';
import { CallList } from './call-list.ts';
import { callName } from './call-names.ts';
import { SystemCalls } from './calls/table.ts';
import { Channel, LayerStuck } from './channel.ts';
import { FileLocks } from './file-locks.ts';
import { FileTree } from './file-tree.ts';
import { type MachineOptions, mountMachineFiles } from './machine-files.ts';
import { Objects } from './objects.ts';
import { syncDisk } from './open-file.ts';
import { type Command, Processes } from './processes.ts';
import { type Note, textOf } from './protocol.ts';
import { Internet } from './sockets/internet.ts';
import { stacksOf } from './stack/threads.ts';
import type { RunStalls } from './stalls.ts';
import type { RunWatch, System } from './system.ts';
import type { RecordedCalls } from './trace.ts';

/** From an event to its turn. Events that come close together, as after a pause, share one. */
const WAKE_NS = [10 * NS_PER_US, 500 * NS_PER_US] as const;
/** An idle node wakes this late for a timeout, as a Linux with 250 ticks a second may. So timeouts share their turns. */
const SLACK_NS = [500 * NS_PER_US, 4 * NS_PER_MS] as const;
/** Threads may spin for a stalled one, which takes a million calls a second. So a busy node then rests between turns. */
const LONGEST_REST_MS = 50;
/** No run lasts a month. Some servers wait until 2038, which virtual time cannot express. */
const LONGEST_WAIT_MS = 30 * 86_400_000;
/** The numbers from `firstId` on that are kept for commands. */
const MAX_COMMANDS = 1000;
/**
 * .NET measures the processor: it doubles a loop until that takes up to 4 µs. Computation takes no time here, so the
 * looks at the clock around the loop have to.
 */
const DOTNET_RUNTIME = 'libcoreclr.so';

export interface NodeOptions extends MachineOptions, Pick<System, 'network' | 'paths'> {
  /** The compiled native layer. */
  readonly layer: string;
  readonly firstId: number;
  readonly random: Random;
  readonly calls: RecordedCalls;
  readonly listing: CallListing | undefined;
  readonly watch: RunWatch;
  readonly stalls: RunStalls;
  /** The node has stopped, because the simulation cannot go on with it. */
  stuck(why: string): void;
}

export class BinaryNode {
  readonly system: System;
  readonly #options: NodeOptions;
  readonly #host: ProcessHost;
  readonly #internet: Internet;
  readonly #calls: SystemCalls;
  readonly #list: CallList | undefined;
  #effects: (() => void)[] = [];
  /** `busy`: a turn is about to begin, or its time has not passed. */
  #state: 'idle' | 'busy' | 'ended' = 'idle';
  #ending: Promise<void> | undefined;
  #alarm: Timer | undefined;
  /** The last time that the layer has told. */
  #layerNs = 0;
  #commands = 0;
  #restMs = 0;

  /** Throws LayerStuck. */
  constructor(options: NodeOptions) {
    this.#options = options;
    this.#host = options.network.hostOf('');
    this.system = this.#systemWith(new Channel(options.layer, (note) => this.#take(note)));
    this.#internet = new Internet(this.system);
    this.#calls = new SystemCalls(this.system, this.#internet, options.stalls.callsOf(this.system));
    if (options.listing?.nodes.includes(this.system.name)) this.#list = new CallList(this.system, options.listing);
    mountMachineFiles(this.system, options);
    const { random, firstId } = options;
    this.system.channel.send('boot', [random.int(2 ** 48), firstId + MAX_COMMANDS], this.#calls.pathArguments);
    options.stalls.booted(this.system);
  }

  /** Returns the number of its first process. */
  start(command: Command): number {
    const { processes, tree } = this.system;
    let id: number;
    do id = this.#options.firstId + (this.#commands++ % MAX_COMMANDS);
    while (processes.all.has(id));
    processes.spawn(id, command, tree.root);
    this.#wake();
    return id;
  }

  /** They are those at the end of its last turn, which can be ahead by half a millisecond. */
  stacks(): readonly ProcessStacks[] {
    return this.#state === 'ended' ? [] : stacksOf(this.system);
  }

  /** Resolves when no real process is left. */
  end(): Promise<void> {
    this.#state = 'ended';
    this.#list?.end();
    this.#internet.closeAll();
    this.#ending ??= this.system.channel.end();
    return this.#ending;
  }

  #systemWith(channel: Channel): System {
    const { network, paths, random, watch } = this.#options;
    const { incarnation, files } = this.#host;
    const { id, clock } = incarnation.host;
    const nowNs = (): number => Math.max(this.#layerNs, clock.monotonic());
    const wallMs = (): number => clock.wallUs() / 1000 + (nowNs() - clock.monotonic()) / NS_PER_MS;
    const later = (effect: () => void): void => void this.#effects.push(effect);
    const record = (change: FileChange): void => {
      const timeMs = wallMs();
      later(() => {
        files.apply(change, timeMs);
        const [{ host }, name] = [incarnation, files.nameOf(change)];
        if (change[0] === 'write' && name !== undefined && !incarnation.retired)
          host.context.causes?.wroteAt(host, name, { position: change[2], size: change[3].length });
        host.usedFile('write', name);
      });
    };
    const processes = new Processes(channel);
    return {
      ...watch,
      loaded(file) {
        if (file.name === DOTNET_RUNTIME) channel.send('slowClock', []);
        watch.loaded(file);
      },
      channel,
      objects: new Objects(channel),
      tree: new FileTree(files.sparseImage(), { channel, record, wallMs, gap: watch.gap }),
      locks: new FileLocks((processId) => processes.wake(processId)),
      processes,
      paths,
      host: this.#host,
      network,
      name: id,
      address: network.addressOf(id),
      random: random.fork('bytes'),
      missed: new Set(),
      nowNs,
      wallMs,
      later,
      wake: () => this.#wake(),
      at: (monotonicNs, fire) =>
        this.#at(monotonicNs, () => {
          if (this.#isOver) return;
          fire();
          this.#wake();
        }),
    };
  }

  get #isOver(): boolean {
    return this.#state === 'ended' || this.#host.incarnation.retired;
  }

  #at(monotonicNs: number, fire: () => void): Timer {
    const { runtime, host } = this.#host.incarnation;
    const ms = (monotonicNs - host.clock.monotonic()) / NS_PER_MS;
    return ms > LONGEST_WAIT_MS ? { cancel: () => undefined } : runtime.timers.after(ms, fire);
  }

  #wake(): void {
    if (this.#state !== 'idle') return;
    this.#state = 'busy';
    this.#alarm?.cancel();
    this.#host.incarnation.handleAfter(this.#options.random.between(WAKE_NS[0], WAKE_NS[1]), () => this.#turn());
  }

  #turn(): void {
    if (this.#isOver) return;
    const { incarnation } = this.#host;
    const { clock, disk } = incarnation.host;
    this.#state = 'busy';
    const startNs = clock.monotonic();
    this.system.channel.send('turn', [startNs, clock.wallUs(), Number(disk.isFull)]);
    try {
      const last = this.system.channel.until('waits');
      this.#take(last);
      incarnation.handleAfter(this.#layerNs - startNs, () => this.#finishTurn(last.values[1]));
    } catch (error) {
      if (!(error instanceof LayerStuck)) throw error;
      this.#options.stuck(error.message);
      this.#applyEffects();
      void this.end();
    }
  }

  #finishTurn(nextNs: number): void {
    this.#applyEffects();
    if (this.#isOver) return;
    this.#state = 'idle';
    const isBusy = nextNs >= 0 && nextNs <= this.#layerNs;
    const maySpin = isBusy && this.#options.stalls.holdsThreadOf(this.system);
    this.#restMs = maySpin ? Math.min(2 * this.#restMs + 1, LONGEST_REST_MS) : 0;
    if (maySpin) this.#alarm = this.#at(nextNs + this.#restMs * NS_PER_MS, () => this.#turn());
    else if (isBusy) this.#turn();
    else if (this.system.channel.hasUnsent) this.#wake();
    else if (nextNs >= 0)
      this.#alarm = this.#at(nextNs + this.#options.random.between(SLACK_NS[0], SLACK_NS[1]), () => this.#turn());
  }

  /** After a crash at one effect, the rest of the turn never happened. */
  #applyEffects(): void {
    const effects = this.#effects;
    this.#effects = [];
    for (const effect of effects) if (!this.#isOver) effect();
  }

  #take(note: Note): void {
    const { kind, values, bytes } = note;
    const { objects, name, processes } = this.system;
    switch (kind) {
      case 'call':
        this.#layerNs = values[3];
        this.#calls.answer(note);
        return;
      case 'waits':
      case 'trace':
        this.#layerNs = values[0];
        this.#options.calls.add(name, this.#host.incarnation.host.context.scheduler.now, bytes);
        return;
      case 'entered':
      case 'returned':
        this.#list?.[kind](note);
        return;
      case 'sent':
        objects.at(values[0]).sent(bytes);
        return;
      case 'wrote':
        this.#layerNs = values[2];
        objects.at(values[0]).wrote(values[1], bytes);
        return;
      case 'sync':
        if (values[0] < 0) syncDisk(this.system, values[1]);
        else objects.at(values[0]).sync(values[1], { start: values[2], end: values[3] });
        return;
      case 'consumed':
      case 'closed':
        objects.at(values[0])[kind](values[1]);
        return;
      case 'released':
        objects.release(values[0], values[1]);
        return;
      case 'spun':
        this.#options.stalls.hasSpun = true;
        return;
      case 'traps':
        this.#options.stalls.record(this.system, bytes);
        return;
      case 'restless':
        this.#options.stalls.sites.noteRestless(this.system, values[0]);
        return;
      case 'gap':
        this.system.gap(`${callName(values[1])} ${textOf(note)}`, callName(values[1]));
        return;
      default: {
        const { program, names } = processes.all.get(values[2]) ?? {};
        const thread = values[3] === values[2] ? '' : `the thread ${names?.get(values[3]) ?? values[3]} of `;
        throw new LayerStuck(textOf(note), program && thread + program.name);
      }
    }
  }
}
