/**
 * Reads the data that is embedded in the report: compressed blocks in base64, each in its own element and decoded on
 * first use. Also computes the series of the charts, such as latency quantiles and throughput over time.
 */
import { type AnyModel, modelFor } from '../../../checkers/models/index.ts';
import { decodeMessages, type MessageLog } from '../../../histories/codecs/messages.ts';
import type { Operation } from '../../../histories/op.ts';
import { parseJson } from '../../core/input.ts';
import { type Json, objectOf, stringifyJson } from '../../core/json.ts';
import { NS_PER_S, nsToMs, nsToSeconds } from '../../core/time.ts';
import type { Attempt } from '../../explain/attempts.ts';
import { descriptionFor, type ObjectDescription } from '../../explain/objects/index.ts';
import type { WitnessOperation } from '../../explain/story-data.ts';
import {
  type Block,
  elementOf,
  KINDS,
  type NodeLane,
  type OperationsHead,
  type Report,
  type ReportedActivity,
} from '../html/data.ts';
import { type Operations, type OperationValues, readOperations, readValues } from '../html/operations.ts';
import type { Interval } from './violation-layout.ts';

/** The data of the run. The larger blocks are decoded on first use. */
export interface Run {
  readonly report: Report;
  readonly operations: Operations | undefined;
  /** Inputs and outputs of the operations; undefined if the report has no history. */
  values(): Promise<OperationValues | undefined>;
  /** Undefined if the report has no messages. */
  messages(): Promise<MessageLog | undefined>;
  /** The page of a history file has none. */
  activity(): Promise<ReportedActivity>;
}

export async function readRun(): Promise<Run> {
  const report = await parsed<Report>('report');
  const head = report.operations;
  return {
    report,
    operations: head && readOperations(await inflated('operations'), head, report.endNs),
    values: once(async () => head && valuesOf(head)),
    messages: once(async () => report.messages && messagesOf(report.messages.unitNs)),
    activity: once(() => parsed<ReportedActivity>('activity')),
  };
}

const parsed = async <T>(block: Block): Promise<T> => parseJson(new TextDecoder().decode(await inflated(block))) as T;

const valuesOf = async (head: OperationsHead): Promise<OperationValues> => readValues(await inflated('values'), head);

async function messagesOf(unitNs: number): Promise<MessageLog> {
  const log = decodeMessages(await inflated('messages'), 'the messages of this report');
  const inNs = (units: Float64Array): Float64Array => units.map((time) => time * unitNs);
  return {
    ...log,
    sentNs: inNs(log.sentNs),
    endNs: inNs(log.endNs),
    duplicates: log.duplicates.map(({ message, timeNs }) => ({ message, timeNs: timeNs * unitNs })),
  };
}

async function inflated(block: Block): Promise<Uint8Array> {
  const text = document.getElementById(elementOf(block))?.textContent ?? '';
  const binary = atob(text.trim());
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; i++) bytes[i] = binary.charCodeAt(i);
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw'));
  return new Uint8Array(await new Response(stream).arrayBuffer());
}

function once<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => {
    made ??= make();
    return made;
  };
}

/** Converts the columns into the operations that the checkers use, and describes operations as text. */
export class OperationList {
  readonly operations: Operations;
  readonly model: AnyModel | undefined;
  /** By function, for operations without a model. */
  readonly #descriptions: readonly (ObjectDescription | undefined)[];
  readonly #values: OperationValues;
  readonly #given: { readonly [id: number]: string } | undefined;
  readonly #texts = new Map<number, string>();
  readonly #witness: ReadonlyMap<number, WitnessOperation>;

  static async of({ report, operations, values }: Run): Promise<OperationList | undefined> {
    const all = await values();
    return operations && all && new OperationList(operations, all, report);
  }

  private constructor(operations: Operations, values: OperationValues, report: Report) {
    const model = modelNamed(report.model);
    this.#given = report.file?.texts;
    this.#witness = exactOperations(report);
    this.operations = operations;
    this.#values = values;
    const isKnown = operations.fs.every((f) => model?.fs.includes(f));
    this.model = isKnown ? model : undefined;
    const examples = operations.fs.map((_, f) => this.#attempt(operations.f.indexOf(f)));
    // If no object has all of these functions, each function is described separately.
    this.#descriptions = examples.map((example) => descriptionFor(examples) ?? descriptionFor([example]));
  }

  #attempt(at: number): Attempt {
    const { input, ...operation } = this.operation(at);
    const outcome = this.outcome(at);
    return {
      ...operation,
      input: objectOf(input),
      output: operation.outcome === 'ok' ? objectOf(operation.output) : undefined,
      outcome: outcome === 'invoke' ? 'info' : outcome,
      error: this.error(at),
      fromNs: operation.callTime,
      toNs: operation.returnTime,
    };
  }

  outcome(at: number): (typeof KINDS)[number] {
    return KINDS[this.operations.kind[at] ?? 0] ?? 'invoke';
  }

  error(at: number): string | undefined {
    return this.#values.errors[at];
  }

  timesOf(at: number): Interval {
    return timesOf(this.operations, at, this.#witness);
  }

  operation(at: number): Operation {
    const { operations } = this;
    const { fromNs, toNs } = this.timesOf(at);
    const output = this.#values.outputs[at];
    const shared = {
      id: operations.id[at] ?? 0,
      process: operations.process[at] ?? 0,
      f: operations.fs[operations.f[at] ?? 0] ?? '',
      input: parseJson(this.#values.inputs[at] ?? 'null') as Json,
      call: operations.callAt[at] ?? 0,
      callTime: fromNs,
    };
    if (output === undefined) {
      const open = Number.POSITIVE_INFINITY;
      return { ...shared, return: open, returnTime: open, outcome: 'info' };
    }
    return {
      ...shared,
      return: operations.endAt[at] ?? 0,
      returnTime: toNs,
      outcome: 'ok',
      output: parseJson(output) as Json,
    };
  }

  text(at: number): string {
    const known = this.#texts.get(at);
    if (known !== undefined) return known;
    const text = this.#given?.[this.operations.id[at] ?? -1] ?? this.#textOf(at);
    this.#texts.set(at, text);
    return text;
  }

  #textOf(at: number): string {
    const operation = this.operation(at);
    try {
      if (this.model !== undefined) return this.model.describe(operation);
    } catch {
      // A model can fail to describe an unexpected value. Then the text below is used.
    }
    const text = this.#descriptions[this.operations.f[at] ?? 0]?.text(this.#attempt(at));
    if (text !== undefined) return text;
    const input = stringifyJson(operation.input);
    return operation.outcome === 'ok' && stringifyJson(operation.output) !== input
      ? `${operation.f} ${input} -> ${stringifyJson(operation.output)}`
      : `${operation.f} ${input}`;
  }
}

/** By their ids. */
export const exactOperations = ({ story }: Report): ReadonlyMap<number, WitnessOperation> =>
  new Map(story.witness.filter(({ kind }) => kind === undefined).map((one) => [one.id, one]));

/** The columns have rounded times. The witness keeps those of the story, or else the page would give two lengths of one gap. */
export function timesOf(
  { id, callNs, endNs }: Operations,
  at: number,
  exact: ReadonlyMap<number, WitnessOperation>,
): Interval {
  const known = exact.get(id[at] ?? -1);
  return { fromNs: known?.fromNs ?? callNs[at] ?? 0, toNs: known?.toNs ?? endNs[at] ?? 0 };
}

function modelNamed(name: string | undefined): AnyModel | undefined {
  try {
    return name === undefined ? undefined : modelFor(name);
  } catch {
    return undefined;
  }
}

export const OUTCOME_WORDS: Readonly<Record<(typeof KINDS)[number], string>> = {
  ok: 'succeeded',
  fail: 'failed: it did not happen',
  info: 'outcome unknown: it may take effect at any later time, or never',
  invoke: 'never returned: it may take effect at any later time, or never',
};

/** The maximum number of intervals in a chart. Short runs have fewer, so that each interval has some operations. */
const MAX_INTERVALS = 120;
const MIN_OPERATIONS_PER_INTERVAL = 8;

function intervalNs({ count }: Operations, endNs: number): number {
  return endNs / Math.max(1, Math.min(MAX_INTERVALS, Math.floor(count / MIN_OPERATIONS_PER_INTERVAL)));
}

export const QUANTILES = [0.5, 0.95, 0.99, 1] as const;

/**
 * Latencies of successful operations in milliseconds, by the time of the invocation. The first column has the times.
 */
export function quantilesOverTime(operations: Operations, endNs: number, startNs = 0): (number | null)[][] {
  const length = intervalNs(operations, endNs - startNs);
  const intervals: number[][] = Array.from({ length: Math.ceil((endNs - startNs) / length) }, () => []);
  const ok = KINDS.indexOf('ok');
  for (let i = 0; i < operations.count; i++) {
    if (operations.kind[i] !== ok) continue;
    const callNs = operations.callNs[i] ?? 0;
    intervals[Math.min(intervals.length - 1, Math.floor((callNs - startNs) / length))]?.push(
      nsToMs((operations.endNs[i] ?? 0) - callNs),
    );
  }
  const sorted = intervals.map((latencies) => Float64Array.from(latencies).sort());
  const middles = sorted.map((_, at) => nsToSeconds(startNs + (at + 0.5) * length));
  const nearestRank = (latencies: Float64Array, q: number): number | null =>
    latencies[Math.max(0, Math.ceil(q * latencies.length) - 1)] ?? null;
  return [middles, ...QUANTILES.map((q) => sorted.map((latencies) => nearestRank(latencies, q)))];
}

export const OUTCOMES = ['ok', 'fail', 'info'] as const;

/** Completed operations per second, with a column per outcome. The first column has the times. */
export function throughput(operations: Operations, endNs: number, startNs = 0): number[][] {
  const length = intervalNs(operations, endNs - startNs);
  const counts = OUTCOMES.map(() => new Array<number>(Math.ceil((endNs - startNs) / length)).fill(0));
  for (let i = 0; i < operations.count; i++) {
    const column = counts[OUTCOMES.findIndex((outcome) => outcome === KINDS[operations.kind[i] ?? 0])];
    if (column === undefined) continue;
    const at = Math.min(column.length - 1, Math.floor(((operations.endNs[i] ?? 0) - startNs) / length));
    column[at] = (column[at] ?? 0) + 1;
  }
  const middles = (counts[0] ?? []).map((_, at) => nsToSeconds(startNs + (at + 0.5) * length));
  return [middles, ...counts.map((column) => column.map((count) => (count * NS_PER_S) / length))];
}

interface Gap {
  readonly fromNs: number;
  readonly toNs: number;
}

/** The minimum length of a gap: one second, or one percent of a shorter run. */
const GAP_NS = NS_PER_S;
const GAP_SHARE = 1 / 100;

/** The times in which no operation succeeded, from the first invocation to the end of the run. */
export function gaps(operations: Operations, endNs: number): readonly Gap[] {
  const ok = KINDS.indexOf('ok');
  const ends = Float64Array.from(operations.endNs.filter((_, i) => operations.kind[i] === ok)).sort();
  const least = Math.min(GAP_NS, GAP_SHARE * endNs);
  const found: Gap[] = [];
  let fromNs = operations.callNs[0] ?? 0;
  for (const toNs of [...ends, endNs]) {
    if (toNs - fromNs >= least) found.push({ fromNs, toNs });
    fromNs = toNs;
  }
  return found;
}

/** The clock offset of each node in milliseconds, with a column per node. The first column has the times. */
export function clockOffsets(nodes: readonly NodeLane[]): (number | null)[][] {
  const instants = [
    ...new Set(nodes.flatMap(({ intervals }) => intervals.flatMap(({ fromNs, toNs }) => [fromNs, toNs]))),
  ];
  instants.sort((a, b) => a - b);
  const columns = nodes.map(({ intervals }) => {
    let at = 0;
    const offset = (ns: number, isBefore: boolean): number | null => {
      while (at < intervals.length && ((intervals[at]?.toNs ?? 0) < ns || (!isBefore && intervals[at]?.toNs === ns)))
        at++;
      const interval = intervals[Math.min(at, intervals.length - 1)];
      if (interval === undefined || interval.fromNs > ns) return null;
      const { offsetMs, ppm, strobeMs } = interval.clock ?? { offsetMs: 0, ppm: 0, strobeMs: 0 };
      return offsetMs + strobeMs + (ppm * nsToMs(ns - interval.fromNs)) / 1e6;
    };
    // Each instant is there twice, with the values before and after it, so that a jump is a vertical line.
    return instants.flatMap((ns) => [offset(ns, true), offset(ns, false)]);
  });
  return [instants.flatMap((ns) => [nsToSeconds(ns), nsToSeconds(ns)]), ...columns];
}
