/**
 * The disks of services on this machine, whose faults work for every program. Each is a FUSE file system in the memory
 * of its own process, mounted at the directory of a node. This file starts the processes and sends them the faults.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, constants, existsSync, mkdirSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import type { LostWrites } from '../../../../nemesis/faults.ts';
import type { NodeId } from '../../../../targets/runtime.ts';
import type { FileSystem } from '../../../../targets/target.ts';
import type { PartFailure } from '../../../core/own-parts.ts';
import type { CrashKind } from '../../disk-faults.ts';
import type { DeployRequest } from '../../environment.ts';
import { fuseObstacle, thisPlatform, userNamespaceFailure } from '../../platform.ts';
import { compiledFile } from '../../real/closure.ts';
import type { DiskEvent, DiskWait } from '../../real/disk-events.ts';
import type { MachineDisk } from '../../real/machine.ts';
import { DEVICE, MOUNT } from '../../real/mounts.ts';
import { tryCommand } from '../netns.ts';
import { WITH_FFI, withFilter } from './sync-launch.ts';

/** A disk counts as failed from its last answered ping, because it may have caused any later crash of a node. */
const PING_MS = 50;
/** Counted and not timed, so that a machine that was suspended does not lose its disks. */
const MAX_MISSED_PINGS = 600;

export type DiskCommand =
  | { readonly do: 'ping' | 'sync-all' | 'power-off' | 'forget-errors' | 'excuses-end' | 'flush-logs' }
  | { readonly do: 'watch'; readonly waits: readonly DiskWait[] }
  | { readonly do: 'release'; readonly onlyCall: boolean }
  | { readonly do: 'hang'; readonly isHung: boolean }
  | { readonly do: 'yield'; readonly begins: boolean }
  | { readonly do: 'crash'; readonly kind: CrashKind }
  | { readonly do: 'slow-sync'; readonly delayMs: number }
  | { readonly do: 'fail-sync'; readonly probability: number }
  | { readonly do: 'lose-fsync'; readonly probability: number }
  | { readonly do: 'fill'; readonly isFull: boolean };

/** Messages between the runner and the process of a disk. */
export type ToDisk = { readonly id: number; readonly command: DiskCommand };
export type FromDisk =
  | { readonly isMounted: true }
  | { readonly event: DiskEvent }
  | { readonly logLine: string }
  /** Why the disk cannot be mounted, or why its process ends. */
  | { readonly problem: string }
  | { readonly id: number; readonly value: number | LostWrites };

export interface DiskSetup {
  readonly seed: number;
  /** The entries of `logs`, and the path at which the processes of the node see the disk. */
  readonly logs: readonly string[];
  readonly seenAt: string;
  readonly fileSystem?: FileSystem | undefined;
}

export type DiskChoice =
  | { readonly ok: true; readonly disks: ReadonlyMap<NodeId, NodeDisk> }
  | { readonly ok: false; readonly reason: string };

/**
 * Mounts a disk at the directory of each node, and creates the directories, if the run needs disk faults of a service.
 * Containers see it at `inContainer`.
 */
export async function chooseDisks(
  { program, nodes, neededFaults, random, isBuiltIn, onPartFailure }: DeployRequest,
  directory: (node: NodeId) => string,
  inContainer?: (node: NodeId) => string,
): Promise<DiskChoice> {
  if (program.kind === 'program') return { ok: false, reason: 'programs simulate their disks themselves' };
  if (neededFaults?.has('disk') !== true) return { ok: false, reason: 'the run was started without them' };
  const obstacle = deviceObstacle();
  if (obstacle !== undefined) return { ok: false, reason: obstacle };
  if (process.getuid?.() !== 0) {
    const reason =
      'an ordinary user can mount disks only in namespaces: use --fabric rootless, or run the harness as root';
    return { ok: false, reason };
  }
  const disks = new Map(
    nodes.map((node) => {
      mkdirSync(directory(node));
      const seed = random.fork(`disk/${node}`).int(2 ** 31);
      const setup = {
        seed,
        logs: program.logs ?? [],
        seenAt: (inContainer ?? directory)(node),
        fileSystem: program.fileSystem,
      };
      return [
        node,
        new NodeDisk(directory(node), setup, (failure) => onPartFailure?.({ part: `the disk of ${node}`, ...failure })),
      ];
    }),
  );
  const problems = await Promise.all([...disks.values()].map((disk) => disk.mounted));
  const problem = problems.find((one) => one !== undefined);
  if (problem === undefined) {
    const blindness = inContainer === undefined ? await filterObstacle(disks.values().take(1)) : 'in a container';
    const mayCall = !isBuiltIn && !program.worksWithout?.includes('syncfs');
    for (const disk of disks.values())
      disk.syncs = blindness === undefined ? 'seen' : mayCall ? { blindness } : 'unused';
    return { ok: true, disks };
  }
  for (const disk of disks.values()) await disk.close();
  return { ok: false, reason: `the disk of a node cannot be mounted: ${problem}` };
}

/** Completes "does not see sync and syncfs", unless a command can get the filter for these calls. */
async function filterObstacle([disk]: Iterable<NodeDisk>): Promise<string | undefined> {
  if (disk === undefined) return undefined;
  const tried = await tryCommand(['env', '-u', 'NODE_OPTIONS', ...withFilter(disk.directory, ['/bin/sh', '-c', ':'])]);
  return tried.ok ? undefined : 'without node:ffi, seccomp filters and pidfd_getfd';
}

/** Tries to mount something, in namespaces that disappear at once. Returns the reason if disk faults do not work here. */
export async function findDiskObstacle(): Promise<string | undefined> {
  const obstacle = deviceObstacle();
  if (obstacle !== undefined) return obstacle;
  const namespaces = process.getuid?.() === 0 ? '-m' : '-Urm';
  const script = `exec 3<>${DEVICE}; ${MOUNT.join(' ')} /mnt`;
  const tried = await tryCommand(['unshare', namespaces, 'sh', '-ec', script]);
  return tried.ok
    ? undefined
    : `this machine does not allow FUSE: ${userNamespaceFailure(tried.reason, thisPlatform())}`;
}

function deviceObstacle(): string | undefined {
  const obstacle = fuseObstacle(thisPlatform());
  if (obstacle !== undefined) return obstacle;
  if (!existsSync(DEVICE)) {
    return `${DEVICE} does not exist: load the kernel module with "modprobe fuse", or start the container with --device ${DEVICE}`;
  }
  try {
    accessSync(DEVICE, constants.R_OK | constants.W_OK);
    return undefined;
  } catch {
    return `you may not use ${DEVICE}: run the harness as root, or allow it with "sudo chmod 666 ${DEVICE}"`;
  }
}

export class NodeDisk implements MachineDisk {
  /** Resolves when processes can use the disk, or with the reason why it cannot be mounted. */
  readonly mounted: Promise<string | undefined>;
  /** Where it is mounted. */
  readonly directory: string;
  /** What becomes of the calls `sync` and `syncfs`. They are seen only in commands that have the filter. */
  syncs: 'seen' | 'unused' | { readonly blindness: string } = 'unused';
  readonly #onFailure: (failure: Omit<PartFailure, 'part'>) => void;
  readonly #process: ChildProcess;
  readonly #answers = new Map<number, (value: number | LostWrites) => void>();
  #listener: ((event: DiskEvent) => void) | undefined;
  #logLines = new Map<string, number>();
  #commands = 0;
  #isClosed = false;
  #pings: NodeJS.Timeout | undefined;
  /** When the last answered command was sent. A node may notice the end of the disk before the runner does. */
  #workedMs: number | undefined;

  /** `onFailure` is called if the mounted disk ends or hangs before `close`. */
  constructor(directory: string, setup: DiskSetup, onFailure: (failure: Omit<PartFailure, 'part'>) => void) {
    this.directory = directory;
    this.#onFailure = onFailure;
    const program = compiledFile('harness/environments/local/disk/main.js');
    this.#process = spawn(process.execPath, [WITH_FFI, program, directory, JSON.stringify(setup)], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      // Its own session, because Ctrl-C is meant for the runner.
      detached: true,
    });
    this.mounted = new Promise((resolve) => {
      const fail = (why: string): void => {
        resolve(why);
        if (!this.#isClosed && this.#workedMs !== undefined)
          onFailure({ why, agoMs: performance.now() - this.#workedMs });
        this.#end();
      };
      this.#process.once('error', (error) => fail(error.message));
      this.#process.once('exit', (code, signal) => fail(`its process ended with ${signal ?? `exit code ${code}`}`));
      this.#process.on('message', (message) => {
        const answer = message as FromDisk;
        if ('isMounted' in answer) {
          this.#watchProcess(fail);
          resolve(undefined);
        } else if ('problem' in answer) fail(answer.problem);
        else if ('event' in answer) this.#listener?.(answer.event);
        else if ('logLine' in answer) this.#logLines.set(answer.logLine, (this.#logLines.get(answer.logLine) ?? 0) + 1);
        else this.#receive(answer);
      });
    });
  }

  #watchProcess(fail: (why: string) => void): void {
    this.#workedMs = performance.now();
    let missed = 0;
    const ping = async (): Promise<void> => {
      if (++missed > MAX_MISSED_PINGS) fail(`its process did not answer for ${(MAX_MISSED_PINGS * PING_MS) / 1000} s`);
      if (missed > 1) return;
      await this.#send({ do: 'ping' });
      missed = 0;
    };
    this.#pings = setInterval(() => void ping(), PING_MS).unref();
  }

  async powerOff(): Promise<void> {
    await this.#send({ do: 'power-off' });
  }

  async crash(kind: CrashKind): Promise<LostWrites> {
    const lost = await this.#send({ do: 'crash', kind });
    if (typeof lost === 'number') return { writes: 0, bytes: 0 };
    if (typeof this.syncs === 'object' && lost.writes + lost.bytes > 0) {
      this.#onFailure({
        why: `a power failure took writes from a disk that does not see sync and syncfs ${this.syncs.blindness}`,
        gap: 'passed',
        remedy: 'put worksWithout: [syncfs] into the target if its programs rely on neither call, or use another --env',
      });
      // The first loss excuses all later failures.
      this.syncs = 'unused';
    }
    return lost;
  }

  loseFsync(probability: number): Promise<number> {
    return this.#count({ do: 'lose-fsync', probability });
  }

  slowSync(delayMs: number): Promise<number> {
    return this.#count({ do: 'slow-sync', delayMs });
  }

  hang(isHung: boolean): Promise<number> {
    return this.#count({ do: 'hang', isHung });
  }

  async yieldTo<T>(signalled: Promise<T>): Promise<T> {
    // A power failure signals, and then turns the disk off in the same turn. No sync may end before that.
    const yielded = setImmediate().then(() => this.#send({ do: 'yield', begins: true }));
    await Promise.allSettled([signalled, yielded]);
    await this.#send({ do: 'yield', begins: false });
    return signalled;
  }

  watch(waits: readonly DiskWait[], listener: (event: DiskEvent) => void): void {
    this.#listener = listener;
    void this.#send({ do: 'watch', waits });
  }

  release(onlyCall = false): void {
    void this.#send({ do: 'release', onlyCall });
  }

  failSync(probability: number): Promise<number> {
    return this.#count({ do: 'fail-sync', probability });
  }

  full(isFull: boolean): Promise<number> {
    return this.#count({ do: 'fill', isFull });
  }

  async excusesEnd(): Promise<boolean> {
    return (await this.#count({ do: 'excuses-end' })) > 0;
  }

  async forgetErrors(): Promise<void> {
    await this.#send({ do: 'forget-errors' });
  }

  async syncAll(): Promise<void> {
    await this.#send({ do: 'sync-all' });
  }

  async takeLogLines(): Promise<Map<string, number>> {
    await this.#send({ do: 'flush-logs' });
    const lines = this.#logLines;
    this.#logLines = new Map();
    return lines;
  }

  /** From now on the kernel refuses all requests. The disk has to be unmounted afterwards. */
  async close(): Promise<void> {
    // A failure just before the end of the run must still be reported.
    await this.#send({ do: 'ping' });
    this.#end();
  }

  #end(): void {
    clearInterval(this.#pings);
    for (const answer of this.#answers.values()) answer(0);
    this.#isClosed = true;
    this.#process.kill('SIGKILL');
  }

  async #count(command: DiskCommand): Promise<number> {
    return Number(await this.#send(command));
  }

  /** Resolves with 0 if the process has ended. This was reported already. */
  #send(command: DiskCommand): Promise<number | LostWrites> {
    if (this.#isClosed) return Promise.resolve(0);
    const [id, sentMs] = [++this.#commands, performance.now()];
    return new Promise((resolve) => {
      this.#answers.set(id, (value) => {
        this.#workedMs = sentMs;
        resolve(value);
      });
      this.#process.send({ id, command } satisfies ToDisk, () => undefined);
    });
  }

  #receive({ id, value }: { readonly id: number; readonly value: number | LostWrites }): void {
    this.#answers.get(id)?.(value);
    this.#answers.delete(id);
  }
}
