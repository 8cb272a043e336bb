/**
 * Converts the journals of earlier releases, where one is read.
 *
 * - In 0.1.0, an entry did not say which of its fields the user had set.
 * - Up to 0.6.0, a record had no plan, because each release drew it again from the seed. Today's draws may differ, so the
 *   plan comes from what that release has stored beside the journal. A record for which it stored nothing stays without one.
 */
import { basename, dirname, join } from 'node:path';
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { readJsonIfExists } from '../../histories/runs/json-file.ts';
import { locateRun } from '../../histories/runs/moved-run.ts';
import { listOf, number, optional, orNull, type Shape, text } from '../../histories/shape.ts';
import { planFile } from '../../histories/store.ts';
import { familyOf } from '../../nemesis/decisions/decision.ts';
import type { Campaign } from '../campaign/campaign.ts';
import { AMOUNTS, DRAWS_FORMAT, type Entry, REAL_SWARM, SWARM } from '../campaign/entry.ts';
import { type RunRecord, storedForm } from '../campaign/record.ts';
import { unlessRefused } from '../core/errors.ts';
import { isObject, type JsonObject, objectOf } from '../core/json.ts';
import { ROWS, type Row, valuesOf } from '../core/options.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { HARNESS } from '../core/wording.ts';
import { targetNamed } from '../definitions/names.ts';
import { namedValue } from '../definitions/settings.ts';
import { shellWords } from '../environments/launch/shell-words.ts';
import { ENVIRONMENT_OPTIONS } from '../environments/options.ts';
import { defaultsFor, type PlanOptions, type TestPlan } from '../plan/plan.ts';
import { recordedPlanOf } from '../plan/plan-of.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';
import { parseLimits } from '../runner/verdict/limits.ts';
import { withPresentCommands } from './commands.ts';
import { presentFailure } from './failures.ts';

export type StoredEntry = Omit<Entry, 'draws'> & Partial<Pick<Entry, 'draws'>>;

/** What differs from the defaults counts as set, so that a resumed campaign injects no fault that the user has left out. */
export function presentEntry(entry: StoredEntry): Entry {
  const defaults = kindOfRun(entry).hasRealPrograms ? REAL_SWARM : SWARM;
  const amounts = AMOUNTS.flatMap(({ field }) => (isDeepStrictEqual(entry[field], defaults[field]) ? [] : field));
  // Only the default list has a family beside one of its shapes, such as `pause` and `pause:clients`.
  const isDefault = entry.nemeses.some((name) => name !== familyOf(name) && entry.nemeses.includes(familyOf(name)));
  const { draws = { version: DRAWS_FORMAT, fixed: isDefault ? amounts : [...amounts, 'nemeses'] } } = entry;
  return { ...entry, draws };
}

/** The history identifies a campaign by a hash of its entries, which `presentEntry` has changed for these. */
export const hasConvertedEntries = ({ madeWith }: Campaign): boolean => madeWith === undefined;

/** Returns the conversion for the records of the journal in this folder. It leaves today's records as they are. */
export function recordConverter(campaign: Campaign, folder: string): (record: RunRecord) => RunRecord {
  let lines: ReplayLines | undefined;
  const planOfSummary = (record: RunRecord): JsonObject | undefined => {
    lines ??= replayLinesIn(folder, campaign);
    const [plan] = (lines.get(record.number) ?? []).flatMap(({ line }) => planOfLine(line, record, campaign) ?? []);
    return plan && storedForm(plan);
  };
  return (record) => {
    if (record.outcome === 'valid' || record.plan !== undefined) return record;
    const plan = planOfStoredRun(record, folder) ?? planOfSummary(record);
    return { ...record, ...failuresOf(record, campaign), ...(plan && { plan }) };
  };
}

function failuresOf({ outcome, cause, circumstances }: RunRecord, { madeWith }: Campaign): Partial<RunRecord> {
  if (outcome !== 'invalid' || cause === null) return {};
  const present = (failure: Failure): Failure => presentFailure(failure, madeWith);
  const later = circumstances && { circumstances: { ...circumstances, others: circumstances.others.map(present) } };
  return { cause: present(cause), ...later };
}

/** A run in real time was stored at once, so even a killed campaign has it. */
function planOfStoredRun({ run }: RunRecord, folder: string): JsonObject | undefined {
  const place = run === null ? undefined : locateRun(run, [folder]);
  return place === undefined ? undefined : unlessRefused(() => objectOf(readJsonIfExists(join(place, planFile))));
}

/** Between them, these lists have the command of each drawn run that belongs to a bug, and of one run for each other reason. */
interface Summary {
  readonly campaign: { readonly seed: number };
  readonly findings: readonly { failing: { best: { number: number } }; replay: string | null }[];
  readonly bugs?: readonly { otherRuns: readonly { number: number | null; replay: string | null }[] }[];
}

/** An object with at least these fields. */
const having =
  (fields: { readonly [field: string]: Shape }): Shape =>
  (value) =>
    isObject(value) && Object.entries(fields).every(([field, fits]) => fits(value[field]));

const replay = orNull(text);
const summaryShape = having({
  campaign: having({ seed: number }),
  findings: listOf(having({ failing: having({ best: having({ number }) }), replay })),
  bugs: optional(listOf(having({ otherRuns: listOf(having({ number: orNull(number), replay })) }))),
});

function summaryIn(folder: string): Summary | undefined {
  const summary = unlessRefused(() => readJsonIfExists(join(folder, 'summary.json')));
  return summaryShape(summary) ? (withPresentCommands(summary ?? null) as unknown as Summary) : undefined;
}

/** By the number of their run, which a simulated and a real one can share. */
type ReplayLines = ReadonlyMap<number | null, readonly { readonly line: string | null }[]>;

function replayLinesIn(folder: string, { seed }: Campaign): ReplayLines {
  // A merged campaign has one summary for the copies of all its shards.
  const owners = basename(dirname(folder)) === 'shards' ? [folder, dirname(dirname(folder))] : [folder];
  const summaries = owners.flatMap((owner) => summaryIn(owner) ?? []).filter(({ campaign }) => campaign.seed === seed);
  const all = summaries.flatMap(({ findings, bugs = [] }) => [
    ...findings.map(({ failing, replay: line }) => ({ run: failing.best.number, line })),
    ...bugs.flatMap(({ otherRuns }) => otherRuns.map((run) => ({ run: run.number, line: run.replay }))),
  ]);
  return Map.groupBy(all, ({ run }) => run);
}

const COMMAND = `${HARNESS} test `;

/** Undefined unless the line is understood whole, and fits all that the record says about its plan. */
function planOfLine(line: string | null, record: RunRecord, campaign: Campaign): TestPlan | undefined {
  if (!line?.startsWith(COMMAND)) return undefined;
  try {
    const options = optionsIn(line.slice(COMMAND.length), record, campaign);
    const plan = recordedPlanOf(options);
    const { target, env, nodes, bug, workload = plan.workload } = record;
    const isSame = isDeepStrictEqual(
      [options.target, plan.env, plan.nodes, plan.bug, plan.workload],
      [target, env, nodes, bug, workload],
    );
    return isSame ? plan : undefined;
  } catch {
    return undefined;
  }
}

function optionsIn(flags: string, record: RunRecord, campaign: Campaign): PlanOptions {
  const target = targetNamed(record.target);
  const names = Object.keys(target.settings);
  const known = [...names.map((flag) => ({ flag, kind: 'text' })), ...Object.values(ENVIRONMENT_OPTIONS), ...ROWS];
  const { values } = parseArgs({
    args: [...shellWords(flags, {})],
    options: Object.fromEntries(
      known.map(({ flag, kind }) => [flag, { type: kind === 'switch' ? 'boolean' : 'string' }]),
    ),
  });
  const settings = names
    .filter((name) => name in values)
    .map((name) => [name, namedValue(target, name, String(values[name]))]);
  const { options } = campaign.entries[record.entry] ?? {};
  return {
    ...defaultsFor(target, options),
    ...options,
    // 0.1.0 had neither by default.
    ...(campaign.madeWith === undefined && { readBack: false, failoverSeconds: 0 }),
    settings: Object.fromEntries(settings),
    ...valuesOf<Pick<PlanOptions, 'seed'>>(ROWS, (row) =>
      row.flag in values ? valueIn(row, String(values[row.flag])) : undefined,
    ),
  };
}

function valueIn({ kind }: Row, text: string): unknown {
  if (kind === 'number') return Number(text);
  if (kind === 'repeated') return [text];
  if (kind === 'limits') return parseLimits(text.split(','));
  return kind === 'text' ? text : text !== 'off';
}
