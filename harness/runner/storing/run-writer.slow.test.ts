/**
 * Tests the messages and node states of a stored run. They must agree with the counts of the run and with the faults in
 * its history, and recording them must not change the run.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { FATES, type Fate, MAX_BODIES_MEGABYTES, type MessageLog } from '../../../histories/codecs/messages.ts';
import { type OpenedRun, openRun, reportFile } from '../../../histories/index.ts';
import { bodiesFile } from '../../../histories/runs/run-directory.ts';
import type { StateChange } from '../../../histories/states.ts';
import { messageAt } from '../../../histories/testing/messages.ts';
import { runAndReport } from '../../actions/test.ts';
import { planWith, repeatable, withStore } from '../../testing/runner.ts';
import type { TestResult } from '../result.ts';
import { RunWriter } from './run-writer.ts';

const plan = planWith({
  nemesis: 'kill,pause,clock,partition,packet',
  nemesisIntervalSeconds: 0.4,
  timeLimitSeconds: 20,
});

let result: TestResult;
let run: OpenedRun;
let messages: MessageLog;
let states: readonly StateChange[];
let release = (): void => undefined;

beforeAll(async () => {
  await new Promise<void>((ready, failed) => {
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    withStore(async (store) => {
      result = await runAndReport(plan, { store });
      run = openRun(result.run ?? '');
      messages = run.messages() ?? expect.fail('no messages');
      states = run.states() ?? expect.fail('no states');
      ready();
      await released;
    }).catch(failed);
  });
});
afterAll(() => release());

test('observing a run does not change it', async () => {
  expect(repeatable(await runAndReport(plan, { store: null }))).toBe(repeatable(result));
});

test('the folder of the run contains the report', () => {
  expect(readFileSync(join(run.path, reportFile), 'utf8')).toMatch(/^<!doctype html>/i);
});

describe('messages', () => {
  const withFate = (...fates: Fate[]): number =>
    messages.fate.reduce((sum, fate) => sum + (fates.includes(FATES[fate] ?? 'in flight') ? 1 : 0), 0);

  test('agree with the counts of the run', () => {
    const { messagesSent, messagesDelivered, messagesDropped, messagesDuplicated = 0 } = result.counts;
    expect(messages).toMatchObject({ count: messagesSent, omitted: 0 });
    expect(messages.duplicates.length).toBeGreaterThan(0);
    expect(withFate('delivered') + messages.duplicates.length).toBe(messagesDelivered);
    // A lost duplicate does not count as a lost message, and some messages have not arrived when the run ends.
    const lost = withFate('cut', 'loss', 'nobody');
    expect(lost).toBeLessThanOrEqual(messagesDropped ?? 0);
    expect(lost).toBeGreaterThan((messagesDropped ?? 0) - messagesDuplicated);
    for (const fate of ['cut', 'loss', 'nobody'] as const) expect([fate, withFate(fate)]).not.toEqual([fate, 0]);
  });

  test('have names and endpoints, and are ordered by time', () => {
    expect(messages.names).toEqual(expect.arrayContaining(['requestVote', 'appendEntries', 'command', 'result']));
    expect(messages.names).not.toContain('');
    expect(messages.endpoints).toEqual(expect.arrayContaining(['n1', 'n5', 'c0']));
    for (let number = 0; number < messages.count; number++) {
      const { sentNs, endNs, from, to, fate } = messageAt(messages, number);
      if (from === to) expect.fail(`message ${number} goes from ${from} to itself`);
      // The minimum latency of the network is 300 us.
      if (fate === 'delivered' && !(endNs !== undefined && endNs >= sentNs + 300_000))
        expect.fail(`message ${number} was sent at ${sentNs} and delivered at ${endNs}`);
    }
    expect([...messages.sentNs].every((sent, at) => sent >= (messages.sentNs[at - 1] ?? 0))).toBe(true);
  });
});

describe('states', () => {
  test('begin with every node up, and are recorded only when they change', () => {
    const first = ['n1', 'n2', 'n3', 'n4', 'n5'].map((node) => states.find((change) => change.node === node));
    expect(first).toMatchObject(Array.from({ length: 5 }, () => ({ time: 0, up: true, paused: false, term: 0 })));
    for (const node of ['n1', 'n2']) {
      const own = states.filter((change) => change.node === node).map(({ time: _, ...state }) => JSON.stringify(state));
      expect(own.some((state, at) => state === own[at - 1])).toBe(false);
    }
  });

  test.each([
    ['start-kill', { up: false }],
    ['start-pause', { paused: true }],
    ['start-clock', { clock: { offsetMs: expect.any(Number), ppm: expect.any(Number), strobeMs: expect.any(Number) } }],
  ] as const)('show the effect of %s', (f, expected) => {
    const { history } = run.history();
    const done = history.filter(
      (op) => op.f === f && typeof op.value === 'object' && op.value !== null && 'bites' in op.value,
    );
    expect(done.length).toBeGreaterThan(0);
    const hit = states.filter((change) => done.some(({ time }) => time === change.time));
    expect(hit).toContainEqual(expect.objectContaining(expected));
  });

  test('show one leader for each term in which a node won the election', () => {
    const leaders = new Map<number, Set<string>>();
    for (const { node, primary, term } of states)
      if (primary === true && term !== undefined) leaders.set(term, (leaders.get(term) ?? new Set()).add(node));
    expect(leaders.size).toBe(result.counts.electionsWon);
    expect([...leaders.values()].every(({ size }) => size === 1)).toBe(true);
  });
});

test('bodies are stored until one does not fit, and a damaged file leaves the messages readable', () =>
  withStore(async (store) => {
    const writer = RunWriter.create(plan, store, expect.fail);
    const observer = writer.createObserver(() => 'copy', { withBodies: true });
    const bodies = ['{"a":1}', '{"b":"ü"}'].map((text) => Buffer.from(text));
    for (const [at, body] of [...bodies, Buffer.alloc(MAX_BODIES_MEGABYTES * 2 ** 20), ...bodies].entries())
      observer?.sent(at, at, 'n1', 'n2', body);
    writer.finish(result, []);
    writer.close();
    const stored = () => openRun(writer.path ?? '').messages();
    expect(new TextDecoder().decode(stored()?.bodies?.lines())).toBe('{"a":1}\n{"b":"ü"}\n');
    writeFileSync(join(writer.path ?? '', bodiesFile), 'damaged');
    expect([stored()?.count, stored()?.bodies?.lines().length]).toEqual([5, 0]);
    expect(messages.bodies).toBeUndefined();
  }));
