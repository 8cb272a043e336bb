/** Tests of `run`, `search` and `expectValid`, the API for test runners. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { RegisterOps } from '../../histories/vocabularies.ts';
import { defineTarget } from '../../targets/definition.ts';
import type { Runtime } from '../../targets/runtime.ts';
import * as workloads from '../workloads/ready.ts';
import { runPool } from './carried-target.ts';
import { type Group, groupsOf } from './groups.ts';
import { expectValid, NotValid, run } from './library.ts';
import { search } from './search.ts';

let store = '';
beforeEach(() => {
  store = mkdtempSync(join(tmpdir(), 'harness-library-'));
});
afterEach(() => rmSync(store, { recursive: true, force: true }));

interface Message {
  readonly id: number;
  readonly key?: string | number;
  readonly delta?: number;
  readonly output?: { readonly value?: number };
}

const encode = (message: object): Uint8Array => new TextEncoder().encode(JSON.stringify(message));
const decode = (bytes: Uint8Array): Message => JSON.parse(new TextDecoder().decode(bytes)) as Message;

/**
 * Counts only on the node that receives the request, without replication: correct with one node, and wrong with more.
 */
function startNode({ network }: Runtime): void {
  const totals = new Map<string | number | undefined, number>();
  network.receive((from, bytes) => {
    const { id, key, delta = 0 } = decode(bytes);
    const value = (totals.get(key) ?? 0) + delta;
    totals.set(key, value);
    network.send(from, encode({ id, output: { value } }));
  });
}

const counter = defineTarget({
  name: 'lone-counters',
  workloads: [workloads.counter()],
  start: startNode,
  open({ runtime, node, timeoutMs }) {
    let [lastId, onAnswer] = [0, (_: Message): void => {}];
    runtime.network.receive((_, bytes) => onAnswer(decode(bytes)));
    return {
      invoke: ({ f, value }) =>
        new Promise((resolve, reject) => {
          const id = ++lastId;
          const timer = runtime.timers.after(timeoutMs, () => reject(new Error('no answer')));
          onAnswer = (answer) => {
            if (answer.id !== id) return;
            timer.cancel();
            resolve(f === 'add' ? value : { ...value, value: answer.output?.value ?? 0 });
          };
          runtime.network.send(node, encode({ id, ...value }));
        }),
    };
  },
});

const short = { timeLimitSeconds: 3, rate: 50 };

test('a correct target passes with all seeds, and no run is stored', async () => {
  const result = await expectValid(run(counter, { ...short, nodes: 1, seeds: 3, store }));
  expect({ valid: result.valid, seed: result.seed }).toEqual({ valid: true, seed: 3 });
  expect(existsSync(join(store, 'latest'))).toBe(false);
});

test('a wrong target fails with an explanation and the line that repeats the run', async () => {
  const failing = expectValid(run(counter, { ...short, nodes: 3, seeds: 5, store }));
  const error: unknown = await failing.catch((thrown: unknown) => thrown);
  if (!(error instanceof NotValid)) throw new Error('the run is valid');
  expect(error.message).toMatch(/^INVALID {2}linearizable\nlone-counters, workload counter, environment sim, seed 1, /);
  expect(error.message).toMatch(/read -> \d/);
  expect(error.message).toMatch(/^Replay {8}run\(target, \{ .*seed: 1, workload: 'counter' \}\)$/m);
  expect(error.message).toMatch(/^Why it happened\n[\s\S]+^ +\d+\*? +[\d.-]+ +Client \d .*read/m);
  for (const file of ['history.jsonl', 'reproduction.json', 'cause.json'])
    expect(existsSync(join(error.result.run ?? '', file))).toBe(true);
});

test('the search for the cause can be turned off, and wrong options are refused', async () => {
  const result = await run(counter, { ...short, nodes: 3, store });
  const messageWith = (options: object) => expectValid(result, options).catch((error: Error) => error.message);
  expect(await messageWith({ shrink: false })).not.toMatch(/Why it happened|^Warning/m);
  expect(await messageWith({ signal: AbortSignal.abort() })).toMatch(/^INVALID(?![\s\S]*Why it happened)/);
  expect(await messageWith({ shrinks: false })).toMatch(/unknown option shrinks \(did you mean shrink\?\)/);
  expect(await messageWith({ shrinkSeconds: 0 })).toMatch(/shrinkSeconds must be a number above 0/);
});

test('what nodes log makes a run invalid, or counts as a reached situation', async () => {
  const logging = (line: string) =>
    defineTarget({
      ...counter,
      forbiddenLogs: ['checksum mismatch'],
      start(runtime) {
        startNode(runtime);
        runtime.log(line);
      },
    });
  const sometimes = { hit: true, assert_type: 'sometimes', message: 'started', condition: true };
  const [corrupt, sound] = await Promise.all(
    ['checksum mismatch in page 7', JSON.stringify({ antithesis_assert: sometimes })].map((line) =>
      run(logging(line), { ...short, nodes: 1, store }),
    ),
  );
  expect(corrupt?.checkers.logs).toMatchObject({
    valid: false,
    because: expect.stringMatching(/^n1 logged a defect: 0\.0+ checksum mismatch in page 7$/),
  });
  expect(sound).toMatchObject({ valid: true, situations: { started: { times: 1 } } });
});

test('a run that is aborted returns the part that was judged', async () => {
  const stop = new AbortController();
  const aborting = defineTarget({
    ...counter,
    start(runtime) {
      startNode(runtime);
      runtime.timers.after(1_000, () => stop.abort());
    },
  });
  const result = await run(aborting, { ...short, nodes: 1, seeds: 9, signal: stop.signal, store });
  expect(result).toMatchObject({ seed: 1, interrupted: true });
});

test('a pool repeats the plan of a target that is an object', async () => {
  const { plan, valid, ops } = await run(counter, { ...short, seed: 1, store });
  expect(await runPool(1).run(plan)).toMatchObject({ valid, ops });
});

describe('a search', () => {
  test('ends at the first violation, with its cause and a line that repeats it', async () => {
    const result = await search(counter, { ...short, seconds: 600, store });
    expect(result).toMatchObject({ valid: false, plan: short });
    await expect(expectValid(result)).rejects.toThrow(/^Why it happened$[\s\S]+^Replay {8}run\(target, \{ /m);
    const replay = new Function('run', 'target', `return ${result.replay}`);
    const again = await replay((_: unknown, options: object) => run(counter, { ...options, store }), counter);
    expect(again).toMatchObject({ valid: false, ops: result.ops, counts: result.counts });
  });

  test('of a correct target makes all its runs, and stores none', async () => {
    const result = await expectValid(search(counter, { ...short, nodes: 1, nemesis: 'pause', runs: 8, store }));
    expect(result).toMatchObject({ searched: { runs: 8 }, plan: { nodes: 1, nemesis: 'pause' } });
    expect(existsSync(join(store, 'latest'))).toBe(false);
  });

  test.each([
    ['no fault has an effect', { nemesis: 'kill:none' }, /nemesis/],
    ['it is aborted at once', { signal: AbortSignal.abort() }, /aborted before a run had ended/],
  ])('is unknown if %s', async (_, options, because) => {
    const result = await search(counter, { ...short, nodes: 1, runs: 3, store, ...options });
    expect(result).toMatchObject({ valid: 'unknown', searched: { valid: 0 } });
    await expect(expectValid(result)).rejects.toThrow(because);
  });

  test.each([
    [{}, /needs a limit/],
    [{ seeds: 5 }, /^search\(\): unknown option seeds \(did you mean runs\?\)/],
    [{ seconds: Number.NaN }, /^seconds must be a number above 0/],
    [{ runs: 1.5 }, /^runs must be a whole number/],
    [{ runs: 1, nemesis: 'meteor' }, /^unknown nemesis "meteor"/],
    [{ runs: 1, keyCount: 0 }, /^--key-count must be a whole number/],
    [{ runs: 1, bug: 'gap' }, /^unknown bug/],
    [{ runs: 1, env: 'local' }, /is an object of this script/],
  ])('refuses %j', async (options, sentence) => {
    await expect(search(counter, { store, ...options })).rejects.toThrow(sentence);
  });
});

describe('refuses', () => {
  test.each([
    ['an unknown nemesis', counter, { nemesis: 'meteor' }, /^unknown nemesis "meteor"/],
    ['an unknown bug', counter, { bug: 'gap' }, /^unknown bug of target lone-counters gap/],
    ['a misspelt option', counter, { nemeses: 'kill' }, /unknown option nemeses \(did you mean nemesis\?\)/],
    ['an option without its unit', counter, { 'time-limit': 1 }, /did you mean timeLimitSeconds/],
    ['the name of a flag', counter, { testCount: 20 }, /did you mean seeds/],
    ['no seeds', counter, { seeds: 0 }, /^seeds must be a whole number above 0, got 0$/],
    [
      'a definition with a mistake',
      { ...counter, workloads: [] },
      {},
      /^target lone-counters: workloads: expected at least/,
    ],
    ['the name of a built-in target', { ...counter, name: 'raft' }, {}, /raft is the name of a built-in target/],
    ['a program on real processes', counter, { env: 'local' }, /^target lone-counters is an object of this script/],
    ['a missing file', './nowhere.ts', {}, /^\.\/nowhere\.ts: no such target file/],
  ])('%s', async (_, target, options, sentence) => {
    await expect(run(target, { ...short, store, ...options })).rejects.toThrow(sentence);
  });
});

test('finds a built-in target and a target file by their names', async () => {
  expect((await run('raft', { ...short, nodes: 3, store })).valid).toBe(true);
  const file = join(store, 'target.yaml');
  writeFileSync(
    file,
    'name: mine\nports: 80\nlocal: { command: node }\noperations:\n  read: { request: GET / }\n  write: { request: PUT / }\n',
  );
  await expect(run(file, { env: 'sim', store })).rejects.toThrow(/^environment sim cannot run mine, because each node/);
});

test('a simulated service whose client is a function of this program is refused', async () => {
  const service = {
    name: 'in-program',
    workloads: ['register'],
    ports: 8080,
    local: { command: 'node {{folder}}/examples/http-kv/server.mjs' },
    open: () => ({ invoke: async () => null }),
  } as const;
  await expect(run(service, { env: 'sim' })).rejects.toThrow(/object of this script.*export it from a file/);
});

describe('groups of a built-in protocol', () => {
  /** Even and odd keys have a group each. n3 is in both, and n6 in none. */
  function sharded(protocol: string, odd: Partial<Group> = {}) {
    const groups = groupsOf(protocol, ({ nodes }) => [
      { name: 'even', nodes: nodes.slice(0, 3) },
      { name: 'odd', nodes: nodes.slice(2, 5), ...odd },
    ]);
    return defineTarget({
      name: 'sharded',
      workloads: ['rw-register'],
      ...groups.fields,
      open: (session) =>
        groups.open<Omit<RegisterOps, 'cas'>>(session, ({ value }) => (Number(value.key) % 2 === 1 ? 'odd' : 'even')),
    });
  }
  const options = { nodes: 6, timeLimitSeconds: 1, concurrency: '6', keyCount: 2, seed: 1 };

  test.each(['raft', 'multi-paxos', 'quorum'])('two groups of %s share a node', async (protocol) => {
    const { valid } = await run(sharded(protocol), { ...options, store });
    expect(valid).toBe(true);
  });

  test('each group has its own settings', async () => {
    const target = sharded('raft', { settings: { reads: 'local' } });
    const { checkers } = await run(target, { ...options, rate: 300, store });
    expect(checkers.linearizable).toMatchObject({ valid: false, because: expect.stringContaining('key 1') });
  });

  test.each<readonly [Partial<Group>, string]>([
    [{ name: 'even' }, 'two groups are named even'],
    [{ nodes: [] }, 'group odd has 0 nodes'],
    [{ nodes: ['n5', 'n6', 'n7'] }, 'group odd has the node n7, but the cluster has 6 nodes'],
    [{ nodes: ['n4', 'n5', 'n4'] }, 'group odd has the node n4 twice'],
    [{ settings: { members: 4 } }, 'group odd: --members 4 needs'],
    [{ settings: { raeds: 'log' } }, 'did you mean reads?'],
  ])('%j is refused', async (odd, message) => {
    await expect(run(sharded('raft', odd), { ...options, store })).rejects.toThrow(message);
  });

  test('a route to an unknown group is a mistake of the client, and no violation', async () => {
    const { valid, checkers } = await run(sharded('raft', { name: 'uneven' }), {
      ...options,
      recoverySeconds: 1,
      store,
    });
    expect(valid).toBe('unknown');
    expect(checkers.exceptions).toMatchObject({
      because: expect.stringMatching(/route returned "odd" for .*, but the groups are even, uneven/),
    });
  });

  test('the roles of nodes name their groups', async () => {
    // Only a run that is not valid is stored.
    const result = await run(sharded('raft', { settings: { reads: 'local' } }), { ...options, rate: 300, store });
    const states = readFileSync(join(result.run ?? '', 'states.jsonl'), 'utf8');
    expect(states).toMatch(/"leader of group even/);
    expect(states).toMatch(/"leader (of group even and )?of group odd"/);
  });

  test('a real system is refused', () => {
    expect(() => sharded('etcd')).toThrow('needs a protocol');
  });
});
