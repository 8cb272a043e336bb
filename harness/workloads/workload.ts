/**
 * The contract of workloads. A workload consists of a generator for the load, a generator for the end of the run, and
 * the checkers that judge the history. This module also checks the options that users pass to workloads.
 */

import type { AnyChecker, Checker } from '../../checkers/checker.ts';
import type { LevelName } from '../../checkers/isolation/levels.ts';
import type { LinearizableOptions } from '../../checkers/linearizable/index.ts';
import type { LossRules } from '../../checkers/losses/rules.ts';
import type { Invocation, Op, Vocabulary } from '../../histories/op.ts';
import type { ApiRequests, Ignored, Inspector } from '../../targets/api-definition.ts';
import type { AnyClient } from '../../targets/client.ts';
import type { Runtime, Timer, Zone } from '../../targets/runtime.ts';
import type { Setting, Settings } from '../../targets/settings.ts';
import { UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import type { OptionalField, RunValues } from '../core/options.ts';
import type { Generator } from '../generators/generator.ts';
import type { FinalKeys } from './final-keys.ts';
import type { Forms, Inputs } from './forms.ts';
import type { Readings } from './readings.ts';

/** The options of the plan that a workload gets. */
export interface WorkloadOptions {
  /** The number of objects, such as registers or locks, that are in use at the same time. */
  readonly keyCount: number;
  /** The number of operations after which a key is replaced by a new one. This limits the work of the checkers. */
  readonly opsPerKey: number;
  /** The settings of the target in this run, with a value for each. */
  readonly settings: Settings;
  /** The number of nodes. Their names are n1, n2, ... */
  readonly nodes: number;
}

/** What the load of a run knows in addition. */
export interface LoadOptions extends WorkloadOptions, Partial<Pick<RunValues, OptionalField>> {
  /** The node that the client of this process contacts. */
  contactOf?(process: number): string;
  /** The zones with their nodes, as `start` and `open` get them. Undefined if the run has none. */
  readonly allZones?: readonly Zone[] | undefined;
  /** @internal Set if a power failure may take the writes of so many seconds. */
  readonly lostSeconds?: number | undefined;
  /** Set if the cluster has data of earlier runs. It differs in each run. */
  readonly keyPrefix?: string | undefined;
}

/** What the end of a run knows in addition. */
export interface FinalOptions extends LoadOptions {
  /** The history so far. It grows while the generator runs. */
  readonly history?: readonly Op[];
  /** @internal The writes that final reads wait for: none that a power failure may have undone, and none after `hasWaitedInVain`. */
  readonly lasting?: readonly Op[];
  /** @internal A trial has already given missing data the whole time for recovery. */
  readonly hasWaitedInVain?: boolean | undefined;
}

/** What checkers know about the run in addition to its history. */
export interface JudgingOptions extends WorkloadOptions {
  /** The isolation level that transactions must have. Default: strict serializability. */
  readonly level?: LevelName;
  /** The time in which the cluster must recover after all faults are healed. */
  readonly recoverySeconds?: number;
  /** Limits of the search for a linearization. */
  readonly bounds: LinearizableOptions;
  /** Set if the run follows a reproduction, whose events for single messages are not in the history. */
  readonly reproduction?: { readonly messages: readonly unknown[] } | undefined;
}

/** What the code of a recipe may use. If its client is paused or has a wrong clock, that affects the code, too. */
export interface RecipeHost extends Pick<Runtime, 'self' | 'clock' | 'timers' | 'random' | 'reached'> {
  readonly settings: Settings;
  /** The planted bug of the run, which can be one of the recipe. */
  readonly bug?: string | undefined;
}

/**
 * Builds the operations of a workload out of simpler ones, as client libraries do: an election out of a register with
 * compare-and-set. So the workload runs on every target that has the simpler operations.
 */
export interface Recipe {
  /** The built-in workload whose operations the client of the target has to support. */
  readonly on: string;
  /** The time limit of one such operation. */
  timeoutMs(settings: Settings): number;
  /** `client` belongs to this recipe alone. It has to be closed with the returned client. */
  open(client: AnyClient, host: RecipeHost): AnyClient;
}

/**
 * The part of a workload that lives beside its clients for one run. It may fill in values of earlier answers, and look at
 * the system. It keeps the runs on an existing cluster apart itself, with `keyPrefix`.
 */
export interface Companion {
  /** Sends an operation through a client of the target. */
  invoke(client: AnyClient, invocation: Invocation): Promise<Json>;
  /** Whether an operation of a reproduction needs the answer to one that is in progress. */
  mustWait(invocation: Invocation): boolean;
  /** @internal Sends what has to succeed before the load and the faults. Resolves with whether it has. */
  prepare?(send: (invocation: Invocation) => Promise<'ok' | 'fail' | 'info'>, options: LoadOptions): Promise<boolean>;
  /** @internal The names of the requests whose answers have set a cookie, which the history does not tell. */
  readonly cookieSetters?: ReadonlySet<string>;
  /** @internal After a fresh start: forgets the cookies and calls so far, and checks the rules that have held anew. */
  forgetSystem?(): void;
  /** The load begins. */
  start(): void;
  /** @internal For episodes: checks between two of them. With `isPatient`, it waits as `finish` does. */
  findsViolation?(options: { readonly isPatient: boolean }): Promise<boolean>;
  /** All faults are healed, and all operations have ended. The run lasts until the promise resolves. */
  finish(): Promise<void>;
  /** The run ends now, even if `finish` has not resolved. */
  stop(): void;
}

export interface CompanionHost {
  /** It grows during the run. */
  readonly history: readonly Op[];
  /** In nanoseconds since the run began. No fault changes it. */
  readonly clock: { now(): number; at(timeNs: number, fire: () => void): Timer };
  readonly settings: Settings;
  readonly recoverySeconds: number;
  /** @internal */
  readonly opTimeoutSeconds?: number;
  readonly inspector: Inspector;
  /** Set if only this checker will judge the run. */
  readonly onlyChecker: string | undefined;
  /** @internal Then the companion asks the system only when it is told to, because its questions would join the race. */
  readonly hasEpisodes?: boolean;
  /** Adds an event that belongs to no client. */
  record(f: string, value: Json): void;
  /** What was recorded makes the run invalid, so `--fail-fast` can end it. */
  onViolation(): void;
  /** Ends the run with this error. */
  fail(error: unknown): void;
}

/** A workload without the types of its operations, for lists of different workloads. */
export interface AnyWorkload {
  /** The value of `--workload`. */
  readonly name: string;
  /** One sentence for `harness list workloads`. */
  readonly summary: string;
  /** The name of the model that each object has to follow, if there is one. `--fail-fast` checks it during the run. */
  readonly model?: string;
  /** @internal The history as its checker gives it to the model, for those that ask the model themselves. */
  forModel?(history: readonly Op[]): readonly Op[];
  /**
   * Set if no operation depends on an earlier one of the same client. Then a client may leave an operation that is not
   * answered, and new clients may send one at any time (`TestPlan.failoverSeconds`). `reads` are the operations that change
   * nothing.
   */
  readonly independent?: { readonly reads: readonly string[] };
  /** The functions whose answers the generator needs for later operations. A client never leaves one while it is open. */
  readonly awaited?: readonly string[];
  /**
   * For each key of an operation, the operation that only reads this key. With it, keys are read after a fault before they
   * are changed again (`TestPlan.readBack`), and each key is read at the end.
   */
  readsOf?(operation: Invocation): readonly Invocation[];
  /**
   * Set if one function has kinds of operation that can break separately, such as transactions that write and those that
   * only read. Health and recovery are judged for each kind. It gets invocations and completions. Default: the function.
   */
  kindOf?(operation: Invocation): string;
  /**
   * By function: the fields that its answer must have, because generators and checkers rely on them. An answer without one
   * has an unknown outcome, and makes the run unknown.
   */
  readonly answerFields?: { readonly [f: string]: readonly string[] };
  /** @internal What each trial reads back. Default: the keys of `readsOf`. The history grows. */
  readings?(history: readonly Op[]): Readings;
  /** Set if `finalGenerator` reads every key itself. Otherwise the runner adds the reads of `readsOf` after it. */
  readonly readsAllAtEnd?: true;
  /** @internal How the keys of the load are checked after `finalGenerator`. Default: by the reads of `readsOf`. */
  readonly finalKeys?: FinalKeys | undefined;
  /** @internal Set if it can be judged after the losses that the promise `powerFailureLosesSeconds` allows. */
  readonly losses?: LossRules;
  /** @internal Its checkers look only at the last value of each key. */
  readonly judgesFinalState?: true;
  /** @internal Each answer counts all changes so far, so a replica that has missed one shows at once. */
  readonly countsChanges?: true;
  /** @internal Set if a new client may go on with what another one has begun. `independent` and `readsOf` imply it. */
  readonly hasReplaceableClients?: true;
  /** @internal Some of its writes depend on a comparison, which the system must make in the same atomic step. */
  readonly comparesAndSets?: true;
  /** @internal What an operation that reaches the store costs, with its polls and waits, in plain reads or writes. Default: 1. */
  readonly operationCost?: number;
  /** @internal An operation that is applied twice in a row has the effect and the answer of one. */
  readonly isIdempotent?: true;
  /** How long `finalGenerator` waits even if the cluster is healthy. It is added to the time for recovery. */
  readonly quietSeconds?: number;
  /** Set if the operations are transactions, whose isolation level is judged (`--level`). */
  readonly hasLevels?: true;
  /** Set if the clients of targets do not have the operations of this workload themselves. */
  readonly recipe?: Recipe;
  /** @internal What the operations of a reproduction must look like, so that a mistake in an edited file is refused. */
  inputs?(forms: Forms): Inputs;
  /** @internal Settings that every target gets which names this workload. */
  readonly settings?: { readonly [name: string]: Setting };
  /** @internal Says why the values of these settings do not work together. */
  refuse?(settings: Settings): string | undefined;
  /** @internal The named requests, from which episodes are made. */
  readonly requests?: ApiRequests;
  /** @internal */
  readonly serial?: SerialCheck;
  /** @internal The same workload with users who meet on each other's objects, if the target leaves that open. */
  readonly mixed?: AnyWorkload;
  companion?(host: CompanionHost): Companion;
  /** Changes or replaces one of the checkers that the runner adds to every workload, such as `liveness`. */
  adjust?(
    checker: AnyChecker,
    options: Pick<JudgingOptions, 'nodes' | 'recoverySeconds' | 'reproduction'> & Pick<LoadOptions, 'contactOf'>,
  ): AnyChecker;
  /**
   * The load: operations for client threads, without an end and without delays. The runner adds the rate, the time
   * limit and the nemesis.
   */
  generator(options: LoadOptions): Generator<Invocation>;
  /**
   * The end of the run, after all faults are healed: every client thread retries until its operations succeed. It
   * should try each kind of operation, on new objects. The runner adds a time limit. If that ends the generator, the cluster did not recover.
   */
  finalGenerator(options: FinalOptions): Generator<Invocation>;
  /** The checkers for this workload. The runner adds the ones for every workload, such as stats and availability. */
  checkers(options: JudgingOptions): readonly AnyChecker[];
}

/** A workload with the types of its operations. `V` maps each operation to the types of its input and output. */
export interface Workload<V extends Vocabulary> extends AnyWorkload {
  generator(options: LoadOptions): Generator<Invocation<V>>;
  finalGenerator(options: FinalOptions): Generator<Invocation<V>>;
  checkers(options: JudgingOptions): readonly Checker<V>[];
}

/** A workload whose recipe uses the operations of the workload `On`. The types of a target's client follow from that. */
export interface RecipeWorkload<V extends Vocabulary, On extends string = 'key-value'> extends Workload<V> {
  readonly recipe: Recipe & { readonly on: On };
}

/** Whether some clients can do nothing but read (`--readers`). */
export const allowsReaders = ({ independent, readsOf }: AnyWorkload): boolean =>
  independent !== undefined && readsOf !== undefined;

/** If a workload does not name its reads, every operation counts as a write. */
export const countsAsWrite = ({ independent }: AnyWorkload, f: string): boolean => !independent?.reads.includes(f);

/**
 * Returns the value, or throws a UserError. `option` is the name in the message, such as `workloads.bank: accounts`.
 */
export function wholeNumber(option: string, value: number, low: number): number {
  if (Number.isSafeInteger(value) && value >= low) return value;
  throw new UserError(`${option} must be a whole number of at least ${low}, got ${value}`);
}

/** Like `wholeNumber`, for a share of the operations: at least 0 and below 1. */
export function share(option: string, value: number): number {
  if (value >= 0 && value < 1) return value;
  throw new UserError(
    `${option} must be at least 0 and below 1, such as 0.25 for a quarter of the operations, got ${value}`,
  );
}

/** Like `wholeNumber`, for a time in seconds. */
export function seconds(option: string, value: number): number {
  if (value >= 0 && Number.isFinite(value)) return value;
  throw new UserError(`${option} must be a number of seconds of at least 0, got ${value}`);
}

/** @internal How episodes are compared with the same requests one after the other. */
export interface SerialCheck {
  /** A difference is a violation, as in a target without rules. Otherwise it is a warning. */
  readonly decides: boolean;
  readonly ignore: Ignored;
  readonly databases: readonly {
    readonly name: string;
    readonly kind: 'sql' | 'redis';
    readonly service?: string | undefined;
  }[];
  /** The target has a rule that must always hold. */
  readonly hasInvariants?: boolean;
}
