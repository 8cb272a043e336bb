import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Op } from '../op.ts';
import {
  arbitraryHistory,
  counterCall,
  growOnlySetCall,
  kvCall,
  lockCall,
  plainCall,
  queueCall,
  registerCall,
  swappedKvCall,
  txnCall,
} from '../testing/arbitrary.ts';
import { encodeEdn } from './edn-encode.ts';
import { decodeText } from './pieces.ts';
import { ednDecoder } from './records.ts';

const decodeEdn = (text: string, file: string) => decodeText(ednDecoder(file), text);

const setCall = fc.oneof(growOnlySetCall, queueCall);

/** Adds a key to all operations or to none, because Jepsen's format cannot mix them: `[1 2]` could also be a value. */
function withUniformKeys(history: Op[]): Op[] {
  const has = (op: Op): boolean => typeof op.value === 'object' && op.value !== null && 'key' in op.value;
  const ofClients = history.filter(({ process, f }) => process !== 'nemesis' && f !== 'txn');
  if (ofClients.every(has) || !ofClients.some(has)) return history;
  const isKeyed = history.length % 2 === 0;
  return history.map((op): Op => {
    if (op.process === 'nemesis' || op.f === 'txn') return op;
    const { key = 'k', ...rest } = op.value as { readonly key?: string };
    return { ...op, value: isKeyed ? { key, ...rest } : rest };
  });
}

describe('edn', () => {
  it.each([
    ['registers, transactions and queues', fc.oneof(registerCall, txnCall, queueCall)],
    // Without a get, a map can look like registers, and nothing is lost.
    ['maps', fc.oneof(kvCall, swappedKvCall)],
    ['counters and locks', fc.oneof(counterCall, lockCall)],
    ['sets and queues', setCall],
    ['operations without a Jepsen format', plainCall],
  ])('decodes the same %s that it encoded', async (_what, call) => {
    await fc.assert(
      fc.property(arbitraryHistory(call).map(withUniformKeys), (history) => {
        // Without an add, the reads could belong to a register.
        fc.pre(call !== setCall || history.some(({ f }) => f === 'add'));
        fc.pre(call !== plainCall || history.some(({ f }) => f === 'tryAcquire'));
        const decoded = decodeEdn(encodeEdn(history), 'x');
        expect([decoded.history, decoded.warnings]).toEqual([history, []]);
      }),
    );
  });

  it('distinguishes a cas that did not happen from one that found another value', () => {
    const op = { time: 0, process: 3, f: 'cas', value: { from: 1, to: 2 } };
    const history: Op[] = [
      { ...op, index: 0, type: 'invoke' },
      { ...op, index: 1, type: 'fail' },
    ];
    expect(decodeEdn(encodeEdn(history), 'x').history).toEqual(history);
  });

  it('writes the same text as Jepsen', () => {
    const base = { index: 0, time: 7, process: 3 };
    const ops: Op[] = [
      { ...base, type: 'invoke', f: 'read', value: { key: 'x' } },
      { ...base, type: 'ok', f: 'read', value: { value: 5 } },
      { ...base, type: 'ok', f: 'cas', value: { key: 1, from: null, to: 2, applied: true } },
      { ...base, type: 'ok', f: 'cas', value: { from: 1, to: 2, applied: false } },
      { ...base, type: 'info', f: 'write', value: { value: 'v' }, error: 'timed "out"' },
      {
        ...base,
        type: 'ok',
        f: 'txn',
        value: [
          ['read', 'x', 1],
          ['write', 'a b', 2],
        ],
      },
      { ...base, type: 'invoke', f: 'get', value: { key: '7' } },
      { ...base, type: 'ok', f: 'acquire', value: { fence: 3, 'held by': ['n1', true] } },
      { ...base, process: 'nemesis', type: 'info', f: 'kill', value: ['n1'] },
    ];
    const at = ':time 7, :index 0';
    expect(encodeEdn(ops).split('\n')).toEqual([
      `{:process 3, :type :invoke, :f :read, :value ["x" nil], ${at}}`,
      `{:process 3, :type :ok, :f :read, :value 5, ${at}}`,
      `{:process 3, :type :ok, :f :cas, :value [1 [nil 2]], ${at}}`,
      `{:process 3, :type :fail, :f :cas, :value [1 2], ${at}, :observed true}`,
      `{:process 3, :type :info, :f :write, :value "v", ${at}, :error "timed \\"out\\""}`,
      `{:process 3, :type :ok, :f :txn, :value [[:read "x" 1] [:write "a b" 2]], ${at}}`,
      `{:process 3, :type :invoke, :f :get, :key "7", :value nil, ${at}}`,
      `{:process 3, :type :ok, :f :acquire, :value {:fence 3, "held by" ["n1" true]}, ${at}}`,
      `{:process :nemesis, :type :info, :f :kill, :value ["n1"], ${at}}`,
      '',
    ]);
  });

  it('refuses an incomplete vector', () => {
    const history: Op[] = [
      { index: 0, time: 1, process: 0, type: 'invoke', f: 'write', value: { value: 'a;"}' } },
      { index: 1, time: 2, process: 0, type: 'ok', f: 'write', value: { value: 'a;"}' } },
    ];
    const text = `[${encodeEdn(history).trimEnd()}]`;
    for (let cut = 1; cut < text.length; cut++) {
      expect(() => decodeEdn(text.slice(0, cut), 'x'), text.slice(0, cut)).toThrow(
        /^x:[12]: expected .* got the end of the file/,
      );
    }
    expect(decodeEdn(text, 'x').history).toEqual(history);
  });
});
