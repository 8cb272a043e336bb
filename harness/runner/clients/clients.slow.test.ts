/**
 * Whole runs that show how clients behave around faults and at the end. The stores are objects in the test: clients call
 * them directly, and the nodes only tell when they start.
 */
import { describe, expect, test } from 'vitest';
import type { Invocation, Op } from '../../../histories/op.ts';
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { DidNotHappen, type Promises } from '../../../targets/target.ts';
import type { Json } from '../../core/json.ts';
import { targetOf } from '../../definitions/target.ts';
import type { PlanOptions } from '../../plan/plan.ts';
import { planWith } from '../../testing/runner.ts';
import * as workloads from '../../workloads/ready.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';
import { notValid } from '../result.ts';
import { runTest } from '../run.ts';

type Fields = { readonly [name: string]: Json };

interface Store {
  /** Answers after 1 ms. `hang`: never. */
  answer(f: string, input: Fields, at: { readonly node: NodeId; readonly seconds: number }): Fields | 'hang';
  started?(node: NodeId): void;
  isPrimary?(node: NodeId): boolean;
  onOp?(op: Op): void;
  readonly promises?: Promises;
}

async function runOn(store: Store, options: Partial<PlanOptions>, workload: AnyWorkload = workloads.registers()) {
  let startMs: number | undefined;
  const definition: AnyDefinition = {
    name: 'in-memory',
    workloads: [workload],
    promises: store.promises,
    start({ self }) {
      store.started?.(self);
      return { status: () => ({ role: 'node', primary: store.isPrimary?.(self) ?? false }) };
    },
    open: ({ node, timers, clock, timeoutMs }) => ({
      async invoke({ f, value }: Invocation) {
        const wait = (ms: number) => new Promise<void>((resolve) => void timers.after(ms, resolve));
        startMs ??= clock.wall();
        await wait(1);
        const output = store.answer(f, value as Fields, { node, seconds: (clock.wall() - startMs) / 1_000 });
        if (output !== 'hang') return { ...(value as Fields), ...output };
        await wait(timeoutMs);
        throw f === 'read' ? new DidNotHappen('no answer') : new Error('no answer');
      },
    }),
  };
  const target = targetOf(definition);
  const plan = planWith({ target, nodes: 3, timeLimitSeconds: 2, recoverySeconds: 5, rate: 50, ...options });
  let history: readonly Op[] = [];
  const result = await runTest(plan, {
    store: null,
    target,
    onOp: (op) => store.onOp?.(op),
    onHistory: (all) => (history = all),
  });
  const because = notValid(result.checkers).map(([name, verdict]) => `${name}: ${verdict.because}`);
  return { ...result, history, because: because.join('\n') };
}

class Registers implements Store {
  protected readonly values = new Map<Json | undefined, Json | undefined>();

  answer(f: string, { key, value, from, to }: Fields): Fields {
    const current = this.values.get(key) ?? null;
    if (f === 'read') return { value: current };
    if (f === 'cas' && current !== from) return { applied: false };
    this.values.set(key, f === 'cas' ? to : value);
    return f === 'cas' ? { applied: true } : {};
  }
}

/** Can lose its last change. */
class Forgetful extends Registers {
  #undo = (): void => undefined;

  override answer(f: string, input: Fields): Fields {
    const before = this.values.get(input.key);
    const output = super.answer(f, input);
    if (this.values.get(input.key) !== before) this.#undo = () => this.values.set(input.key, before);
    return output;
  }

  forget(): void {
    this.#undo();
  }
}

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8];

describe('keys in use are read before they are changed again', () => {
  function losesAtRestart(): Store {
    const store = new Forgetful();
    let starts = 0;
    return { answer: (f, input) => store.answer(f, input), started: () => ++starts === 2 && store.forget() };
  }

  function losesAtFailover(): Store {
    const store = new Forgetful();
    let leader = 'n1';
    return {
      isPrimary: (node) => node === leader,
      answer(f, input, { seconds }) {
        const output = store.answer(f, input);
        if (seconds < 1 || leader === 'n2' || f !== 'write') return output;
        leader = 'n2';
        store.forget();
        return output;
      },
    };
  }

  test.each<[name: string, store: () => Store, options: Partial<PlanOptions>, isOverwritten: boolean]>([
    ['a restart', losesAtRestart, { nodes: 1, nemesis: 'kill@0.4', keyCount: 1 }, true],
    ['a restart, on a key that was replaced', losesAtRestart, { nodes: 1, nemesis: 'kill@0.4', opsPerKey: 1 }, false],
    ['the restart at the end', losesAtRestart, { nodes: 1, nemesis: 'kill@1.3', timeLimitSeconds: 1.95 }, false],
    ['a failover without a fault', losesAtFailover, { keyCount: 1 }, true],
  ])('a write that is lost in %s is always found', async (_name, store, options, isOverwritten) => {
    const found = async (readBack: boolean | undefined) => {
      const verdicts = [];
      for (const seed of SEEDS) verdicts.push(await runOn(store(), { concurrency: '1', ...options, seed, readBack }));
      return verdicts.filter(({ valid }) => valid === false).length;
    };
    expect(await found(undefined)).toBe(SEEDS.length);
    // Without the read-back, the final reads find only the losses that no later write has hidden.
    expect((await found(false)) < SEEDS.length).toBe(isOverwritten);
  });

  test.each([1, 5])('writes to %d keys meet a fault during which nobody can read', async (keyCount) => {
    for (const seed of SEEDS) {
      const store = new Registers();
      let isDown = false;
      const answer: Store['answer'] = (f, input) => {
        if (!isDown) return store.answer(f, input);
        if (f !== 'write') throw new DidNotHappen('the primary is down');
        return {};
      };
      const onOp = ({ process, f }: Op) => {
        if (process === 'nemesis') isDown = f === 'start-kill';
      };
      const { valid } = await runOn({ answer, onOp }, { nemesis: 'kill:n1@0.4', keyCount, seed });
      expect([seed, valid]).toEqual([seed, false]);
    }
  });

  test('the reads do not use up the load', async () => {
    const options = { nemesis: 'kill@0.05', keyCount: 30, rate: 40, timeLimitSeconds: 3 };
    const { valid, ops } = await runOn(new Registers(), options);
    expect(valid).toBe(true);
    // 120 operations are drawn, and 60 % of them are changes.
    expect((ops.write?.ok ?? 0) + (ops.cas?.ok ?? 0)).toBeGreaterThan(45);
  });

  test('a key that can never be read again makes the run unknown', async () => {
    const store = new Registers();
    const answer: Store['answer'] = (f, input, { seconds }) => {
      if (input.key === 0 && seconds > 1) throw new DidNotHappen('answered 500');
      return store.answer(f, input);
    };
    const { valid, because } = await runOn({ answer }, { nemesis: 'kill@0.3' });
    expect([valid, because]).toEqual([
      'unknown',
      expect.stringMatching(/every read of key 0 was refused.*answered 500/),
    ]);
  });
});

describe.each([0, 0.5])('with --failover %d', (failoverSeconds) => {
  const served = (verdictOf: (f: string, node: NodeId, seconds: number) => boolean | 'hang'): Store => {
    const store = new Registers();
    return {
      answer(f, input, { node, seconds }) {
        const verdict = verdictOf(f, node, seconds);
        if (verdict === false) throw new DidNotHappen('not the leader');
        return verdict === true ? store.answer(f, input) : verdict;
      },
    };
  };

  test.each<[string, Parameters<typeof served>[0], boolean | 'unknown', RegExp]>([
    ['followers refuse everything', (_f, node) => node === 'n2', true, /^$/],
    ['followers refuse only changes', (f, node) => node === 'n2' || f === 'read', true, /^$/],
    ['the leader changes', (_f, node, seconds) => node === (seconds < 1 ? 'n1' : 'n3'), true, /^$/],
    [
      'a follower has served, and never does again',
      (_f, node, seconds) => node !== 'n3' || seconds < 1,
      'unknown',
      /2 of 6 clients was refused.* The most frequent error \(\d+ times\): "not the leader"/,
    ],
    ['one of three peers never serves', (_f, node) => node !== 'n3', 'unknown', /2 of 6 clients was refused/],
    [
      'a follower has refused, and now hangs',
      (_f, node, seconds) => node === 'n1' || (node === 'n3' && seconds > 1 && 'hang'),
      false,
      /did not recover .* "no answer"/,
    ],
    [
      'reads of a node time out, which is no refusal',
      (f, node, seconds) => node !== 'n3' || f !== 'read' || seconds < 1.9 || 'hang',
      false,
      /did not recover for 2 of 6 clients/,
    ],
    ['no leader is left', (_f, node, seconds) => node === 'n1' && seconds < 1, false, /did not recover: none of/],
  ])('%s', async (_name, verdictOf, valid, because) => {
    const result = await runOn(served(verdictOf), { failoverSeconds, opTimeoutSeconds: 1 });
    expect([result.valid, result.because]).toEqual([valid, expect.stringMatching(because)]);
  });
});

describe.each([0, 0.5])('a primary with replicas that serve reads, with --failover %d', (failoverSeconds) => {
  interface Mistake {
    /** What n3 does with reads from its first fault on, and for how long. Default: for ever. */
    readonly reads?: 'fail' | 'hang';
    readonly forSeconds?: number;
    /** n3 is the primary until then. */
    readonly isDeposed?: true;
    /** Until then, n3 refuses every second read. */
    readonly isShard?: true;
    /** Nobody takes writes for so long after the first fault. */
    readonly electionSeconds?: number;
    readonly promises?: Promises;
  }

  function replicas({
    reads,
    forSeconds = Infinity,
    electionSeconds = 0,
    isDeposed,
    isShard,
    promises,
  }: Mistake): Store {
    const store = new Registers();
    let asked = 0;
    let [isHit, hitSeconds] = [false, Infinity];
    return {
      ...(promises && { promises }),
      onOp({ f }) {
        isHit ||= f.startsWith('start-');
      },
      answer(f, input, { node, seconds }) {
        if (isHit) hitSeconds = Math.min(hitSeconds, seconds);
        if (f !== 'read' && node !== (isDeposed && !isHit ? 'n3' : 'n1')) throw new DidNotHappen('read-only');
        if (f !== 'read' && isHit && seconds < hitSeconds + electionSeconds) throw new DidNotHappen('no leader');
        if (isShard && f === 'read' && node === 'n3' && asked++ % 2 === 1) throw new DidNotHappen('moved');
        const isStuck = f === 'read' && node === 'n3' && isHit && seconds < hitSeconds + forSeconds;
        if (isStuck && reads === 'fail') throw new DidNotHappen('answered 503');
        return isStuck && reads === 'hang' ? 'hang' : store.answer(f, input);
      },
    };
  }

  const FAILS = /^liveness: n3 did not recover: read had succeeded there, but failed in all \d+ attempts.*answered 503/;
  const HANGS = /^liveness: The cluster did not recover for 2 of 6 clients: client [25] \(read\), client [25] \(read\)/;

  test.each<[name: string, Mistake, valid: boolean | 'unknown', because: RegExp]>([
    ['all go on', {}, true, /^$/],
    ['a replica refuses for ever', { reads: 'fail' }, false, FAILS],
    ['a replica refuses for ever, and the writes wait', { reads: 'fail', electionSeconds: 2.8 }, false, FAILS],
    ['a replica hangs for ever', { reads: 'hang' }, false, HANGS],
    ['a replica refuses until it has caught up', { reads: 'fail', forSeconds: 4 }, true, /^$/],
    ['a replica hangs until it has caught up', { reads: 'hang', forSeconds: 4 }, true, /^$/],
    ['the former primary is a replica now', { isDeposed: true }, true, /^$/],
    ['the former primary hangs for ever', { isDeposed: true, reads: 'hang' }, false, HANGS],
    ['the former primary refuses for ever', { isDeposed: true, reads: 'fail' }, 'unknown', /was refused/],
    ['a shard refuses the keys of others', { isShard: true, reads: 'fail' }, 'unknown', /was refused/],
    ['a node need not return', { reads: 'fail', promises: { nodesReturn: false } }, true, /^$/],
  ])('%s', async (_name, mistake, valid, because) => {
    for (const nemesis of ['kill:n3@0.6', 'pause:n3@0.6']) {
      const result = await runOn(replicas(mistake), { nemesis, failoverSeconds, opTimeoutSeconds: 1 });
      const found = result.because.replace(/\n?nemesis: These nemeses had no effect.*/, '');
      expect([result.checkers.liveness?.valid, found]).toEqual([valid, expect.stringMatching(because)]);
    }
  });

  test('a deposed leader that has served reads beside its successor is no replica', async () => {
    const store = new Registers();
    let faults = 0;
    const onOp = ({ f }: Op) => {
      faults += Number(/^(start|stop)-/.test(f));
    };
    const answer: Store['answer'] = (f, input, { node }) => {
      const isStale = f === 'read' && node === 'n3' && faults < 4;
      if (node !== (faults === 0 ? 'n3' : 'n1') && !isStale) throw new DidNotHappen('not the leader');
      return store.answer(f, input);
    };
    const options = { nemesis: 'kill:n2@0.8', timeLimitSeconds: 3, rate: 200, failoverSeconds };
    const { valid, because } = await runOn({ answer, onOp }, options);
    expect([valid, because]).toEqual([true, '']);
  });
});

describe('systems that deliver late', () => {
  /** What is put in can be seen after `delaySeconds`. */
  function late(delaySeconds: number): Store {
    const items: { readonly value: Json; readonly at: number }[] = [];
    let taken = 0;
    return {
      answer(f, { element, value, from }, { seconds }): Fields {
        const visible = items.filter(({ at }) => at <= seconds).map((item) => item.value);
        if (f === 'read') return { elements: visible };
        if (f === 'dequeue') return { value: taken < visible.length ? (visible[taken++] ?? null) : null };
        if (f === 'poll') return { records: visible.map((one, offset) => [offset, one]).slice(Number(from)) };
        items.push({ value: element ?? value ?? null, at: seconds + delaySeconds });
        return f === 'append' ? { offset: items.length - 1 } : {};
      },
    };
  }
  const options = { rate: 10, recoverySeconds: 20, concurrency: '2' };

  test.each([
    ['set', workloads.set()],
    ['total-queue', workloads.queue()],
    ['log', workloads.log({ partitions: 1 })],
  ])('%s: values that come within the time for recovery are not lost', async (checker, workload) => {
    const inTime = await runOn(late(8), options, workload);
    expect([inTime.valid, inTime.because]).toEqual([true, '']);
    // The last append to a partition comes as late as the others.
    expect(inTime.virtualMs).toBeLessThan(checker === 'log' ? 21_000 : 13_000);
    if (checker !== 'log') expect(inTime.checkers[checker]?.evidence?.completeAfterMs).toBeGreaterThanOrEqual(7_990);
    const tooLate = await runOn(late(60), options, workload);
    expect([tooLate.valid, tooLate.because]).toEqual([false, expect.stringMatching(/ lost.* raise --recovery/)]);
  });

  test('the quiet time adds to the time for recovery', async () => {
    const { valid } = await runOn(late(50), options, workloads.set({ quietSeconds: 100 }));
    expect(valid).toBe(true);
  });
});

describe.each([false, true])('a cas from null, with failFast %s', (failFast) => {
  const runWith = (isRefused: (input: Fields) => boolean) => {
    const store = new Registers();
    const answer: Store['answer'] = (f, input) =>
      f === 'cas' && isRefused(input) ? { applied: false } : store.answer(f, input);
    return runOn({ answer }, { opsPerKey: 6, timeLimitSeconds: 10, failFast });
  };

  test('that is never applied makes the run unknown', async () => {
    const { valid, history, because } = await runWith(({ from }) => from === null);
    expect([valid, because]).toEqual(['unknown', expect.stringContaining('creates: false')]);
    expect(history.length).toBeGreaterThan(800);
  });

  test('is judged if it works', async () => {
    expect((await runWith(() => false)).valid).toBe(true);
  });

  test.each<[string, (input: Fields) => boolean]>([
    ['works only at times', ({ from, key }) => from === null && Number(key) % 2 === 0],
    ['never works, beside another wrong refusal', ({ from, key }) => from === null || Number(key) % 2 === 0],
  ])('is no excuse if it %s', async (_name, isRefused) => {
    expect((await runWith(isRefused)).valid).toBe(false);
  });
});

test('NaN from a client does not reach a checker', async () => {
  const store = new Registers();
  const answer: Store['answer'] = (f, input, { seconds }) =>
    f === 'read' && seconds > 1 && seconds < 1.5 ? { value: Number.NaN } : store.answer(f, input);
  const { valid, because } = await runOn({ answer }, {});
  expect([valid, because]).toEqual(['unknown', expect.stringContaining('answered read with the number NaN')]);
});

test.each([
  ['a key without a value', 0, 'unknown', /was read as "" before anybody wrote it.* operations.read.absent/],
  ['a key that has lost its value, too', 1, false, /^linearizable/],
])('an empty text for %s', async (_name, lostFrom, valid, because) => {
  const store = new Registers();
  const answer: Store['answer'] = (f, input, { seconds }) => {
    const output = store.answer(f, input);
    return output.value === null || (f === 'read' && lostFrom > 0 && seconds > lostFrom) ? { value: '' } : output;
  };
  const result = await runOn({ answer }, { opsPerKey: 10 }, workloads.registers({ cas: false }));
  expect([result.valid, result.because]).toEqual([valid, expect.stringMatching(because)]);
});
