/**
 * Two-phase commit between groups that never fail, over a network that delays and repeats requests, while each group
 * gets new leaders that the old ones have not heard of.
 */
import { describe, expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import { shardBugs } from './bugs.ts';
import { Coordinator } from './coordinator.ts';
import { ShardMachine } from './machine.ts';
import type { Command, Result } from './messages.ts';
import { SHARD_RULES, type ShardRules } from './rules.ts';
import { groupOf, type Step, type Value } from './transaction.ts';

const GROUPS = 3;
const ACCOUNTS = [0, 1, 2, 3, 4];
const BALANCE = 10;
const READ_ALL = ACCOUNTS.map((account): Step => ['read', account]);
const sum = (found: readonly Value[]) => found.reduce<number>((total, value) => total + Number(value ?? BALANCE), 0);

interface Request {
  readonly from: Coordinator;
  /** A group. */
  readonly to: number;
  readonly command: Command;
  done(result: Result): void;
}

/** Runs random transfers and reads, and returns what went wrong. */
function problemOf(seed: number, rules: ShardRules): string | undefined {
  const random = randomOf(seed);
  const machines = ACCOUNTS.slice(0, GROUPS).map((group) => new ShardMachine({ group, groups: GROUPS, rules }));
  const requests: Request[] = [];
  const newLeader = (group: number): Coordinator => {
    const coordinator = new Coordinator({
      group,
      machine: machines[group] as ShardMachine,
      connections: machines.map((_, to) => ({
        deliver: (command, done) => void requests.push({ from: coordinator, to, command, done }),
      })),
      rules,
    });
    coordinator.startLeading();
    return coordinator;
  };
  const leaders = machines.map((_, group) => newLeader(group));
  const execute = (group: number, command: Command): Result => (leaders[group] as Coordinator).execute(command);
  const transact = (steps: readonly Step[]) => {
    const group = groupOf((steps[0] as Step)[1], GROUPS);
    return { group, steps, answer: execute(group, { f: 'transact', steps }) };
  };
  const transactions: ReturnType<typeof transact>[] = [];
  const handle = (isLost: boolean): void => {
    const place = random.int(requests.length);
    const request = requests[place];
    if (request === undefined) return;
    const result = execute(request.to, request.command);
    if (isLost) return;
    requests.splice(place, 1);
    request.done(result);
  };

  for (let step = 0; step < 300; step++) {
    if (random.chance(0.1)) {
      const [from, to] = random.shuffle(ACCOUNTS) as [number, number];
      const amount = random.between(1, 5);
      const transfer: Step[] = [
        ['add', from, -amount, BALANCE],
        ['add', to, amount, BALANCE],
      ];
      transactions.push(transact(random.chance(0.3) ? READ_ALL : transfer));
    }
    if (requests.length > 0) handle(random.chance(0.2));
    const group = random.int(GROUPS);
    if (random.chance(0.05)) {
      const [last] = leaders.splice(group, 1, newLeader(group));
      // Otherwise it does not know that there is a new leader, and continues.
      const hasCrashed = random.chance(0.5);
      if (hasCrashed) requests.splice(0, requests.length, ...requests.filter(({ from }) => from !== last));
    }
    for (const command of leaders[group]?.proposals() ?? []) execute(group, command);
  }
  for (let steps = 0; requests.length > 0; steps++) {
    if (steps > 10_000) return 'the groups never come to an end';
    handle(false);
  }

  const balances = new Map(ACCOUNTS.map((account) => [account, BALANCE]));
  for (const { group, steps, answer } of transactions) {
    const decision = answer.is === 'open' ? machines[group]?.query({ f: 'decision', number: answer.number }) : answer;
    if (decision?.is === 'open') return 'a transaction was never decided';
    if (decision?.is !== 'committed') continue;
    if (steps === READ_ALL && sum(decision.found) !== ACCOUNTS.length * BALANCE) return 'a read found half a transfer';
    for (const step of steps) {
      const account = Number(step[1]);
      if (step[0] === 'add') balances.set(account, Number(balances.get(account)) + step[2]);
    }
  }
  for (const [account, balance] of balances) {
    const held = machines[groupOf(account, GROUPS)]?.query({ f: 'read', key: account });
    if (held?.is !== 'committed') return 'a key is locked for ever';
    if (sum(held.found) !== balance) return 'the balances are not those of the committed transfers';
  }
  return undefined;
}

/** With each planted bug, the same number of runs finds a problem. */
const SEEDS = Array.from({ length: 200 }, (_, seed) => seed);

test('every transaction happens in all groups or in none, and no key stays locked', () => {
  for (const seed of SEEDS) expect([seed, problemOf(seed, SHARD_RULES)]).toEqual([seed, undefined]);
});

describe('finds', () => {
  const inGroups = shardBugs.filter(({ overrides }) => overrides !== undefined);
  test.each(inGroups.map((bug) => [bug.name, bug] as const))('%s', (_name, { overrides }) => {
    expect(SEEDS.some((seed) => problemOf(seed, { ...SHARD_RULES, ...overrides }) !== undefined)).toBe(true);
  });
});
