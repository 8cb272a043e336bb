/** Stories of failures of real processes. `expectObserved` checks every step of each against the records. */
import { expect, test } from 'vitest';
import { type AnyChecker, checkAll } from '../../../checkers/checker.ts';
import { linearizable } from '../../../checkers/linearizable/index.ts';
import { casRegister } from '../../../checkers/models/registers.ts';
import type { Op } from '../../../histories/op.ts';
import type { ConnectionLog } from '../../../histories/runs/connections.ts';
import type { LogLine } from '../../../histories/runs/merged-log.ts';
import type { StateChange } from '../../../histories/states.ts';
import { stepParts } from '../../report/cause.ts';
import { fit } from '../../report/screen.ts';
import { showsLoss, withLostWrite } from '../../runner/verdict/lost-write.ts';
import { expectObserved } from '../../testing/explain/observed.ts';
import { canvas } from '../../testing/report.ts';
import { logSteps } from '../log-lines.ts';
import { observedCause } from './observed.ts';

const S = 1e9;
const HEADLINE = 'Stale read: client 0 read null from key 4, but 9 had been written earlier.';

type Event = { readonly time: number; readonly [field: string]: unknown };

/** A decision is recorded before and after it is carried out, which takes 0.1 s. */
const fault = (at: number, f: string, nemesis: string, decision: object): Event[] => [
  { time: at * S, process: 'nemesis', type: 'info', f, value: { nemesis, decision } },
  { time: (at + 0.1) * S, process: 'nemesis', type: 'info', f, value: { nemesis, decision, bites: 1 } },
];
const write = (from: number, to: number, node?: string): Event[] => [
  { time: from * S, process: 1, type: 'invoke', f: 'write', value: { key: 4, value: 9 } },
  { time: to * S, process: 1, type: 'ok', f: 'write', value: { key: 4, value: 9 }, node },
];
const read = (from: number, to: number, node?: string, value: number | null = null, process = 0): Event[] => [
  { time: from * S, process, type: 'invoke', f: 'read', value: { key: 4 } },
  { time: to * S, process, type: 'ok', f: 'read', value: { key: 4, value }, node },
];
const reports = (at: number, node: string, role: string, more: Partial<StateChange> = {}): StateChange => {
  return { time: at * S, node, up: true, paused: false, role, primary: role !== 'replica', ...more };
};
const silent = (at: number, node: string, up: boolean): StateChange => ({ time: at * S, node, up, paused: false });

const historyOf = (events: readonly Event[]) =>
  events.toSorted((a, b) => a.time - b.time).map((event, index) => ({ index, ...event })) as unknown as readonly Op[];

/** The witness is the write and the read of client 0. */
function causeFrom(events: readonly Event[], states: readonly StateChange[], lines: readonly LogLine[] = []) {
  const history = historyOf(events);
  const witness = history
    .filter(({ type, process }) => type === 'invoke' && (process === 0 || process === 1))
    .map(({ index, process, time }) => {
      return { id: index, process, fromNs: time, toNs: undefined, text: '', isCulprit: process === 0 };
    });
  const cause = observedCause({ story: { verdict: false, headline: HEADLINE, witness }, history, states, lines });
  if (cause !== undefined) expectObserved(cause, history, states, lines);
  return cause && { ...cause, texts: cause.steps.map(({ text, isViolation }) => `${isViolation ? '! ' : ''}${text}`) };
}

const partition = fault(1, 'start-partition', 'partition', { grudge: { n1: ['n2', 'n3'], n2: ['n1'], n3: ['n1'] } });
const started = [reports(0, 'n1', 'primary'), reports(0, 'n2', 'replica'), reports(0, 'n3', 'replica')];
const failover = [...started, reports(2, 'n2', 'primary')];

test('begins with the fault, and names the outdated primary whose write is lost', () => {
  const cause = causeFrom([...partition, ...write(3, 3.1, 'n1'), ...read(4, 4.1, 'n2')], failover);
  expect(cause?.cause).toBe('n1, last seen as primary, confirms write 9 on key 4, although n2 has become primary.');
  expect(cause?.symptom).toMatch(/^Lost write: write 9 on key 4 was confirmed/);
  expect(cause?.texts).toEqual([
    'n1 is partitioned from n2 and n3. This fault is still active after the violation.',
    'n2 becomes primary.',
    'Client 1 sends write 9 on key 4. It returns ok through n1.',
    '! Client 0 sends read on key 4. It returns null through n2.',
  ]);
  expect(cause?.picture.messages.map(({ from, to, label }) => `${from} ${to} ${label}`)).toEqual([
    'c1 n1 write 9',
    'n1 c1 ok',
    'c0 n2 read',
    'n2 c0 null',
  ]);
  expect(cause?.picture.states.filter(({ isOutdated }) => isOutdated)).toMatchObject([{ node: 'n1', time: 2 * S }]);
});

test('a short screen keeps the partition and the lost write, and drops routine log lines before an error', () => {
  const texts = ['sent a heartbeat', 'ERROR cannot reach the replica', 'took a snapshot', 'opened a segment'];
  const lines = texts.map((text, at) => ({ timeNs: (3.2 + at / 10) * S, node: 'n2', text }));
  const cause = causeFrom([...partition, ...write(3, 3.1, 'n1'), ...read(4, 4.1, 'n2')], failover, lines);
  const within = (rows: number) =>
    fit(stepParts(cause ?? expect.unreachable(), canvas(80)), { width: 80, used: 29 - rows });
  expect(within(20)).toContain('took a snapshot');
  expect(within(8)).toMatch(/3 of 8 not shown.*n1 is partitioned.*n2 becomes primary.*write 9.*ERROR.*returns null/s);
  expect(within(6)).toMatch(/5 of 8 not shown.*n1 is partitioned.*write 9.*returns null/s);
  expect(within(2)).toBe('(8 steps not shown: see harness inspect)');
});

test('a fault is told before an operation that it may have hit while it was carried out', () => {
  const cause = causeFrom([...partition, ...write(1.05, 1.08, 'n1'), ...read(4, 4.1, 'n2')], started);
  expect(cause?.steps[0]).toMatchObject({
    text: expect.stringMatching(/^n1 is partitioned/),
    timeMs: 1_000,
    untilMs: 1_100,
  });
  expect(cause?.texts[1]).toBe('Client 1 sends write 9 on key 4. It returns ok through n1.');
});

test('a fault that lasts until the healing ends there, and not at its own decision', () => {
  const value = { nemesis: 'partition', bites: 0 };
  const healed = { time: 3.5 * S, process: 'nemesis', type: 'info', f: 'heal-partition', value };
  const cause = causeFrom([...partition, ...write(3, 3.1, 'n1'), healed, ...read(4, 4.1, 'n2')], started);
  expect(cause?.steps.map(({ timeMs }) => timeMs)).toEqual([1_000, 3_000, 3_500, 4_000]);
});

test.each([
  ['with terms', [7, 8], 'leader of term 7', 'leader of term 8'],
  ['without terms', [], 'leader', 'leader'],
])('a leader that resumes was not elected, %s', (_name, [old, next], oldRole, newRole) => {
  const inTerm = (term: number | undefined) => (term === undefined ? {} : { term });
  const states = [
    reports(0, 'n2', 'replica', inTerm(old)),
    reports(0, 'n3', 'leader', inTerm(old)),
    reports(1.05, 'n3', 'leader', { ...inTerm(old), paused: true }),
    reports(2, 'n2', 'leader', inTerm(next)),
    silent(2.55, 'n3', true),
    reports(2.58, 'n3', 'leader', inTerm(old)),
  ];
  const pause = [...fault(1, 'start-pause', 'pause', { nodes: ['n3'] }), ...fault(2.5, 'stop-pause', 'pause', {})];
  const cause = causeFrom([...pause, ...write(3, 3.1, 'n2'), ...read(4, 4.1, 'n3')], states);
  expect(cause?.cause).toBe(
    `n3, last seen as ${oldRole}, answers read on key 4 with null, although n2 has become ${newRole}.`,
  );
  expect(cause?.symptom).toBe(HEADLINE);
  expect(cause?.texts.slice(0, 3)).toEqual(['n3 is paused.', `n2 becomes ${newRole}.`, 'n3 resumes.']);
});

test('an operation is an interval, and a leader is not outdated for one that began before the election', () => {
  const cause = causeFrom([...partition, ...write(0.5, 0.6, 'n1'), ...read(1.5, 2.5, 'n1')], failover);
  expect(cause?.cause).toBe(HEADLINE);
  expect(cause?.texts.slice(-3)).toEqual([
    'Client 0 sends read on key 4.',
    'n2 becomes primary.',
    '! The "read" of client 0 returns null through n1.',
  ]);
});

const nodes = ['n1', 'n2'];
const power = { fault: 'lose-unsynced+all', nodes };
const outage = [
  ...fault(2, 'start-disk', 'disk:lose-unsynced+all', power),
  ...fault(3, 'stop-disk', 'disk:lose-unsynced+all', power),
];
const restarts = [0, 2.05, 3.05].flatMap((at) => nodes.map((node) => silent(at, node, at !== 2.05)));

test('a power failure comes before its end, and the write that it has lost is called so', () => {
  const cause = causeFrom(
    [...write(1, 1.1), ...outage, ...read(9, 9.1), ...read(10, 10.1, undefined, null, 2)],
    restarts,
  );
  expect(cause?.cause).toMatch(/^Lost write: write 9 on key 4 was confirmed, but after n1 and n2 were down, /);
  expect(cause?.texts).toEqual([
    'Client 1 sends write 9 on key 4. It returns ok.',
    'n1 and n2 lose power and their unsynced writes.',
    'n1 and n2 have power again.',
    '! Client 0 sends read on key 4. It returns null.',
  ]);
});

test('in the simulation, the end of a power failure tells of the monotonic clock', () => {
  const history = historyOf([...write(1, 1.1), ...outage, ...read(9, 9.1)]);
  const witness = history
    .filter(({ type }) => type === 'invoke')
    .map(({ index: id, process, time }) => ({
      id,
      process,
      fromNs: time,
      toNs: time,
      text: '',
      isCulprit: process === 0,
    }));
  const story = { verdict: false, headline: HEADLINE, witness } as const;
  const connections = { events: [] } as unknown as ConnectionLog;
  expect(observedCause({ story, history, states: restarts, connections })?.steps.map(({ text }) => text)).toContain(
    'n1 and n2 have power again. The monotonic clock starts again.',
  );
});

test('a write that is read later was not lost', () => {
  const events = [...write(1, 1.1), ...outage, ...read(9, 9.1), ...read(10, 10.1, undefined, 9, 2)];
  expect(causeFrom(events, restarts)?.cause).toBe(HEADLINE);
});

test('a crash that no fault explains comes before the restart', () => {
  const states = [...started, silent(2, 'n2', false), silent(2.5, 'n2', true)];
  const cause = causeFrom([...partition, ...write(3, 3.1), ...read(4, 4.1)], states);
  expect(cause?.texts.slice(1, 3)).toEqual(['n2 goes down.', 'n2 is up again.']);
});

test('does not guess which node answered', () => {
  const cause = causeFrom([...partition, ...write(3, 3.1), ...read(4, 4.1)], failover);
  expect(cause?.cause).toBe(HEADLINE);
  expect(cause?.picture.messages).toEqual([]);
});

test('needs operations that show the violation', () => {
  expect(causeFrom(partition, failover)).toBeUndefined();
});

test('a fault that the final healing ends at once is no step', () => {
  const pause = fault(3.5, 'start-pause', 'pause', { nodes: ['n3'] }).map((event) => ({ ...event, time: 3.5 * S }));
  const healed = {
    time: 3.5 * S,
    process: 'nemesis',
    type: 'info',
    f: 'heal-pause',
    value: { nemesis: 'pause', bites: 0 },
  };
  expect(causeFrom([...write(3, 3.1), ...pause, healed, ...read(4, 4.1)], started)?.texts).toHaveLength(2);
});

const healing = ['start', 'done'].map((phase) => ({
  time: 8 * S,
  process: 'nemesis',
  type: 'info',
  f: 'heal-all',
  value: { phase },
}));
const healed = [...partition, ...healing];

test.each([
  [
    'after an outage',
    [...outage, ...read(9, 9.1, 'n2'), ...read(10, 10.1, 'n1', null, 2)],
    restarts,
    /through n1 and n2 lack/,
  ],
  ['in the final reads', [...healed, ...read(9, 9.1, 'n3')], [], /through n3 lack/],
  ['by a client that names no node', [...healed, ...read(9, 9.1)], started, /answeredBy/],
  ['only during a fault', [...healed, ...read(4, 4.1, 'n3')], started, undefined],
  ['without a fault', [...healing, ...read(9, 9.1, 'n3')], started, undefined],
  ['by an outdated leader', [...healed, ...read(9, 9.1, 'n1')], failover, undefined],
  ['and found later', [...healed, ...read(9, 9.1), ...read(10, 10.1, 'n1', 9, 2)], started, undefined],
])('the finding and the steps agree on a write that is missed %s', async (_name, later, states, where) => {
  const events = [...write(1.5, 1.6), ...later];
  const history = historyOf(events);
  const checkers: readonly AnyChecker[] = [linearizable(casRegister)];
  const { verdicts } = await checkAll(checkers, history, new AbortController().signal);
  const headline = expect.stringMatching(where ? /^Lost write/ : /^Stale read/);
  expect(withLostWrite(verdicts, { history, states }).linearizable).toMatchObject({
    because: headline,
    finding: { kind: 'stale-read', headline, details: where ? [expect.stringMatching(where)] : [] },
  });
  if (states.length > 0) expect(causeFrom(events, states)?.symptom).toEqual(headline);
});

test('begins with the faults at the time of the write, and counts those that it leaves out', () => {
  const hits = ['pause', 'pause', 'kill', 'pause', 'pause'].flatMap((name, at) => [
    ...fault(4 + at, `start-${name}`, name, { nodes: ['n3'] }),
    ...fault(4.5 + at, `stop-${name}`, name, {}),
  ]);
  const events = [...partition, ...write(1.5, 1.6), ...fault(3, 'stop-partition', 'partition', {}), ...hits];
  const { texts = [] } = causeFrom([...events, ...read(20, 20.1)], failover) ?? {};
  expect(texts[0]).toBe('n1 is partitioned from n2 and n3.');
  expect(texts).toContain('n3 is killed.');
  expect(texts).toContain('From here on, the steps leave out 2 faults. The report has all.');
});

const logs = (at: number, node: string, text: string): LogLine => ({ timeNs: at * S, node, text });

test('quotes each kind of line once, if it is new', () => {
  const lines = [
    logs(0.5, 'n1', 'ERROR no peer 10.0.0.2'),
    logs(1.5, 'n2', 'ERROR no peer 10.0.0.1'),
    logs(2, 'n2', 'truncated the log at 17'),
    logs(2.1, 'n2', 'db:   at a.js:1'),
    logs(2.2, 'n3', 'truncated the log at 18'),
    { ...logs(2.3, 'n3', 'of an earlier release'), isUntimed: true } as const,
    logs(5, 'n2', 'ERROR too late'),
  ];
  const cause = causeFrom([...partition, ...write(3, 3.1), ...read(4, 4.1)], started, lines);
  expect(cause?.texts.filter((text) => text.includes(' logs '))).toEqual([
    'n2 logs "truncated the log at 17" (2 such lines, on n2 and n3).',
  ]);
});

test('quotes the line of the node with the wrong answer', () => {
  const lines = [logs(2, 'n3', 'serving the local copy of 1'), logs(2.2, 'n1', 'serving the local copy of 2')];
  expect(causeFrom([...partition, ...write(3, 3.1), ...read(4, 4.1, 'n1')], started, lines)?.texts).toContain(
    'n1 logs "serving the local copy of 2" (2 such lines, on n1 and n3).',
  );
});

test('a cluster that does not recover gets few quotes, with the error that goes on since an earlier fault', () => {
  const history = historyOf([...healed, ...fault(5, 'start-pause', 'pause', { nodes: ['n1'] })]);
  const errors = [2, 6].map((at) => logs(at, 'n3', '[ERROR] no snapshot'));
  const lines = [...errors, ...[...'abcdef'].map((word) => logs(7, 'n1', word))];
  const story = { verdict: false, checker: 'liveness', headline: 'No recovery.', witness: [] };
  const texts = observedCause({ story, history, states: started, lines })?.steps.map(({ text }) => text) ?? [];
  expect(texts).toContain('n3 logs "[ERROR] no snapshot".');
  expect(texts.filter((text) => text.includes(' logs '))).toHaveLength(4);
  expect(texts.at(-1)).toBe('No recovery.');
});

test.each([
  ['while reads begin to fail', 3.5],
  ['just before reads begin to fail', 5],
])('a cluster that does not recover keeps the faults %s, although writes go on', (_name, failsAt) => {
  const both = (from: number, to: number, nemesis: string, node: string): Event[] => [
    ...fault(from, `start-${nemesis}`, nemesis, { nemesis, nodes: [node] }),
    ...fault(to, `stop-${nemesis}`, nemesis, { nemesis, nodes: [node] }),
  ];
  const failed = (at: number): Event[] =>
    read(at, at + 0.2).map((event) => (event.type === 'ok' ? { ...event, type: 'fail' } : event));
  const history = historyOf([
    ...[both(1, 1.5, 'pause', 'n3'), both(3, 4, 'pause', 'n1'), both(3, 4.5, 'kill', 'n2')].flat(),
    ...[both(6, 7, 'pause', 'n2'), both(8, 9, 'kill', 'n3')].flat(),
    { time: 10 * S, process: 'nemesis', type: 'info', f: 'heal-all', value: { phase: 'done' } },
    ...[read(2, 2.1), failed(failsAt), write(11, 11.1), failed(12)].flat(),
  ]);
  const story = { verdict: false, checker: 'liveness', headline: 'No recovery.', witness: [] };
  const cause = observedCause({ story, history, states: started, lines: [logs(11, 'n3', '[ERROR] no snapshot')] });
  const faults = cause?.steps.filter(({ kind }) => kind === 'fault').map(({ text }) => text);
  expect(faults).toEqual(['n1 is paused.', 'n2 is killed.', 'n3 is killed.']);
  const screen = fit(stepParts(cause ?? expect.unreachable(), canvas(80)), { width: 80, used: 24 });
  expect(screen).toMatch(/n1 is paused.*n2 is killed.*No recovery/s);
  expect(screen).not.toContain('n3 is killed');
});

test.each([
  ['once', [], false],
  ['again, while a fault may cut it off', [...partition, ...read(10, 10.1, 'n2', null, 2)], false],
  ['again, without a fault', read(10, 10.1, 'n2', null, 2), true],
  ['and all others, too', [...partition, ...read(10, 10.1, 'n1', null, 2)], true],
])('after an outage, a node misses a write %s', async (_name, later, isLost) => {
  const history = historyOf([...write(1.5, 1.6), ...outage, ...read(9, 9.1, 'n2'), ...later]);
  const checkers: readonly AnyChecker[] = [linearizable(casRegister)];
  const { verdicts } = await checkAll(checkers, history, new AbortController().signal);
  const { linearizable: verdict } = withLostWrite(verdicts, { history, states: restarts });
  const finding = (verdict?.valid === false && verdict.finding) || expect.unreachable();
  expect(finding.headline).toMatch(isLost ? /^Lost write/ : /^Stale read: .* were down, a read returns null\.$/);
  expect(showsLoss(finding, history, nodes)).toBe(isLost);
});

test('of equal lines, the steps quote the one about the wrong answer', () => {
  const lines = [4, 1, 3].map((key, at) => logs(4 + at / 10, 'n3', `00:00:01 read ${key}: no answer from 10.0.0.1`));
  const asked = { fromNs: 4 * S, key: '1' };
  const near = { fromNs: 0, toNs: 5 * S, calmUntilNs: 0, nodes: ['n3'], answeredBy: 'n3', asked };
  expect(logSteps(lines, near).map(({ text }) => text)).toEqual([expect.stringContaining('read 1:')]);
});

test('a write that only the former leader finds is lost', () => {
  const events = [...partition, ...write(3, 3.1, 'n1'), ...read(4, 4.1, 'n2'), ...read(5, 5.1, 'n1', 9, 2)];
  expect(causeFrom(events, failover)?.symptom).toMatch(/^Lost write.*only a former leader/);
});

test('a leader whose term has fallen in an outage is not blamed for the loss', () => {
  const leaders = [reports(0.5, 'n1', 'leader', { term: 3 }), reports(5, 'n2', 'leader', { term: 1 })];
  const states = [...restarts, ...leaders].sort((a, b) => a.time - b.time);
  expect(causeFrom([...write(1, 1.1, 'n1'), ...outage, ...read(9, 9.1, 'n2')], states)?.cause).toMatch(
    /^Stale read: write 9 .* were down/,
  );
});

test('the steps of a replica that is left behind begin with its last fault, and not with the probe', () => {
  const pause = (from: number, to: number, node: string): Event[] => [
    ...fault(from, 'start-pause', 'pause', { nemesis: 'pause', nodes: [node] }),
    ...fault(to, 'stop-pause', 'pause', { nemesis: 'pause', nodes: [node] }),
  ];
  const history = historyOf([...pause(1, 2, 'n1'), ...pause(3, 4, 'n1'), ...pause(5, 36, 'n3')]);
  const witness = [{ id: -1, process: 'n1', fromNs: 35 * S, toNs: 35 * S, text: '', isCulprit: true }];
  const story = { verdict: false, kind: 'replica-left-behind', headline: 'Left behind.', witness } as const;
  const cause = observedCause({
    story,
    history,
    states: ['n1', 'n2', 'n3'].map((node) => reports(0, node, 'replica')),
  });
  expect(cause?.steps.map(({ timeMs, text }) => `${timeMs} ${text}`)).toEqual([
    '3000 n1 is paused.',
    '4000 n1 resumes.',
    '5000 n3 is paused. This fault is still active after the violation.',
    '35000 Left behind.',
  ]);
});

test('tells what a power failure has lost, and what the answering node has printed since', () => {
  const power = fault(2, 'start-disk', 'disk', { fault: 'lose-names', nodes: ['n1', 'n2'] });
  const states = [...started, ...['n1', 'n2'].flatMap((node) => [silent(2.05, node, false), silent(3, node, true)])];
  const lines = [0.1, 3.5, 5].flatMap((at) =>
    ['n1', 'n2'].map((node) => ({ timeNs: at * S, node, text: 'recovered 0 records' })),
  );
  const cause = causeFrom(
    [...write(1, 1.1, 'n1'), ...power, ...read(4, 4.1, 'n2')],
    states.sort((a, b) => a.time - b.time),
    lines,
  );
  expect(cause?.texts.join()).toContain('their unsynced writes and file names');
  expect(cause?.steps.filter(({ text }) => text.includes('recovered'))).toMatchObject([{ node: 'n2', timeMs: 3500 }]);
});
