/** The schema of an entry of `workloads`: a name, a ready workload with its options, or an object from code. */
import { z } from 'zod';
import { didYouMean } from '../../core/input.ts';
import { strictFields } from '../../core/strict-fields.ts';
import { workloads } from '../../workloads/index.ts';
import type { AnyWorkload } from '../../workloads/workload.ts';
import { READY_BY_NAME, type ReadyName } from '../promises/chosen-workloads.ts';
import { typeGuard } from './type-guard.ts';

const KNOWN = [...new Set([...Object.keys(workloads), ...Object.keys(READY_BY_NAME)])];

const SHARE = 'expected a number from 0 to below 1';
const SECONDS = 'expected seconds from 0';
const flag = z.boolean('expected true or false').optional();
const share = z.number(SHARE).min(0, SHARE).lt(1, SHARE).optional();
const seconds = z.number(SECONDS).min(0, SECONDS).optional();
const from = (low: number) => {
  const expected = `expected a whole number from ${low}`;
  return z.int(expected).min(low, expected).optional();
};
const quietSeconds = seconds.describe('For set, queue and log: how long the last reads wait for late values.');

const ready = <S extends z.ZodRawShape>(name: ReadyName, options: S) =>
  strictFields({ use: z.literal(name).describe('The ready workload that gets these options.'), ...options });

const withOptions = z.discriminatedUnion(
  'use',
  [
    ready('set', {
      reads: share.describe('For set: the share of reads.'),
      linearizable: flag.describe('For set: every read must see all earlier adds.'),
      quietSeconds,
    }),
    ready('counter', { decrements: flag.describe('For counter: clients also add -1.') }),
    ready('mutex', {}),
    ready('fenced-lock', {}),
    ready('unique-ids', {}),
    ready('log', {
      partitions: from(1).describe('For log: the number of partitions.'),
      duplicates: flag.describe('For log: one append may get several offsets.'),
      quietSeconds,
    }),
    ready('queue', {
      redelivers: flag.describe('For queue: a value may come out more than once.'),
      dequeues: share.describe('For queue: the share of dequeues.'),
      linearizable: z
        .enum(['fifo', 'unordered'], 'expected fifo or unordered')
        .optional()
        .describe('For queue: it must be linearizable, with this order.'),
      quietSeconds,
    }),
    ready('bank', {
      accounts: from(2).describe('For bank: the number of accounts. Default: 5.'),
      balance: from(0).describe('For bank: what each account has at the start. Default: 100.'),
      mostTransferred: from(1).describe('For bank: the largest amount of a transfer.'),
      allowNegative: flag.describe('For bank: a balance may be negative.'),
      strict: flag.describe('For bank: every read must see all earlier transfers.'),
    }),
    ready('rw-register', { removals: flag.describe('For rw-register: some writes are removals. Default: true.') }),
    ready('list-append', { mostOperations: from(1).describe('For list-append: the most steps of a transaction.') }),
    ready('leadership', {
      onePer: z
        .enum(['time', 'term', 'end'], 'expected time, term or end')
        .optional()
        .describe('For leadership: one node leads at a time, in each term, or only at the end.'),
      settleSeconds: seconds.describe('For leadership: how long nodes may take to agree after the faults.'),
    }),
  ],
  `expected one of ${Object.keys(READY_BY_NAME).join(', ')}`,
);

const isWorkload = (value: unknown): value is AnyWorkload =>
  typeof value === 'object' && value !== null && 'generator' in value && 'checkers' in value && 'name' in value;

const named = typeGuard<string | AnyWorkload>(
  (value) => (typeof value === 'string' ? KNOWN.includes(value) : isWorkload(value)),
  'expected a workload',
).meta({ type: 'string', enum: KNOWN });

export const workloadEntry = z.union([named, withOptions], {
  error: ({ input }) =>
    `expected one of ${KNOWN.join(', ')}${typeof input === 'string' ? didYouMean(input, KNOWN) : ', or a workload object'}`,
});
