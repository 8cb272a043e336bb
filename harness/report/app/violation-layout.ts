/**
 * Places the operations that prove a violation on one time axis, a row for each, below the faults of that time and the
 * operations that it affects. Places are shares of the width, from 0 to 1.
 */
import { txnName } from '../../../checkers/models/transactions.ts';
import type { Affected, DependencyStep } from '../../../histories/finding.ts';
import { nsToSeconds } from '../../core/time.ts';
import { count, number } from '../../core/wording.ts';
import type { WitnessOperation } from '../../explain/story-data.ts';

export interface Interval {
  readonly fromNs: number;
  readonly toNs: number;
}

export interface ShownViolation {
  readonly witness: readonly WitnessOperation[];
  readonly dependencies?: readonly DependencyStep[] | undefined;
  readonly faults: readonly (Interval & { readonly text: string })[];
  readonly affected?: AffectedTimes | undefined;
  readonly diskLoss?: { readonly timeNs: number } | undefined;
}

export interface AffectedTimes extends Pick<Affected, 'how' | 'ids' | 'atLeast'> {
  readonly operations: readonly Interval[];
  /** The other successful operations with the same functions. */
  readonly others: readonly Interval[];
}

export interface Span {
  readonly from: number;
  readonly to: number;
}

export interface ViolationRow {
  /** The class of the style sheet that gives the colour. */
  readonly kind: 'fault' | 'affected' | 'ok' | 'witness' | 'culprit' | 'holding';
  readonly who: string;
  readonly text: string;
  readonly time: string;
  readonly spans: readonly Span[];
  /** It has no end, because its outcome is unknown. */
  readonly isOpen?: boolean;
  /** Why this transaction must come before the one in the next row, or before the first one of the cycle. */
  readonly dependency?: DependencyStep | undefined;
}

export interface ViolationLayout {
  readonly rows: readonly ViolationRow[];
  /** The number of operations of the witness without a row. */
  readonly omitted: number;
  /** The time in which two clients held a lock, or else the instant at which the wrong operation was invoked. */
  readonly focus: Span | undefined;
}

export const AFFECTED_WORDS: Readonly<Record<Affected['how'], string>> = {
  lost: 'acknowledged, then lost',
  missed: 'acknowledged, but not delivered',
  repeated: 'with a value or effect that came several times',
  wrong: 'answered wrongly',
};

const MAX_OPERATIONS = 7;
const MAX_FAULT_ROWS = 3;
/** Faults that are active at the violation get rows beyond that number, up to this one. */
const MAX_ACTIVE_FAULT_ROWS = 8;

export function violationLayout({
  witness,
  dependencies = [],
  faults,
  affected,
  diskLoss,
}: ShownViolation): ViolationLayout {
  const { cycle, others, omitted } = chosenAmong(witness, dependencies);
  const shown = [...cycle.map(({ one }) => one), ...others];
  const whole = hullOf(affected?.operations ?? []);
  const times = [...shown.map(intervalOf), ...whole].flatMap(({ fromNs, toNs }) => [fromNs, toNs]);
  if (times.length === 0) return { rows: [], omitted, focus: undefined };
  const [firstNs, lastNs] = [Math.min(...times), Math.max(...times)];
  const during = faults.filter(({ fromNs, toNs }) => fromNs <= lastNs && toNs >= firstNs);
  const focus = cycle.length === 0 ? focusOf(shown) : undefined;
  const wrong = cycle.length === 0 ? shown.filter(({ isCulprit }) => isCulprit) : cycle.map(({ one }) => one);
  // Two locks are held together for less time than each is, and a wrong answer can have its cause after the invocation.
  const [violation = { fromNs: lastNs, toNs: lastNs }] =
    focus !== undefined && focus.toNs > focus.fromNs ? [focus] : hullOf(wrong.map(intervalOf));
  const named = namedAmong(during, violation, diskLoss?.timeNs ?? whole[0]?.toNs);
  const ofFaults = named.flatMap(({ fromNs, toNs }) => [fromNs, toNs]).filter((ns) => ns > firstNs && ns < lastNs);
  const place = scaleOf([...times, ...ofFaults]);
  const spanOf = ({ fromNs, toNs }: Interval): Span => ({ from: place(fromNs), to: place(toNs) });
  const digits = digitsFor(times);
  const seconds = (ns: number): string => nsToSeconds(ns).toFixed(digits);
  const timeOf = ({ fromNs, toNs }: Interval): string => {
    if (toNs >= Number.MAX_SAFE_INTEGER) return `from ${seconds(fromNs)} s`;
    return fromNs === toNs ? `${seconds(fromNs)} s` : `${seconds(fromNs)}–${seconds(toNs)} s`;
  };
  const rowOf = (kind: ViolationRow['kind'], who: string, text: string, all: readonly Interval[]): ViolationRow[] =>
    hullOf(all).map((hull) => ({ kind, who, text, time: timeOf(hull), spans: joined(all.map(spanOf)) }));
  const operationRow = (one: WitnessOperation, dependency?: DependencyStep): ViolationRow => {
    const interval = { fromNs: one.fromNs, toNs: one.toNs ?? Number.POSITIVE_INFINITY };
    const who =
      typeof one.process === 'number' ? `client ${one.process}${one.node ? ` at ${one.node}` : ''}` : one.process;
    const isAffected = one.kind === undefined && affected?.ids.includes(one.id) === true;
    return {
      kind:
        one.kind === 'holding'
          ? 'holding'
          : one.isCulprit || dependency !== undefined
            ? 'culprit'
            : isAffected
              ? 'affected'
              : 'witness',
      who: dependency === undefined ? who : `${dependency.from} (${who})`,
      text: dependency === undefined ? one.text : one.text.replace(`txn ${dependency.from}: `, ''),
      time: timeOf(interval),
      spans: [spanOf(interval)],
      isOpen: one.toNs === undefined,
      dependency,
    };
  };
  const folded = during.filter((fault) => !named.includes(fault));
  const { how = 'lost', atLeast, operations = [], others: unaffected = [] } = affected ?? {};
  const rows = [
    ...cycle.map(({ one, dependency }) => operationRow(one, dependency)),
    ...rowOf(
      'affected',
      `${atLeast === undefined ? '' : `at least ${number(atLeast)} of `}${count(operations.length, 'operations')}`,
      AFFECTED_WORDS[how],
      operations,
    ),
    ...rowOf('ok', count(unaffected.length, 'others'), 'succeeded', unaffected),
    ...others.map((one) => operationRow(one)),
    ...named.flatMap((fault) => rowOf('fault', 'fault', fault.text, [fault])),
    ...rowOf('fault', count(folded.length, 'faults'), 'also in this time', folded),
  ];
  return { rows, omitted, focus: focus && spanOf(focus) };
}

/**
 * The faults with a row of their own: those that are active at the violation, the one that has followed a loss at
 * `lostNs`, and then the next ones after the loss, or else the nearest ones to the violation.
 */
function namedAmong<Fault extends Interval>(
  faults: readonly Fault[],
  violation: Interval,
  lostNs?: number,
): readonly Fault[] {
  if (faults.length <= MAX_FAULT_ROWS) return faults;
  const gap = ({ fromNs, toNs }: Interval, to: Interval): number => Math.max(0, fromNs - to.toNs, to.fromNs - toNs);
  const active = faults.filter((fault) => gap(fault, violation) === 0).slice(-MAX_ACTIVE_FAULT_ROWS);
  const afterLoss = faults.filter(({ fromNs }) => lostNs !== undefined && fromNs >= lostNs);
  const needed = new Set([...active, ...afterLoss.slice(0, 1)]);
  const nearest = faults.toSorted((a, b) => gap(a, violation) - gap(b, violation));
  const named = [...new Set([...needed, ...afterLoss, ...nearest])].slice(0, Math.max(needed.size, MAX_FAULT_ROWS - 1));
  return named.length + 1 >= faults.length ? faults : faults.filter((fault) => named.includes(fault));
}

const intervalOf = ({ fromNs, toNs = fromNs }: WitnessOperation): Interval => ({ fromNs, toNs });

/** From the first beginning to the last end. Empty if there is no interval. */
const hullOf = (all: readonly Interval[]): readonly Interval[] =>
  all.length === 0
    ? []
    : [all.reduce((a, b) => ({ fromNs: Math.min(a.fromNs, b.fromNs), toNs: Math.max(a.toNs, b.toNs) }))];

/** A cycle is complete and in its own order. Of the other operations, the wrong ones and the last ones stay. */
function chosenAmong(witness: readonly WitnessOperation[], dependencies: readonly DependencyStep[]) {
  const found = dependencies.flatMap((dependency) => {
    const one = witness.find(({ id }) => txnName({ id }) === dependency.from);
    return one === undefined ? [] : [{ one, dependency }];
  });
  // The checker of a user can give other names to its transactions.
  const cycle = found.length === dependencies.length ? found : [];
  const rest = witness.filter((one) => !cycle.some((step) => step.one === one));
  const ranked = rest.toReversed().sort((a, b) => Number(b.isCulprit) - Number(a.isCulprit));
  const kept = ranked.slice(0, Math.max(1, MAX_OPERATIONS - cycle.length));
  const others = rest
    .filter((one) => kept.includes(one))
    .sort((a, b) => Number(b.kind === 'holding') - Number(a.kind === 'holding'));
  return { cycle, others, omitted: rest.length - others.length };
}

function focusOf(shown: readonly WitnessOperation[]): Interval | undefined {
  const held = shown.filter(({ kind, isCulprit }) => kind === 'holding' && isCulprit);
  const fromNs = Math.max(...held.map((one) => one.fromNs));
  const toNs = Math.min(...held.map((one) => one.toNs ?? Number.POSITIVE_INFINITY));
  if (held.length > 1 && fromNs <= toNs) return { fromNs, toNs };
  const wrong = shown.findLast(({ isCulprit }) => isCulprit);
  return wrong && { fromNs: wrong.fromNs, toNs: wrong.fromNs };
}

/** Enough decimals of a second to tell the instants apart. */
function digitsFor(times: readonly number[]): number {
  const differ = (digits: number): boolean =>
    new Set(times.map((ns) => nsToSeconds(ns).toFixed(digits))).size === new Set(times).size;
  return [3, 4, 5].find(differ) ?? 6;
}

const MARGIN = 0.04;

/**
 * Half of the width is to scale. The other half is shared equally by the gaps between the instants, so that their order
 * is visible also if a read begins 1 ms after a write of 5 s. Other times are interpolated, or are at the edges.
 */
function scaleOf(instants: readonly number[]): (ns: number) => number {
  const times = [...new Set(instants)].sort((a, b) => a - b);
  const [first = 0] = times;
  const last = times.at(-1) ?? first;
  return (ns) => {
    if (ns < first || ns > last) return ns < first ? 0 : 1;
    if (first === last) return 0.5;
    const next = Math.max(
      1,
      times.findIndex((time) => time >= ns),
    );
    const [before = first, after = last] = times.slice(next - 1);
    const rank = (next - 1 + (ns - before) / (after - before)) / (times.length - 1);
    return MARGIN + ((1 - 2 * MARGIN) * (rank + (ns - first) / (last - first))) / 2;
  };
}

/** About a pixel. It limits the number of elements of a row with a hundred thousand operations. */
const SMALLEST_GAP = 1 / 400;

function joined(spans: readonly Span[]): readonly Span[] {
  const all: Span[] = [];
  for (const span of spans.toSorted((a, b) => a.from - b.from)) {
    const last = all.at(-1);
    if (last === undefined || span.from - last.to > SMALLEST_GAP) all.push(span);
    else all[all.length - 1] = { from: last.from, to: Math.max(last.to, span.to) };
  }
  return all;
}
