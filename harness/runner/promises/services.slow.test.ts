/** The promises of a service whose status is polled, and whose first node needs all others for a write. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import type { PlanOptions } from '../../plan/plan.ts';
import { tinyRun } from '../../testing/search/event-faults.ts';

const SERVER = fileURLToPath(new URL('../../testing/scenarios/copies.mjs', import.meta.url));

async function run(promises: object, term: string, options: Partial<PlanOptions>) {
  const definition = {
    name: 'copies',
    ports: 8080,
    promises,
    local: { command: ['node', SERVER] },
    environment: { SELF: '{{address}}', FIRST: '{{first}}', PEERS: '{{peers}}' },
    status: { http: '/status', role: 'body.role', primary: 'leader', term },
    operations: {
      read: { request: 'GET /read/{{key}}', absent: 404 },
      write: { request: 'POST /write/{{key}}/{{value}}' },
    },
  };
  return (await tinyRun(definition, { nodes: 3, nemesis: 'none', rate: 3, opTimeoutSeconds: 5, ...options })).result;
}

test.each([
  ['body.currentTerm', false],
  ['body.term', 'unknown'],
  ['body.votedFor', 'unknown'],
])('three leaders with the term %s give %s', async (term, valid) => {
  expect(await run({ oneLeaderPerTerm: true }, term, {})).toMatchObject({
    valid,
    checkers: { 'term-leaders': { valid } },
  });
});

test('a standstill during an ordinary partition is a violation', async () => {
  const options = { nemesis: 'partition:n3@12', timeLimitSeconds: 40, recoverySeconds: 4 };
  const { checkers } = await run({ majorityServes: true }, 'body.currentTerm', options);
  expect(checkers.majority).toMatchObject({ valid: false, finding: { kind: 'standstill' } });
});
