/** `harness list`: all kinds, as text and as JSON. */
import { describe, expect, test } from 'vitest';
import { models } from '../../../checkers/models/index.ts';
import { nemeses } from '../../../nemesis/index.ts';
import type { Target } from '../../../targets/target.ts';
import { maelstromTarget } from '../../definitions/maelstrom/maelstrom-target.ts';
import { targetNamed, targets, workloadNames, workloadOf } from '../../definitions/names.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';
import type { CatalogueItem } from '../catalogue.ts';

const sandbox = new Sandbox();
const text = expect.any(String);

interface Lists {
  readonly [kind: string]: readonly CatalogueItem[];
}

describe('harness list', () => {
  const kinds = ['targets', 'environments', 'workloads', 'nemeses', 'checkers', 'models', 'bugs', 'claims'];

  test('lists all kinds', async () => {
    const { code, result } = await sandbox.json<Lists>('list');
    expect({ code, kinds: Object.keys(result) }).toEqual({ code: 0, kinds });
    expect(result.nemeses?.map(({ name }) => name)).toEqual([
      ...Object.keys(nemeses),
      'stall',
      'trials',
      'operator',
      'traitor',
      'upgrade',
    ]);
    expect(result.models?.map(({ name }) => name)).toEqual(Object.keys(models));
  });

  test.each(kinds)('%s', async (kind) => {
    const { result } = await sandbox.json<Lists>(`list ${kind}`);
    expect(Object.keys(result)).toEqual([kind]);
    const { [kind]: items = [] } = result;
    const shape =
      kind === 'bugs'
        ? { name: text, target: text, rule: text }
        : kind === 'claims'
          ? { name: text, target: text, claim: text, expected: expect.stringMatching(/^(holds|violated)$/) }
          : {
              name: text,
              summary: text,
              ...(kind === 'nemeses' ? { shapes: expect.any(Object) } : {}),
              ...(kind === 'targets' ? { workloads: expect.any(Array), settings: expect.any(Object) } : {}),
            };
    expect(items).not.toHaveLength(0);
    // Models with a start state also have shapes.
    const shapes = (item: object) => (kind === 'models' && 'shapes' in item ? { shapes: expect.any(Object) } : {});
    expect(items).toEqual(items.map((item) => ({ ...shape, ...shapes(item) })));
    const { code, out } = await sandbox.run(`list ${kind}`);
    expect(code).toBe(0);
    const groups = [...new Set(items.map(({ name, target = name }) => target))];
    const [, ...lines] = out.slice(0, out.indexOf('\n\n')).split('\n');
    expect(lines.map((line) => line.trim().split(' ')[0])).toEqual(groups);
    for (const columns of [60, 80]) {
      const { out: drawn } = await sandbox.run(`list ${kind} --no-color`, { columns });
      expect(drawn.split('\n').filter((line) => line.length > columns)).toEqual([]);
    }
  });

  test.each([
    ['nemeses partition', 'partition:majorities-ring', 'kill'],
    ['partition', 'partition:majorities-ring', 'kill:'],
    ['nemeses traitor', 'traitor:', 'partition:'],
    ['targets quorum', '--consistency', 'pbft'],
    ['bugs raft', 'votes-twice', 'token-not-checked'],
    ['bugs votes-twice', '(raft)', 'log-not-synced'],
    ['claims etcd', '(etcd:', '(raft:'],
    ['claims --target raft', 'survives-pauses', '(etcd:'],
    ['invariants', 'monitor', 'linearizable'],
  ])('%s shows details', async (words, shown, other) => {
    const { code, out } = await sandbox.run(`list ${words}`);
    expect(code).toBe(0);
    expect(out).toContain(shown);
    expect(out).not.toContain(other);
  });

  test.each([
    ['bugs votes-twic', 'did you mean votes-twice'],
    ['bgs', 'did you mean bugs'],
    ['raft bugs', 'unknown kind raft'],
    ['bugs raft kv', 'unexpected argument kv'],
  ])('%s is refused', async (words, message) => {
    expectRefusal(await sandbox.run(`list ${words}`), message);
  });

  test('names the checkers of all workloads and claims', async () => {
    const plan = planOf({ ...DEFAULTS, seed: 1 });
    const named = [...Object.values<Target>(targets), { ...targetNamed('raft'), ...maelstromTarget }].flatMap(
      (target) => {
        const settings = Object.fromEntries(Object.entries(target.settings).map(([name, of]) => [name, of.fallback]));
        const checkers = workloadNames(target).flatMap((name) =>
          workloadOf(target, name).checkers({ ...plan, settings, bounds: {} }),
        );
        return [
          ...checkers.map(({ name }) => name),
          ...target.claims.flatMap((claim) => ('checker' in claim.expect ? [claim.expect.checker] : [])),
        ];
      },
    );
    expect(named).toEqual(expect.arrayContaining(['invariants', 'limits', 'committed-offsets']));
    const { out } = await sandbox.run('list checkers');
    expect([...new Set(named)].filter((name) => !out.includes(`\n  ${name} `))).toEqual([]);
  });
});

test('shows a nemesis by its alias', async () => {
  const { out } = await sandbox.run('list nemeses clock');
  expect(await sandbox.run('list nemeses clock-skew')).toMatchObject({ code: 0, out });
});
