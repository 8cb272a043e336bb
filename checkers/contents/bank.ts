/**
 * Jepsen's bank test: transfers move money between accounts, so every read of all accounts must find the same total.
 * Snapshot isolation and serializability guarantee this, even if reads are stale. Lost updates, dirty reads and
 * fractured reads break it. For strict serializability, use the model `bank`.
 */

import type { Operation } from '../../histories/op.ts';
import { operationsOf } from '../../histories/operations.ts';
import type { BankOps, Key } from '../../histories/vocabularies.ts';
import type { Checker } from '../checker.ts';
import { inEachOrder } from '../event-orders.ts';
import { exactSum } from '../models/counter.ts';
import { scalarText } from '../models/texts.ts';
import { bank } from '../models/transactions.ts';
import { nothingToJudge, unknown } from '../unknown.ts';
import { affecting, idsOf, returned } from '../violation.ts';
import { type Undecided, type Violation, violation } from './history.ts';

interface BankTotalsOptions {
  /** The accounts that each read must return. Other accounts are not part of the total. */
  readonly accounts: readonly Key[];
  /** The sum of all accounts. Default: the sum in the first read. */
  readonly total?: number | undefined;
  /** Whether accounts may be negative. Default: false. */
  readonly allowNegative?: boolean | undefined;
}

type Read = Extract<Operation<BankOps>, { f: 'read'; outcome: 'ok' }>;

/** Creates the checker `bank`, for the balances and the total of accounts. */
export const bankTotals = ({ accounts, total, allowNegative = false }: BankTotalsOptions): Checker<BankOps> => ({
  name: 'bank',
  summary: `Every read finds the same total${allowNegative ? '' : ', and no account below zero'}.`,
  check: inEachOrder(async (history) => {
    const operations = operationsOf(history);
    const transfers = operations.filter(({ f, outcome }) => f === 'transfer' && outcome === 'ok').length;
    let expected = total === undefined ? undefined : { total, by: undefined as Read | undefined };
    let reads = 0;
    const all = operations.filter((one): one is Read => one.f === 'read' && one.outcome === 'ok');
    const totals = () => all.map((read) => totalOf(read, accounts, allowNegative));
    for (const read of all) {
      reads++;
      const found = totalOf(read, accounts, allowNegative);
      if (typeof found === 'object') {
        const evidence = { reads, transfers };
        if (found.valid !== false) return { ...found, evidence };
        const kinds = totals().map((one) => typeof one === 'object' && one.valid === false && one.finding.kind);
        return {
          ...affecting(found, 'wrong', idsOf(all.filter((_, at) => kinds[at] === found.finding.kind))),
          evidence,
        };
      }
      expected ??= { total: found, by: read };
      if (found === expected.total) continue;
      const { by } = expected;
      const was =
        by === undefined
          ? `the accounts hold ${expected.total} together`
          : `client ${by.process} had found ${expected.total} at ${returned(by)}`;
      const because = `The total changed: client ${read.process} found ${found} at ${returned(read)}, but ${was}, and transfers do not change it.`;
      // Without a given total, the first read may be the wrong one.
      const sums = total === undefined ? [] : totals();
      const wrong = all.filter((_, at) => typeof sums[at] === 'number' && sums[at] !== total);
      const verdict = affecting(violation('total-changed', because, bank.describe, by, read), 'wrong', idsOf(wrong));
      return { ...verdict, evidence: { reads, transfers } };
    }
    const evidence = { reads, transfers };
    if (reads === 0)
      return { ...nothingToJudge('No read of the accounts succeeded, so there is no total to compare.'), evidence };
    if (transfers === 0)
      return { ...nothingToJudge('No transfer succeeded, so the total could not change.'), evidence };
    return { valid: true, evidence };
  }),
});

/** The total of a read, or the reason why it has none. */
function totalOf(read: Read, accounts: readonly Key[], allowNegative: boolean): number | Violation | Undecided {
  // Compared as texts, because drivers return the key 0 of a table as a number or as a text.
  const balances = new Map<string, number | null>();
  const repeated = new Set<string>();
  for (const [account, balance] of read.output.balances) {
    if (balances.has(String(account))) repeated.add(String(account));
    balances.set(String(account), balance);
  }
  const reader = `client ${read.process}'s read at ${returned(read)}`;
  const amounts: number[] = [];
  for (const account of accounts) {
    const balance = balances.get(String(account));
    const name = scalarText(account);
    if (balance === undefined || balance === null) {
      return violation('wrong-accounts', `Account ${name} is missing from ${reader}.`, bank.describe, read);
    }
    if (typeof balance !== 'number' && typeof balance !== 'bigint') {
      return unknown(
        `The client returned the balance of account ${name} as ${typeof balance}, but it must be a number.`,
      );
    }
    if (balance < 0 && !allowNegative) {
      return violation('overdrawn', `Account ${name} is overdrawn: ${reader} found ${balance}.`, bank.describe, read);
    }
    if (repeated.has(String(account)))
      return violation('wrong-accounts', `Account ${name} is twice in ${reader}.`, bank.describe, read);
    amounts.push(balance);
  }
  return sumOf(amounts);
}

export function sumOf(balances: readonly number[]): number {
  const total = balances.reduce((sum, balance) => exactSum(sum, balance), 0);
  const decimals = balances.reduce((most, balance) => Math.max(most, decimalsOf(balance)), 0);
  // A database adds 0.1 and 0.2 exactly, but binary fractions do not.
  return decimals === 0 ? total : Number(total.toFixed(decimals));
}

const MOST_DECIMALS = 9;

function decimalsOf(balance: number): number {
  let decimals = 0;
  if (typeof balance !== 'number' || Number.isInteger(balance)) return decimals;
  while (decimals < MOST_DECIMALS && Number(balance.toFixed(decimals)) !== balance) decimals++;
  return decimals;
}
