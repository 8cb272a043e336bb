import { expect, test } from 'vitest';
import { promisesOf } from '../../definitions/promises/cluster-promises.ts';
import { NodeReadiness } from './readiness.ts';

type Failing = (seconds: number) => string;

/** `failing` gives the questions that fail at a time, such as `n2:port`. The time for recovery is 10 s. */
async function check(before: string, failing: Failing, { withinSeconds = 0, latenessMs = 0, file = {} } = {}) {
  let [nowNs, now]: [number, Failing] = [0, () => before];
  const complaint = (text: string) => (now(nowNs / 1e9).includes(text) ? 'refused' : undefined);
  const answerOf = (node: string) => ({
    node,
    withinSeconds,
    error: `${node} is broken`,
    complaints: { ready: complaint(`${node}:ready`), port: complaint(`${node}:port`) },
  });
  const readiness = new NodeReadiness(
    {
      clock: Object({ now: () => nowNs }),
      readiness: async () => [answerOf('n1'), answerOf('n2'), { ...answerOf('keeper'), service: 'keeper' }],
    },
    promisesOf({ name: 'store', ...file }, false),
  );
  const patience = {
    limitNs: 10e9,
    nowNs: () => nowNs,
    async sleep(ms: number) {
      nowNs += ms * 1e6;
    },
    isOver: () => false,
    latenessMs: () => latenessMs,
  };
  await readiness.chooseQuestions(patience);
  now = failing;
  const result = await readiness.check(0, patience);
  return [result, readiness.verdicts.readiness?.valid, readiness.warning !== undefined];
}

const WARNING = ['skipped', undefined, true];
const slow: Failing = (seconds) => (seconds < 20 ? 'n2:ready' : '');

test.each<[string, string, Failing, object, unknown[]]>([
  ['a node that is late', '', slow, {}, ['failed', false, false]],
  ['a node that may take that long to start', '', slow, { withinSeconds: 25 }, ['passed', true, false]],
  ['a late node on a busy machine', '', slow, { latenessMs: 5_000 }, ['failed', 'unknown', false]],
  ['a ready that only the leader passes', 'n2:ready', () => 'n1:ready', {}, ['passed', true, false]],
  ['all nodes', '', () => 'n1:ready n2:ready', {}, ['failed', false, false]],
  ['a node without the promise', '', slow, { file: { promises: { nodesReturn: false } } }, WARNING],
  [
    'all nodes without the promise',
    '',
    () => 'n1:ready n2:ready',
    { file: { promises: { nodesReturn: false } } },
    WARNING,
  ],
  ['a ready of the whole cluster', '', () => 'n1:ready n2:ready n2:port', {}, ['failed', false, false]],
  ['a coordinator with one node', '', () => 'keeper:ready', {}, ['failed', false, false]],
  ['a cluster that is gone', '', () => 'n1:ready n2:ready n1:port n2:port', {}, ['failed', false, false]],
])('%s', async (_name, before, failing, options, expected) => {
  expect(await check(before, failing, options)).toEqual(expected);
});
