/**
 * Tells a lost write of a register from a stale read, which a checker cannot: it knows neither the roles of the nodes
 * nor their crashes. Only sentences and facts change. The kind stays, because stored bugs are identified by it.
 */
import { inputOf, isSame, onKey, outputOf } from '../../../checkers/linearizable/kinds/suspect.ts';
import { valueText } from '../../../checkers/models/texts.ts';
import { faultsIn, isHealing } from '../../../histories/faults.ts';
import type { Finding } from '../../../histories/finding.ts';
import type { Op, Operation } from '../../../histories/op.ts';
import { pairOperations } from '../../../histories/operations.ts';
import { nodesIn, type StateChange } from '../../../histories/states.ts';
import type { Json } from '../../core/json.ts';
import { joinNames, printable } from '../../core/wording.ts';
import type { Verdicts } from '../result.ts';
import { type Answer, failoverBetween, type Reign, Reigns, roleText, successorOf } from './reigns.ts';

interface Records {
  readonly history: readonly Op[];
  readonly states: readonly StateChange[];
}

interface Turn {
  /** `n1 and n2 were down` */
  readonly event: string;
  readonly timeNs: number;
  /** The new leader, after a failover. */
  readonly reign?: Reign;
}

export interface Loss extends Turn {
  readonly headline: string;
  readonly writeId: number;
  /** False if too few reads have followed to tell the loss from a stale read. */
  readonly isShown: boolean;
  /** The nodes through which reads lack the write, as far as the clients know them. */
  readonly nodes: readonly string[];
}

const NO_NODES =
  'The client does not say which node answered: give it the field answeredBy to see the nodes that lack it.';

const TOO_FEW_READS =
  'Too few reads followed to tell whether the write is still there. A test without --fail-fast reads on after the faults.';

/** For runs of real processes. The steps of a simulated run show what became of a write. */
export function withLostWrite(verdicts: Verdicts, records: Records): Verdicts {
  const { linearizable: verdict } = verdicts;
  if (verdict?.valid !== false || verdict.finding?.kind !== 'stale-read') return verdicts;
  const { finding } = verdict;
  const loss = lossOf(finding.operations.find(({ role }) => role === 'culprit')?.id, finding.operations, records);
  if (loss === undefined) return verdicts;
  const { headline, nodes, writeId, isShown } = loss;
  const isAlone = nodesIn(records.states).length === 1;
  const where = nodes.length > 0 ? `Reads through ${joinNames(nodes)} lack it.` : NO_NODES;
  const details = [...(isAlone ? [] : [where]), ...(isShown ? [] : [TOO_FEW_READS]), ...finding.details];
  const facts = { ...finding.facts, ...(isShown && { lostWrite: writeId }) };
  const renamed = { ...finding, headline, details, nodes, facts };
  const because = verdict.because.replace(finding.headline, () => headline);
  return { ...verdicts, linearizable: { ...verdict, because, finding: renamed } };
}

type Access = Operation & Answer;

/**
 * A write of the witness may be lost if nobody but a former leader finds its value from this read on, and if it is missed
 * after all nodes were down, by a new leader, or in the final reads. One such read can also be stale, so the headline
 * says "lost" only with more evidence.
 */
export function lossOf(
  readId: number | undefined,
  witness: readonly { readonly id: number }[],
  { history, states }: Records,
  reigns = new Reigns(states),
): Loss | undefined {
  const all = onKeyOf(readId, history);
  const read = all.find(({ id, f }) => id === readId && f === 'read');
  if (read === undefined) return undefined;
  const write = all.findLast(
    (one) => witness.some(({ id }) => id === one.id) && written(one) !== undefined && one.toNs < read.fromNs,
  );
  if (write === undefined || !isOlder(found(read), write, all)) return undefined;
  const later = all.filter((one) => one.toNs >= read.fromNs && found(one) !== undefined);
  const lacking = lackingLike(read, write, all);
  const reign = failoverBetween(write, read, reigns);
  const finders = later.filter((one) => isSame(found(one), written(write)));
  // In a split brain, the former leader serves the write until it is deposed.
  if (finders.some((one) => reign === undefined || successorOf(one, reigns) === undefined)) return undefined;
  const last = lacking.find((one) => one === later.at(-1) && successorOf(one, reigns) === undefined);
  const turn =
    outageBetween(write, read, states) ??
    (reign && { event: `${reign.node} has become ${roleText(reign)}`, timeNs: reign.fromNs, reign }) ??
    (last && healingBetween(write, last, history));
  if (turn === undefined) return undefined;
  const what = `${write.f === 'cas' ? 'cas to' : 'write'} ${valueText(written(write))}${onKey(write, 'on key')}`;
  const who = finders.length === 0 ? 'no later read' : 'only a former leader';
  const ofNewLeader = lacking.filter((one) => one.node === reign?.node && successorOf(one, reigns) === undefined);
  // A new leader may answer once before it has applied its log. A deposed one cannot have replicated the write.
  const isLostInFailover = reign !== undefined && (isRepeated(ofNewLeader) || successorOf(write, reigns) !== undefined);
  const isShown = isLostInFailover || finders.length > 0 || isGone(lacking, history, nodesIn(states));
  const missed = `${what} was confirmed, but after ${turn.event}, a read returns ${valueText(found(read))}`;
  const search = later.length > 1 ? `, and ${who} finds the write` : '';
  const headline = isShown ? `Lost write: ${missed}${search}.` : `Stale read: ${missed}.`;
  return { ...turn, headline: printable(headline), writeId: write.id, isShown, nodes: nodesIn(lacking) };
}

/** The wrong answer, and the others that have returned the same old value from then on. */
const lackingLike = (read: Access, write: Answer, all: readonly Access[]): readonly Access[] =>
  all.filter((one) => one.toNs >= read.fromNs && one.fromNs > write.toNs && isSame(found(one), found(read)));

const isRepeated = (reads: readonly Answer[]): boolean =>
  reads.some(({ fromNs }) => fromNs >= (reads[0]?.toNs ?? Infinity));

/**
 * Whether these reads show that no node has the write. One node may only be cut off from those that have it, or may still
 * be recovering. So they must have come through all nodes, after the healing, or again while no fault was active.
 */
function isGone(lacking: readonly Access[], history: readonly Op[], nodes: readonly string[]): boolean {
  if (nodes.length === 1 || (nodes.length > 1 && nodes.every((node) => lacking.some((one) => one.node === node))))
    return true;
  const [faults, healedNs] = [faultsIn(history), history.findLast((op) => isHealing(op, 'done'))?.time ?? Infinity];
  const calm = lacking.filter((one) =>
    faults.every(({ decidedNs, toNs }) => toNs <= one.fromNs || decidedNs > one.toNs),
  );
  return isRepeated(calm) || lacking.some(({ fromNs }) => fromNs >= healedNs);
}

/**
 * Whether a violation shows that data is gone, and not only that a replica has answered without it. Only then may the
 * harness offer a promise that allows losses, because that promise would also hide the stale answer.
 */
export function showsLoss(
  { operations, affected }: Finding,
  history: readonly Op[],
  nodes: readonly string[],
): boolean {
  if (nodes.length === 1 || affected?.how === 'lost') return true;
  const culprit = operations.findLast(({ role }) => role === 'culprit') ?? operations.at(-1);
  const all = onKeyOf(culprit?.id, history);
  const [read, write] = [all.find(({ id }) => id === culprit?.id), culprit && lastConfirmation(culprit.id, history)];
  if (culprit === undefined) return false;
  if (read === undefined || write === undefined) {
    // The answers of other objects cannot be compared, so this one must have come from a whole cluster.
    const { fromNs, toNs: endNs = Infinity } = culprit;
    return faultsIn(history).every(({ decidedNs, toNs }) => toNs <= fromNs || decidedNs > endNs);
  }
  const missed = all.filter((one) => one.toNs === write.toNs).map((one) => written(one) ?? found(one));
  const isFound = all.some(
    (one) => one.fromNs >= read.toNs && missed.some((value) => value !== undefined && isSame(found(one), value)),
  );
  return !isFound && isGone(lackingLike(read, write, all), history, nodes);
}

/** The last operation that wrote or found another value in a register, before this one began. */
export function lastConfirmation(id: number, history: readonly Op[]): Answer | undefined {
  const all = onKeyOf(id, history);
  const wrong = all.find((one) => one.id === id);
  if (wrong === undefined || found(wrong) === undefined || !all.some((one) => sent(one) !== undefined))
    return undefined;
  return all.findLast((one) => {
    const value = written(one) ?? found(one);
    return one.toNs < wrong.fromNs && value !== undefined && !isSame(value, found(wrong));
  });
}

function onKeyOf(id: number | undefined, history: readonly Op[]): readonly Access[] {
  const operations = pairOperations(history);
  if (typeof operations === 'string') return [];
  const own = operations.find((one) => one.id === id);
  return operations
    .filter((one) => own !== undefined && isSame(inputOf(one).key, inputOf(own).key))
    .map((one) => {
      const end = history[(one.outcome === 'ok' ? one.completion : undefined) ?? -1];
      return { ...one, fromNs: one.callTime, toNs: one.returnTime, node: end?.type === 'ok' ? end.node : undefined };
    });
}

const hasApplied = (one: Operation): boolean => one.outcome === 'ok' && outputOf(one).applied !== false;

const sent = (one: Operation): Json | undefined =>
  one.f === 'write' ? inputOf(one).value : one.f === 'cas' ? inputOf(one).to : undefined;

/** The value that a confirmed operation has put into a register. */
const written = (one: Operation): Json | undefined => (hasApplied(one) ? sent(one) : undefined);

/** The value that an operation has found in a register. */
const found = (one: Operation): Json | undefined =>
  one.f === 'read' ? outputOf(one).value : one.f === 'cas' && hasApplied(one) ? inputOf(one).from : undefined;

/** Whether the value is the first one of the register, or only operations that began before the write ended wrote it. */
function isOlder(value: Json | undefined, write: Access, all: readonly Access[]): boolean {
  if (value === undefined || isSame(value, written(write))) return false;
  const writers = all.filter((one) => isSame(sent(one), value));
  return (value === null || writers.length > 0) && writers.every(({ fromNs }) => fromNs < write.toNs);
}

/** When the last node went down, if all were down at once. */
function outageBetween({ fromNs }: Answer, { toNs }: Answer, states: readonly StateChange[]): Turn | undefined {
  const [up, nodes] = [new Set<string>(), nodesIn(states)];
  for (const state of states) {
    if (state.up) up.add(state.node);
    else if (up.delete(state.node) && up.size === 0 && state.time >= fromNs && state.time <= toNs)
      return { event: `${joinNames(nodes)} ${nodes.length === 1 ? 'was' : 'were'} down`, timeNs: state.time };
  }
  return undefined;
}

/** A fault must have begun or ended since the write. Otherwise, a replica may only be late. */
function healingBetween(write: Answer, read: Answer, history: readonly Op[]): Turn | undefined {
  const timeNs = history.findLast((op) => isHealing(op, 'done'))?.time;
  if (timeNs === undefined || timeNs > read.fromNs) return undefined;
  return faultsIn(history).some(({ toNs }) => toNs >= write.fromNs)
    ? { event: 'all faults were healed', timeNs }
    : undefined;
}
