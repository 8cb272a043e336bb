/**
 * `harness verdicts`: tests the claims about targets, each with many seeds, and reports where the observed verdict
 * differs from the expected one. This shows that the harness tells correct variants of a protocol from wrong ones.
 */

import { listLevels } from '../../../checkers/consistency/levels.ts';
import { isService, type Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { unknownName } from '../../core/input.ts';
import type { Json } from '../../core/json.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { count, duration, number } from '../../core/wording.ts';
import { findTarget } from '../../definitions/loading/loaded.ts';
import { lookupName, targetNamed, targets } from '../../definitions/names.ts';
import { ANY_FABRIC } from '../../environments/environment.ts';
import { defaultEnvironment } from '../../plan/plan.ts';
import { describeVariant } from '../../plan/replay-line.ts';
import { type Canvas, type Column, commandLine, fittingTable, paragraph } from '../../report/layout.ts';
import { operationLines } from '../../report/witness.ts';
import { validityOfAll } from '../../runner/verdict/completion.ts';
import { runPool } from '../../search/run-pool.ts';
import { type ClaimVerdict, type TargetClaim, type TriedClaim, tryClaims } from '../../search/trial.ts';
import { CONFIG_FLAGS, type Command, exitCodeOf, type Input, OUTPUT_FLAGS, type Session } from '../command.ts';
import { prepareFabric } from '../fabric.ts';
import { Progress } from '../progress.ts';
import { JOBS_FLAG, jobsOf } from '../shared-flags.ts';

const DEFAULT_SEEDS = 50;
/** Real systems take as long as the run says. */
const DEFAULT_REAL_SEEDS = 3;
const FIRST_SEED = 1;

export const verdicts: Command = {
  name: 'verdicts',
  summary: 'Test the claims about targets with many seeds, and compare the results with the expected verdicts',
  positional: {
    name: 'target',
    describe: 'Built-in target, or your own target file; default: all built-in targets',
    values: () => Object.keys(targets),
  },
  flags: {
    claim: {
      group: 'Claims:',
      describe: 'Test only this claim; can be repeated; harness list claims shows all',
      isConfigurable: false,
      values: () => claimsOf(undefined).map(({ claim }) => claim.name),
    },
    seeds: {
      group: 'Claims:',
      describe: `Number of seeds for each claim; default: ${DEFAULT_SEEDS}, or ${DEFAULT_REAL_SEEDS} for a real system`,
    },
    seed: {
      group: 'Claims:',
      describe: 'First seed; the others follow it',
      fallback: FIRST_SEED,
      isConfigurable: false,
    },
    'fail-fast': { group: 'Claims:', describe: 'End the runs of a claim after its first violation', isSwitch: true },
    ...JOBS_FLAG,
    ...CONFIG_FLAGS,
    ...OUTPUT_FLAGS,
  },
  examples: [
    ['', 'Test all claims about the built-in targets'],
    ['raft --seeds 200', 'Test the claims about Raft with 200 seeds each'],
    ['redis', 'Test the claims about real Redis servers'],
  ],
  async run(input, session) {
    if (input.positional !== undefined) await findTarget(input.positional, session.io.cwd);
    const claims = selectedClaims(input);
    const needsProcesses = claims.some(
      ({ target }) => kindOfRun({ env: defaultEnvironment(targetNamed(target)) }).hasLocalProcesses,
    );
    const usualSeeds = needsProcesses ? DEFAULT_REAL_SEEDS : DEFAULT_SEEDS;
    const prepared = await prepareFabric(needsProcesses ? ANY_FABRIC : undefined);
    if ('code' in prepared) return prepared.code;
    const startedAt = performance.now();
    const { tried, seeds } = await runClaims(claims, { input, usualSeeds }, session);
    const trials = { all: claims.length, seeds, wallMs: performance.now() - startedAt };
    session.print(verdictsReport(tried, trials, session));
    const valid = validityOfAll(
      tried.map(({ asExpected }) => asExpected),
      claims.length,
    );
    session.printJson({ valid, claims: tried, ...trials } as unknown as Json);
    return exitCodeOf(valid);
  },
};

/**
 * The claims of one target, or of all built-in targets that run in the simulation. Services such as etcd are left out,
 * because they run in real time and 50 seeds of each claim would take a day.
 */
function claimsOf(target: string | undefined): readonly TargetClaim[] {
  const all: readonly Target[] =
    target === undefined ? Object.values<Target>(targets).filter((one) => !isService(one)) : [targetNamed(target)];
  return all.flatMap((one) => one.claims.map((claim) => ({ target: lookupName(one), claim })));
}

function selectedClaims({ positional, values }: Input): readonly TargetClaim[] {
  const claims = claimsOf(positional);
  if (claims.length === 0) throw new UserError(`target ${positional} has no claims: add some in its field claims`);
  const wanted = new Set(values.list('claim'));
  if (wanted.size === 0) return claims;
  const known = claims.map(({ claim }) => claim.name);
  for (const name of wanted) if (!known.includes(name)) throw unknownName('claim', name, known);
  return claims.filter(({ claim }) => wanted.has(claim.name));
}

interface TrialInput {
  readonly input: Input;
  readonly usualSeeds: number;
}

async function runClaims(claims: readonly TargetClaim[], { input, usualSeeds }: TrialInput, session: Session) {
  const { values } = input;
  const seeds = values.wholeNumber('seeds', { low: 1, high: 1_000_000 }) ?? usualSeeds;
  const seed = values.wholeNumber('seed', { low: 0, high: Number.MAX_SAFE_INTEGER - seeds }) ?? FIRST_SEED;
  const failFast = values.isOn('fail-fast');
  const pool = runPool(jobsOf(values));
  const progress = new Progress(session);
  const total = claims.length * seeds;
  try {
    const tried = await tryClaims(claims, {
      seed,
      seeds,
      pool,
      signal: session.io.interrupted,
      failFast,
      onRun: (begun) => progress.update(`${begun.claim}, seed ${begun.seed}`, begun.over, total),
    });
    // After an interruption, leaves out claims that did not get all their runs, unless a violation refutes them.
    const over = tried.filter(
      ({ runs, observed, asExpected }) => runs === seeds || (observed === 'violated' && (failFast || !asExpected)),
    );
    return { seeds, tried: values.isConfigured ? over.map(withoutConfig) : over };
  } finally {
    progress.end();
    await pool.close();
  }
}

/** The runs ignore the configuration file, so the command line that repeats one has to ignore it too. */
const withoutConfig = (claim: TriedClaim): TriedClaim => ({ ...claim, replay: `${claim.replay} --no-config` });

interface Trials {
  /** Number of claims to test. */
  readonly all: number;
  /** Runs of each claim. */
  readonly seeds: number;
  readonly wallMs: number;
}

/**
 * Formats the results: a table, then for each claim its text, its variant, the evidence and the command line that
 * repeats it.
 */
export function verdictsReport(tried: readonly TriedClaim[], trials: Trials, canvas: Canvas): string {
  return [
    ...(tried.length === 0 ? [] : [verdictTable(tried, canvas)]),
    ...tried.map((claim) => claimLines(claim, canvas)),
    totals(tried, trials, canvas),
  ].join('\n\n');
}

/** Columns that a narrow terminal leaves out, in this order. */
const DISPENSABLE = ['valid', 'unknown', 'seed', 'invalid', 'expected'];

function verdictTable(tried: readonly TriedClaim[], canvas: Canvas): string {
  const columns: readonly Column<TriedClaim>[] = [
    ['claim', 'left', ({ name }) => name],
    ['expected', 'left', ({ expected }) => expected],
    ['observed', 'left', (claim) => observedWord(claim, canvas)],
    ['valid', 'right', ({ valid }) => number(valid)],
    ['invalid', 'right', ({ invalid }) => number(invalid)],
    ['unknown', 'right', ({ unknown }) => number(unknown)],
    ['seed', 'right', ({ seed }) => (seed === null ? '-' : String(seed))],
  ];
  return fittingTable(columns, tried, DISPENSABLE, canvas);
}

function observedWord({ observed, asExpected }: TriedClaim, { style }: Canvas): string {
  return asExpected ? style.green(observed) : style.red(observed);
}

function claimLines(tried: TriedClaim, canvas: Canvas): string {
  const { name, claim, shown, replay } = tried;
  const { style, width } = canvas;
  const held = levelWords(tried);
  return [
    `${style.bold(name)}${tried.asExpected ? '' : style.red('  not as expected')}`,
    paragraph(claim, width, 2),
    paragraph(`${describeVariant(tried.plan)}: ${outcomeWords(tried)}`, width, 2),
    ...(held === undefined ? [] : [paragraph(held, width, 2)]),
    ...(shown === null ? [] : [paragraph(`seed ${shown.seed}, ${shown.checker}: ${shown.verdict.because}`, width, 4)]),
    ...(shown?.verdict.valid === false ? operationLines(shown.verdict.finding, canvas, 4) : []),
    style.cyan(commandLine(replay, width, 2)),
  ].join('\n');
}

const FINDINGS: { readonly [finding in ClaimVerdict]: (tried: TriedClaim) => string } = {
  holds: ({ runs }) => `holds in all ${count(runs, 'runs')}`,
  violated: ({ runs, invalid, seed }) =>
    `violated in ${number(invalid)} of ${count(runs, 'runs')}, first at seed ${seed}`,
  otherwise: ({ runs, invalid, checker }) =>
    `invalid in ${number(invalid)} of ${count(runs, 'runs')}, but never by the checker ${checker}`,
  unknown: ({ runs, unknown, valid }) =>
    unknown === 0
      ? `valid in ${number(valid)} of ${count(runs, 'runs')}`
      : `unknown in ${number(unknown)} of ${count(runs, 'runs')}, which does not count as valid`,
};

/** Names the consistency levels that held, if the registers were not linearizable. */
function levelWords({ levels, runs }: TriedClaim): string | undefined {
  if (levels === null || levels.includes('linearizable')) return undefined;
  const all = `all ${count(runs, 'runs')}`;
  return levels.length === 0
    ? `no consistency level held in ${all}`
    : `its registers were ${listLevels(levels)} in ${all}`;
}

const outcomeWords = (tried: TriedClaim): string => FINDINGS[tried.observed](tried);

function totals(tried: readonly TriedClaim[], { all, seeds, wallMs }: Trials, { style, width }: Canvas): string {
  const different = tried.filter(({ asExpected }) => !asExpected).map(({ name }) => name);
  const kept = tried.length - different.length;
  const rest = all > tried.length ? `; interrupted before the other ${number(all - tried.length)}` : '';
  const but = different.length === 0 ? '' : `; not as expected: ${different.join(', ')}`;
  const text =
    `${number(kept)} of ${count(tried.length, 'claims')} as expected, ` +
    `with ${count(seeds, 'seeds')} each, in ${duration(wallMs)}${but}${rest}`;
  return paragraph(style.bold(kept === all ? style.green(text) : style.red(text)), width);
}
