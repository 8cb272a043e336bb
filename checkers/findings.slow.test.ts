/**
 * A headline must be true. Random invalid histories are judged, and the claim of each kind is checked against the history
 * by a slow definition that shares no code with the checkers.
 */
import { isDeepStrictEqual as equal } from 'node:util';
import { expect, test } from 'vitest';
import type { Finding } from '../histories/finding.ts';
import type { Operation } from '../histories/op.ts';
import { checkLinearizable } from './linearizable/index.ts';
import { fifoQueue } from './models/queues.ts';
import { valueText } from './models/texts.ts';
import { caseOf } from './testing/linearizable/fuzz/history.ts';
import { subjects } from './testing/linearizable/fuzz/subjects.ts';
import { oracles } from './testing/oracles/compare.ts';
import { before, callsOf } from './testing/oracles/definition.ts';

type Fields = { readonly [name: string]: unknown };

interface Call {
  readonly id: number;
  readonly process: number;
  readonly f: string;
  readonly input: Fields;
  readonly output: Fields;
  readonly outcome: string;
  readonly start: number;
  readonly end: number;
}

interface Claim {
  readonly culprit: Call;
  /** The other operations on the same object, without those that failed. */
  readonly others: readonly Call[];
  readonly shown: readonly Call[];
  readonly finding: Finding;
}

const isPut = ({ f }: Call): boolean => /^(write|put|enqueue|push|insert|add|append|propose)$/.test(f);
const isTake = ({ f }: Call): boolean => /^(dequeue|pop|poll)$/.test(f);

function sentBy(one: Call): unknown {
  if (one.f === 'cas') return one.output.applied === false ? undefined : one.input.to;
  return one.f === 'delete' ? '' : isPut(one) ? (one.input.element ?? one.input.value) : undefined;
}

/** The values that an answer shows to exist. */
function seenBy(one: Call): readonly unknown[] {
  const { value, elements, records, decided, found, removed, added, applied } = one.output;
  if (/^(write|cas)$/.test(one.f) && (found !== undefined || one.output.existed === false)) return [found ?? null];
  if (one.f === 'cas') return applied ? [one.input.from] : [];
  if (Array.isArray(found)) return found.map((version) => version.value).filter((seen) => seen !== null);
  if (found || removed || added === false) return [one.input.element];
  if (Array.isArray(records)) return records.map(([, of]) => of);
  return Array.isArray(elements) ? elements : decided !== undefined ? [decided] : isPut(one) ? [] : [value];
}

/** The value of the headline. Checkers of contents do not record it, so one of the answer has to fit. */
const valuesOf = ({ finding, culprit }: Claim): readonly unknown[] =>
  seenBy(culprit).filter((one) => !('value' in finding.facts) || equal(one, finding.facts.value));
const sourcesOf = ({ others }: Claim, value: unknown) => others.filter((one) => equal(sentBy(one), value));
const earlySources = (claim: Claim, value: unknown) =>
  sourcesOf(claim, value).filter((one) => !before(claim.culprit, one));
const has = (values: readonly unknown[], value: unknown): boolean => values.some((one) => equal(one, value));
const tokenOf = ({ output }: Call): number => Number(output.token ?? (output.holder as Fields | null)?.token);

/** Whether the value was in the register before `later` began, and cannot have been written again. */
function isOlder(claim: Claim, value: unknown, later: Call): boolean {
  const sources = earlySources(claim, value);
  const wasSeen = claim.others.some((one) => has(seenBy(one), value) && before(one, later));
  return (
    before(later, claim.culprit) && (sources.every((one) => before(one, later)) || (sources.length === 1 && wasSeen))
  );
}

const isOverwritten = (claim: Claim): boolean =>
  valuesOf(claim).some((value) =>
    claim.shown.some((one) => sentBy(one) !== undefined && !equal(sentBy(one), value) && isOlder(claim, value, one)),
  );

const isSeenReplaced = (claim: Claim): boolean =>
  valuesOf(claim).some((value) =>
    claim.shown.some((one) => seenBy(one).some((seen) => !equal(seen, value)) && isOlder(claim, value, one)),
  );

const amountOf = (calls: readonly Call[]): bigint =>
  calls.reduce((sum, one) => sum + (one.f === 'read' ? 0n : BigInt((one.input.delta ?? 1) as number)), 0n);

function isLostUpdate(claim: Claim): boolean {
  const { culprit, others, shown } = claim;
  const { value } = culprit.output;
  if (culprit.f === 'increment') return shown.some((one) => one.f === 'increment' && one.output.value === value);
  if (culprit.f === 'read') {
    const earlier = others.filter((one) => before(one, culprit) && one.f !== 'read');
    return Number(value) < amountOf(earlier) || earlier.some((one) => Number(one.output.value) > Number(value));
  }
  const isTwin = (one: Call): boolean => one.output.applied === true && equal(one.input.from, culprit.input.from);
  const isTwice = shown.some(isTwin) && sourcesOf(claim, culprit.input.from).length <= 1;
  return isTwice || isOverwritten(claim) || isSeenReplaced(claim);
}

/** Whether the value of `put` was certainly in the container during the culprit. */
const stays = ({ culprit, others }: Claim, put: Call): boolean =>
  others.every((one) => {
    if (before(culprit, one) || before(one, put)) return true;
    if (one.f === 'remove') return !equal(one.input.element, sentBy(put)) || one.output.removed === false;
    return !isTake(one) || 'records' in one.output || (one.outcome === 'ok' && !equal(one.output.value, sentBy(put)));
  });

const hasGreaterToken = ({ culprit, shown }: Claim): boolean =>
  shown.some((one) => before(one, culprit) && tokenOf(one) > tokenOf(culprit));

function hasTwoHolders({ culprit, others, shown, finding }: Claim): boolean {
  const held = finding.operations.filter(({ role }) => role === 'holding');
  if (held.length > 0)
    return held.some((a) => held.some((b) => a.id !== b.id && a.fromNs <= b.fromNs && b.fromNs < (a.toNs ?? 0)));
  const releases = others.filter(({ f, output }) => f === 'release' && output.released !== false);
  const cannotHandOver = (first: Call, second: Call): boolean =>
    before(second, first) || releases.every((it) => before(it, first) || before(second, it));
  return shown.some((one) => one.f === 'acquire' && cannotHandOver(one, culprit) && cannotHandOver(culprit, one));
}

/** A read of a set or a counter has missed something, and a later read has it. */
function isLate(claim: Claim): boolean {
  const { culprit, others, finding } = claim;
  const later = others.filter((one) => one.outcome === 'ok' && before(culprit, one));
  if (finding.facts.earlyKind === 'lost-element')
    return CLAIMS['lost-element']?.(claim) === true && later.some((one) => has(seenBy(one), finding.facts.value));
  const acknowledged = (read: Call) => amountOf(others.filter((one) => one.outcome === 'ok' && before(one, read)));
  return isLostUpdate(claim) && later.some((one) => one.f === 'read' && Number(one.output.value) >= acknowledged(one));
}

const CLAIMS: { readonly [kind: string]: (claim: Claim) => boolean } = {
  'stale-read': (claim) => ('earlyKind' in claim.finding.facts ? isLate(claim) : isOverwritten(claim)),
  'non-monotonic-read': isSeenReplaced,
  'lost-update': isLostUpdate,
  'unwritten-value': (claim) => valuesOf(claim).some((value) => sourcesOf(claim, value).length === 0),
  'wrong-success': (claim) => claim.culprit.f === 'cas' && sourcesOf(claim, claim.culprit.input.from).length === 0,
  'future-read': (claim) =>
    valuesOf(claim).some((value) => sourcesOf(claim, value).length > 0 && earlySources(claim, value).length === 0),
  'wrong-refusal': ({ culprit, others, shown }) => {
    const rivals = others.filter((one) => sentBy(one) !== undefined && !equal(sentBy(one), culprit.input.from));
    const early = rivals.filter((one) => !before(culprit, one));
    const isLast = (one: Call): boolean => before(one, culprit) && early.every((rival) => before(rival, one));
    return culprit.output.applied === false && (early.length === 0 || shown.some(isLast));
  },
  'counted-twice': ({ culprit, others }) =>
    Number(culprit.output.value) > amountOf(others.filter((one) => !before(culprit, one))),
  'lost-element': (claim) =>
    claim.finding.facts.value === undefined
      ? claim.shown.some((one) => before(one, claim.culprit))
      : claim.shown.some(
          (put) => equal(sentBy(put), claim.finding.facts.value) && before(put, claim.culprit) && stays(claim, put),
        ) && !has(seenBy(claim.culprit), claim.finding.facts.value),
  'duplicate-element': (claim) =>
    seenBy(claim.culprit)
      .concat(sentBy(claim.culprit) ?? [])
      .some((value) => {
        const all = [claim.culprit, ...claim.shown].flatMap((one) =>
          'offset' in one.output ? [sentBy(one)] : seenBy(one),
        );
        return all.filter((one) => equal(one, value)).length > 1;
      }),
  'out-of-order': (claim) =>
    claim.culprit.f !== 'dequeue' ||
    valuesOf(claim).some((value) =>
      claim.shown.some(
        (put) => isPut(put) && stays(claim, put) && sourcesOf(claim, value).every((own) => before(put, own)),
      ),
    ),
  'duplicate-id': ({ culprit, shown }) => shown.some((one) => equal(one.output.id, culprit.output.id)),
  'two-decisions': ({ culprit, shown }) =>
    shown.some(({ output: { decided = null } }) => decided !== null && !equal(decided, culprit.output.decided)),
  'lost-decision': ({ culprit, shown }) =>
    culprit.output.decided === null && shown.some((one) => before(one, culprit) && one.output.decided !== null),
  'two-holders': hasTwoHolders,
  'token-repeated': ({ culprit, shown }) => shown.some((one) => tokenOf(one) === tokenOf(culprit)),
  'token-went-back': hasGreaterToken,
  'old-token-accepted': hasGreaterToken,
};

/** Checks the claim of the kind, and that the finding shows its operations as they are in the history. */
function expectTrue(finding: Finding, calls: readonly Call[], context: unknown): void {
  const { kind, headline, operations, facts } = finding;
  const real = operations.filter(({ role }) => role !== 'holding' && role !== 'replica');
  const callOf = (id: number) => calls.find((one) => one.id === id);
  const times = real.map(({ id, process, fromNs, toNs }) => ({
    id,
    process,
    start: fromNs,
    end: toNs ?? callOf(id)?.end,
  }));
  expect(
    real.map(({ id }) => callOf(id)),
    headline,
  ).toMatchObject(times);
  if ('value' in facts) expect(headline).toContain(valueText(facts.value));
  const culprit = callOf(real.find(({ role }) => role === 'culprit')?.id ?? -1);
  const isTrue = CLAIMS[kind];
  if (isTrue === undefined || culprit?.f === 'replicas') return;
  if (culprit === undefined) return void expect(finding.nodes).not.toEqual([]);
  const objectOf = ({ input }: Call): unknown => input.key ?? input.resource;
  const others = calls.filter(
    (one) => one !== culprit && one.outcome !== 'fail' && equal(objectOf(one), objectOf(culprit)),
  );
  const shown = others.filter(({ id }) => real.some((one) => one.id === id));
  expect({ headline, context, isTrue: isTrue({ culprit, others, shown, finding }) }).toEqual({
    headline,
    context,
    isTrue: true,
  });
}

const callOfOperation = (one: Operation): Call => ({
  ...one,
  input: (one.input ?? {}) as Fields,
  output: ((one.outcome === 'ok' && one.output) || {}) as Fields,
  start: one.callTime,
  end: one.returnTime,
});

const CASES = 3_000;
const CASES_OF_QUEUES = 600;
const SEEDS = 240;

test('the headline of a history that is not linearizable is true', async () => {
  const kinds = new Set<string>();
  // Only a queue that keeps an order can show `out-of-order`, so it gets more cases.
  const queues = subjects.filter(({ model }) => model.name === fifoQueue.name);
  for (let index = 0; index < CASES + CASES_OF_QUEUES; index++) {
    const { subject, operations } = caseOf(1, index, index < CASES ? subjects : queues);
    const result = await checkLinearizable(operations, subject.model);
    if (result.valid !== false) continue;
    kinds.add(result.finding.kind);
    const initial = operations.flatMap((one) => subject.model.begins?.preamble(one) ?? []);
    const once = new Map(initial.map((one) => [`${one.id} ${valueText(one.input)}`, one]));
    const start = Array.from(once.values(), (one) => ({
      ...callOfOperation(one),
      process: -1,
      start: one.call,
      end: one.return,
    }));
    expectTrue(result.finding, [...start, ...operations.map(callOfOperation)], { index, model: subject.model.name });
  }
  // The oracles below have the kinds of tokens, and a lost decision needs more cases.
  expect(Object.keys(CLAIMS).filter((kind) => !kinds.has(kind) && !/token|lost-decision/.test(kind))).toEqual([]);
});

test.each(Object.entries(oracles))('the findings of %s are true', async (_name, compareOn) => {
  let findings = 0;
  for (let seed = 0; seed < SEEDS; seed++) {
    const { history, valid, finding } = await compareOn(seed);
    expect(finding !== undefined).toBe(valid === false);
    if (finding === undefined) continue;
    findings++;
    const calls = callsOf(history).map((one) => ({ ...one, output: ('output' in one && one.output) || {} }));
    expectTrue(finding, calls as readonly Call[], { seed });
  }
  expect(findings).toBeGreaterThan(0);
});
