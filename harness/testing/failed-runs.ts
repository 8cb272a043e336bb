/** Small stored runs with different kinds of finding, for tests of the report. Their nodes have long names. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runAndReport } from '../actions/test.ts';
import type { Interleaving } from '../explain/cause/services/interleaving.ts';
import { causeOf } from '../explain/cause/steps.ts';
import { storeCause } from '../explain/cause/stored-cause.ts';
import { regression } from './cli/regressions.ts';

interface FailedRun {
  readonly regression: string;
  /** The report then tells the recorded steps, as for real processes. */
  readonly isReal?: true;
  readonly interleaving?: Interleaving;
}

const TABLE = 'subscription_payment_attempts_by_idempotency_key';
const STATEMENTS = [`select id from ${TABLE} where key = 'key-1'`, `insert into ${TABLE} (key) values ('key-1')`];

/** Written here, because a real one needs PostgreSQL. */
const RACE: Interleaving = {
  omitted: 0,
  actions: STATEMENTS.flatMap((text, at) =>
    ['c0', 'c1', 'c2'].map((client) => ({
      timeMs: at,
      client,
      node: 'n1',
      kind: 'call' as const,
      text,
      statement: { database: 'n2', text, result: at === 0 ? 'no rows' : '1 row inserted', state: 'done' as const },
      source: [{ file: `src/${TABLE}.mjs`, line: 11 + at }],
    })),
  ),
};

export const FAILED_RUNS = {
  'stale read': { regression: 'raft-stale-leader-serves-reads' },
  'broken invariant': { regression: 'raft-candidate-log-not-compared' },
  'two holders': { regression: 'locks-expiry-by-wall-clock' },
  'lost write': { regression: 'quorum-hint-lost-on-restart', isReal: true },
  'cycle of transactions': { regression: 'shards-writes-pass-read-locks', isReal: true },
  'race of statements': { regression: 'shards-last-committer-wins', interleaving: RACE },
} as const satisfies { readonly [name: string]: FailedRun };

/** Returns the folder of the run. */
export async function storeFailedRun({ isReal, interleaving, ...failed }: FailedRun, store: string): Promise<string> {
  const plan = regression(failed.regression);
  const { run } = await runAndReport(plan, { store });
  const cause = isReal ? undefined : await causeOf(plan);
  if (run === null) throw new Error('the run was not stored');
  const edit = (file: string, old: RegExp, by: string): void =>
    writeFileSync(join(run, file), readFileSync(join(run, file), 'utf8').replaceAll(old, by));
  if (cause === undefined) edit('plan.json', /"env": *"sim"/g, '"env": "local"');
  else storeCause(run, { ...cause, interleaving }, plan);
  for (const file of ['history.jsonl', 'states.jsonl', 'results.json', ...(cause ? ['cause.json'] : [])])
    edit(file, /\bn(\d)\b/g, 'WAREHOUSE-database-eu-west-replica-$1');
  return run;
}
