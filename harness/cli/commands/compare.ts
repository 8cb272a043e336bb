/** `harness compare`: runs the same workload and faults with the same seeds on several targets, and prints a row for each. */
import { UserError } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { targets } from '../../definitions/names.ts';
import { withFabric } from '../../plan/plan.ts';
import { comparisonReport } from '../../report/comparison.ts';
import { validityOfAll } from '../../runner/verdict/completion.ts';
import { type Candidate, type ComparedTarget, compareTargets } from '../../search/comparison.ts';
import { runPool } from '../../search/run-pool.ts';
import { candidatesOf } from '../candidates.ts';
import { CONFIG_FLAGS, type Command, exitCodeOf, OUTPUT_FLAGS, type Session } from '../command.ts';
import type { Values } from '../config.ts';
import { prepareFabric } from '../fabric.ts';
import { PLAN_FLAGS } from '../plan-flags.ts';
import { Progress } from '../progress.ts';
import { JOBS_FLAG, jobsOf } from '../shared-flags.ts';

/** Five ways to replicate registers. */
const DEFAULT_TARGETS = ['raft', 'multi-paxos', 'epaxos', 'pbft', 'quorum'] satisfies (keyof typeof targets)[];

const { target: _target, ...SHARED_FLAGS } = PLAN_FLAGS;

export const compare: Command = {
  name: 'compare',
  summary: 'Run the same workload and faults on several targets, and compare verdicts, latencies, messages and outages',
  positional: {
    name: 'target',
    describe: `Targets to compare, in quotes if they have options of their own; default: ${DEFAULT_TARGETS.join(', ')}`,
    isList: true,
    values: () => Object.keys(targets),
  },
  flags: {
    ...SHARED_FLAGS,
    'test-count': {
      group: 'Repetition:',
      describe: 'Run each target with this many consecutive seeds, and show medians',
      fallback: 1,
    },
    ...JOBS_FLAG,
    ...CONFIG_FLAGS,
    ...OUTPUT_FLAGS,
  },
  commonFlags: ['nemesis', 'workload', 'nodes', 'time-limit', 'seed', 'test-count'],
  examples: [
    ['', 'Compare five ways to replicate registers'],
    ['raft multi-paxos --nemesis kill:primaries', 'Compare what happens when the leader crashes'],
    ['"raft --reads index" "raft --reads lease" --latency 10', 'Compare two settings of one target'],
    ['./old.yaml ./new.yaml --nemesis partition --test-count 20', 'Compare two versions of your own system'],
  ],
  async run({ positionals, values }, session) {
    const typed = positionals.length === 0 ? DEFAULT_TARGETS : positionals;
    const candidates = await candidatesOf(typed, values, session.io);
    const seeds = seedCount(values, candidates);
    const prepared = await prepareFabric(candidates.find(({ plan }) => plan.fabric !== undefined)?.plan.fabric);
    if ('code' in prepared) return prepared.code;
    const compared = await runAll(
      candidates.map(({ name, plan }) => {
        return { name, plan: plan.fabric === undefined ? plan : withFabric(plan, prepared.fabric) };
      }),
      { seeds, values },
      session,
    );
    const valid = validityOfAll(
      compared.map((one) => one.valid),
      candidates.length,
    );
    const left = candidates.length - compared.length;
    session.print(comparisonReport(compared, { valid, seeds, left }, session));
    session.printJson({ valid, targets: compared, testCount: seeds } as unknown as Json);
    return exitCodeOf(valid);
  },
};

function seedCount(values: Values, [first]: readonly Candidate[]): number {
  const count = values.wholeNumber('test-count', { low: 1 }) ?? 1;
  const seed = first?.plan.seed ?? 0;
  if (seed <= Number.MAX_SAFE_INTEGER - (count - 1)) return count;
  throw new UserError(`--seed ${seed} is too large for ${count} consecutive seeds: choose a smaller one`);
}

async function runAll(
  candidates: readonly Candidate[],
  { seeds, values }: { readonly seeds: number; readonly values: Values },
  session: Session,
): Promise<readonly ComparedTarget[]> {
  const pool = runPool(jobsOf(values));
  const progress = new Progress(session);
  const total = candidates.length * seeds;
  try {
    const compared = await compareTargets(candidates, {
      seeds,
      pool,
      signal: session.io.interrupted,
      onRun: ({ name, seed, over }) => progress.update(`${name}, seed ${seed}`, over, total),
    });
    // A replay line contains every value, so it has to ignore the configuration file.
    return values.isConfigured ? compared.map((one) => ({ ...one, replay: `${one.replay} --no-config` })) : compared;
  } finally {
    progress.end();
    await pool.close();
  }
}
