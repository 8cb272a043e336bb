import { expect, test } from 'vitest';
import type { Fate } from '../../histories/codecs/messages.ts';
import type { Json } from '../core/json.ts';
import type { Attempt } from './attempts.ts';
import { type CallSegment, callSteps } from './calls.ts';

function call(sentNs: number, link: string, name: string, fields?: Json, fate: Fate = 'delivered'): CallSegment {
  const [from = '', to = ''] = link.split(' ');
  return { from, to, sentNs, endNs: sentNs + 1, fate, calls: () => [{ name, fields }] };
}

const write = { process: 0, node: 'n1', outcome: 'ok', fromNs: 10, toNs: 20, input: { key: 0, value: 47 } };
const read = {
  process: 1,
  node: 'n2',
  outcome: 'ok',
  fromNs: 30,
  toNs: 40,
  input: { key: 0 },
  output: { key: 0, value: 11 },
};
const operations = [read, write] as unknown as Attempt[];
const textsOf = (...calls: CallSegment[]): readonly string[] =>
  callSteps(calls, { fromNs: 10, toNs: 40, nodes: ['n1', 'n2', 'n3'], suspect: 'n2', operations }).map(
    ({ text }) => text,
  );

test('the steps tell the lost call with the value, the last one that arrived, and the answers', () => {
  const header = { cluster_id: 16145319980486462152n, member_id: 17160769210201164577n, revision: 12, raft_term: 3 };
  expect(
    textsOf(
      call(5, 'n1 n2', 'Raft/Append', { value: 11 }),
      call(8, 'n1 n2', 'Raft/Append reset CANCEL'),
      call(11, 'n1 n2', 'Raft/Beat', { term: 1 }, 'cut'),
      call(12, 'n1 n2', 'Raft/Append', { value: 47 }, 'cut'),
      call(13, 'n1 n3', 'Raft/Append', { value: 47 }, 'cut'),
      call(18, 'n1 c0', 'KV/Put OK', {}),
      call(33, 'n3 n2', 'Raft/Append', { value: 11 }, 'cut'),
      call(35, 'n2 c1', 'KV/Get reply', { header, value: '11' }),
      call(36, 'n2 c1', 'KV/Get OK'),
      call(50, 'n1 n2', 'Raft/Append', { value: 47 }),
    ),
  ).toEqual([
    'n2 answers client 1: KV/Get reply (header {cluster_id 16145319980486462152, revision 12, raft_term 3}, value 11, ...).',
    'n1 sends to n2: Raft/Append (value 11).',
    'n1 sends to n2, but a partition drops it: Raft/Append (value 47).',
  ]);
});

test('on a connection that clients share, an answer is told only if no other one fits', () => {
  const [one, other] = [call(35, 'n2 c9', 'KV/Get OK', { value: 11 }), call(36, 'n2 c9', 'KV/Get OK', { value: 5 })];
  expect(textsOf(one)).toEqual(['n2 answers client 1: KV/Get OK (value 11).']);
  expect(textsOf(one, other)).toEqual([]);
});

test('the answer to the last call that arrived is told only if it is an error', () => {
  const asked = [call(11, 'n2 n1', 'Kv/Save ABORTED'), call(12, 'n1 n2', 'Kv/Save', { value: 47 })];
  const other = call(14, 'n2 n1', 'Kv/Beat UNAVAILABLE');
  const stepsWith = (answer: string) => textsOf(...asked, other, call(15, 'n2 n1', answer)).slice(1);
  expect(stepsWith('Kv/Save UNAVAILABLE')).toEqual(['n2 answers n1: Kv/Save UNAVAILABLE.']);
  expect([...stepsWith('Kv/Save OK'), ...stepsWith('Kv/Save reply')]).toEqual([]);
});
