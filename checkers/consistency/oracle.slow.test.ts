/** Compares each level with its definition on many small random histories, and checks which levels imply others. */
import { expect, test } from 'vitest';
import { type Random, randomOf } from '../../harness/core/random.ts';
import { SEED } from '../../harness/testing/seed.ts';
import type { Operation } from '../../histories/op.ts';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { Limits } from '../linearizable/limits.ts';
import { casRegister } from '../models/registers.ts';
import { partitionByKey } from '../models/texts.ts';
import { byDefinition, type Judged, randomSessions, randomShape, spoilt } from '../testing/consistency/oracle.ts';
import { bruteForce } from '../testing/linearizable/oracle.ts';
import { thinAirRead } from './causal.ts';
import { attributeReads, executionOf } from './execution.ts';
import { type Answer, violatedBy } from './findings.ts';
import { levelChecks } from './judge.ts';
import { impliedBy, type LevelName, levelNames } from './levels.ts';

/** To try more and other histories: CASES=40000 HARNESS_SEED=7 npx vitest run checkers/consistency/oracle.slow.test.ts */
const cases = Number(process.env.CASES ?? 500);
const seed = SEED + 3;

type Answers = { [name in LevelName]?: boolean | undefined };

/** Whether the operations that the text of an answer names have the level, so that they do not prove the violation. */
function unproven(operations: readonly Operation<RegisterOps>[], level: Judged, answer: Answer): boolean {
  if (answer.valid !== false || answer.reason.isPartial) return false;
  const cited = answer.reason.because.match(/(?<=operations? (?:\d+, )*)\d+/g)?.map(Number) ?? [];
  const named = new Set(answer.reason.operations.map(({ id }) => id).filter((id) => cited.includes(id)));
  return byDefinition(
    level,
    operations.filter(({ id }) => named.has(id)),
  );
}

/** The answer of each level if it is checked directly, without conclusions from other levels. */
function answersOf(operations: readonly Operation<RegisterOps>[]): {
  [name in LevelName]?: Answer['valid'] | 'not shown';
} {
  const execution = executionOf(operations);
  const violation = thinAirRead(execution, attributeReads(execution).thinAirReads);
  const checks = levelChecks(operations, execution, new Limits({}));
  return Object.fromEntries(
    checks.map(([name, check]) => {
      const answer = violation === undefined ? check() : violatedBy(execution, violation);
      if (name !== 'linearizable' && unproven(operations, name, answer)) return [name, 'not shown'];
      return [name, answer.valid];
    }),
  );
}

function definedOf(operations: readonly Operation<RegisterOps>[]): Answers {
  return Object.fromEntries(
    levelNames.map((name) => [
      name,
      name === 'linearizable' ? isLinearizable(operations) : byDefinition(name, operations),
    ]),
  );
}

const isLinearizable = (operations: readonly Operation<RegisterOps>[]): boolean =>
  [...new Set(operations.map(partitionByKey))].every((key) =>
    bruteForce(
      operations.filter((one) => partitionByKey(one) === key),
      casRegister,
    ),
  );

function draw(random: Random): readonly Operation<RegisterOps>[] {
  const operations = randomSessions(random, randomShape(random));
  return random.chance(0.2) ? spoilt(operations, random) : operations;
}

test('each level agrees with its definition and with the levels that it implies', () => {
  const random = randomOf(seed);
  const met = new Map<string, number>();
  for (let i = 0; i < cases; i++) {
    const operations = draw(random);
    const { linearizable, ...defined } = definedOf(operations);
    expect(answersOf(operations), JSON.stringify(operations)).toEqual(defined);
    const all: Answers = { linearizable, ...defined };
    for (const strong of levelNames) {
      met.set(`${strong} ${all[strong]}`, (met.get(`${strong} ${all[strong]}`) ?? 0) + 1);
      for (const weak of impliedBy(strong)) {
        if (all[strong]) expect(all[weak], `${strong} implies ${weak}: ${JSON.stringify(operations)}`).toBe(true);
      }
    }
  }
  // Both answers must occur, or the test would prove nothing about the missing one.
  for (const name of levelNames) {
    for (const is of [true, false]) expect(met.get(`${name} ${is}`), `${name} ${is}`).toBeGreaterThan(cases / 100);
  }
});
