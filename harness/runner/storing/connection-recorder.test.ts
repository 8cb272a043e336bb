import { expect, test } from 'vitest';
import { randomOf } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import { TcpStack } from '../../environments/sim/os/tcp.ts';
import type { ConnectionListener } from '../../environments/sim/os/tcp-connection.ts';
import { encode, HEADER_SIZE, type SegmentType } from '../../environments/sim/os/tcp-segment.ts';
import { Scheduler, scheduleAt } from '../../environments/sim/scheduler.ts';
import { connectionActivity, connectionSteps } from '../../explain/connections.ts';
import { ConnectionRecorder } from './connection-recorder.ts';

const QUIET: ConnectionListener = { connected() {}, data: (_, release) => release(), ended() {}, failed() {} };

/** The link is cut during the second and the fourth second. */
function recorded() {
  const [scheduler, recorder] = [new Scheduler(), new ConnectionRecorder()];
  let messages = 0;
  const stackOf = (from: string): TcpStack =>
    new TcpStack({
      scheduler,
      random: randomOf(1),
      send(to, bytes) {
        const message = messages++;
        recorder.sent(scheduler.now, message, from, to, bytes);
        if (Math.floor(scheduler.now / 1e9) % 2 === 1) return recorder.dropped(message);
        scheduleAt(scheduler, scheduler.now + msToNs(1), () => {
          recorder.delivered(scheduler.now, message);
          (to === 'n1' ? n1 : n2).receive(from, bytes);
        });
      },
    });
  const [n1, n2] = [stackOf('n1'), stackOf('n2')];
  n2.onAnyPort = () => QUIET;
  const [long, short] = [n1.connect('n2', 80, QUIET), n1.connect('n2', 81, QUIET)];
  const at = (ms: number, act: () => void) => scheduleAt(scheduler, msToNs(ms), act);
  for (const ms of [100, 1_100, 1_500, 3_100]) at(ms, () => long.send(Uint8Array.of(1)));
  at(200, () => short.close());
  at(300, () => n2.connect('n1', 82, QUIET));
  at(3_900, () => long.reset());
  for (let event = scheduler.pop(); event !== undefined; event = scheduler.pop()) event.fire();
  return recorder.log().events;
}

test('tells each event of a connection once, however many segments it has', () => {
  expect(connectionActivity(recorded(), ['n2']).map(({ entries }) => entries[0]?.text)).toEqual([
    'n1 opens a connection to n2:80',
    'n1 opens a connection to n2:81',
    'n1 closes a connection to n2:81',
    'n1:82 refuses a connection from n2',
    'n1 sends to n2:80, but that is held up until 2.501 s',
    'n1 sends to n2:80, but that is held up, and never arrives',
    'n1 resets a connection to n2:80',
  ]);
});

test.each([
  [['n1'], ['opened', 'closed', 'reset']],
  [
    ['n1', 'n2'],
    ['opened', 'closed'],
  ],
])('tells a reset only if one end was still open, after a FIN of %j', (closing, kinds) => {
  const recorder = new ConnectionRecorder();
  const send = (from: string, type: SegmentType): void => {
    const [to, fromPort, toPort] = from === 'n1' ? ['n2', 40_000, 80] : ['n1', 80, 40_000];
    const segment = { type, fromPort, toPort, sequence: 0, acknowledged: 0, window: 0, payload: new Uint8Array() };
    recorder.sent(0, 0, from, to, encode(segment, new Uint8Array(HEADER_SIZE)));
  };
  send('n1', 'SYN');
  send('n2', 'SYN-ACK');
  for (const node of closing) send(node, 'FIN');
  send('n2', 'RST');
  expect(recorder.log().events.map(({ kind }) => kind)).toEqual(kinds);
});

test('the steps have only the trouble between nodes before the violation', () => {
  const near = { fromNs: 0, toNs: 2e9, nodes: ['n1', 'n2'], suspect: 'n2' };
  expect(connectionSteps(recorded(), near).map(({ timeNs }) => timeNs)).toEqual([1_100, 301].map(msToNs));
  expect(connectionSteps(recorded(), { ...near, nodes: ['n2'] })).toEqual([]);
});
