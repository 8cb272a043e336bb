/**
 * Reads the text form of PolySI and related checkers: one step per line, `r(key,value,session,transaction)` or
 * `w(...)`. The steps of a transaction are in order, and so are the transactions of a session. There are no times. Every
 * key begins at 0, and the transaction -1 stands for writes that were aborted.
 */
import { excerptOf } from '../../harness/core/errors.ts';
import { type Decoded, malformed } from './decoded.ts';
import { type Edn, type RawEvent, toNumber, UNNUMBERED } from './edn.ts';
import { importEvents } from './importer.ts';

const STEP = /^([rw])\(\s*(-?\d+)\s*,\s*(-?\d+)\s*,\s*(-?\d+)\s*,\s*(-?\d+)\s*\)$/;
const ABORTED = '-1';

export const looksLikePolySi = (text: string): boolean => /^\s*[rw]\(\s*-?\d+\s*,/.test(text);

export function decodePolySi(text: string, file: string): Decoded {
  const events: RawEvent[] = [];
  const transactions = new Map<string, { readonly session: string; readonly steps: Edn[] }>();
  for (const [at, content] of text.split(/\r\n?|\n/).entries()) {
    if (content.trim() === '') continue;
    const line = at + 1;
    const [, f, key = '', value = '', session = '', id = ''] = STEP.exec(content.trim()) ?? [];
    if (f === undefined) {
      const expected = 'r(key,value,session,transaction) or w(key,value,session,transaction) with whole numbers';
      throw malformed(file, line, `expected ${expected}, got ${excerptOf(content)}`);
    }
    let transaction = transactions.get(id);
    if (transaction === undefined) {
      transaction = { session, steps: [] };
      if (id !== ABORTED) transactions.set(id, transaction);
      const type = id === ABORTED ? 'fail' : 'ok';
      events.push({ line, process: UNNUMBERED, processName: session, type, f: 'txn', value: transaction.steps });
    } else if (transaction.session !== session) {
      throw malformed(file, line, `expected session ${transaction.session} for transaction ${id}, got ${session}`);
    }
    transaction.steps.push([f, wholeNumberOf(key), wholeNumberOf(value)]);
  }
  const decoded = importEvents(events, file);
  return { ...decoded, facts: { ...decoded.facts, initial: 0 } };
}

const wholeNumberOf = (digits: string): Edn => (digits.length < 16 ? Number(digits) : toNumber(BigInt(digits)));
