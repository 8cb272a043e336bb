/** Mistakes that people make when they record a history themselves. */
import { expect, test } from 'vitest';
import { decodeHistory } from './index.ts';

const edn = (...events: [process: number, type: string, f: string, value: string, time: number][]) =>
  events
    .map(([p, type, f, value, time]) => `{:process ${p} :type :${type} :f :${f} :value ${value} :time ${time}}`)
    .join('\n');

test('a file that lists whole operations is sorted by time, so that they overlap again', () => {
  const text = edn(
    [0, 'invoke', 'write', '1', 10],
    [0, 'ok', 'write', '1', 40],
    [1, 'invoke', 'read', 'nil', 20],
    [1, 'ok', 'read', 'nil', 30],
  );
  const { history, warnings, lineOf } = decodeHistory(text, 'h.edn');
  expect(history.map(({ process, time, index }) => [process, time, lineOf?.(index)])).toEqual([
    [0, 10, 1],
    [1, 20, 3],
    [1, 30, 4],
    [0, 40, 2],
  ]);
  expect(warnings).toEqual([expect.stringMatching(/^h\.edn:3: .*sorted the events by time/)]);
});

test('the order of the file stays if the clock of one process was set back', () => {
  const text = edn(
    [0, 'invoke', 'write', '1', 30],
    [0, 'ok', 'write', '1', 40],
    [0, 'invoke', 'read', 'nil', 10],
    [0, 'ok', 'read', '1', 20],
  );
  const { history, warnings } = decodeHistory(text, 'h.edn');
  expect(history.map(({ f }) => f)).toEqual(['write', 'write', 'read', 'read']);
  expect(warnings).toEqual([expect.stringContaining('kept the order of the file')]);
});

const CAS = '"process":0,"f":"cas","value":{"key":"x","from":null,"to":1}';

test.each([
  `{"time":1,"type":"invoke",${CAS}}`,
  `{"type":"invoke",${CAS},"index":0}`,
  `{"index":0,"time":1798261190001375384,"type":"invoke",${CAS}}`,
  `{"index":0,"time":"2026-03-01T10:00:00Z","type":"invoke",${CAS}}`,
])('our own values need no index, and no time in nanoseconds: %s', (line) => {
  expect(decodeHistory(`${line}\n`, 'h.jsonl').history).toMatchObject([{ value: { key: 'x', from: null, to: 1 } }]);
});

test('a completion without its value does not turn a file of ours into one of Jepsen', () => {
  const lines = [
    `{"index":0,"time":0,${CAS},"type":"invoke"}`,
    '{"index":1,"time":1,"process":0,"type":"info","f":"cas","value":null}',
  ];
  expect(decodeHistory(`${lines.join('\n')}\n`, 'h.jsonl').format).toBe('jsonl');
});
