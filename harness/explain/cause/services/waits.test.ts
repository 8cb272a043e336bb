import { expect, test } from 'vitest';
import type { ServiceRecord } from '../../../environments/service-records.ts';
import type { Attribution } from './attribution.ts';
import type { Exchange } from './exchange.ts';
import { type Row, waitRows } from './waits.ts';

const at = (order: number) => ({ timeNs: order * 1e9, order, process: 1 });
const frames = [{ file: 'api.mjs', line: 3, column: 1 }];
/** The timer begins at 0, and ends at 1. */
const records = [
  { kind: 'suspended', wait: 1, resource: 'Timeout', request: 1, frames },
  { kind: 'resumed', wait: 1 },
].map((record, order) => ({ ...at(order), node: 'api', peer: undefined, record })) as ServiceRecord[];

test.each([
  ['before the answer', 2, 0.5, ['api waits 1 s for a timer']],
  ['after the answer, and before a step', 0.2, 3, ['api waits 1 s for a timer in the background']],
  ['after the answer and all steps', 0.2, 0.5, []],
])('a timer that ends %s', (_, answered, lastStep, texts) => {
  const request = { from: 'c0', answer: { sent: at(answered) } } as Exchange;
  const attribution = { incomingOf: () => request, contextOf: () => request, rootOfWrite: () => request };
  const rows = [0.5, lastStep].map((order) => ({ at: at(order), client: 'c1' }) as Row);
  const known = { attribution: attribution as unknown as Attribution, rows, calls: [], requests: new Set([request]) };
  expect(waitRows(records, known).map(({ text }) => text)).toEqual(texts);
});
