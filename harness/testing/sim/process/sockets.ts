/** Services for the tests of sockets. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execaNode } from 'execa';
import { findTarget } from '../../../definitions/loading/loaded.ts';
import { DEFAULTS } from '../../../plan/plan.ts';
import { planOf } from '../../../plan/plan-of.ts';
import { runTest } from '../../../runner/run.ts';
import { fileOf } from './services.ts';

const operations = {
  read: { request: 'GET /{{key}}', absent: 404 },
  write: { request: 'PUT /{{key}}', body: '{{value}}' },
} as const;

type Mode = 'loopback' | 'keep-alive' | 'attempts' | 'refused';

/** Writes the target file of services/sockets.mjs, and returns its path. */
export const socketService = (store: string, MODE: Mode, { nodes = 1, within = 1 } = {}): string =>
  writeTarget(store, {
    name: 'sockets',
    nodes: [nodes, nodes],
    contacts: ['n1'],
    ports: 8080,
    ready: { http: '/', status: 404, within },
    local: { command: `node ${fileOf('services/sockets.mjs')}` },
    environment: { MODE, NODE: '{{node}}', FIRST: '{{first}}' },
    operations,
  });

function writeTarget(store: string, definition: object): string {
  const file = join(store, 'target.json');
  writeFileSync(file, JSON.stringify(definition));
  return file;
}

/**
 * Runs services/random-sockets.mjs in the simulation, and then as a real process that must reach the same states. Returns
 * the calls and states of the first sequence that differs, and a last line with the numbers.
 */
export async function compareSockets(store: string, firstSeed: number, sequences: number): Promise<string> {
  const program = fileOf('services/random-sockets.mjs');
  const environment = { FIRST_SEED: String(firstSeed), SEQUENCES: String(sequences) };
  const definition = {
    name: 'random-sockets',
    nodes: [1, 1],
    ports: 8080,
    ready: { http: '/', status: 404, within: 3_600 },
    local: { command: `node ${program}` },
    environment,
    logs: ['states.json'],
    operations,
  };
  const target = await findTarget(writeTarget(store, definition), store);
  const plan = planOf({ ...DEFAULTS, target, nodes: 1, timeLimitSeconds: 0.1, recoverySeconds: 0.1, seed: firstSeed });
  await runTest(plan, { store, target });
  return (await execaNode(program, [join(store, 'latest/nodes/n1/states.json')], { env: environment })).stdout;
}
