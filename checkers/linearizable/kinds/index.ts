/**
 * Makes the finding of a history that is not linearizable. For the objects that we know it names the kind, such as a
 * stale read. The operations of a user's model can mean anything, so it gets the general kind.
 */

import type { Json } from '../../../harness/core/json.ts';
import { printable } from '../../../harness/core/wording.ts';
import type { Finding } from '../../../histories/finding.ts';
import type { Op, Operation, Vocabulary } from '../../../histories/op.ts';
import { GENERAL_KIND, type Kind } from '../../kinds.ts';
import { type AnyModel, isBuiltIn } from '../../models/index.ts';
import type { Model } from '../../models/model.ts';
import { valueText } from '../../models/texts.ts';
import { called, invalid, operationAt, shownAs, type Violation } from '../../violation.ts';
import type { Explanation, Witness, WitnessOperation } from '../explanation.ts';
import { allOrders, longestOrder } from '../tried-orders.ts';
import { queue, set } from './containers.ts';
import { lock, reentrantTokens, tokens } from './locks.ts';
import { counter, decision, register, uniqueIds } from './registers.ts';
import { type Classified, type Classifier, fieldsOf, inputOf, isSame, outputOf } from './suspect.ts';

const OF_MODELS: { readonly [model: string]: Classifier } = {
  register: register(null),
  'cas-register': register(null),
  kv: register(''),
  counter,
  set: set('set'),
  'g-set': set('set'),
  'mutable-set': set('set'),
  'append-list': set('list'),
  'fifo-queue': queue('queue', true),
  'unordered-queue': queue('queue'),
  'priority-queue': queue('queue'),
  stack: queue('stack'),
  mutex: lock(),
  'owner-aware-mutex': lock(),
  'reentrant-mutex': lock(),
  'fenced-mutex': lock(tokens),
  'reentrant-fenced-mutex': lock(reentrantTokens),
  'fenced-lock': lock(tokens),
  'unique-ids': uniqueIds,
  consensus: decision,
};

/** Names wrong reads as for any register. A wrong answer of `exists` gets the general kind. */
const registerWithExists: Classifier = ({ culprit, all, shown }) => {
  const isPlain = ({ f }: Operation): boolean => f !== 'exists';
  return isPlain(culprit)
    ? register(null)({ culprit, all: all.filter(isPlain), shown: shown.filter(isPlain) })
    : undefined;
};

/** The models of single workloads, which users cannot choose by name. */
const OF_WORKLOAD_MODELS = new Map([
  ['lock with leases', tokens],
  ['fetch-and-add counter', counter],
  ['register with exists', registerWithExists],
]);

export function classifierOf<V extends Vocabulary, S>(model: Model<V, S>): Classifier | undefined {
  const { name } = model.begins?.as ?? model;
  return isBuiltIn(model) ? OF_MODELS[name] : OF_WORKLOAD_MODELS.get(name);
}

/** Each costs some passes over the operations of the object. */
const MAX_SUSPECTS = 6;

/** `operations` are all operations on the object. */
export function violationOf<V extends Vocabulary, S>(
  { because, headline = because, details = [], witness }: Explanation,
  operations: readonly Operation<V>[],
  typedModel: Model<V, S>,
): Violation & { readonly witness: Witness } {
  // Every vocabulary is a Vocabulary, but the compiler cannot see this through the mapped type.
  const [own, model] = [operations as unknown as readonly Operation[], typedModel as unknown as AnyModel];
  const classify = classifierOf(model);
  const texts = new Map(witness.operations.map(({ id, text }) => [id, text]));
  const shown = own.filter(({ id }) => texts.has(id));
  const all = [...(model.begins?.preamble(own[0]) ?? []), ...own];
  const found = classify && classified(classify, { all, shown, blocked: witness.blocked });
  // The headline names the key, so the operations are shown without it.
  const describe = (one: Operation): string =>
    classify === undefined
      ? (texts.get(one.id) ?? one.f)
      : model.describe({ ...one, input: { ...inputOf(one), key: undefined } });
  const roles = new Map(shown.map((one) => [one, 'evidence']));
  for (const [role, one] of Object.entries(found?.roles ?? {}))
    if (one !== undefined && one.id >= 0) roles.set(one, role);
  const culprit = found?.culprit ?? shown.find(({ id }) => id === witness.blocked);
  if (culprit !== undefined) roles.set(culprit, 'culprit');
  const describeStored = (one: WitnessOperation): string => (classify ? describe(one as Operation) : one.text);
  // Orders of the witness alone would end in a value that had been replaced.
  const canTry = witness.minimal && found?.roles?.newest === undefined && (classify !== undefined || isBuiltIn(model));
  const key = classify && culprit && inputOf(culprit).key;
  const violation = invalid(kindOf(found), found?.headline ?? headline, {
    details: found ? (found.details ?? []) : details,
    operations: Array.from(roles, ([one, role]) => shownAs(one, role, describe(one))),
    facts: definedOf({
      key,
      part: witness.key,
      value: found?.value,
      earlyKind: found?.earlyKind,
      minimal: witness.minimal,
    }),
    tried: (canTry ? allOrders(shown, model, describe) : undefined) ?? longestOrder(witness, describeStored),
  });
  return { ...violation, ...(found === undefined && { because }), witness };
}

function kindOf(found: (Classified & { readonly culprit: Operation }) | undefined): Kind {
  if (found === undefined) return GENERAL_KIND;
  return found.kind === 'unwritten-value' && found.culprit.f === 'cas' && outputOf(found.culprit).applied
    ? 'wrong-success'
    : found.kind;
}

const definedOf = (facts: Finding['facts']): Finding['facts'] =>
  Object.fromEntries(Object.entries(facts).filter(([, value]) => value !== undefined));

/** The search got stuck at `blocked`, but the wrong answer can be that of an earlier operation of the witness. */
function classified(
  classify: Classifier,
  { all, shown, blocked }: { all: readonly Operation[]; shown: readonly Operation[]; blocked: number },
): (Classified & { readonly culprit: Operation }) | undefined {
  const answered = shown.filter(({ outcome }) => outcome === 'ok').toReversed();
  const suspects = answered.toSorted((a, b) => Number(b.id === blocked) - Number(a.id === blocked));
  let general: (Classified & { readonly culprit: Operation }) | undefined;
  for (const culprit of suspects.slice(0, MAX_SUSPECTS)) {
    const found = classify({ culprit, all, shown });
    // No client sent the operations that make the initial state, so a headline must not tell of them.
    const isTrue = Object.entries(found?.roles ?? {}).every(([role, one]) => role === 'source' || (one?.id ?? 0) >= 0);
    if (found === undefined || !isTrue) continue;
    if (found.kind !== GENERAL_KIND) return { ...found, culprit };
    general ??= { ...found, culprit };
  }
  return general;
}

/** Says where a value that nobody wrote may come from. The check of one key sees neither failed writes nor other keys. */
export function withOrigin<V extends Vocabulary, T extends Pick<Violation, 'because' | 'finding'>>(
  found: T,
  history: readonly Op<V>[],
): T {
  const { kind, headline } = found.finding;
  if (kind !== 'unwritten-value' && kind !== 'wrong-success') return found;
  const finding = withFailedWrite(found.finding, history) ?? withOtherKey(found.finding, history) ?? found.finding;
  return { ...found, because: found.because.replace(headline, () => finding.headline), finding };
}

/** An answer may belong to another request. A value that was sent to several keys is no clue. */
function withOtherKey<V extends Vocabulary>(finding: Finding, history: readonly Op<V>[]): Finding | undefined {
  const { facts, operations } = finding;
  const culprit = operations.find(({ role }) => role === 'culprit');
  if (facts.key === undefined || facts.value == null || operations.some(({ role }) => role === 'source'))
    return undefined;
  const writes = history.filter(
    ({ type, f, value }) => type === 'invoke' && WRITES.has(f) && isSame(sentIn(value), facts.value),
  );
  const write = writes.findLast(({ index }) => index < (culprit?.completion ?? 0));
  const { key } = fieldsOf(write?.value);
  if (write === undefined || key === undefined || isSame(key, facts.key)) return undefined;
  if (writes.some(({ value }) => !isSame(fieldsOf(value).key, key))) return undefined;
  const sent = operationAt(history, write.index);
  const when = sent === undefined ? '' : ` at ${called(sent)}`;
  const headline = `${finding.headline.slice(0, -1)} there, but client ${write.process} had sent it to key ${valueText(key)}${when}.`;
  return { ...finding, headline: printable(headline), facts: { ...facts, otherKey: key, otherWrite: write.index } };
}

const WRITES = new Set(['write', 'put', 'cas']);

function sentIn(input: Json): Json | undefined {
  const { value, to, element } = fieldsOf(input);
  return to ?? element ?? value;
}

/** Adds the write of a value that nobody wrote, if there was one that failed or was refused. Models never see these. */
function withFailedWrite<V extends Vocabulary>(finding: Finding, history: readonly Op<V>[]): Finding | undefined {
  const { facts, operations, details } = finding;
  const hasSent = (sent: Json): boolean => isSame(fieldsOf(sent).key, facts.key) && isSame(sentIn(sent), facts.value);
  const end = history.find(
    ({ type, value }) => (type === 'fail' || fieldsOf(value).applied === false) && hasSent(value),
  );
  const write = end && operationAt(history, end.index);
  if (end === undefined || write === undefined) return undefined;
  const how = end.type === 'fail' ? 'was reported as failed' : 'was refused';
  return {
    ...finding,
    details: [...details, `Client ${write.process} had sent this value, but its ${end.f} ${how}.`],
    operations: [...operations, shownAs(write, 'failed-write', write.text)].toSorted((a, b) => a.id - b.id),
  };
}
