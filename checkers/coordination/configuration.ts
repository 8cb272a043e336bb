/**
 * Checks clients that follow a configuration: each one begins with the newest version, and then gets every change once
 * and in order. Changes may come late.
 */

import type { Operation } from '../../histories/op.ts';
import { precedes } from '../../histories/operations.ts';
import { canonical } from '../../histories/values.ts';
import type { ConfigurationOps } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { type Judgement, judgeKeys, type Violation, violation } from '../contents/history.ts';
import { inEachOrder } from '../event-orders.ts';
import { nothingToJudge } from '../unknown.ts';
import { returned } from '../violation.ts';

type ConfigurationOperation = Operation<ConfigurationOps>;
type Change = Extract<ConfigurationOperation, { f: 'change'; outcome: 'ok' }>;
type Follow = Extract<ConfigurationOperation, { f: 'follow'; outcome: 'ok' }>;

/** A version that a client made or received. */
interface Version {
  readonly version: number;
  readonly value: number;
  readonly by: Change | Follow;
}

/** The checker `configuration`, for clients that follow a changing value. */
export const configurationChecker: Checker<ConfigurationOps> = {
  name: 'configuration',
  summary: 'Clients that follow a configuration get every change, once and in order.',
  check: inEachOrder(async (history) => {
    let seen = 0;
    const verdict = judgeKeys<ConfigurationOps>(history, (operations) => {
      const judgement = judge(operations);
      seen += judgement.counts.seen ?? 0;
      return judgement;
    });
    return verdict.valid === true && seen === 0 ? nothingToJudge('Nobody has seen a change.') : verdict;
  }),
};

function judge(operations: readonly ConfigurationOperation[]): Judgement {
  const changes = operations
    .filter((one): one is Change => one.f === 'change' && one.outcome === 'ok')
    .sort((a, b) => a.output.version - b.output.version);
  const follows = operations.filter((one): one is Follow => one.f === 'follow' && one.outcome === 'ok');
  const known: readonly Version[] = [
    ...changes.map((by) => ({ version: by.output.version, value: by.input.value, by })),
    ...follows.flatMap((by) => by.output.seen.map(([version, value]) => ({ version, value, by }))),
  ];
  let seen = 0;
  let verdict: Violation | undefined;
  for (const follow of follows) {
    // The first version is the state at the beginning.
    seen += Math.max(0, follow.output.seen.length - 1);
    verdict ??= wentBack(follow) ?? missed(follow, known);
  }
  verdict ??= twoValues(known);
  return { verdict, counts: { changes: changes.length, follows: follows.length, seen } };
}

function wentBack(follow: Follow): Violation | undefined {
  const versions = follow.output.seen.map(([version]) => version);
  const index = versions.findIndex((version, position) => version <= (versions[position - 1] ?? -Infinity));
  if (index < 0) return undefined;
  const because = `Client ${follow.process} got version ${versions[index]} after version ${versions[index - 1]}.`;
  return violation<ConfigurationOps>('wrong-change', because, describe, follow);
}

/** A client has to see each change between two versions that it has seen, and those that were made before it began. */
function missed(follow: Follow, known: readonly Version[]): Violation | undefined {
  const versions = follow.output.seen.map(([version]) => version);
  const [first = -Infinity, last = -Infinity] = [versions[0], versions.at(-1)];
  const seen = new Set(versions);
  const missing = known.find(
    ({ version, by }) => version > first && (version < last || precedes(by, follow)) && !seen.has(version),
  );
  if (missing === undefined) return undefined;
  const because =
    `Client ${follow.process} missed version ${missing.version} (value ${missing.value}), ` +
    `which client ${missing.by.process} had ${verbOf(missing)} by ${returned(missing.by)}.`;
  return violation<ConfigurationOps>('lost-change', because, describe, missing.by, follow);
}

function twoValues(known: readonly Version[]): Violation | undefined {
  const byVersion = new Map<number, Version>();
  for (const one of known) {
    const other = byVersion.getOrInsert(one.version, one);
    if (other.value === one.value || canonical(other.value) === canonical(one.value)) continue;
    const [first, second] = [other, one].map(
      (it) => `client ${it.by.process} ${verbOf(it)} it with ${canonical(it.value)}`,
    );
    return violation<ConfigurationOps>(
      'two-values-for-version',
      `Version ${one.version} has two values: ${first}, and ${second}.`,
      describe,
      other.by,
      one.by,
    );
  }
  return undefined;
}

const verbOf = ({ by }: Version): string => (by.f === 'change' ? 'made' : 'received');

function describe(operation: ConfigurationOperation): string {
  if (operation.f === 'change') {
    const made = operation.outcome === 'ok' ? ` -> version ${operation.output.version}` : '';
    return `change to ${operation.input.value}${made}`;
  }
  const seen = operation.outcome === 'ok' ? operation.output.seen.map(([version]) => version) : [];
  return `follow -> ${seen.length === 0 ? 'nothing' : `versions ${seen.join(', ')}`}`;
}
