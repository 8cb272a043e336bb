/**
 * Writes a run to its folder in the store while it runs: plan, history, node logs, node states and messages. Without a
 * store it writes nothing. The history is also in memory, so a full disk costs the stored record and never the verdict:
 * the first failure is reported, and the run continues.
 */

import { join } from 'node:path';
import {
  checksumOf,
  FATES,
  type Fate,
  MAX_BODIES_MEGABYTES,
  type MessageLog,
  Writer,
} from '../../../histories/codecs/messages.ts';
import type { Op } from '../../../histories/op.ts';
import { writeConnections } from '../../../histories/runs/connections.ts';
import { mergedLines } from '../../../histories/runs/merged-log.ts';
import { writeNodeEvents } from '../../../histories/runs/node-events.ts';
import { placesOf } from '../../../histories/runs/places.ts';
import { mergedLogFile, testFile } from '../../../histories/runs/run-directory.ts';
import { writeStalls } from '../../../histories/runs/stalls.ts';
import { NodeLog } from '../../../histories/runs/writers.ts';
import { encodeState, FINISHED, type NodeState, type StateChange } from '../../../histories/states.ts';
import {
  type AppendFile,
  createRun,
  type HistoryWriter,
  type RunDirectory,
  removeRun,
} from '../../../histories/store.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import type { Service } from '../../../targets/target.ts';
import { StartFailure } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { hasSecrets, hideSecrets, hideSecretsIn } from '../../core/secrets.ts';
import { tokens } from '../../core/tokens.ts';
import type { MadeWith } from '../../core/versions.ts';
import { AS_REQUESTED } from '../../core/wording.ts';
import { promiseOf } from '../../definitions/promises/promise.ts';
import type { ClusterObserver, CodeAddress, DropReason, RunClock } from '../../environments/environment.ts';
import { withExcerpts } from '../../environments/sim/binaries/stack/excerpts.ts';
import { longestRttMs } from '../../environments/zones.ts';
import { nodeNames, type TestPlan } from '../../plan/plan.ts';
import type { Test } from '../../plan/test.ts';
import type { TestResult } from '../result.ts';
import type { FirstRun, RunOptions } from '../run-options.ts';
import { CallRecorder } from './call-recorder.ts';
import { ConnectionRecorder } from './connection-recorder.ts';
import { HiddenEvents } from './hidden-run.ts';

/** Log lines of each node that the error of a failed start quotes. */
const MAX_QUOTED_LINES = 5;
/** The merged log keeps three such parts. */
const MERGED_PART_BYTES = 8 * 2 ** 20;
const OWN_ROLES = new Set([FINISHED]);
type Warn = (text: string) => void;

export class RunWriter {
  readonly #directory: RunDirectory | undefined;
  readonly #warn: Warn;
  #plan: StoredPlan;
  readonly #history: HistoryWriter | undefined;
  readonly #hidden: HiddenEvents;
  readonly #logs = new Map<string, NodeLog>();
  #merged: NodeLog | undefined;
  #clock: Pick<RunClock, 'now'> | undefined;
  readonly #changes: StateChange[] = [];
  readonly #stalls: (readonly CodeAddress[])[] = [];
  #states: AppendFile | undefined;
  #trace: RunTrace | undefined;
  #hasFailed = false;
  #hasWarned = false;
  #closed = false;
  #isDiscarded = false;
  #clusterHasStarted = false;
  /** The last lines of each node's log, kept until the cluster has started. */
  readonly #lastLines = new Map<string, readonly string[]>();

  /** Creates the run's folder and stores the plan, before anything runs. With `store: null` nothing is written. */
  static create(plan: TestPlan, store: string | null, warn: Warn, madeWith?: MadeWith, test?: Test): RunWriter {
    const stored = { ...plan, madeWith };
    if (store === null) return new RunWriter(undefined, warn, stored);
    const { target, workload, seed } = plan;
    const directory = createRun(store, { target, workload, seed, startedAt: new Date() });
    try {
      const whole = { ...stored, ...(test && fieldsToJudge(test, join(directory.path, 'plan.json'))) };
      directory.writeJson('plan.json', whole as unknown as Json);
      return new RunWriter(directory, warn, whole);
    } catch (error) {
      removeRun(directory.store, directory.path);
      throw error;
    }
  }

  private constructor(directory: RunDirectory | undefined, warn: Warn, plan: StoredPlan) {
    this.#plan = plan;
    this.#directory = directory;
    this.#warn = warn;
    this.#history = directory?.history();
    this.#hidden = new HiddenEvents(nodeNames(plan));
  }

  get path(): string | null {
    return this.#directory?.path ?? null;
  }

  get madeWith(): MadeWith | undefined {
    return this.#plan.madeWith;
  }

  /** Stores the version of a tested server with the plan, so that a killed run has it, too. */
  addServer(name: string, version: string, field: 'servers' | 'machine' | 'variables' = 'servers'): void {
    const { madeWith } = this;
    if (madeWith === undefined) return;
    this.#plan = { ...this.#plan, madeWith: { ...madeWith, [field]: { ...madeWith[field], [name]: version } } };
    this.#tryTo(() => this.#directory?.writeJson('plan.json', this.#plan as unknown as Json));
  }

  addFirstRun(firstRun: FirstRun): void {
    this.#tryTo(() => this.#directory?.writeJson(testFile, { firstRun } as unknown as Json));
  }

  /** Adds the variables that the clients have read during the run. */
  addVariables({ variables = {} }: Pick<MadeWith, 'variables'>): void {
    for (const [name, value] of Object.entries(variables))
      if (this.madeWith?.variables?.[name] !== value) this.addServer(name, value, 'variables');
  }

  /** Stores a version that a node has reported, unless it is known. After an upgrade the name has several. */
  addReportedVersion(name: string, version: string): void {
    const servers = this.madeWith?.servers ?? {};
    if (Object.values(servers).some((known) => known.split(' and ').includes(version))) return;
    this.addServer(name, Object.hasOwn(servers, name) ? `${servers[name]} and ${version}` : version);
  }

  addStall(callers: readonly CodeAddress[]): void {
    this.#stalls.push(callers);
  }

  /** The folder for log files that the nodes write themselves. */
  get logFolder(): string | undefined {
    return this.#directory && join(this.#directory.path, 'nodes');
  }

  /** The stored states of real nodes. */
  get states(): readonly StateChange[] {
    return this.#changes;
  }

  get #isReal(): boolean {
    return !kindOfRun(this.#plan).hasVirtualTime;
  }

  get #allLogs(): readonly NodeLog[] {
    return [...this.#logs.values(), ...(this.#merged ? [this.#merged] : [])];
  }

  /** Log lines get their time from this clock. Earlier ones have the time 0. */
  useClock(clock: Pick<RunClock, 'now'>): void {
    // The clock of a simulation would keep its cluster in memory while the run is judged.
    if (this.#isReal) this.#clock = clock;
  }

  /** Makes this run the latest of the store. Called only now, because a cluster that does not start is not a run. */
  clusterStarted(): void {
    this.#clusterHasStarted = true;
    this.#lastLines.clear();
    this.#tryTo(() => this.#directory?.linkLatest());
  }

  /** Adds to the error of a failed start where the logs are, and how they end. */
  explainStartFailure(failure: StartFailure): StartFailure {
    const [message = '', ...output] = failure.message.split('\n');
    const details = [...output];
    const { logFolder } = this;
    this.flush();
    // The folder is made for the first line, and an existing cluster has no logs.
    if (logFolder !== undefined && this.#logs.size > 0) details.push(`The logs of all nodes are in ${logFolder}`);
    // The output of the one service that has failed says more than the last lines of all.
    for (const [node, last] of output.length === 0 ? this.#lastLines : []) {
      if (failure.node !== undefined && node !== failure.node) continue;
      // The message already quotes a process that ended unexpectedly.
      if (last.every((line) => message.includes(line.replace(/^\d+\.\d+ /, '')))) continue;
      // The process of a named service has the name of its node.
      details.push(...last.map((line) => (line.startsWith(`${node}:`) ? line : `${node}: ${line}`)));
    }
    return new StartFailure(message, details);
  }

  /** Deletes the run's folder, if the run was refused before it began. */
  discard(): void {
    this.#isDiscarded = true;
    this.close();
    if (this.#directory !== undefined) removeRun(this.#directory.store, this.#directory.path);
  }

  append(op: Op): void {
    if (this.#history === undefined) return;
    this.#hidden.note(op);
    const hidden = this.#hidden.hide(op);
    this.#tryToRecord(() => this.#history?.append(hidden));
  }

  log(node: string, line: string): void {
    // Lines about processes that the harness ended do not explain why the start failed.
    if (!this.#clusterHasStarted && !line.endsWith(AS_REQUESTED)) {
      this.#lastLines.set(node, [...(this.#lastLines.get(node) ?? []), hideSecrets(line)].slice(-MAX_QUOTED_LINES));
    }
    this.#store(node, line);
  }

  #store(node: string, line: string): void {
    const directory = this.#directory;
    if (directory === undefined || this.#closed) return;
    this.#tryToRecord(() => {
      const log = this.#logs.get(node) ?? directory.nodeLog(node);
      this.#logs.set(node, log);
      const text = hideSecrets(line);
      log.write(text);
      // The simulation and Maelstrom's cluster put the time before each line themselves.
      if (!this.#isReal || this.#plan.protocol !== undefined) return;
      this.#merged ??= new NodeLog(join(directory.path, mergedLogFile), MERGED_PART_BYTES);
      for (const one of mergedLines(this.#clock?.now() ?? 0, node, text)) this.#merged.write(one);
    });
  }

  /** A warning that stays in the log of the node. */
  warnOf(node: NodeId, text: string): void {
    this.#warn(text);
    this.#store(node, text);
  }

  /** Returns an observer that stores node states and messages, if the run needs one. Bodies must be lines of text. */
  createObserver(nameOf: MessageNameOf, { withBodies = false, service }: Observed = {}): ClusterObserver | undefined {
    const directory = this.#directory;
    const hasConnections = kindOfRun(this.#plan).records === 'connections';
    if (directory === undefined) return hasConnections ? this.#observerOfStates() : undefined;
    this.#tryToRecord(() => {
      this.#states = directory.states();
    });
    const { latencyMs = 0 } = this.#plan;
    this.#trace = new RunTrace(
      (change) => {
        if (kindOfRun(this.#plan).hasRealPrograms) this.#changes.push(change);
        if (!this.#closed) this.#tryToRecord(() => this.#states?.write(encodeState(change)));
      },
      nameOf,
      {
        bodies: withBodies ? new BodyRecorder() : undefined,
        calls: service && !withBodies ? new CallRecorder(service.decodeCall) : undefined,
        connections: hasConnections ? new ConnectionRecorder(latencyMs + (longestRttMs(this.#plan) ?? 0)) : undefined,
      },
    );
    return this.#trace;
  }

  /** The states tell a lost write from a stale read, also in a run that is not stored. */
  #observerOfStates(): ClusterObserver {
    return {
      sent() {},
      delivered() {},
      dropped() {},
      state: (time, node, state) => this.#changes.push({ time, node, ...hideSecretsIn(state, OWN_ROLES) }),
    };
  }

  /** Stores what each node in lockstep has read. */
  writeEvents(eventsOf: (node: NodeId) => readonly string[]): void {
    const { path } = this;
    if (path === null || this.#isDiscarded) return;
    for (const node of nodeNames(this.#plan)) this.#tryTo(() => writeNodeEvents(path, node, eventsOf(node)));
  }

  flush(): void {
    this.#tryToRecord(() => {
      this.#history?.flush();
      this.#states?.flush();
      for (const log of this.#allLogs) log.flush();
    });
  }

  /**
   * Stores the results and the messages. The results come first, because they are small and matter most on a full disk.
   * `history` is the hidden one.
   */
  finish(
    result: TestResult,
    history: readonly Op[],
    { holdsBackValid }: Pick<RunOptions, 'holdsBackValid'> = {},
  ): void {
    const directory = this.#directory;
    if (directory === undefined) return;
    this.flush();
    if (result.valid !== true || !holdsBackValid)
      this.#tryTo(() => directory.writeJson('results.json', result as unknown as Json));
    // A write failed earlier. The whole history is in memory, so try again: there may be space now.
    // Also, an event may have a token that only a later answer or a rule has shown to be one.
    if (this.#hasFailed || hasSecrets()) this.#tryTo(() => directory.writeHistory(history));
    const messages = this.#trace?.messages(result.valid !== true);
    if (messages !== undefined) this.#tryTo(() => directory.writeMessages(messages));
    const connections = this.#trace?.connections?.log();
    if (connections !== undefined) this.#tryTo(() => writeConnections(directory.path, connections));
    if (this.#stalls.length > 0 && result.valid !== true)
      this.#tryTo(() => writeStalls(directory.path, withExcerpts(this.#stalls)));
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    for (const file of [this.#history, this.#states, ...this.#allLogs]) this.#tryTo(() => file?.close());
    // A server logs a new token before its answer arrives.
    if (!tokens.isEmpty) for (const log of this.#allLogs) this.#tryTo(() => log.rewrite(hideSecrets));
  }

  /** Does the work unless a write has failed before, because later events would follow a gap. */
  #tryToRecord(work: () => void): void {
    if (this.#hasFailed) return;
    if (!this.#tryTo(work)) this.#hasFailed = true;
  }

  #tryTo(work: () => void): boolean {
    try {
      work();
      return true;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      // One warning per run, because later failures have the same cause.
      if (!this.#hasWarned)
        this.#warn(`${reason}; the run continues and is judged, but its stored record is incomplete`);
      this.#hasWarned = true;
      return false;
    }
  }
}

/** What `harness check` needs in any folder: the promise of the target, and where its file is. */
function fieldsToJudge({ plan, target, workload }: Test, holder: string) {
  const promise = promiseOf(target, workload, plan.settings);
  const { targetFile, inProgram } = plan;
  return {
    ...((targetFile ?? inProgram ?? promise.level) && { promise }),
    ...(targetFile && target.location && { targetFile: { ...targetFile, ...placesOf(target.location, holder) } }),
  };
}

type StoredPlan = TestPlan & { readonly madeWith: MadeWith | undefined };

/** The target's name for the type of a message, such as `appendEntries`. */
type MessageNameOf = (bytes: Uint8Array) => string | undefined;

interface Observed {
  readonly withBodies?: boolean;
  /** If the messages are the packets of a service. */
  readonly service?: Pick<Service, 'decodeCall'> | undefined;
}

interface Recorders {
  readonly bodies: BodyRecorder | undefined;
  readonly calls: CallRecorder | undefined;
  readonly connections: ConnectionRecorder | undefined;
}

/**
 * Observes the cluster of a stored run: writes each change of a node's state at once, and collects messages until the
 * run ends.
 */
class RunTrace implements ClusterObserver {
  readonly connections: ConnectionRecorder | undefined;
  readonly #write: (change: StateChange) => void;
  readonly #nameOf: MessageNameOf;
  readonly #messages = new MessageRecorder();
  readonly #bodies: BodyRecorder | undefined;
  readonly #calls: CallRecorder | undefined;
  #hasMessages = false;

  constructor(write: (change: StateChange) => void, nameOf: MessageNameOf, { bodies, calls, connections }: Recorders) {
    this.connections = connections;
    this.#bodies = bodies;
    this.#calls = calls;
    this.#write = write;
    this.#nameOf = nameOf;
  }

  sent(timeNs: number, message: number, from: NodeId, to: NodeId, bytes: Uint8Array): void {
    this.#hasMessages = true;
    const call = message < MAX_MESSAGES ? this.#calls?.sent(message, from, to, bytes) : undefined;
    this.#messages.sent(timeNs, from, to, { name: call ?? this.#nameOf(bytes) ?? '', bytes });
    this.#bodies?.add(bytes);
    this.connections?.sent(timeNs, message, from, to, bytes);
  }

  delivered(timeNs: number, message: number): void {
    this.#messages.recordFate(timeNs, message, 'delivered');
    this.connections?.delivered(timeNs, message);
  }

  dropped(timeNs: number, message: number, why: DropReason): void {
    this.#messages.recordFate(timeNs, message, why);
    this.connections?.dropped(message);
  }

  state(time: number, node: NodeId, state: NodeState): void {
    this.#write({ time, node, ...hideSecretsIn(state, OWN_ROLES) });
  }

  /** Undefined if the environment reports no messages: only the simulation does. */
  messages(withCalls: boolean): MessageLog | undefined {
    if (!this.#hasMessages) return undefined;
    const log = this.#messages.log();
    return { ...log, bodies: this.#bodies ?? (withCalls ? this.#calls?.bodies(log) : undefined) };
  }
}

const LINE_FEED = 10;

/** Keeps bodies until one does not fit, so that the number of a line is that of its message. */
class BodyRecorder {
  readonly #lines = new Writer();
  #freeBytes = MAX_BODIES_MEGABYTES * 2 ** 20;

  add(body: Uint8Array): void {
    this.#freeBytes -= body.length + 1;
    if (this.#freeBytes < 0) return;
    this.#lines.raw(body);
    this.#lines.varint(LINE_FEED);
  }

  lines(): Uint8Array {
    const lines = this.#lines.taken();
    if (!hasSecrets()) return lines;
    return Buffer.from(new TextDecoder().decode(lines).split('\n').map(hideSecrets).join('\n'));
  }
}

/** Messages beyond this number are counted and not kept, so that a run of hours does not fill the memory. */
const MAX_MESSAGES = 1_000_000;

/** Collects the messages of a simulated run in typed arrays, from which the report draws its diagram. */
class MessageRecorder {
  readonly #endpoints = new NameTable();
  readonly #names = new NameTable();
  readonly #duplicates: { message: number; timeNs: number }[] = [];
  #columns = columns(1024);
  #count = 0;
  #omitted = 0;

  /** Messages are numbered from 0, in the order in which they are sent. */
  sent(timeNs: number, from: string, to: string, { name, bytes }: { name: string; bytes: Uint8Array }): void {
    if (this.#count >= MAX_MESSAGES) {
      this.#omitted++;
      return;
    }
    const at = this.#count++;
    if (at >= this.#columns.sentNs.length) this.#columns = enlarged(this.#columns);
    const { sentNs, endNs } = this.#columns;
    sentNs[at] = timeNs;
    endNs[at] = timeNs;
    this.#columns.from[at] = this.#endpoints.indexOf(from);
    this.#columns.to[at] = this.#endpoints.indexOf(to);
    this.#columns.name[at] = this.#names.indexOf(name);
    this.#columns.checksums[at] = checksumOf(bytes);
  }

  /** Records the first fate of a message. If it arrives again, that is a duplicate; a lost duplicate is ignored. */
  recordFate(timeNs: number, message: number, fate: Exclude<Fate, 'in flight'>): void {
    if (message >= this.#count) return;
    const columns = this.#columns;
    if (columns.fate[message] !== 0) {
      if (fate === 'delivered') this.#duplicates.push({ message, timeNs });
      return;
    }
    columns.fate[message] = FATES.indexOf(fate);
    columns.endNs[message] = timeNs;
  }

  log(): MessageLog {
    return {
      count: this.#count,
      omitted: this.#omitted,
      endpoints: this.#endpoints.names,
      names: this.#names.names,
      ...this.#columns,
      duplicates: this.#duplicates,
    };
  }
}

/** Numbers names in the order in which they first appear. */
class NameTable {
  readonly names: string[] = [];
  readonly #indexes = new Map<string, number>();

  indexOf(name: string): number {
    let index = this.#indexes.get(name);
    if (index === undefined) {
      index = this.names.push(name) - 1;
      this.#indexes.set(name, index);
    }
    return index;
  }
}

type Columns = Pick<MessageLog, 'from' | 'to' | 'name' | 'fate' | 'sentNs' | 'endNs'> & {
  readonly checksums: Uint16Array;
};

const columns = (length: number): Columns => ({
  from: new Uint16Array(length),
  to: new Uint16Array(length),
  name: new Uint16Array(length),
  fate: new Uint8Array(length),
  checksums: new Uint16Array(length),
  sentNs: new Float64Array(length),
  endNs: new Float64Array(length),
});

function enlarged(old: Columns): Columns {
  const larger = columns(old.sentNs.length * 2);
  larger.from.set(old.from);
  larger.to.set(old.to);
  larger.name.set(old.name);
  larger.fate.set(old.fate);
  larger.checksums.set(old.checksums);
  larger.sentNs.set(old.sentNs);
  larger.endNs.set(old.endNs);
  return larger;
}
