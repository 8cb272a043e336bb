/** What each isolation level demands of the dependencies between transactions. */
import { ANY_WW, DEPENDENCIES, PROCESS, type Question, REALTIME, SEEN_BEFORE, WR, WW } from './graph.ts';
import { ANOMALIES, type AnomalyName, implies, type LevelName } from './levels.ts';

/** The cycles that a rule forbids, from the worst to the mildest, and their names. */
const SHAPES = {
  /** Only ww edges. */
  writes: { name: 'G0', relations: WW },
  /** No rw edge. */
  reads: { name: 'G1c', relations: ANY_WW | WR },
  /** A reader sees some writes of a transaction, but not all. */
  atomic: { name: 'fractured-read', relations: ANY_WW | WR | SEEN_BEFORE },
  /** A write comes between the read and the write of another transaction (Adya's G-cursor). */
  cursor: { name: 'lost-update', relations: ANY_WW | WR },
  /** One rw edge. It is not among `relations`, because cycles with more are allowed. */
  single: { name: 'G-single-item', relations: ANY_WW | WR },
  /** Never two rw edges in a row. */
  snapshot: { name: 'G-nonadjacent-item', relations: DEPENDENCIES },
  serial: { name: 'G2-item', relations: DEPENDENCIES },
} as const;

export type Shape = keyof typeof SHAPES;

/** The relations that count besides the dependencies, and the suffix of the names of cycles with them. */
const TIMINGS = {
  none: { suffix: '', relations: 0 },
  session: { suffix: '-process', relations: PROCESS },
  realtime: { suffix: '-realtime', relations: PROCESS | REALTIME },
} as const;

export type Timing = keyof typeof TIMINGS;

export const timings = Object.keys(TIMINGS) as readonly Timing[];

export interface Rule {
  readonly shape: Shape;
  readonly timing: Timing;
}

export const STRICT: Rule = { shape: 'serial', timing: 'realtime' };

export const questionOf = ({ shape, timing }: Rule): Question => ({
  relations: SHAPES[shape].relations | TIMINGS[timing].relations,
  isSnapshot: shape === 'snapshot',
});

/** The anomaly that a history has if it breaks this rule and no weaker one. */
export const anomalyOf = ({ shape, timing }: Rule): AnomalyName =>
  `${SHAPES[shape].name}${isCycle(shape) ? TIMINGS[timing].suffix : ''}` as AnomalyName;

const isCycle = (shape: Shape): boolean => shape !== 'atomic' && shape !== 'cursor';

/** The weakest level that has this rule. */
export const levelOf = (rule: Rule): LevelName =>
  rule.shape === 'serial' && rule.timing === 'none' ? 'serializable' : ANOMALIES[anomalyOf(rule)][0];

export const rulesOut = (anomaly: AnomalyName, level: LevelName): boolean =>
  ANOMALIES[anomaly].some((weakest) => implies(level, weakest));

/** The rules that this one includes, from the weakest to the rule itself. */
export function includedIn({ shape, timing }: Rule): readonly Rule[] {
  const all = Object.keys(SHAPES) as readonly Shape[];
  const shapes = all.slice(0, all.indexOf(shape) + 1).filter((other) => other !== 'atomic' || shape !== 'cursor');
  return timings.slice(0, timings.indexOf(timing) + 1).flatMap((weaker) => {
    const named = shapes.filter((other) => weaker === 'none' || isCycle(other));
    return named.map((other) => ({ shape: other, timing: weaker }));
  });
}
