/** Tests which nodes and links the faults hit in a system of named services. */
import { expect, test } from 'vitest';
import { randomOf } from '../../harness/core/random.ts';
import type { NamedService } from '../../targets/named-service.ts';
import { fieldsOf, nodesByNodeOf, nodesOf } from '../decisions/decision.ts';
import { namingServices } from '../families/named-families.ts';
import { nemeses, parseNemeses } from '../index.ts';
import type { FaultOp } from '../nemesis.ts';
import { linksOf } from '../network/partition-shapes.ts';
import { viewOfNodes } from './services.ts';

const SERVICES: readonly NamedService[] = [
  { name: 'db', role: 'store', nodes: ['db'], use: 'postgres' },
  { name: 'migrate', role: 'once', nodes: ['migrate'] },
  { name: 'api', role: 'server', nodes: ['api-1', 'api-2'] },
  { name: 'mail-worker', role: 'worker', nodes: ['mail-worker'] },
];
const EVENTS = [
  { action: 'send', kind: '201', seenOn: ['api-1'] },
  { action: 'send', kind: 'redis SET', seenOn: ['mail-worker'] },
] as const;
const DRAWS = 200;

function decisions(text: string, services = SERVICES): readonly FaultOp[] {
  const [nemesis] = parseNemeses(text, { ...nemeses, ...namingServices({}, services) });
  const fields = viewOfNodes(
    services.flatMap(({ nodes }) => nodes),
    services,
  );
  const view = { ...fields, up: fields.nodes, paused: [], clients: [], primaries: [], events: EVENTS };
  return Array.from({ length: DRAWS }, (_, seed) => nemesis?.next(view, undefined, randomOf(seed)) ?? []).flat();
}

const cutsOf = (op: FaultOp): readonly string[] =>
  linksOf(nodesByNodeOf(op, 'grudge'), {}).map(({ from, to }) => `${from}>${to}`);

test.each([
  ['kill:api', ['api-1', 'api-2']],
  ['kill:api-2', ['api-2']],
  ['kill:api+api', ['api-1 api-2']],
  ['pause:db+api', ['api-1 db', 'api-2 db']],
  ['pause:mail-worker', ['mail-worker']],
  ['kill:all', ['api-1 api-2 db mail-worker']],
  ['disk:db', ['db']],
  ['disk:torn-write+api-1', ['api-1']],
  ['clock:api', ['api-1', 'api-1 api-2', 'api-2']],
])('%s hits %j', (name, victims) => {
  const all = decisions(name);
  expect([...new Set(all.map((op) => nodesOf(op).toSorted().join(' ')))].sort()).toEqual(victims);
  expect(all[0]?.value).toMatchObject({ nemesis: name });
});

test.each([
  ['api-db', 'api-1>db api-2>db db>api-1 db>api-2'],
  ['api-to-db', 'api-1>db api-2>db'],
  ['db-to-api-1', 'db>api-1'],
  ['mail-worker-db+api-1-to-api-2', 'api-1>api-2 db>mail-worker mail-worker>db'],
  [
    'mail-worker',
    'api-1>mail-worker api-2>mail-worker db>mail-worker mail-worker>api-1 mail-worker>api-2 mail-worker>db',
  ],
])('partition:%s cuts %s', (shape, cuts) => {
  expect(decisions(`partition:${shape}`).map((op) => cutsOf(op).toSorted().join(' '))[0]).toBe(cuts);
});

test.each(['partition:db-db', 'partition:api-3', 'partition:migrate-db', 'kill:api+', 'clock:clients+api'])(
  '%s is refused',
  (name) => expect(() => decisions(name)).toThrow(/^unknown nemesis/),
);

test.each([
  ['crash:kill+mail-worker', ['mail-worker'], ['redis SET']],
  ['crash:api+kill+down=5', ['api-1', 'api-2'], ['201']],
  ['crash:api-2', ['api-2'], []],
])('%s waits on %j for their own events', (name, victims, kinds) => {
  const values = decisions(name).map(fieldsOf);
  expect(new Set(values.flatMap(({ node, nodes = [] }) => [node, nodes].flat()))).toEqual(new Set(victims));
  expect(new Set(values.flatMap(({ kind = [] }) => kind))).toEqual(new Set(kinds));
  expect(values[0]?.nemesis).toBe(name);
});

test('a link that can be read in two ways is refused', () => {
  const services = ['a', 'a-b', 'b-c', 'c'].map((name): NamedService => ({ name, role: 'server', nodes: [name] }));
  expect(() => decisions('partition:a-b-c', services)).toThrow('can mean two links');
});

test.each(['kill', 'pause', 'partition'])('%s sometimes, but rarely, leaves no API with its database', (name) => {
  const all = decisions(name);
  const outages = all.filter((op) => {
    const lost = name === 'partition' ? cutsOf(op) : nodesOf(op);
    return ['api-1', 'api-2'].every((api) => [api, 'db', `${api}>db`, `db>${api}`].some((one) => lost.includes(one)));
  });
  expect(outages.length / DRAWS).toBeGreaterThan(0.03);
  expect(outages.length / DRAWS).toBeLessThan(0.3);
  expect(JSON.stringify(all)).not.toMatch(/migrate|\[\]|\{\}/);
});
