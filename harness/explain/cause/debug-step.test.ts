/** The command that stops in the code at a step of the smallest run. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { withDebugStep } from './debug-step.ts';
import type { Cause } from './steps.ts';

let path = '';
beforeAll(() => {
  path = mkdtempSync(join(tmpdir(), 'harness-debug-'));
});
afterAll(() => rmSync(path, { recursive: true, force: true }));

const next = [
  { what: 'Replay this run', command: 'npx --no-install harness replay x' },
  { kind: 'debug' as const, what: 'Repeat it', command: 'npx --no-install harness debug x --at 9' },
];
const cause: Cause = {
  cause: 'n1 answers.',
  symptom: 'Stale read.',
  steps: [
    { timeMs: 480, node: 'n3', text: 'n3 becomes leader.' },
    { timeMs: 591.5, node: 'n1', text: 'Client 0 sends read. n1 answers nothing.' },
  ],
  picture: {
    nodes: ['n1', 'n3'],
    endNs: 1e9,
    states: [],
    faults: [],
    messages: [
      { step: 2, from: 'c0', to: 'n1', sentNs: 590e6, arrivedNs: 590_300_900 },
      { step: 2, from: 'n1', to: 'c0', sentNs: 591e6, arrivedNs: 591_500_000 },
    ],
    contacts: [],
  },
};

test('stays as it is without a smallest run', () => {
  expect(withDebugStep(next, { path }, cause)).toBe(next);
});

test('without a focus, as in older files, stops where the violation shows', () => {
  writeFileSync(join(path, 'reproduction.json'), '{}');
  const command = (told: Cause): string | undefined => withDebugStep(next, { path }, told)[1]?.command;
  expect(command(cause)).toMatch(/reproduction\.json --at 0\.5903009 --node n1$/);
  const [first, ...others] = cause.steps;
  const broken: Cause = { ...cause, steps: [{ timeMs: 480, text: '', ...first, isViolation: true }, ...others] };
  expect(command(broken)).toMatch(/reproduction\.json --at 0\.48 --node n3$/);
  expect(withDebugStep(next, { path }, undefined)).toBe(next);
});

test('stops at the focus, and does not claim that the mistake is there', () => {
  writeFileSync(join(path, 'reproduction.json'), '{}');
  const [, step] = withDebugStep(next, { path }, { ...cause, focus: { step: 1, node: 'n3', atNs: 300 } });
  expect(step?.command).toMatch(/reproduction\.json --at 0\.0000003 --node n3$/);
  expect(step?.what).toBe('Step through the code of n3 from step 1 on (the mistake may be in another step)');
});

test('stops a service where the first of the racing requests arrives, and not after the answers', () => {
  writeFileSync(join(path, 'reproduction.json'), '{}');
  const actions = (
    [
      [100, 'c2', 'request'],
      [101, 'c2', 'answer'],
      [590.4, 'c0', 'request'],
      [590.5, 'c1', 'request'],
      [590.6, 'c0', 'answer'],
      [591, 'c1', 'answer'],
      [700, 'c2', 'request'],
    ] as const
  ).map(([timeMs, client, kind]) => ({ timeMs, client, kind, node: 'n1', text: '', source: [] }));
  const [, step] = withDebugStep(next, { path }, { ...cause, interleaving: { actions, omitted: 0 } });
  expect(step?.command).toMatch(/--at 0\.5904 --node n1$/);
  expect(step?.what).toContain('from step 2 on');
});
