/**
 * A cue ties a decision to an event of a node, so that the fault stays at this event when shrinking moves it. Its fields
 * are `node`, `after`, `kind`, `skip`, and `lagMs` if the fault comes that much later. A crash has them in its decision,
 * and any other fault may have them in the field `cue`.
 */
import { duration } from '../../harness/core/wording.ts';
import { fieldsIn } from '../../histories/faults.ts';
import { fieldsOf, numberOf, textOf } from '../decisions/decision.ts';
import type { FaultOp, Nemesis, Trigger } from '../nemesis.ts';
import { type EventFilter, NODE_ACTIONS, type NodeEvent } from './node-event.ts';

/** Without `endOf`, a later decision ends the fault. */
export type CueTrigger = Omit<Trigger, 'endOf'> & Partial<Trigger>;

/** Undefined if the decision comes by the clock. */
export const triggerOf = ({ trigger }: Nemesis, op: FaultOp): CueTrigger | undefined =>
  trigger ?? (hasCue(op) ? ofAnyFault : undefined);

export const hasCue = (op: FaultOp): boolean => isReaction(op) && fieldsOf(op).cue !== undefined;

/** Whether another nemesis has decided on this fault, and has chosen its instant. */
export const isReaction = ({ value }: FaultOp): boolean => fieldsIn(value)?.aimedBy !== undefined;

const cueIn = (op: FaultOp): FaultOp => (hasCue(op) ? { f: op.f, value: fieldsOf(op).cue ?? null } : op);

const ofAnyFault: CueTrigger = {
  filterOf: (op) => eventFilterOf(op, false),
  decide: (op, { leadMs }) => ({ f: op.f, value: { ...fieldsOf(op), leadMs: leadMs + lagMsOf(op) } }),
};

export const cueOf = ({ node, action, kind, skip }: NodeEvent, lagMs: number) => ({
  node,
  after: action,
  kind,
  ...(skip > 0 && { skip }),
  ...(lagMs > 0 && { lagMs }),
});

/** The node whose event a decision waits for. */
export const cueNodeOf = (op: FaultOp): unknown => fieldsIn(cueIn(op).value)?.node;

/** The event that a recorded decision waits for, such as `n1 sends Vote`, and the field that has its kind. */
export function awaitedBy(op: FaultOp): { readonly event: string; readonly field: string } | undefined {
  if (!hasCue(op) && (op.f !== 'start-crash' || fieldsIn(op.value)?.after === undefined)) return undefined;
  const { node = 'a node', after, kind = 'something' } = fieldsIn(cueIn(op).value) ?? {};
  return { event: `${node} ${after}s ${kind}`, field: hasCue(op) ? 'value.cue.kind' : 'value.kind' };
}

export const lagMsOf = (op: FaultOp): number =>
  fieldsIn(cueIn(op).value)?.lagMs === undefined ? 0 : numberOf(cueIn(op), 'lagMs');

/** Throws if the cue is not complete. */
export function eventFilterOf(op: FaultOp, killsNode: boolean): EventFilter {
  const [cue, lagMs] = [cueIn(op), lagMsOf(op)];
  const { after, kind, word, node, skip } = fieldsOf(cue);
  const actions = NODE_ACTIONS.filter((action) => [after].flat().includes(action));
  if (actions.length === 0) throw new Error(`"after" of ${op.f} must be one of ${NODE_ACTIONS.join(', ')}`);
  if (!(lagMs >= 0 && lagMs <= 1e9)) throw new Error(`"lagMs" of ${op.f} must be from 0 to 1e9`);
  return {
    actions,
    kind: kind === undefined ? undefined : textOf(cue, 'kind'),
    word: word === undefined ? undefined : textOf(cue, 'word'),
    node: node === undefined ? undefined : textOf(cue, 'node'),
    skip: skip === undefined ? 0 : numberOf(cue, 'skip'),
    halts: killsNode && lagMs === 0,
    ...(lagMs > 0 && { isShared: true }),
  };
}

/** A shorter lag is over before any message has arrived. */
const AT_ONCE_MS = 0.1;

/** `right after n1 sends Vote`. `subject` is that of the sentence before. */
export function cueText(op: FaultOp, subject?: string): string {
  const [node, lagMs] = [textOf(cueIn(op), 'node'), lagMsOf(op)];
  const when = lagMs < AT_ONCE_MS ? 'right' : duration(lagMs);
  return `${when} after ${subject === node ? 'it' : node} ${eventText(cueIn(op))}`;
}

/** In the kind of a file, `#` stands for a word with a digit: it is the whole kind of `k0`. */
function fileText(kind: string): string {
  if (!kind.includes('#')) return kind;
  return /[a-z]/i.test(kind) ? `a file ${kind.replaceAll('#', '*')}` : 'a file';
}

/** `sends the answer 200`, `syncs log` */
function eventText(op: FaultOp): string {
  const [after, kind] = [textOf(op, 'after'), String(fieldsOf(op).kind ?? 'something')];
  const [, part, file = ''] = /^(the length of|directory entry) (.*)/.exec(kind) ?? [];
  if (after === 'write' && part !== undefined)
    return `${part === 'directory entry' ? 'creates, renames or removes' : 'sets the length of'} ${fileText(file)}`;
  if (after === 'write' || after === 'sync') return `${after}s ${fileText(kind)}`;
  if (/^\d{3}$/.test(kind)) return `${after}s the answer ${kind}`;
  if (kind.startsWith('{')) return `${after}s a message with the fields ${kind}`;
  return `${after}s ${/^(?:up to|type) \d/.test(kind) ? `a message of ${kind}` : kind}`;
}
