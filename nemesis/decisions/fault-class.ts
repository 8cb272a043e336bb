/**
 * Sorts faults by what a node can notice of them. A partition, a pause and a lost message all look like a delay, so one bug
 * shows under each of them. A bug that needs a restart is another one.
 */

import { memoized } from '../../harness/core/memoized.ts';
import { faultEventOf, fieldsIn, isRestartEvent, stepOf } from '../../histories/faults.ts';
import type { Op } from '../../histories/op.ts';
import { repeatsMessages } from '../adversary/messages.ts';
import type { FaultOp } from '../nemesis.ts';

export const [DELAY, DUPLICATE] = ['a delay or loss', 'a duplicate'];
export const [RESTART, POWER] = ['a restart', 'a power failure'];
export const FAULTY_DISK = 'a faulty disk';

/** By family, or by family and the field `fault`, `task` or `form` of the decision. Any other family is a class of its own. */
const MEMBERS: { readonly [faultClass: string]: readonly string[] } = {
  [DELAY]: [
    'partition',
    'pause',
    'compound',
    'slow',
    'late',
    'adversary',
    'packet',
    'crash:pause',
    'stall:late',
    'stall:kill',
    'stall:freeze',
    'stall:brief',
    'disk:slow-sync',
    'disk:hang',
    'operator:snapshot',
    'operator:transfer',
  ],
  [DUPLICATE]: ['packet:duplicate'],
  [RESTART]: ['kill', 'crash:kill'],
  [POWER]: ['crash', 'disk:lose-unsynced', 'disk:torn-write', 'disk:last-write', 'disk:reorder', 'disk:lose-names'],
  [FAULTY_DISK]: ['disk'],
  'clock skew': ['clock'],
};
const CLASSES = new Map(Object.entries(MEMBERS).flatMap(([name, members]) => members.map((one) => [one, name])));

export function classOf({ f, value }: FaultOp): string {
  const { family } = stepOf(f);
  const fields = fieldsIn(value) ?? {};
  const { form, task = form, fault = task, fates } = fields;
  if (family === 'late' && [fates].flat().includes('twice')) return DUPLICATE;
  if (family === 'adversary' && repeatsMessages(fields)) return DUPLICATE;
  return classesIn(family)(String(fault));
}

const classesIn = memoized((family: string) => memoized((fault: string) => classNamed(family, fault.split('+')[0])));

const classNamed = (family: string, word = ''): string =>
  CLASSES.get(`${family}:${word}`) ?? CLASSES.get(family) ?? family;

/** The classes that the faults of these families can have. */
export const classesOfFamilies = (families: readonly string[]): readonly string[] => [
  ...new Set([...Object.keys(MEMBERS), ...families.map((family) => classNamed(family))]),
];

/** The classes that an ordinary nemesis can cause, such as `disk` or `packet:duplicate`. */
export function classesOfNemesis(name: string): readonly string[] {
  const [family = '', word] = name.split(/[:+]/);
  // Its stalls are delays, and its kills are faults of their own.
  if (family === 'stall' && name.split(/[:+]/).includes('kill')) return [DELAY, RESTART];
  if (word !== undefined) return withRestart([classNamed(family, word)]);
  const ofShapes = [...CLASSES].flatMap(([member, faultClass]) => (member.startsWith(`${family}:`) ? faultClass : []));
  return withRestart([classNamed(family), ...ofShapes]);
}

/** Each fault can delay something, and a power failure restarts its node. */
const includes = (strong: string, weak: string): boolean =>
  strong === weak || weak === DELAY || (strong === POWER && weak === RESTART);

/** Sorted, and without the classes that others include. */
export const strongest = (classes: readonly string[]): readonly string[] =>
  [...new Set(classes)].filter((one, _, all) => !all.some((other) => other !== one && includes(other, one))).sort();

/** A run with a power failure has had a restart, too. */
export const withRestart = (classes: readonly string[]): readonly string[] => [
  ...new Set(classes.includes(POWER) ? [...classes, RESTART] : classes),
];

/** Whether a node has started again at this event, whichever fault or rule has ended it. */
export function restartsNode(op: Op): boolean {
  const { family, outcome } = faultEventOf(op) ?? {};
  if (outcome === undefined) return isRestartEvent(op);
  const started = family === 'upgrade' ? outcome.detail.replaced : outcome.detail.started;
  return Array.isArray(started) && started.length > 0;
}

const HINDERING_SYNCS = ['kill', 'pause', 'compound', 'stall', 'crash', 'upgrade', 'disk'];

/** How long a fault can keep a node from syncing by its timer. Faults of the network, and a target's own, cannot. */
export function hindersSyncs(op: FaultOp): 'while it lasts' | 'until a restart' | undefined {
  const { family } = stepOf(op.f);
  // Redis 7.0 does not sync while its clock is before the time of its last sync, also after the fault.
  if (family === 'clock') return 'until a restart';
  return HINDERING_SYNCS.includes(family) && classOf(op) !== POWER ? 'while it lasts' : undefined;
}

/** A kill ends a leader's term at once, and a pause does so only after a timeout. */
const LONG_PAUSE_MS = 1_000;

/** Each replaces the faults of one class by weaker ones at the same moments, and returns other faults as they are. */
export const WEAKENINGS: readonly ((op: FaultOp) => FaultOp)[] = [
  (op) => (classOf(op) === POWER ? replaced(op, 'kill') : op),
  (op) => (classOf(op) === RESTART ? replaced(op, 'pause') : op),
  (op) => (classOf(op) === RESTART ? replaced(op, 'pause', { downMs: LONG_PAUSE_MS }) : op),
];

function replaced({ f, value }: FaultOp, fault: 'kill' | 'pause', ofCrash = {}): FaultOp {
  const [{ phase, family }, fields] = [stepOf(f), fieldsIn(value) ?? {}];
  return family === 'crash'
    ? { f, value: { ...fields, fault, ...ofCrash } }
    : { f: `${phase}-${fault}`, value: { nemesis: fault, nodes: fields.nodes ?? [] } };
}
