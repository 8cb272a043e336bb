/** The real processes of one node of a service, and its disk. services.ts creates the machines and starts the cluster. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Restart } from '../../../histories/faults.ts';
import type { DiskState, LostWrites } from '../../../nemesis/faults.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus, ServiceProcess } from '../../../targets/target.ts';
import { AS_REQUESTED } from '../../core/wording.ts';
import type { DeployRequest } from '../environment.ts';
import { processesAt } from '../launch/founding.ts';
import { Member, type MemberControl } from '../launch/member.ts';
import { PrepareFailure, type StartControl, type Supervisor } from '../launch/supervisor.ts';
import type { Child, ChildSetup, StartedChild } from './child.ts';
import type { LogCopies } from './log-copies.ts';
import { Machine, type MachineDisk, type MachineOptions } from './machine.ts';
import { isOfCommand } from './process-tree.ts';

/** What runs on a node from the time when it has no data until its data is deleted. */
export interface Installation {
  readonly processes: readonly ServiceProcess[];
  /** The processes of the other version, if there is one. */
  readonly upgraded?: readonly ServiceProcess[] | undefined;
  /** Runs once before the first start, and must succeed. */
  readonly prepare?: ServiceProcess | undefined;
}

export type StartRules = Pick<Supervisor, 'mayStart' | 'mayBeDaemon' | 'hasFinished' | 'read' | 'ended'>;

interface ServiceOptions extends MachineOptions {
  readonly supervisor: StartRules;
  readonly logCopies: LogCopies | undefined;
  readonly onRestart: DeployRequest['onRestart'];
  /** Whether the node belongs to the new cluster. Otherwise it does not run until it joins. */
  readonly isFounder: boolean;
  readonly installation: Installation;
  /** Returns what runs on the node after it has joined a cluster with these members. */
  joining(members: readonly NodeId[]): Installation;
  /** Whether the node is ready, by itself. */
  isReady(): Promise<boolean>;
  /** See `ClusterNetwork`. */
  setPower(isOn: boolean): unknown;
  /** Prepares the node, which is down, for other processes. */
  renew(data: 'kept' | 'deleted'): Promise<void>;
  /** Starts a process. Its files are written before its first start. */
  startService(process: ServiceProcess, childSetup: ChildSetup): StartedChild;
}

const END_POLL_MS = 20;
/** A node that restarts during a drift keeps a true monotonic clock this long, so that its start script can finish. */
const DRIFT_DELAY_MS = 1000;
const DAEMON_POLL_MS = 50;
/** Time limit from the end of the first process until its daemon listens. */
const DAEMON_TIMEOUT_MS = 15_000;

/** One run of the node, from its start to its end. */
interface Incarnation {
  children: readonly Child[];
  /** Names of the running processes, including daemons. */
  readonly running: Set<string>;
  isStopping: boolean;
  status?: NodeStatus | undefined;
  /** Whether its disk has returned errors. Then it is right to end: etcd and PostgreSQL do so on purpose. */
  hadDiskFaults: boolean;
}

/**
 * A machine that runs the processes of one service node: they are started in order and killed together. A server may
 * daemonize: then its first process ends, and the node counts as up as long as the daemon runs.
 */
export class ServiceMachine extends Machine {
  readonly #options: ServiceOptions;
  #incarnation: Incarnation = { children: [], running: new Set(), isStopping: true, hadDiskFaults: false };
  #version: 'given' | 'other' = 'given';
  #installation: Installation;
  #isPrepared = false;
  /** A node that joins a running cluster never has the first start. */
  #nextStart: 'first' | 'later';
  #isClosed = false;
  #hasPower = true;
  #hasRunSinceCopy = false;
  /** The faults that make the disk return errors now. */
  readonly #diskErrors = new Set<string>();
  /** Settles when the node is down and the files are as its next start will find them. */
  #ending: Promise<unknown> = Promise.resolve();
  readonly #member: Member;

  constructor(options: ServiceOptions) {
    super(options);
    this.#options = options;
    this.#installation = options.installation;
    this.#member = new Member(options.id, options.isFounder);
    this.#nextStart = options.isFounder ? 'first' : 'later';
  }

  /** Whether the node was asked to leave the cluster with an unknown outcome. */
  get isLeaving(): boolean {
    return this.#member.state === 'leaving';
  }

  override async start(): Promise<boolean> {
    const mayStart = this.#member.state !== 'outside' && !this.#isClosed && this.#options.supervisor.mayStart(this.id);
    return mayStart && (await super.start());
  }

  /** See `Membership` in nemesis/faults.ts. */
  leave(request: () => unknown): Promise<boolean> {
    return this.#member.leave(this.#memberControl(), request);
  }

  /** Ends the node, and deletes its data. */
  async erase(nextStart: 'first' | 'later'): Promise<void> {
    await this.end();
    await this.#copyLogs();
    await this.#options.renew('deleted');
    // Otherwise a power failure could bring the data back.
    await this.syncDisk();
    this.#isPrepared = false;
    this.#version = 'given';
    this.#nextStart = nextStart;
  }

  /** See `Membership` in nemesis/faults.ts. */
  join(members: readonly NodeId[]): Promise<boolean> {
    return this.#member.join(this.#memberControl(), members);
  }

  #memberControl(): MemberControl {
    return {
      ...this.awaited,
      condition: () => {
        if (this.#isClosed) return 'closed';
        if (this.isUp) return 'up';
        return this.#incarnation.isStopping ? 'killed' : 'ended';
      },
      erase: () => this.erase('later'),
      install: async (members, attempt) => {
        if (attempt === 'later') {
          await this.#copyLogs();
          await this.#options.renew('kept');
        }
        this.#installation = this.#options.joining(members);
      },
      start: () => this.start(),
    };
  }

  get isUp(): boolean {
    return !this.#incarnation.isStopping && this.#incarnation.running.size > 0;
  }

  override get hasFinished(): boolean {
    return this.#options.supervisor.hasFinished(this.id);
  }

  get status(): NodeStatus | undefined {
    return this.isUp ? this.#incarnation.status : undefined;
  }

  /** A service can start other processes at any time. */
  override findClocks(): void {
    if (this.clock === undefined || !this.isUp) return;
    const children = this.pids;
    const others = this.processControl.pids?.().filter((pid) => !children.includes(pid) && !isOfCommand(pid, children));
    if (others !== undefined) this.clock.include([...children, ...others]);
  }

  async drift(ppm: number): Promise<void> {
    this.#driftMonotonic(ppm);
  }

  #driftMonotonic(ppm: number): void {
    this.clock?.driftMonotonic(ppm);
    // A process that was forked during the change cannot read its clock until it has the new rate, too.
    this.findClocks();
  }

  /** The monotonic clock drifts a little later, because a start script runs programs at once. See new-programs.ts. */
  #attachClock(incarnation: Incarnation): void {
    this.clock?.attach(this.pids);
    const ppm = (): number => this.clock?.error()?.ppm ?? 0;
    if (ppm() === 0) return;
    const resumeDrift = (): void => {
      if (incarnation !== this.#incarnation || !this.isUp || ppm() === 0) return;
      try {
        this.findClocks();
        this.#driftMonotonic(ppm());
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        this.reportIneffective(`The drift of ${this.id} did not take effect after its start: ${why}.`);
      }
    };
    setTimeout(resumeDrift, DRIFT_DELAY_MS).unref();
  }

  /** The node counts as down from the signal on, and a start waits for its end. */
  override terminate(limitMs: number): Promise<'ended' | 'killed' | undefined> {
    return this.enqueue(async () => {
      if (!this.isUp) return undefined;
      this.markStopping();
      await this.processControl.terminate();
      const deadline = performance.now() + limitMs;
      const runs = (): boolean => this.children.length > 0 || this.processControl.hasOthersThan([]);
      while (runs() && !this.#isClosed && performance.now() < deadline) await sleep(END_POLL_MS);
      const how = runs() ? 'killed' : 'ended';
      const left = await this.killProcesses();
      if (left === undefined) return how;
      this.reportIneffective(`The stop of ${this.id} did not take effect: ${left}.`);
      return undefined;
    });
  }

  override async powerOffDisk(): Promise<void> {
    // A process that was not stopped in time may see the errors.
    this.#setDiskErrors('power', true);
    await this.#disk.powerOff();
  }

  /**
   * The page cache of a node is lost even if no process runs. The kernel closes the connections of a killed process, but a
   * machine without power sends nothing. So the node is off the network until its next start.
   */
  powerFailure(kind: DiskState): Promise<LostWrites> {
    return this.enqueue(async () => {
      await this.#setPower(false);
      await this.#ending;
      // The files must not change below a process that is still there.
      const isDown = this.isUp ? await this.kill() : (await this.processControl.kill()) === undefined;
      if (!isDown) return { writes: 0, bytes: 0 };
      await this.#copyLogs();
      const lost = await this.#disk.crash(kind);
      this.#setDiskErrors('power', false);
      return lost;
    });
  }

  async #setPower(isOn: boolean): Promise<void> {
    if (this.#hasPower === isOn) return;
    this.#hasPower = isOn;
    await this.#options.setPower(isOn);
  }

  async loseFsync(probability: number): Promise<number> {
    this.#setDiskErrors('lost-fsync', probability > 0);
    return this.#disk.loseFsync(probability);
  }

  async slowSync(delayMs: number): Promise<number> {
    return this.#disk.slowSync(delayMs);
  }

  async hang(isHung: boolean): Promise<number> {
    return this.#disk.hang(isHung);
  }

  async failSync(probability: number): Promise<number> {
    this.#setDiskErrors('fail-sync', probability > 0);
    return this.#disk.failSync(probability);
  }

  async full(isFull: boolean): Promise<number> {
    this.#setDiskErrors('full', isFull);
    return this.#disk.full(isFull);
  }

  /** Makes everything durable that the node has written, if its disk can lose writes. */
  async syncDisk(): Promise<void> {
    await this.#options.disk?.syncAll();
  }

  #setDiskErrors(fault: string, isActive: boolean): void {
    if (isActive) this.#diskErrors.add(fault);
    else this.#diskErrors.delete(fault);
    this.#incarnation.hadDiskFaults ||= isActive;
  }

  /** Ends the other processes of the node. It starts again when the disk works, by itself or with the end of the fault. */
  async #endAfterDiskErrors(): Promise<void> {
    const killed = this.kill();
    this.#ending = killed.catch(() => undefined);
    await killed;
    if (this.#diskErrors.size === 0) await this.#restart('disk-errors');
  }

  /** Ends the other processes of the node, and starts it again after a delay, unless a fault has done so before. */
  async #endAsExpected(incarnation: Incarnation, restartMs: number | 'finished'): Promise<void> {
    const killed = this.killProcesses();
    this.#ending = killed.catch(() => undefined);
    await killed;
    if (restartMs === 'finished') return;
    this.log(`starts again in ${restartMs} ms, as its restart rule says`);
    await sleep(restartMs, undefined, { ref: false });
    if (this.#incarnation === incarnation) await this.#restart('restart-rule');
  }

  async #restart(cause: Restart['cause']): Promise<void> {
    if (await this.start()) this.#options.onRestart?.({ node: this.id, cause });
  }

  get #disk(): MachineDisk {
    const { disk } = this.#options;
    if (disk === undefined) throw new Error(`the disk of ${this.id} has no faults`);
    return disk;
  }

  /** Kills the node and starts it with this version. Later restarts keep the version. */
  async install(version: 'given' | 'other'): Promise<boolean> {
    if (this.#version === version || !this.#member.hasJoined) return false;
    await this.kill();
    this.#version = version;
    await this.start();
    return true;
  }

  /** For the polling of its status. Undefined while the node is down. */
  get running(): ReturnType<StartControl['running']> {
    const incarnation = this.#incarnation;
    const setStatus = (status: NodeStatus | undefined): void => {
      incarnation.status = status;
    };
    return this.isUp ? { isPaused: () => this.isPaused, setStatus } : undefined;
  }

  get isRunningMember(): boolean {
    return this.isUp && this.#member.state === 'inside';
  }

  /** Since its last start. */
  get printedError(): string | undefined {
    return this.#incarnation.children.flatMap(({ tail }) => tail.error ?? [])[0];
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  override async shutDown(): Promise<void> {
    this.#isClosed = true;
    await super.shutDown();
  }

  protected get children(): readonly Child[] {
    return this.#incarnation.children.filter(({ isAlive }) => isAlive);
  }

  protected async launch(): Promise<void> {
    await this.#ending;
    // A daemon may have started after the kill of its node. Other leftovers of a node that ended by itself must be
    // removed, too.
    if (
      this.#incarnation.children.length > 0 &&
      this.#incarnation.isStopping &&
      this.processControl.hasOthersThan([])
    ) {
      this.reportIneffective(
        `The kill of ${this.id} did not take effect: a process of it ran before it was started again.`,
      );
    }
    const left = await this.signal('kill');
    if (left !== undefined) this.log(`before the start, ${left}`);
    await this.#copyLogs();
    await this.disk?.forgetErrors();
    await this.#setPower(true);
    const hadDiskFaults = this.#diskErrors.size > 0;
    const incarnation: Incarnation = { children: [], running: new Set(), isStopping: false, hadDiskFaults };
    this.#incarnation = incarnation;
    this.#hasRunSinceCopy = true;
    this.#options.logCopies?.follow();
    await this.#prepare();
    const { processes, upgraded = processes } = this.#installation;
    const starting = processesAt(this.#nextStart, this.#version === 'given' ? processes : upgraded);
    this.#nextStart = 'later';
    const started = starting.map((process) => this.#start(process, incarnation));
    incarnation.children = started.map(({ child }) => child);
    await Promise.all(started.map(({ ready }) => ready));
    this.#attachClock(incarnation);
    void this.#options.logCopies?.updateWhile(() => this.#incarnation === incarnation && this.isUp);
  }

  clusterStarted(): void {
    this.#options.logCopies?.clusterStarted();
  }

  override async storeLogs(): Promise<void> {
    this.#hasRunSinceCopy = false;
    await this.#options.logCopies?.store();
  }

  /** A second copy after a power failure could find lines of an earlier start, whose truncation was undone. */
  async #copyLogs(): Promise<void> {
    if (!this.#hasRunSinceCopy) return;
    this.#hasRunSinceCopy = false;
    const copied = this.#options.logCopies?.update();
    if (copied !== undefined) await (this.disk?.yieldTo(copied) ?? copied);
  }

  protected isReady(): Promise<boolean> {
    return this.#options.isReady();
  }

  protected markStopping(): void {
    this.#incarnation.isStopping = true;
  }

  async #prepare(): Promise<void> {
    const { prepare } = this.#installation;
    if (prepare === undefined || this.#isPrepared) return;
    this.#isPrepared = true;
    const { environment } = prepare;
    const { child } = this.#options.startService(prepare, {
      environment,
      onLine: (text) => {
        this.logOutput(`prepare: ${text}`);
        this.#options.supervisor.read(this.id, text, 'prepare');
      },
    });
    const how = await child.ended;
    if (how === 'exit code 0') return this.#options.logCopies?.update();
    throw new PrepareFailure(`local.prepare failed on node ${this.id} (${how})`, child.tail.text);
  }

  #start(process: ServiceProcess, incarnation: Incarnation): StartedChild {
    const { name, environment } = process;
    const started = this.#options.startService(process, {
      environment: { ...environment, ...this.clock?.environment() },
      onLine: (text) => {
        this.logOutput(`${name}: ${text}`);
        this.#options.supervisor.read(this.id, text);
      },
      onOutputEnd: () => this.clock?.outputEnded(),
    });
    incarnation.running.add(name);
    void started.child.ended.then((how) => this.#onEnded(name, started.child, { how, incarnation }));
    return started;
  }

  /**
   * Whether the node continues as a daemon beside these processes. The daemon may need some time until it can be found.
   */
  async #hasDaemon(incarnation: Incarnation, others: readonly number[]): Promise<boolean> {
    const deadline = performance.now() + DAEMON_TIMEOUT_MS;
    while (!this.processControl.hasOthersThan(others)) {
      if (!this.processControl.detectsDaemonsByPort || incarnation.isStopping || performance.now() > deadline)
        return false;
      await sleep(DAEMON_POLL_MS, undefined, { ref: false });
    }
    return true;
  }

  async #onEnded(
    name: string,
    { tail }: Child,
    { how, incarnation }: { how: string; incarnation: Incarnation },
  ): Promise<void> {
    if (incarnation.isStopping) {
      this.log(`${name} ended: ${how}${AS_REQUESTED}`);
      return;
    }
    const others = incarnation.children.flatMap(({ isAlive, pid }) => (isAlive && pid !== undefined ? [pid] : []));
    const { supervisor, runClock } = this.#options;
    const isDaemon =
      how === 'exit code 0' && supervisor.mayBeDaemon(this.id) && (await this.#hasDaemon(incarnation, others));
    if (incarnation.isStopping) return;
    this.log(`${name} ended: ${how}${isDaemon ? ', and continues as a daemon' : ''}`);
    while (isDaemon && !incarnation.isStopping && this.processControl.hasOthersThan(others))
      await sleep(DAEMON_POLL_MS, undefined, { ref: false });
    if (incarnation.isStopping) return;
    incarnation.running.delete(name);
    if (this.#member.mayEnd) return;
    if (incarnation.hadDiskFaults && (this.#diskErrors.has('power') || (await this.#disk.excusesEnd()))) {
      // A fault may have killed or started the node while the disk answered.
      return incarnation === this.#incarnation && !incarnation.isStopping ? this.#endAfterDiskErrors() : undefined;
    }
    this.clock?.nodeEnded();
    const what = isDaemon ? 'as a daemon' : how;
    const isFailure = isDaemon || how !== 'exit code 0';
    const headline = `${name} ended unexpectedly (${what})`;
    const error = `${headline}: ${tail.text}`;
    const next = supervisor.ended(this.id, { isFailure, how: what, headline, error, nowMs: runClock.now() / 1e6 });
    if (next !== 'crashed') return this.#endAsExpected(incarnation, next);
    this.recordCrash(error);
  }
}
