import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { arbitraryHistory, kvCall, registerCall, txnCall } from '../testing/arbitrary.ts';
import { decodeJsonl, encodeJsonl, encodeOp } from './jsonl.ts';

const anyHistory = arbitraryHistory(fc.oneof(registerCall, kvCall, txnCall));

describe('jsonl', () => {
  it('always writes the fields in the same order', () => {
    const line = '{"index":0,"time":5,"process":1,"type":"fail","f":"write","value":{"value":1},"error":"no"}';
    expect(
      encodeOp({ error: 'no', value: { value: 1 }, f: 'write', type: 'fail', process: 1, time: 5, index: 0 }),
    ).toBe(line);
  });

  it('keeps the node that answered, which only an ok event has', () => {
    const line = '{"index":0,"time":5,"process":1,"type":"ok","f":"read","value":{"value":1},"node":"n2"}';
    const invoked = '{"index":0,"time":1,"process":1,"type":"invoke","f":"read","value":{}}\n';
    const text = `${invoked}${line.replace('"index":0', '"index":1')}\n`;
    const { history } = decodeJsonl(text, 'x');
    expect(encodeJsonl(history)).toBe(text);
    expect(() => decodeJsonl(`${invoked.replace('}\n', ',"node":"n2"}\n')}`, 'x')).toThrow(/only in ok events/);
  });

  it('decodes what it encoded', async () => {
    await fc.assert(
      fc.property(anyHistory, (history) => {
        expect(decodeJsonl(encodeJsonl(history), 'x')).toEqual({ history, lineOf: expect.any(Function), warnings: [] });
      }),
    );
  });

  it('decodes the complete lines of an incomplete file', async () => {
    await fc.assert(
      fc.property(anyHistory, fc.double({ min: 0, max: 1, noNaN: true }), (history, part) => {
        const text = encodeJsonl(history);
        const cut = text.slice(0, Math.floor(part * text.length));
        const decoded = decodeJsonl(cut, 'x');
        // A line without its newline can be complete, because no prefix of a JSON object is valid JSON.
        const whole = cut.split('\n').length - 1;
        expect([whole, whole + 1]).toContain(decoded.history.length);
        expect(decoded.history).toEqual(history.slice(0, decoded.history.length));
        expect(decoded.warnings).toHaveLength(
          cut.endsWith('\n') || cut === '' || decoded.history.length > whole ? 0 : 1,
        );
      }),
    );
  });

  it('decodes an empty file, as left by a run that was killed at once', () => {
    expect(decodeJsonl('', 'x')).toEqual({ history: [], lineOf: expect.any(Function), warnings: [] });
  });

  it('decodes 100,000 events', () => {
    const history = Array.from({ length: 100_000 }, (_, index) => {
      const type = index % 2 === 0 ? ('invoke' as const) : ('ok' as const);
      return { index, time: index * 1000, process: 0, type, f: 'write', value: { key: index % 7, value: index } };
    });
    const text = encodeJsonl(history);
    expect(decodeJsonl(text, 'x').history).toHaveLength(history.length);
  });
});
