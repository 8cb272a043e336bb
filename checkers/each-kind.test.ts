import { expect, test } from 'vitest';
import { liveness } from './liveness.ts';
import { statsWith } from './stats.ts';
import { type EventLine, historyFrom } from './testing/operations.ts';

const { signal } = new AbortController();

/** Words such as `0:write:ok*3`, and `start`, `stop` and `heal` for the events of a nemesis. */
function historyOf(text: string) {
  const lines: EventLine[] = [];
  const processes = [0, 1];
  for (const word of text.split(' ')) {
    const time = () => lines.length;
    if (word === 'heal') {
      for (const phase of ['start', 'done']) lines.push([time(), 'nemesis', 'info', 'heal-all', { phase }]);
    } else if (word === 'start' || word === 'stop') {
      lines.push([time(), 'nemesis', 'info', `${word}-kill`, { nemesis: 'kill', bites: 1 }]);
    } else {
      const [thread, f = '', type, times = 1] = word.split(/[:*]/);
      for (let count = 0; count < Number(times); count++) {
        const process = processes[Number(thread)] ?? 0;
        lines.push([time(), process, 'invoke', f], [time() + 1, process, type as 'ok', f]);
        if (type === 'info') processes[Number(thread)] = process + 2;
      }
    }
  }
  return historyFrom(lines);
}

test.each<[string, string, string?]>([
  [
    'most writes end with an error',
    '0:read:ok*99 0:write:ok*2 0:write:info*20',
    'write ended with an error in 20 of 22',
  ],
  ['most reads end with an error', '0:write:ok*99 0:read:ok 0:read:fail*20', 'read ended with an error in 20 of 21'],
  ['most writes are refused', '0:read:ok*99 0:write:ok*2 0:write:fail*20'],
  ['some writes end with an error', '0:write:ok*30 0:write:info*20'],
  ['the errors come after a fault', '0:write:ok*2 start 0:write:info*20'],
  ['the cluster is starting', '0:write:info*20 0:write:ok*2'],
  ['a follower serves no writes', '0:write:ok*2 1:read:ok 1:write:info*20'],
])('health: %s', async (_, text, because) => {
  const verdict = await statsWith({ minOkRate: 0.01, concurrency: 2, reads: ['read'] }).check(historyOf(text), signal);
  expect(verdict).toMatchObject(
    because ? { valid: 'unknown', because: expect.stringContaining(because) } : { valid: true },
  );
});

test.each<[string, string, boolean | 'unknown']>([
  ['always ends with an error', '0:write:ok 0:removal:info*3', 'unknown'],
  ['had its error before the first fault', '0:write:ok 0:removal:info start stop heal 0:write:ok', 'unknown'],
  ['works', '0:write:ok 0:removal:ok', true],
  ['works after the healing', '0:write:ok 0:removal:info start stop heal 0:removal:ok', true],
  ['is refused, as by a follower', '0:write:ok 1:removal:fail*3', true],
  ['has met only the start of the cluster', '0:removal:info 0:write:ok', true],
  ['has met only a fault', '0:write:ok start 0:removal:info*3 stop heal 0:write:ok', true],
])('a rare kind of a working function that %s', async (_, text, valid) => {
  const history = historyOf(text).map((op) => (op.f === 'removal' ? { ...op, f: 'write', value: 'removal' } : op));
  const stats = statsWith({ minOkRate: 0.01, kindOf: ({ f, value }) => (value === 'removal' ? value : f) });
  expect((await stats.check(history, signal)).valid).toBe(valid);
});

test('--min-ok-rate 0 accepts the errors', async () => {
  const history = historyOf('0:write:ok*2 0:write:info*20');
  expect(await statsWith({ minOkRate: 0, concurrency: 2 }).check(history, signal)).toMatchObject({ valid: true });
});

test.each<[string, string, boolean | 'unknown']>([
  ['writes fail for ever after a fault', '0:write:ok start stop 0:read:ok 0:write:fail*10', 'unknown'],
  ['the fault lasts until the healing', '0:write:ok start 0:read:ok 0:write:fail*10', true],
  ['nothing was served between the faults', '0:write:ok start stop 0:write:fail*10 start', true],
  ['writes had stopped before the fault', '0:write:ok 0:write:fail start stop 0:read:ok 0:write:fail*10', true],
  ['writes came back', '0:write:ok start stop 0:read:ok 0:write:fail*10 0:write:ok', true],
])('recovery of a workload that only reads at its end: %s', async (_, text, valid) => {
  const verdict = await liveness({ concurrency: 2 }).check(historyOf(`${text} heal 0:read:ok`), signal);
  expect(verdict).toMatchObject({ valid, evidence: { unseen: ['write after the faults'] } });
});
