/** Tests of the interpreter and the recorder, in virtual time and with clients that fail in many ways. */
import { describe, expect, test } from 'vitest';
import { assertWellFormed } from '../../../histories/history.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import { DidNotHappen } from '../../../targets/target.ts';
import type { Json } from '../../core/json.ts';
import { randomOf } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import type { Cluster } from '../../environments/environment.ts';
import { from, unfold } from '../../generators/basic.ts';
import type { Generator } from '../../generators/generator.ts';
import { clients } from '../../generators/threads.ts';
import { delay, limit } from '../../generators/timing.ts';
import { brief, clientOf, idleCluster, sleep } from '../../testing/runner.ts';
import { Interpreter, type RecordedEvent, Recorder } from './interpreter.ts';

type Serve = (cluster: Cluster, invocation: Invocation, history: readonly Op[]) => Promise<Json>;

interface Setting {
  readonly serve: Serve;
  readonly concurrency?: number;
  readonly open?: () => void;
  /** Each timer of the interpreter fires this much too late. */
  readonly lateMs?: number;
  readonly slackMs?: number;
}

async function setUp({ serve, concurrency = 1, open = () => {}, lateMs = 0, slackMs = 0 }: Setting) {
  const cluster = await idleCluster();
  const recorder = new Recorder({ now: () => cluster.clock.now(), sink: () => {} });
  const opened: number[] = [];
  const closed: number[] = [];
  const interpreter = new Interpreter({
    clock: {
      now: () => cluster.clock.now(),
      at: (timeNs, fire) => cluster.clock.at(timeNs + msToNs(lateMs), fire),
      slackNs: msToNs(slackMs),
    },
    recorder,
    concurrency,
    random: randomOf(1),
    clientTimeoutNs: () => msToNs(1000),
    openClient(process) {
      opened.push(process);
      open();
      return clientOf(
        (invocation) => serve(cluster, invocation, recorder.history),
        () => closed.push(process),
      );
    },
  });
  const run = (generator: Generator<Invocation>) => cluster.drive(interpreter.run(generator));
  return { cluster, recorder, interpreter, opened, closed, run };
}

/** Operations with the values 0, 1, 2, ... without end. */
const numbered = unfold<number, Invocation>(0, {
  next: (value) => ({ op: { f: 'add', value }, state: value + 1 }),
});
const after =
  (ms: number): Serve =>
  async (cluster, { value }) => {
    await sleep(cluster, ms);
    return value;
  };
const throwing =
  (error: Error): Serve =>
  async (cluster) => {
    await sleep(cluster, 5);
    throw error;
  };

describe('operations that are 10 ms apart', () => {
  test.each([
    ['keep their rate if timers are late', { lateMs: 3, slackMs: 20, serve: async () => 0 }, [0, 13, 23, 33, 43]],
    ['catch up by no more than the slack', { lateMs: 9, slackMs: 4, serve: async () => 0 }, [0, 19, 34, 49, 64]],
    [
      'send no backlog after a slow answer',
      { slackMs: 15, serve: (cluster, op, history) => after(op.value === 0 ? 100 : 0)(cluster, op, history) },
      [0, 100, 100, 105, 115],
    ],
  ] satisfies [string, Setting, number[]][])('%s', async (_, setting, timesMs) => {
    const { run, recorder } = await setUp(setting);
    await run(clients(delay(msToNs(10), limit(5, numbered))));
    const invoked = recorder.history.filter(({ type }) => type === 'invoke');
    expect(invoked.map(({ time }) => time - (invoked[0]?.time ?? 0))).toEqual(timesMs.map(msToNs));
  });
});

describe('the outcome of an operation is', () => {
  test.each<[string, Serve, completion: object]>([
    ['ok, with the output of the client', async () => 42, { type: 'ok', value: 42 }],
    [
      'fail, if it certainly did not happen',
      throwing(new DidNotHappen('refused')),
      { type: 'fail', value: 0, error: 'refused' },
    ],
    ['info, for any other error', throwing(new Error('cut')), { type: 'info', value: 0, error: 'cut' }],
    [
      'info, with the prefix crash, for a defect of the client',
      throwing(new TypeError('x is not')),
      { type: 'info', error: 'crash: TypeError: x is not' },
    ],
    [
      'info, if the client throws instead of returning a promise',
      () => {
        throw new Error('at once');
      },
      { type: 'info', error: 'at once' },
    ],
    [
      'info, if the client throws a text instead of an error',
      () => Promise.reject('just text'),
      { type: 'info', error: 'just text' },
    ],
    [
      'info, if the client never returns',
      () => new Promise(() => {}),
      { type: 'info', error: 'the client did not return within 1 s', time: msToNs(1000) },
    ],
  ])('%s', async (_name, serve, completion) => {
    const { run, recorder } = await setUp({ serve });
    await run(limit(1, numbered));
    expect(recorder.history).toMatchObject([
      { type: 'invoke', f: 'add', value: 0 },
      { f: 'add', ...completion },
    ]);
    assertWellFormed(recorder.history);
  });

  test('recorded with the node that answered, if the client knows it', async () => {
    const cluster = await idleCluster();
    const recorder = new Recorder({ now: () => cluster.clock.now(), sink: () => {} });
    const interpreter = new Interpreter({
      clock: cluster.clock,
      recorder,
      concurrency: 1,
      random: randomOf(1),
      clientTimeoutNs: () => msToNs(1000),
      openClient: () => ({ ...clientOf(async () => 42), answeredBy: 'n2' }),
    });
    await cluster.drive(interpreter.run(limit(1, numbered)));
    expect(recorder.history).toMatchObject([{ type: 'invoke' }, { type: 'ok', node: 'n2' }]);
  });

  test('info, if no client can be opened; the next operation tries again', async () => {
    let attempts = 0;
    const open = () => {
      if (++attempts < 3) throw new Error('no route');
    };
    const { run, recorder, opened } = await setUp({ serve: after(1), open });
    await run(limit(3, numbered));
    expect(recorder.history.map(({ type, process }) => `${type} ${process}`)).toEqual([
      'invoke 0',
      'info 0',
      'invoke 1',
      'info 1',
      'invoke 2',
      'ok 2',
    ]);
    expect(opened).toEqual([0, 1, 2]);
  });
});

describe('processes', () => {
  test('continue after ok and fail, and are retired with their client after info', async () => {
    const ends = [undefined, new DidNotHappen('no'), new Error('unknown'), undefined];
    const serve: Serve = async (cluster, { value }) => {
      await sleep(cluster, 5);
      const error = ends[Number(value)];
      if (error !== undefined) throw error;
      return value;
    };
    const { run, recorder, opened, closed } = await setUp({ serve });
    await run(limit(4, delay(msToNs(10), numbered)));
    expect(brief(recorder.history)).toEqual([
      'invoke add 0 0',
      'ok add 0 5',
      'invoke add 0 10',
      'fail add 0 15',
      'invoke add 0 20',
      'info add 0 25',
      'invoke add 1 30',
      'ok add 1 35',
    ]);
    expect([opened, closed]).toEqual([[0, 1], [0]]);
  });

  test('of different threads never share a number', async () => {
    const { run, opened } = await setUp({ serve: throwing(new Error('unknown')), concurrency: 3 });
    await run(limit(30, numbered));
    expect(opened).toHaveLength(30);
    expect(new Set(opened).size).toBe(30);
  });

  test('have one operation at a time under any load', async () => {
    const { run, recorder } = await setUp({ serve: after(7), concurrency: 4 });
    await run(limit(50, numbered));
    assertWellFormed(recorder.history);
    const values = recorder.history.flatMap(({ type, value }) => (type === 'invoke' ? [value] : []));
    expect(values).toEqual(Array.from({ length: 50 }, (_, index) => index));
  });
});

describe('order', () => {
  test('an invocation is recorded before it is dispatched', async () => {
    const seen: (Op | undefined)[] = [];
    const serve: Serve = async (_cluster, _invocation, history) => {
      seen.push(history.at(-1));
      return null;
    };
    const { run } = await setUp({ serve });
    await run(limit(3, numbered));
    expect(seen.map((op) => [op?.type, op?.value])).toEqual([
      ['invoke', 0],
      ['invoke', 1],
      ['invoke', 2],
    ]);
  });

  test('at the same time, completions come before new invocations, so that they do not look concurrent', async () => {
    const { run, recorder } = await setUp({ serve: after(10), concurrency: 2 });
    await run(limit(3, delay(msToNs(10), numbered)));
    expect(recorder.history.map(({ type, time }) => `${type} ${time / 1e6}`)).toEqual([
      'invoke 0',
      'ok 10',
      'invoke 10',
      'ok 20',
      'invoke 20',
      'ok 30',
    ]);
  });

  test('no operation is invoked before its time', async () => {
    const { run, recorder } = await setUp({ serve: after(1) });
    await run(limit(3, delay(msToNs(100), numbered)));
    expect(recorder.history.filter(({ type }) => type === 'invoke').map(({ time }) => time / 1e6)).toEqual([
      0, 100, 200,
    ]);
  });
});

describe('a run', () => {
  test('ends when the generator is exhausted and all operations have completed', async () => {
    const { run, interpreter, cluster } = await setUp({ serve: after(30), concurrency: 2 });
    await run(limit(2, delay(msToNs(10), numbered)));
    expect([interpreter.openOperations, cluster.clock.now()]).toEqual([0, msToNs(40)]);
  });

  test('invokes nothing after a stop, and waits for operations in progress', async () => {
    const { run, interpreter, recorder, cluster } = await setUp({ serve: after(30), concurrency: 2 });
    cluster.clock.at(msToNs(15), () => interpreter.stop());
    await run(delay(msToNs(10), numbered));
    expect(brief(recorder.history).map((line) => line.replace(/ \d /, ' '))).toEqual([
      'invoke add 0',
      'invoke add 10',
      'ok add 30',
      'ok add 40',
    ]);
  });

  test('can follow another one, with the same processes', async () => {
    const { run, interpreter, recorder, opened } = await setUp({ serve: after(1) });
    await run(limit(1, numbered));
    await run(limit(1, numbered));
    expect([recorder.history.length, opened]).toEqual([4, [0]]);
    const third = run(limit(1, numbered));
    expect(() => interpreter.run(numbered)).toThrow('one generator at a time');
    await third;
  });

  test('ends when the clients are closed, and operations in progress are info', async () => {
    const { cluster, interpreter, recorder } = await setUp({
      serve: async () => new Promise((_, reject) => cancels.push(reject)),
      concurrency: 2,
    });
    const cancels: ((error: Error) => void)[] = [];
    void interpreter.run(numbered);
    await cluster.drive(sleep(cluster, 10));
    void interpreter.close();
    for (const cancel of cancels) cancel(new Error('closed'));
    await cluster.drive(sleep(cluster, 10));
    expect(recorder.history.map(({ type }) => type)).toEqual(['invoke', 'invoke', 'info', 'info']);
  });

  test.each<[string, Generator<Invocation>, string]>([
    [
      'throws',
      from(() => {
        throw new Error('generator broken');
      }),
      'generator broken',
    ],
    [
      'waits for an event while no operation is in progress',
      { op: () => ({ scheduled: 'pending', until: Infinity, rest: numbered }), update: () => numbered },
      'nothing is under way',
    ],
    [
      'uses a busy thread',
      { op: () => ({ scheduled: { thread: 0, time: 0, op: { f: 'add', value: 0 } }, rest: busy }), update: () => busy },
      'thread 0 is not free',
    ],
  ])('fails if the generator %s', async (_name, generator, message) => {
    const { run } = await setUp({ serve: after(1000) });
    await expect(run(generator)).rejects.toThrow(message);
  });
});

const busy: Generator<Invocation> = {
  op: () => ({ scheduled: { thread: 0, time: 0, op: { f: 'add', value: 0 } }, rest: busy }),
  update: () => busy,
};

const event = (type: Op['type'], process: Op['process'] = 0, f = 'read'): RecordedEvent => ({
  process,
  type,
  f,
  value: null,
});

function recorder() {
  const sunk: Op[] = [];
  const clock = { now: 100 };
  return { recorder: new Recorder({ now: () => clock.now, sink: (op) => sunk.push(op) }), sunk, clock };
}

test('the recorder numbers and times events, and passes them to the sink', () => {
  const { recorder: made, sunk, clock } = recorder();
  made.record(event('invoke'));
  clock.now = 250;
  made.record({ ...event('info'), error: 'no answer' });
  made.record(event('info', 'nemesis', 'start-kill'));
  expect(sunk).toEqual([
    { index: 0, time: 100, process: 0, type: 'invoke', f: 'read', value: null },
    { index: 1, time: 250, process: 0, type: 'info', f: 'read', value: null, error: 'no answer' },
    { index: 2, time: 250, process: 'nemesis', type: 'info', f: 'start-kill', value: null },
  ]);
  expect(made.history).toEqual(sunk);
  expect(made.invocations).toBe(1);
});

describe('the recorder refuses a malformed history, and does not store it:', () => {
  test.each<[string, readonly RecordedEvent[]]>([
    ['two open operations of one process', [event('invoke'), event('invoke')]],
    ['a completion without an invocation', [event('ok')]],
    ['a completion of another function', [event('invoke'), event('ok', 0, 'write')]],
    ['an event of a retired process', [event('invoke'), event('info'), event('invoke')]],
    ['a nemesis that invokes', [event('invoke', 'nemesis')]],
  ])('%s', (_what, events) => {
    const { recorder: made, sunk } = recorder();
    for (const good of events.slice(0, -1)) made.record(good);
    const last = events.at(-1);
    expect(() => last && made.record(last)).toThrow('malformed history');
    expect(sunk).toHaveLength(events.length - 1);
  });

  test('time that runs backwards', () => {
    const { recorder: made, clock } = recorder();
    made.record(event('invoke'));
    clock.now = 99;
    expect(() => made.record(event('ok'))).toThrow('time must not go backwards');
  });
});
