/** Chooses the steps of one node in one span, and folds those that only repeat an earlier step of the list. */
import { type JsonObject, objectOf, stringifyJson } from '../../core/json.ts';
import { countWhile } from '../../core/lists.ts';
import type { Activity, ActivityStep, Entry } from './activity.ts';

export interface ListRequest {
  readonly node: string;
  /** Default: as early as `rows` allows. */
  readonly fromNs?: number | undefined;
  /** Default: the violation, if it is not before `fromNs`. Without both times and a violation, the list has the first rows. */
  readonly toNs?: number | undefined;
  readonly rows?: number;
  /** Whether a step must not be folded. That does not change the span. */
  isPinned?(step: ActivityStep): boolean;
}

/** One step, or several repetitions in a row. */
export interface Row {
  readonly steps: readonly ActivityStep[];
  readonly isFolded: boolean;
}

export interface NodeList extends Pick<Activity, 'of' | 'source' | 'fromNs' | 'toNs' | 'endNs' | 'notes'> {
  readonly node: string;
  /** Before the first row. Undefined if the node was down. */
  readonly status: JsonObject | undefined;
  readonly rows: readonly Row[];
}

/** All that is left in a shrunk run may matter. */
const DEFAULT_ROWS = { original: 60, shrunk: 120 };
const FIRST_REACH = 500;
/** The list gets at most so many times its rows to include the operations of the violation. */
const WITNESS_REACH = 4;

export const stepsOf = ({ steps, fromNs, toNs }: Activity, node: string): readonly ActivityStep[] =>
  steps.filter((step) => (step.node ?? node) === node && step.timeNs >= fromNs && step.timeNs <= toNs);

export function listOf(activity: Activity, request: ListRequest): NodeList {
  const { of, source, endNs, focusNs, notes } = activity;
  const { node, rows: most = DEFAULT_ROWS[of] } = request;
  let fromNs = Math.max(request.fromNs ?? 0, activity.fromNs);
  let toNs = Math.min(endOf(request, activity), activity.toNs);
  const steps = stepsOf({ ...activity, fromNs, toNs }, node);
  const isFromStart = (request.toNs ?? focusNs) === undefined;
  for (let reach = FIRST_REACH; request.fromNs === undefined; reach *= 4) {
    const rows = folded(isFromStart ? steps.slice(0, reach) : steps.slice(-reach), activity.nodes);
    const isAll = reach >= steps.length;
    // The first rows of a part are new only there.
    if (!isAll && rows.length <= 2 * most) continue;
    if (rows.length > most && isFromStart) toNs = rows[most - 1]?.steps.at(-1)?.timeNs ?? toNs;
    else if (rows.length > most) fromNs = rows.at(-most)?.steps[0]?.timeNs ?? fromNs;
    break;
  }
  if ((request.fromNs ?? request.toNs) === undefined && !isFromStart)
    fromNs = Math.min(fromNs, witnessFromNs(steps, activity.nodes, WITNESS_REACH * most));
  const within = steps.filter(({ timeNs }) => timeNs >= fromNs && timeNs <= toNs);
  const rows = folded(within, activity.nodes, request.isPinned);
  return { node, of, source, fromNs, toNs, endNs, notes, status: statusAt(activity, node, fromNs), rows };
}

/** The mistake behind a stale read is often in the write that it has missed, so the list goes back to that if it can. */
function witnessFromNs(steps: readonly ActivityStep[], nodes: readonly string[], mostRows: number): number {
  const rows = folded(steps.slice(-4 * FIRST_REACH), nodes).slice(-mostRows);
  const first = rows.flatMap((row) => row.steps).find(({ entries }) => entries.some(({ isWitness }) => isWitness));
  return first?.timeNs ?? Number.POSITIVE_INFINITY;
}

export const endOf = ({ fromNs = 0, toNs }: ListRequest, { focusNs, endNs }: Activity): number =>
  Math.min(endNs, toNs ?? (focusNs !== undefined && focusNs > fromNs ? focusNs : endNs));

/** The whole status of a node just before a time. */
export function statusAt({ steps }: Activity, node: string, beforeNs: number): JsonObject | undefined {
  let status: JsonObject | undefined;
  for (const step of steps.slice(
    0,
    countWhile(steps, ({ timeNs }) => timeNs < beforeNs),
  )) {
    if (step.node !== node) continue;
    for (const { kind, fields } of step.entries) {
      if (kind === 'start' || kind === 'down') status = undefined;
      if (kind === 'status') status = { ...status, ...objectOf(fields) };
    }
  }
  return status;
}

/** Steps that change the node are folded only among so many repetitions in a row, as in endless elections. */
const LONG_STRETCH = 30;
const CHANGES: readonly Entry['kind'][] = ['write', 'status', 'states'];
/** The same holds for these even if they are equal, because two equal statements may be a race. */
const CALLS: readonly Entry['kind'][] = ['file', 'query', 'result'];
const NEVER_FOLDED: readonly Entry['kind'][] = ['start', 'down', 'fails', 'breaks', 'fault', 'broken'];

const has = ({ entries }: ActivityStep, ...kinds: readonly Entry['kind'][]): boolean =>
  entries.some(({ kind }) => kinds.includes(kind));

function folded(
  steps: readonly ActivityStep[],
  nodes: readonly string[],
  isPinned?: ListRequest['isPinned'],
): readonly Row[] {
  const likenesses = likenessesOf(steps, nodes);
  const beforeViolation = steps[steps.findIndex((step) => has(step, 'broken')) - 1];
  const changing = new Set<ActivityStep>();
  // If a new write is shown, the end of its sync is, too.
  let openSync: Likeness = 'equal';
  const repeats = (step: ActivityStep): boolean => {
    const likeness = likenesses.get(step) ?? 'new';
    const ended = has(step, 'synced') ? openSync : 'equal';
    if (has(step, 'synced')) openSync = 'equal';
    if (has(step, 'sync') && openSync !== 'new' && likeness !== 'equal') openSync = likeness;
    if (ended === 'counting' || has(step, ...CALLS) || (likeness === 'counting' && has(step, ...CHANGES)))
      changing.add(step);
    return likeness !== 'new' && ended !== 'new' && step !== beforeViolation && !isPinned?.(step);
  };
  return rowsOf(steps, repeats)
    .flatMap((row) =>
      row.isFolded && row.steps.length < LONG_STRETCH ? rowsOf(row.steps, (step) => !changing.has(step)) : row,
    )
    .map((row) => (row.steps.length === 1 ? { ...row, isFolded: false } : row));
}

function rowsOf(steps: readonly ActivityStep[], folds: (step: ActivityStep) => boolean): readonly Row[] {
  const rows: { readonly steps: ActivityStep[]; readonly isFolded: boolean }[] = [];
  for (const step of steps) {
    const [isFolded, last] = [folds(step), rows.at(-1)];
    if (isFolded && last?.isFolded) last.steps.push(step);
    else rows.push({ steps: [step], isFolded });
  }
  return rows;
}

const DIGITS = /\d+/g;

/** `counting`: it differs only in numbers that grow, and have grown before. */
type Likeness = 'new' | 'equal' | 'counting';

/**
 * The last step of a series that counts is new, too, and so is the answer to it. Of the elections of the terms 12 to 15,
 * that of term 15 has decided.
 */
function likenessesOf(steps: readonly ActivityStep[], nodes: readonly string[]): ReadonlyMap<ActivityStep, Likeness> {
  const repetitions = new Repetitions(nodes);
  const likenesses = new Map(steps.map((step) => [step, repetitions.add(step)]));
  let calls: readonly Entry[] = [];
  for (const step of steps) {
    const open = calls.filter((call) => !step.entries.some((entry) => answers(entry, call)));
    const isLast = repetitions.lastCounting.has(step);
    if (isLast || open.length < calls.length) likenesses.set(step, 'new');
    calls = isLast ? [...open, ...step.entries.filter(isCall)].slice(-MAX_OPEN_CALLS) : open;
  }
  return likenesses;
}

/** Most messages of other protocols get no answer that is known as one. */
const MAX_OPEN_CALLS = 8;

const isCall = ({ kind, name }: Entry): boolean => (kind === 'in' || kind === 'out') && name !== undefined;

/** In gRPC and HTTP/2, the name of an answer is that of its call and a status. */
const answers = ({ kind, peer, name }: Entry, call: Entry): boolean =>
  kind !== call.kind && peer === call.peer && name?.startsWith(`${call.name} `) === true;

interface Series {
  readonly numbers: readonly bigint[];
  readonly grew: readonly boolean[];
  readonly lastCounting: ActivityStep | undefined;
}

/** Compares each step with the last one of the same shape since the start of the node. */
class Repetitions {
  readonly #nodes: readonly string[];
  readonly #last = new Map<string, Series>();
  /** Of each series so far. A new step of the same shape begins another one. */
  readonly lastCounting = new Set<ActivityStep>();

  constructor(nodes: readonly string[]) {
    this.#nodes = nodes;
  }

  add(step: ActivityStep): Likeness {
    const { entries } = step;
    if (entries.some(({ kind }) => kind === 'start')) this.#last.clear();
    if (entries.some(({ kind, isWitness }) => isWitness || NEVER_FOLDED.includes(kind))) return 'new';
    const content = stringifyJson(entries.map(({ fields, text }) => [fields, text]));
    const heads = entries.map(({ kind, name, peer = '', copy = 1, isLate, lost }) =>
      [kind, name, this.#nodes.indexOf(peer), copy > 1, isLate, lost].join(),
    );
    const shape = heads.join() + content.replaceAll(DIGITS, '#');
    const numbers = (content.match(DIGITS) ?? []).map(BigInt);
    const last = this.#last.get(shape);
    const grows = numbers.map((value, at) => value > (last?.numbers[at] ?? value));
    const changed = [...numbers.keys()].filter((at) => numbers[at] !== last?.numbers[at]);
    if (last !== undefined && changed.length === 0) return 'equal';
    const isCounting = last !== undefined && changed.every((at) => grows[at] && last.grew[at]);
    const grew = grows.map((now, at) => now || last?.grew[at] === true);
    this.#last.set(shape, { numbers, grew, lastCounting: isCounting ? step : undefined });
    if (!isCounting) return 'new';
    if (last.lastCounting !== undefined) this.lastCounting.delete(last.lastCounting);
    this.lastCounting.add(step);
    return 'counting';
  }
}
