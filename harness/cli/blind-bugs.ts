/**
 * `harness bugs --blind`: searches for each planted bug with the default campaign of its target, and reports the share
 * that it finds over processor time. The options under which a bug is known to show (`hunt`) are not used.
 */
import { resolve } from 'node:path';
import type { PlantedBug } from '../../targets/target.ts';
import { halfNamed, halfOf, selected, sharesOf } from '../campaign/blind/figures.ts';
import { type MeasureOptions, measureDefects } from '../campaign/blind/measure.ts';
import { ResultFile, type SearchResult } from '../campaign/blind/results.ts';
import { blindCampaign } from '../campaign/blind/search.ts';
import { UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { count, duration, number } from '../core/wording.ts';
import { targetNamed } from '../definitions/names.ts';
import { blindReport, falseAlarms, foundDefects } from '../report/campaign/blind.ts';
import { paragraph } from '../report/layout.ts';
import { validityOfAll } from '../runner/verdict/completion.ts';
import { exitCodeOf, type Session } from './command.ts';
import type { Values } from './config.ts';
import { assertWritable } from './output-file.ts';
import { Progress } from './progress.ts';
import { jobsOf } from './shared-flags.ts';

interface Planted {
  readonly target: string;
  readonly bug: PlantedBug;
}

const MAX_SECONDS = 86_400;
const MAX_SEEDS = 1_000;

export async function searchBugsBlind(
  planted: readonly Planted[],
  { values, defaults }: { readonly values: Values; readonly defaults: { seconds: number; seed: number } },
  session: Session,
): Promise<number> {
  const seconds = values.number('seconds') ?? defaults.seconds;
  if (!(seconds > 0 && seconds <= MAX_SECONDS)) {
    throw new UserError(`--seconds must be a number above 0, at most ${MAX_SECONDS} (a day), got ${seconds}`);
  }
  const first = values.wholeNumber('seed', { low: 0, high: Number.MAX_SAFE_INTEGER - MAX_SEEDS }) ?? defaults.seed;
  const length = values.wholeNumber('seeds', { low: 1, high: MAX_SEEDS }) ?? 1;
  const seeds = Array.from({ length }, (_, i) => first + i);
  const bugs = chosenBugs(planted, values);
  const options: MeasureOptions = {
    limitMs: seconds * 1_000,
    maxRuns: values.wholeNumber('max-runs', { low: 1 }) ?? null,
    seeds,
    jobs: jobsOf(values),
    cwd: session.io.cwd,
    signal: session.io.interrupted,
    file: resultFile(values, session),
  };
  const all = bugs.length * seeds.length;
  const progress = new Progress(session);
  progress.update('searching', 0, all);
  const results = await measureDefects(bugs, {
    ...options,
    onResult: ({ id }, left) => progress.update(id, all - left, all),
  }).finally(() => progress.end());

  const byId = new Map(bugs.map((bug) => [bug.id, bug]));
  const shares = (['safety', 'liveness'] as const).map((kind) => {
    const ofKind = results.filter(({ id }) => byId.get(id)?.kind === kind);
    return sharesOf(kind, ofKind, seconds);
  });
  const describe = (id: string) => ({ name: id, note: byId.get(id)?.hiddenBecause ?? undefined });
  const usedMs = results.reduce((sum, { ms }) => sum + ms, 0);
  const rest = results.length < all ? `; interrupted with ${number(all - results.length)} of the searches left` : '';
  const totals = `${count(bugs.length, 'bugs')}, ${count(length, 'seeds')}, ${duration(usedMs)} of processor time${rest}`;
  // The built-in targets have too many bugs to list.
  const ofUser = results.filter(({ id }) => bugs.some((bug) => bug.id === id && targetNamed(bug.target).file));
  const report = [
    ...blindReport({ shares, results, describe }, session),
    ...foundDefects(ofUser, session),
    ...falseAlarms(results, session),
  ];
  session.print([...report, paragraph(totals, session.width)].join('\n\n'));
  const valid = validityOfAll(results.map(isSuccess), all);
  session.printJson({
    valid,
    seconds,
    seeds,
    shares,
    bugs: bugs.map(({ id, target, bug, kind, hiddenBecause }) => {
      const searches = results.filter((result) => result.id === id).map(({ id: _id, version: _version, ...of }) => of);
      return { name: bug, target, kind, half: halfOf(id), hiddenBecause, searches };
    }),
  } as unknown as Json);
  return exitCodeOf(valid);
}

/** The search found its bug, and no run failed without it. */
export const isSuccess = ({ withMonitors, falseAlarms: unplanted }: SearchResult): boolean =>
  withMonitors !== null && unplanted.length === 0;

function chosenBugs(planted: readonly Planted[], values: Values) {
  const half = halfNamed(values.text('half'));
  const defects = planted.map(({ target, bug }) => {
    const { name, file } = targetNamed(target);
    const defect = { id: `${name}/${bug.name}`, version: file?.sha256 ?? '', target, bug: bug.name, isScreened: false };
    return { ...defect, kind: bug.kind, hiddenBecause: whyHidden(bug) };
  });
  const chosen = selected(defects, { half, sample: values.wholeNumber('sample', { low: 1 }) });
  if (chosen.length === 0) throw new UserError(`none of these bugs is in the half ${half}: leave out --half`);
  // Refuses a target that the simulation cannot run, before any search begins.
  for (const defect of chosen) blindCampaign({ ...defect, seed: 0, maxRuns: null });
  return chosen;
}

/** Only the report uses this. Such a bug is searched and counted like all others. */
function whyHidden({ hiddenBecause, hunt }: PlantedBug): string | null {
  if (hiddenBecause !== undefined) return `no history shows it, because ${hiddenBecause}`;
  const limits = Object.keys(hunt?.limits ?? {});
  return limits.length === 0 ? null : `it exceeds only a limit on ${limits.join(' and ')}, and campaigns set no limits`;
}

function resultFile(values: Values, { io, warn }: Session): ResultFile | undefined {
  const name = values.text('results');
  if (name === undefined) return undefined;
  const path = resolve(io.cwd, name);
  assertWritable(path, '--results');
  const file = new ResultFile(path);
  if (file.outdated > 0)
    warn(`ignoring ${count(file.outdated, 'results')} in ${name} from another build of the harness`);
  return file;
}
