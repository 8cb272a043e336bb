/** Stories of runs with missing, truncated or nonsensical files: they use what can be read, and never crash. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Json } from '../core/json.ts';
import { styleOf } from '../report/layout.ts';
import { page } from '../report/terminal/page.ts';
import { historyOf, RunStore } from '../testing/explain/inspect.ts';
import { planLine, type Story, storyOf } from './story.ts';

const store = new RunStore();
const history = historyOf([
  [0, 'write', { value: 1 }, { value: 1 }, 0, 10],
  [1, 'read', {}, { value: 1 }, 20, 30],
]);

const drawn = (story: Story): string =>
  page({ story, run: '/r', plan: 'p', pictureWidth: 60 }, { width: 60, style: styleOf(false) });

describe('the story of a run', () => {
  test('says how much was done if the run is valid', () => {
    const story = storyOf(store.stored({ history, results: { valid: true, checkers: { stats: { valid: true } } } }));
    expect(story).toMatchObject({ verdict: true, checker: undefined, witness: [], missing: [] });
    expect(story.headline).toBe('No violation found: the checker passed.');
    expect(story.sentences.join(' ')).toContain('Clients invoked 2 operations in 30.0 ms: 2 succeeded');
    expect(drawn(story)).toMatch(/^VALID\n/);
  });

  test('gives the reason of each checker if the verdict is unknown', () => {
    const checkers = {
      a: { valid: true },
      b: { valid: 'unknown', because: 'It hurt.' },
      c: { valid: 'unknown', because: 'So did it.' },
    };
    const story = storyOf(store.stored({ history, results: { valid: 'unknown', checkers } }));
    expect(story.headline).toBe('Unknown verdict: It hurt.');
    expect(story.sentences.join(' ')).toContain('Also unknown: c. So did it.');
    expect(story.next.map(({ what }) => what)).not.toContain('Shrink it to a minimal failing run');
  });

  test('says that there is no verdict if the run ended early', () => {
    const story = storyOf(store.stored({ history }));
    expect(story.verdict).toBe('none');
    expect(story.missing.join()).toContain('results.json');
    expect(drawn(story)).toMatch(/^NO VERDICT\n/);
  });

  test('names the file and the line of a damaged history', () => {
    const run = store.stored({
      results: { valid: true, checkers: { a: { valid: true } } },
      history: '{"index":0,"time":1,"process":0,"type":"inv',
    });
    expect(storyOf(run).missing.join()).toMatch(/history\.jsonl/);
    writeFileSync(join(run.path, 'history.jsonl'), '{"index":0}\n{"index":1}\n');
    expect(storyOf(run).missing.join()).toMatch(/history\.jsonl:1: /);
    rmSync(join(run.path, 'history.jsonl'));
    expect(storyOf(run).missing.join()).toMatch(/history\.jsonl: no such file/);
  });

  test('names the file and the line of damaged node states', () => {
    const run = store.stored({ history, results: { valid: true, checkers: { a: { valid: true } } } });
    writeFileSync(join(run.path, 'states.jsonl'), 'nonsense\n{}\n');
    expect(storyOf(run).missing.join()).toMatch(/states\.jsonl:1: /);
  });
});

test('explains and draws stored verdicts of any shape', async () => {
  // results.json can come from an older version or be edited, so any JSON is possible.
  const json = fc.jsonValue({ maxDepth: 3 }) as fc.Arbitrary<Json>;
  const operation = fc.record(
    {
      id: json,
      process: fc.oneof(fc.nat(3), json),
      f: fc.oneof(fc.constantFrom('read', 'write', 'cas', 'renew', 'dequeue'), json),
      input: json,
      output: json,
      outcome: fc.constantFrom('ok', 'info', 'fail'),
      call: fc.oneof(fc.nat(9), json),
      callTime: fc.oneof(fc.nat(9), json),
      return: fc.oneof(fc.nat(9), json),
      returnTime: fc.oneof(fc.nat(9), json),
      text: json,
    },
    { requiredKeys: [] },
  );
  const witness = fc.oneof(
    json,
    fc.array(json, { maxLength: 3 }),
    fc.record(
      {
        operations: fc.array(operation, { maxLength: 4 }),
        blocked: fc.nat(3),
        key: json,
        minimal: fc.boolean(),
        prefix: json,
        rejected: fc.array(fc.record({ operation, why: json }), { maxLength: 2 }),
        states: json,
        write: json,
      },
      { requiredKeys: [] },
    ),
  );
  const checker = fc.constantFrom('linearizable', 'invariants', 'another', '__proto__', 'constructor');
  const plan = { version: 1, target: 'x', workload: 'register' };
  await fc.assert(
    fc.property(
      checker,
      witness,
      fc.option(fc.string(), { nil: undefined }),
      json,
      (name, value, because, evidence) => {
        const run = {
          ...store.stored({ plan, history }),
          results: {
            valid: false,
            checkers: Object.fromEntries([
              [name, { valid: false, because, witness: value as Json, finding: value as Json, evidence }],
            ]),
          },
        };
        const story = storyOf(run);
        expect(story.verdict).toBe(false);
        expect(typeof story.headline).toBe('string');
        expect(drawn(story)).toMatch(/^INVALID/);
      },
    ),
    { numRuns: 150 },
  );
});

test('describes a plan of any shape in one line', () => {
  const run = store.stored({ plan: { version: 1, target: 7, nodes: [], seed: 'x', bug: null } });
  expect(planLine(run)).toBe('unknown target, seed x');
});
