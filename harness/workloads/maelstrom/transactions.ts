/**
 * The workloads `txn-list-append` and `txn-rw-register`. Transactions must have the isolation level of the plan, and in the
 * end their writes must have reached all nodes.
 */
import type { Checker } from '../../../checkers/checker.ts';
import { finalValues, isWriting, unsettledKeys } from '../../../checkers/contents/final-values.ts';
import { QUIET_SECONDS } from '../../../checkers/contents/settled.ts';
import { isolation } from '../../../checkers/isolation/index.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import type { Key, TransactionOps } from '../../../histories/vocabularies.ts';
import { secondsToNs } from '../../core/time.ts';
import { ops, unfold } from '../../generators/basic.ts';
import { phases } from '../../generators/composition.ts';
import type { Generator } from '../../generators/generator.ts';
import { clients, eachThread } from '../../generators/threads.ts';
import { nothing, sleep, until } from '../../generators/timing.ts';
import { isRewritten } from '../ending.ts';
import type { FinalKeys } from '../final-keys.ts';
import { keysOfTransactions } from '../transactions.ts';
import type { FinalOptions, JudgingOptions, WorkloadOptions } from '../workload.ts';
import { drawKey, type KeyPool, keyPoolOf } from './key-pool.ts';
import { ask, exactly, type Form, listOf, orNull, tupleOf, whole } from './requests.ts';
import { settingOf } from './settings.ts';
import { beforeRewrites, deferred, FINAL_KEYS, maelstromWorkload, stricter } from './workload.ts';

type Steps = TransactionOps['txn']['input'];
type Txn = Invocation<TransactionOps>;
type Write = 'append' | 'w';

/** `finalGenerator` has read its own sample. */
const writesOf = ({ read: _, ...keys }: FinalKeys): FinalKeys => keys;
const isRewrite = ({ value }: Op<TransactionOps>): boolean => value.some(([f, , one]) => f !== 'r' && isRewritten(one));

const transactions = (name: string, summary: string, write: Write, found: Form) =>
  maelstromWorkload<TransactionOps>({
    name,
    summary,
    hasLevels: true,
    independent: { reads: [] },
    quietSeconds: QUIET_SECONDS,
    generator: (options) => drawTransactions(write, options),
    finalGenerator: readUntilSettled,
    finalKeys: { ...writesOf(keysOfTransactions(write)), mostWrites: FINAL_KEYS },
    checkers: (options) => [isolationOf(write, options), beforeRewrites(replicated, isRewrite)],
    async invoke(request, { value: txn }) {
      const steps = txn.map(([f, key, value]) =>
        tupleOf(exactly(f), exactly(key), f === 'r' ? found : exactly(Number(value))),
      );
      const answer = await ask(request, { body: { type: 'txn', txn }, answer: { txn: tupleOf(...steps) } });
      return answer.txn as Steps;
    },
  });

export const txnListAppend = transactions(
  'txn-list-append',
  'Transactions append to lists and read them: they must keep the consistency model.',
  'append',
  listOf(whole),
);

export const txnRwRegister = transactions(
  'txn-rw-register',
  'Transactions write registers and read them: they must keep the consistency model.',
  'w',
  orNull(whole),
);

function drawTransactions(write: Write, options: WorkloadOptions): Generator<Txn> {
  const mostSteps = Number(settingOf(options.settings, 'max-txn-length'));
  return unfold<KeyPool, Txn>(keyPoolOf(options), {
    next(before, { random }) {
      let pool = before;
      const value = Array.from({ length: random.between(1, mostSteps) }, (): Steps[number] => {
        const { key, value, written } = drawKey(pool, random);
        if (random.chance(0.5)) return ['r', key, null];
        pool = written;
        return [write, key, value];
      });
      return { op: { f: 'txn', value }, state: pool };
    },
  });
}

function isolationOf(write: Write, { level, bounds }: JudgingOptions): Checker<TransactionOps> {
  const checker = isolation(level, { timeLimitMs: bounds.timeLimitMs, withViolated: true });
  return {
    ...checker,
    async check(history, signal) {
      const verdict = await checker.check(history, signal);
      const anomaly = verdict.valid === false ? String(verdict.finding?.facts.anomaly) : '';
      if (write === 'w' && anomaly === 'garbage-read')
        return stricter(verdict, 'does not check that somebody wrote the value of a register');
      const needsOrderOfWrites = write === 'w' && /^G(?!1[ab])|^fractured/.test(anomaly);
      return needsOrderOfWrites
        ? stricter(verdict, 'knows less about the order of writes to registers, and may miss such an anomaly')
        : verdict;
    },
  };
}

const replicated: Checker<TransactionOps> = {
  ...finalValues,
  check: async (history, signal) =>
    stricter(await finalValues.check(history, signal), 'lets nodes pass weak models without replicating anything'),
};

const ROUND_GAP_NS = secondsToNs(1);

/** Every client reads the keys. Those that differ are read again, until they agree or the nodes have had their time. */
function readUntilSettled({ history: events = [], settings }: FinalOptions): Generator<Txn> {
  const history = events as readonly Op<TransactionOps>[];
  const writing = history.filter((op) => op.type === 'invoke' && isWriting(op));
  const written = [...new Set(writing.flatMap(({ value }) => value.flatMap(([f, key]) => (f === 'r' ? [] : [key]))))];
  const stride = Math.ceil(written.length / FINAL_KEYS);
  const sample = written.length === 0 ? [0] : written.filter((_, at) => at % stride === 0);
  const length = Number(settingOf(settings, 'max-txn-length'));
  const quietUntilNs = (history.at(-1)?.time ?? 0) + secondsToNs(QUIET_SECONDS);

  const round = (keys: readonly Key[]): Generator<Txn> =>
    deferred(({ time: fromNs }) => {
      const begun = history.length;
      const next = deferred(({ time }) => {
        const isServed = history.slice(begun).some(({ type }) => type === 'ok');
        const left = isServed ? keys.filter(hasKey(unsettledKeys(history, fromNs))) : keys;
        const isOver = left.length === 0 || (isServed && fromNs >= quietUntilNs);
        // Reads shortly before the end of the quiet time would be judged already.
        const leftNs = quietUntilNs - time;
        const gapNs = leftNs < 3 * ROUND_GAP_NS ? Math.max(leftNs, ROUND_GAP_NS) : ROUND_GAP_NS;
        return isOver ? nothing : phases(sleep(gapNs), round(left));
      });
      const reads = until<TransactionOps>(({ type }) => type !== 'ok', ops(readsOf(keys, length)));
      return phases(eachThread(reads), next);
    });
  // The pause keeps the last transactions of the load out of the first round.
  return clients(phases(sleep(1), round(sample)));
}

const hasKey = (map: ReadonlyMap<Key, unknown>) => (key: Key) => map.has(key);

const readsOf = (keys: readonly Key[], length: number): readonly Txn[] =>
  Array.from({ length: Math.ceil(keys.length / length) }, (_, at) => ({
    f: 'txn',
    value: keys.slice(at * length, (at + 1) * length).map((key) => ['r', key, null]),
  }));
