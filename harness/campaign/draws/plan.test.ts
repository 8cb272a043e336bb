/** Unless the user has set the clients, no drawn run leaves a node without one. */
import { expect, test } from 'vitest';
import { checkedTarget } from '../../definitions/loading/load.ts';
import { DEFAULTS, type TestPlan } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { entriesOf } from './entries.ts';
import { FixedDraws, type FixedOptions } from './fixed.ts';
import { drawRun } from './index.ts';
import { shortPlans } from './short-runs.ts';

const operations = { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}', body: '{{value}}' } };
const SERVICE = { ports: 8080, local: { command: [process.execPath, import.meta.filename, '{{peers}}'] }, operations };
const PROTOCOL = { workloads: ['register'], start: () => ({}), open: () => ({}) };

const targetWith = (fields: object) =>
  checkedTarget({ file: 'own.ts', value: { name: 'own', ...fields }, lineOf: () => 1 }, process.cwd());
const unasked = (plans: Iterable<TestPlan>) => [...plans].filter(({ concurrency, nodes }) => concurrency < nodes);

test.each([
  [PROTOCOL, { env: 'sim' }],
  [SERVICE, { env: 'sim', nodes: 7 }],
  [SERVICE, { env: 'local', nodes: 13 }],
] satisfies [object, FixedOptions][])('a campaign has a client for each node (%#)', (fields, options) => {
  const target = targetWith(fields);
  const request = { env: [options.env], ...('nodes' in options && { nodes: String(options.nodes) }) };
  const entries = entriesOf(request, () => '', target);
  const lane = options.env === 'sim' ? 'simulated' : 'real';
  const plans = Array.from({ length: 40 }, (_, number) => drawRun({ seed: 1, entries }, { lane, number }, target).plan);
  expect(unasked(plans)).toEqual([]);
});

test.each([{}, { nodes: 9 }, { nemesis: 'trials' }])('so have the short runs of a test with %j', (given) => {
  const target = targetWith(PROTOCOL);
  const plan = planOf({ ...DEFAULTS, nemesis: 'partition', seed: 1, ...given, target });
  expect(unasked([plan, ...shortPlans({ plan, target }, given).take(20)])).toEqual([]);
});

test('the clients that the user has set stay', () => {
  const target = targetWith(PROTOCOL);
  const entries = entriesOf({ env: ['sim'], nodes: '5', concurrency: '2' }, () => '', target);
  const [ofTest] = new FixedDraws(target, { nodes: 5, concurrency: '2' }).plans(1);
  const { plan } = drawRun({ seed: 1, entries }, { lane: 'simulated', number: 0 }, target);
  expect([plan.concurrency, ofTest?.concurrency]).toEqual([2, 2]);
});
