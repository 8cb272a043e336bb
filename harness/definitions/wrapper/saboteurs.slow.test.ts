/** The table of saboteurs for `wrapper` and `lockstep`: each operation and each answer of a row passes its client as JSON. */
import { describe, expect, test } from 'vitest';
import type { Invocation } from '../../../histories/op.ts';
import { beliefIn } from '../../../targets/client.ts';
import type { WorkloadRef } from '../../../targets/definition.ts';
import type { Network } from '../../../targets/runtime.ts';
import { type AnyClient, DidNotHappen, type ExchangeRequest } from '../../../targets/target.ts';
import { decode, encode, type Request } from '../../environments/lockstep/messages.ts';
import {
  builtInRows,
  type Row,
  readyRows,
  runCell,
  testHolders,
  testRows,
  transactionRows,
} from '../../testing/workloads/saboteur-table.ts';
import type { Saboteur } from '../../testing/workloads/saboteurs.ts';
import { builtInWorkload } from '../../workloads/index.ts';
import { LockstepClient } from '../lockstep/client.ts';
import { servedWorkload } from './answers.ts';
import { WrapperClient } from './client.ts';

const wrapper = { request: 'POST /invoke', fail: 503 };
const endpoints = { nodes: ['n1', 'n2', 'n3'], route: (_from: string, host: string, port: number) => ({ host, port }) };

function answerWith(status: number, body: unknown) {
  const text = JSON.stringify(body);
  return { status, text, body: JSON.parse(text) };
}

const serverOf = (system: AnyClient) => (request: ExchangeRequest) => {
  const { f, value } = request.body as Invocation;
  return system.invoke({ f, value }).then(
    (output) => answerWith(200, output),
    (error: Error) => {
      if (!(error instanceof DidNotHappen)) return answerWith(500, error.message);
      const isHeld = 'resource' in Object(value) && /\bheld\b/.test(error.message);
      return isHeld ? answerWith(200, { token: null, ...beliefIn(error) }) : answerWith(503, error.message);
    },
  );
};

const wrapped = (row: Row): Row => ({
  ...row,
  target: { ...row.target, hasWrapper: true },
  through(system, { node, timeoutMs, workload }) {
    const definition = { name: 'wrapped', ports: 80, workloads: ['counter', row.workload] as WorkloadRef[] };
    const options = { definition, wrapper, workload, timeoutMs, send: serverOf(system) };
    const client = new WrapperClient(endpoints, node, options);
    return { invoke: (operation) => client.invoke(operation), close: () => system.close() };
  },
});

const inLockstep = (row: Row): Row => ({
  ...row,
  through(system, opening) {
    let deliver: Parameters<Network['receive']>[0];
    const network: Network = {
      receive(on) {
        deliver = on;
      },
      send(node, bytes) {
        const { type: f, id, value } = decode(bytes) as Request;
        system.invoke({ f, value }).then(
          (output) => deliver(node, encode({ type: 'ok', id, value: output })),
          (error) => {
            const [type, belief] = [error instanceof DidNotHappen ? 'fail' : 'unknown', beliefIn(error)] as const;
            const isRefusal = type === 'fail' && belief !== undefined;
            deliver(node, encode(isRefusal ? { type: 'ok', id, value: { token: null, ...belief } } : { type, id }));
          },
        );
      },
    };
    const workload = servedWorkload({ name: 'stepped', workloads: [row.workload] as WorkloadRef[] }, undefined);
    return new LockstepClient({ ...opening, runtime: opening.runtime && { ...opening.runtime, network } }, workload);
  },
});

const strict = [...transactionRows.short, ...transactionRows.rest].filter(
  ({ level }) => level === 'strict-serializable',
);
const rows = [...readyRows, ...strict, ...builtInRows].map(wrapped);

testRows([...readyRows, ...strict].map(wrapped));
describe('in lockstep', () => testRows([...readyRows, ...strict].map(inLockstep)));
testHolders(builtInRows.map(wrapped));
describe('in lockstep', () => testHolders(builtInRows.map(inLockstep)));

test.each(builtInRows.map(wrapped))('$name is valid through a wrapper', async (row) => {
  const { result } = await runCell(row, () => (operation, send) => send(operation));
  expect(Object.values(result.checkers).filter(({ valid }) => valid !== true)).toEqual([]);
});

describe.each(['writes', 'observes'] as const)('malformed answers to what %s', (role) => {
  const isRecipe = ({ workload }: Row) => builtInWorkload(workload)?.recipe !== undefined;
  test.each(rows.filter((row) => row[role].length > 0))('leave $name unknown', async (row) => {
    const garbles: Saboteur = (scene) => async (operation, send) => {
      const answer = await send(operation);
      return scene.isAfterFault() && (isRecipe(row) || scene[role](operation)) ? { result: answer } : answer;
    };
    const { result } = await runCell(row, garbles);
    expect(Object.values(result.checkers).filter(({ valid }) => valid === false)).toEqual([]);
    expect(result.checkers.exceptions).toMatchObject({
      valid: 'unknown',
      because: expect.stringContaining('the wrapper answered 200'),
    });
  });
});
