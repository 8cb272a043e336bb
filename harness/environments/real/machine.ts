/**
 * The runner's view of the machine of one node: its processes, whether it is paused, its last status and its clock.
 * `ProgramMachine` and `ServiceMachine` extend it.
 */

import { join } from 'node:path';
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import type { ClockError } from '../../../histories/states.ts';
import type { ClockFaults, DiskState, FileDamage, LostWrites } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { MissingHost } from '../../core/errors.ts';
import type { CrashKind } from '../disk-faults.ts';
import type { DeployRequest, RunClock } from '../environment.ts';
import { type AwaitedNode, settleAfterDamage } from '../launch/readiness.ts';
import type { Child } from './child.ts';
import { type ClockControl, type ClockMethod, driftTogether } from './clock-control.ts';
import type { WatchedDisk } from './disk-events.ts';
import { NewProgramWatch } from './new-programs.ts';
import { allPids, parentOf } from './process-tree.ts';
import type { ProcessControl } from './reach.ts';

export interface Crash {
  readonly node: NodeId;
  readonly timeNs: number;
  readonly error: string;
}

/** The disk of a machine, below the files of its processes. Numbers are counted as in `DiskFaults`. */
export interface MachineDisk extends WatchedDisk {
  /** Makes all syncs fail until `crash`, also those that have begun. */
  powerOff(): Promise<void>;
  /** Takes away un-synced writes. No process may run. */
  crash(kind: CrashKind): Promise<LostWrites>;
  loseFsync(probability: number): Promise<number>;
  slowSync(delayMs: number): Promise<number>;
  hang(isHung: boolean): Promise<number>;
  /** Holds no call until these processes have stopped or ended, which the kernel does not allow during a call. */
  yieldTo<T>(signalled: Promise<T>): Promise<T>;
  failSync(probability: number): Promise<number>;
  full(isFull: boolean): Promise<number>;
  /** See `DiskErrors`. */
  excusesEnd(): Promise<boolean>;
  forgetErrors(): Promise<void>;
  /** Makes everything durable that was written before. */
  syncAll(): Promise<void>;
  /** How often each line was written to a log file since the last call. No process may run. */
  takeLogLines(): Promise<Map<string, number>>;
}

export interface MachineOptions {
  readonly id: NodeId;
  readonly runClock: RunClock;
  /** Undefined if clocks cannot be set. */
  readonly clock: MachineClock | undefined;
  /** Receives a line of the node's log. */
  log(line: string): void;
  /** Called when a process of the node ends unexpectedly. */
  onCrash(crash: Crash): void;
  /** Controls all processes of the node. */
  readonly processControl: ProcessControl;
  /** The disk of a service, if its faults are possible. Programs simulate their own. */
  readonly disk?: MachineDisk | undefined;
  /** Called with one sentence if a fault did not have its effect on the node. */
  reportIneffective(why: string): void;
  /** Damages one of the files that the node has written. Undefined if its files cannot be damaged. */
  readonly damageFile?: ((damage: FileDamage, seed: number, files?: string) => Promise<string | undefined>) | undefined;
  /** Runs a command next to the processes of the node. Resolves with its output. */
  run(command: readonly string[]): Promise<string>;
}

export abstract class Machine {
  readonly id: NodeId;
  readonly #options: MachineOptions;
  #isPaused = false;
  #isStarting = false;
  #heldBack = 0;
  /** Whether its files were damaged, so that it is right to end. */
  #isDamaged = false;
  /** Whether it has ended for this reason since its last start. */
  #hasEnded = false;
  /** Starts run one after the other, so that a start cannot overtake an earlier one. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(options: MachineOptions) {
    this.id = options.id;
    this.#options = options;
  }

  get clock(): MachineClock | undefined {
    return this.#options.clock;
  }

  get disk(): MachineDisk | undefined {
    return this.#options.disk;
  }

  /** Whether it is a service that runs once, and has done so without a failure. */
  get hasFinished(): boolean {
    return false;
  }

  abstract get isUp(): boolean;
  abstract get status(): NodeStatus | undefined;
  /** The processes that exist now. */
  protected abstract get children(): readonly Child[];
  /** Whether the node serves clients. */
  protected abstract isReady(): Promise<boolean>;
  /** Starts the processes. Resolves when they run, or have ended. */
  protected abstract launch(): Promise<void>;

  /** Called before the clock is set, so that it is set in all processes. A program has only one. */
  findClocks(): void {}

  /** Copies the log files of the stopped node to the stored run. Never rejects. */
  async storeLogs(): Promise<void> {}

  /** Makes the monotonic clock run fast or slow. */
  abstract drift(ppm: number): Promise<void>;

  /** Called at the beginning of a power failure, when the processes have been told to stop. */
  async powerOffDisk(): Promise<void> {}

  /** Kills the node, and takes away un-synced writes. */
  abstract powerFailure(kind: DiskState): Promise<LostWrites>;
  /** Returns the number of syncs slowed since the last call. */
  abstract slowSync(delayMs: number): Promise<number>;
  /** Returns the number of syncs held since the last call. */
  abstract hang(isHung: boolean): Promise<number>;
  /** Returns the number of syncs that failed since the last call. */
  abstract failSync(probability: number): Promise<number>;
  /** Returns the number of syncs or writes refused since the last call. */
  abstract full(isFull: boolean): Promise<number>;

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Ids of its processes, in the order of their start. */
  get pids(): readonly number[] {
    return this.children.flatMap(({ pid }) => pid ?? []);
  }

  /** Resolves with false if the node is up already. */
  start(): Promise<boolean> {
    return this.enqueue(async () => {
      if (this.isUp) return false;
      this.#isStarting = true;
      this.#hasEnded = false;
      try {
        await this.launch();
      } finally {
        this.#isStarting = false;
      }
      return true;
    });
  }

  /** Resolves with true when all processes are gone, and with false if the node was down or a process survived. */
  async kill(): Promise<boolean> {
    if (!this.isUp) return false;
    const left = await this.killProcesses();
    if (left !== undefined) this.reportIneffective(`The kill of ${this.id} did not take effect: ${left}.`);
    await drainAnswers();
    return left === undefined;
  }

  /** See `ProcessFaults`. A program has no handler for signals. */
  async terminate(_limitMs: number): Promise<'ended' | 'killed' | undefined> {
    return (await this.kill()) ? 'ended' : undefined;
  }

  /** Stops all processes just before a kill. It is no pause: nothing is counted, and the kill checks its own effect. */
  async freeze(): Promise<void> {
    if (!this.isUp || this.#isPaused || this.#isStarting) return;
    this.processControl.stopNow?.();
    await this.signal('pause');
  }

  /** Damages a file of the node, which was killed. Resolves with a description of the change. */
  async corrupt(damage: FileDamage, seed: number, files?: string): Promise<string | undefined> {
    const { damageFile } = this.#options;
    if (damageFile === undefined) throw new Error(`the files of ${this.id} cannot be damaged`);
    const what = await this.enqueue(async () => (this.isUp ? undefined : damageFile(damage, seed, files)));
    this.#isDamaged ||= what !== undefined;
    return what;
  }

  /** Waits until the node is ready, if its files were damaged. Resolves with true if it has ended by itself. */
  async endsAfterDamage(): Promise<boolean> {
    if (this.#isDamaged) await settleAfterDamage(this.awaited, () => this.#hasEnded);
    return this.#hasEnded;
  }

  protected get awaited(): AwaitedNode {
    return {
      nowMs: () => performance.now(),
      sleep: (ms) => sleep(ms, undefined, { ref: false }),
      isReady: () => this.isReady(),
    };
  }

  /** Kills the node at the end of the run. */
  async shutDown(): Promise<void> {
    const left = await this.end();
    if (left !== undefined) this.log(`after the end of the run, ${left}`);
  }

  /** Kills the node, even if it is starting. Resolves with a description of the processes that are left. */
  protected async end(): Promise<string | undefined> {
    await this.kill();
    // A start may still be running.
    await this.#last;
    await this.kill();
    // A node that is down may have left processes behind.
    return this.signal('kill');
  }

  run(command: readonly string[]): Promise<string> {
    return this.#options.run(command);
  }

  /** Kills all processes without waiting, for when the runner exits. */
  killNow(): void {
    this.processControl.killNow();
  }

  /** Resolves with true when all processes are stopped. A node that is starting cannot be paused. */
  async pause(): Promise<boolean> {
    if (this.#isPaused || this.#isStarting || !this.isUp) return false;
    // Set before the await, because a concurrent kill resets it.
    this.#isPaused = true;
    const left = await this.signal('pause');
    if (left !== undefined && this.#isPaused) {
      this.reportIneffective(`The pause of ${this.id} did not take effect: ${left}.`);
      await this.resume();
    }
    await drainAnswers();
    return this.#isPaused;
  }

  /**
   * Returns the number of connections with unread data since the pause began, even if the processes were killed
   * meanwhile.
   */
  async resume(): Promise<number> {
    await this.#countHeldBack();
    const heldBack = this.#heldBack;
    this.#heldBack = 0;
    if (this.#isPaused) await this.processControl.resume();
    this.#isPaused = false;
    return heldBack;
  }

  /** Kills all processes and waits until they are gone. Resolves with a description of those that are not. */
  protected async killProcesses(): Promise<string | undefined> {
    const { children } = this;
    this.markStopping();
    await this.#countHeldBack();
    this.#isPaused = false;
    this.clock?.detach();
    const left = await this.signal('kill');
    if (left === undefined) await Promise.all(children.map(({ ended }) => ended));
    return left;
  }

  /** Marks the end of all running processes as expected. */
  protected abstract markStopping(): void;

  /** Lets paused processes run for their last command. The next `resume` still reports what has waited. */
  protected async wake(): Promise<void> {
    await this.#countHeldBack();
    this.#isPaused = false;
    await this.processControl.resume();
  }

  /** Also reaches processes that wait for their disk. Resolves with a description of those that it did not reach. */
  protected signal(action: 'pause' | 'kill'): Promise<string | undefined> {
    const signalled = this.processControl[action]();
    return this.disk?.yieldTo(signalled) ?? signalled;
  }

  protected get processControl(): ProcessControl {
    return this.#options.processControl;
  }

  protected reportIneffective(why: string): void {
    this.log(why);
    this.#options.reportIneffective(why);
  }

  protected log(event: string): void {
    this.#options.log(`${(this.#options.runClock.now() / 1e9).toFixed(6)} ${event}`);
  }

  protected logOutput(text: string): void {
    this.#options.log(text);
  }

  protected recordCrash(error: string, { isAfterDiskErrors = false } = {}): void {
    this.#isPaused = false;
    this.clock?.detach();
    this.#hasEnded = this.#isDamaged;
    if (this.#isDamaged) this.log(`after its files were damaged, ${error}`);
    else if (isAfterDiskErrors) this.log(`after errors of its disk, ${error}`);
    else this.#options.onCrash({ node: this.id, timeNs: this.#options.runClock.now(), error });
  }

  async #countHeldBack(): Promise<void> {
    if (this.#isPaused) this.#heldBack += await this.processControl.countUnread();
  }

  /** Runs `work` after the starts that have begun, and before later ones. */
  protected enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(work);
    this.#last = result.catch(() => undefined);
    return result;
  }
}

/**
 * Waits until answers that the node sent before it was stopped have been read from the sockets of the runner and its
 * proxies. So no operation of this node completes after the fault in the history.
 */
async function drainAnswers(): Promise<void> {
  // Each turn of the event loop reads all sockets with data: first the proxy, and then the client behind it.
  for (let turn = 0; turn < 4; turn++) await setImmediate();
}

export function findMachine(machines: ReadonlyMap<NodeId, Machine>, id: NodeId): Machine {
  const machine = machines.get(id);
  if (machine === undefined) throw new MissingHost(id, machines.keys());
  return machine;
}

/** While the wall clock is wrong, a new child gets it within this time. */
const CHILD_POLL_MS = 50;

interface ClockWatchers {
  readonly newPrograms?: NewProgramWatch;
  /** Gets the reason why a wrong clock has not reached one of the processes. */
  onMissed(why: string): void;
}

/**
 * The clocks of one node's machine. They survive restarts: a new process gets the same wrong time. Processes are
 * modified only when there is an offset to apply. The monotonic clock of a program drifts in its runtime, not here.
 */
export class MachineClock {
  readonly #method: ClockMethod;
  readonly #file: string;
  readonly #newPrograms: NewProgramWatch | undefined;
  readonly #onMissed: (why: string) => void;
  readonly #controls = new Map<number, ClockControl>();
  #childPoll: NodeJS.Timeout | undefined;
  /** All processes of this machine at the last look for children. */
  #seen: ReadonlySet<number> = new Set();
  #pids: readonly number[] = [];
  #bumpMs = 0;
  #ppm = 0;
  /** The last change of the rate of the monotonic clock since the node started. */
  #lastRate: { readonly ppm: number; readonly atNs: bigint } | undefined;
  #hasBeenWrong = false;
  #mostAheadMs = 0;
  #strobe: readonly [deltaMs: number, periodMs: number] | undefined;
  /** Offset accumulated by drift until the last change of rate, and the time of that change. */
  #driftedMs = 0;
  #sinceMs = 0;

  constructor(method: ClockMethod, directory: string, { newPrograms, onMissed }: ClockWatchers) {
    this.#method = method;
    this.#newPrograms = newPrograms;
    this.#onMissed = onMissed;
    this.#file = join(directory, 'clock');
  }

  /** Environment variables with which processes must be started. */
  environment(): { readonly [name: string]: string } {
    return this.#method.environment(this.#file);
  }

  /** Applies the wall clock to the processes of a start. Their monotonic clock is true until its rate changes. */
  attach(pids: readonly number[]): void {
    this.detach();
    this.#applyWallClock(pids);
  }

  /** Applies both clocks to all processes of a running node. A fork may have missed the last change of the rate. */
  include(pids: readonly number[]): void {
    this.#newPrograms?.found(pids);
    if (pids.every((pid) => this.#pids.includes(pid))) return;
    this.#applyWallClock(pids);
    if (this.#lastRate === undefined) return;
    for (const control of this.#openControls()) control.driftMonotonic(this.#lastRate.ppm, this.#lastRate.atNs);
  }

  /** Called when a process has closed its output, because it is usually a zombie then, which tells what it did last. */
  outputEnded(): void {
    this.#newPrograms?.found([]);
  }

  /** Called when the node has ended without being asked to. */
  nodeEnded(): void {
    this.#newPrograms?.ended();
  }

  #applyWallClock(pids: readonly number[]): void {
    this.#pids = pids;
    this.#releaseAllExcept(new Set(pids));
    if (this.error() !== undefined) this.#openControls();
  }

  detach(): void {
    this.#newPrograms?.found([]);
    this.#newPrograms?.stop();
    this.#endChildPoll();
    this.#releaseAllExcept(new Set());
    this.#lastRate = undefined;
  }

  /** The id of a process that has ended may go to a stranger, so it is forgotten. */
  #releaseAllExcept(kept: ReadonlySet<number>): void {
    this.#pids = this.#pids.filter((pid) => kept.has(pid));
    for (const [pid, control] of this.#controls) {
      if (kept.has(pid)) continue;
      control.close();
      this.#controls.delete(pid);
    }
  }

  /** Difference from true time; undefined if the clock is right. */
  error(): ClockError | undefined {
    const [strobeMs = 0] = this.#strobe ?? [];
    if (this.#bumpMs === 0 && this.#ppm === 0 && strobeMs === 0 && this.#driftedMs === 0) return undefined;
    return { offsetMs: Math.round(this.#bumpMs + this.#driftedMs), ppm: this.#ppm, strobeMs };
  }

  bump(deltaMs: number): void {
    this.#keepDrift(this.#ppm);
    this.#bumpMs += deltaMs;
    this.#change((control) => control.bump(deltaMs));
  }

  drift(ppm: number): void {
    this.#keepDrift(ppm);
    this.#change((control) => control.drift(ppm));
  }

  driftMonotonic(ppm: number): void {
    if (ppm === 0 && (this.#lastRate?.ppm ?? 0) === 0) return;
    const atNs = driftTogether(this.#openControls(), ppm);
    this.#lastRate = { ppm, atNs };
    this.#newPrograms?.drifted(this.#pids, ppm, atNs);
  }

  /** Whether the wall clock has been wrong during the run, and how far it has been ahead. */
  get disturbed(): { readonly wall: boolean; readonly aheadMs: number } {
    return { wall: this.#hasBeenWrong, aheadMs: this.#mostAheadMs };
  }

  strobe(deltaMs: number, periodMs: number): void {
    this.#strobe = [deltaMs, periodMs];
    this.#change((control) => control.strobe(deltaMs, periodMs));
  }

  reset(): void {
    this.#keepDrift(0);
    [this.#bumpMs, this.#ppm, this.#strobe, this.#driftedMs] = [0, 0, undefined, 0];
    // Processes without a control have true time.
    for (const control of this.#controls.values()) control.reset();
    // A fork of the last moment has a copy of the wrong clock.
    if (this.#childPoll !== undefined) this.#reachChildren();
    this.#endChildPoll();
  }

  #keepDrift(next: number): void {
    const nowMs = performance.now();
    this.#driftedMs += ((nowMs - this.#sinceMs) * this.#ppm) / 1e6;
    this.#sinceMs = nowMs;
    this.#ppm = next;
    this.#noteLead();
  }

  #noteLead(): void {
    const [strobeMs = 0] = this.#strobe ?? [];
    this.#mostAheadMs = Math.max(this.#mostAheadMs, this.#bumpMs + this.#driftedMs + Math.max(0, strobeMs));
  }

  /** A control that is opened afterwards begins with the changed clock. */
  #change(act: (control: ClockControl) => void): void {
    for (const control of this.#controls.values()) act(control);
    this.#openControls();
  }

  #openControls(): readonly ClockControl[] {
    this.#hasBeenWrong = true;
    this.#keepDrift(this.#ppm);
    for (const pid of this.#pids) this.#reach(pid);
    if (this.#method.isPerProcess && this.#controls.size > 0 && this.error() !== undefined)
      this.#childPoll ??= setInterval(() => this.#reachChildren(), CHILD_POLL_MS).unref();
    return [...this.#controls.values()];
  }

  /** A fault hits all processes of its node, so each one that keeps the true time is reported. */
  #reach(pid: number): void {
    if (this.#controls.has(pid)) return;
    const [other] = this.#controls.values();
    try {
      this.#controls.set(pid, other?.copyFor(pid) ?? this.#firstControl(pid));
    } catch (error) {
      this.#missed(error);
    }
  }

  #firstControl(pid: number): ClockControl {
    const control = this.#method.control(pid, this.#file, (error) => this.#missed(error));
    control.bump(this.#bumpMs + this.#driftedMs);
    if (this.#ppm !== 0) control.drift(this.#ppm);
    if (this.#strobe !== undefined) control.strobe(...this.#strobe);
    return control;
  }

  #missed(error: unknown): void {
    if (this.error() !== undefined) this.#onMissed(error instanceof Error ? error.message : String(error));
  }

  /** It leaves the monotonic clock alone, which would jump in a new program. See new-programs.ts. */
  #reachChildren(): void {
    const present = allPids();
    for (const pid of present) if (!this.#seen.has(pid) && this.#controls.has(parentOf(pid) ?? 0)) this.#reach(pid);
    this.#seen = present;
    this.#releaseAllExcept(present);
  }

  #endChildPoll(): void {
    clearInterval(this.#childPoll);
    this.#childPoll = undefined;
    this.#seen = new Set();
  }
}

/** For a node whose processes are on this machine. */
export const nodeClock = (
  method: ClockMethod,
  directory: string,
  id: NodeId,
  { request, ineffectiveFaults }: { readonly request: DeployRequest; readonly ineffectiveFaults: string[] },
): MachineClock =>
  new MachineClock(method, directory, {
    newPrograms: new NewProgramWatch(id, request.onPartFailure),
    onMissed: (why) => ineffectiveFaults.push(`A clock fault of ${id} did not take effect: ${why}.`),
  });

type ChangeableClock = Pick<MachineClock, 'bump' | 'drift' | 'strobe' | 'reset'>;

/** A client has a clock in the runner, a node has a machine, and a client program has both. */
export function clockFaults(
  machineOf: (id: NodeId) => Machine | undefined,
  clients: ReadonlyMap<NodeId, { readonly clock: ChangeableClock }>,
): ClockFaults {
  const change = (id: NodeId, act: (clock: ChangeableClock) => void): void => {
    const machine = machineOf(id);
    machine?.findClocks();
    const clocks = [clients.get(id)?.clock ?? [], machine?.clock ?? []].flat();
    if (clocks.length === 0) throw new Error(`the clock of ${id} cannot be set`);
    for (const clock of clocks) act(clock);
  };
  return {
    bump: async (id, deltaMs) => change(id, (clock) => clock.bump(deltaMs)),
    async drift(id, ppm) {
      change(id, (clock) => clock.drift(ppm));
      await machineOf(id)?.drift(ppm);
    },
    strobe: async (id, deltaMs, periodMs) => change(id, (clock) => clock.strobe(deltaMs, periodMs)),
    async reset(id) {
      change(id, (clock) => clock.reset());
      await machineOf(id)?.drift(0);
    },
  };
}
