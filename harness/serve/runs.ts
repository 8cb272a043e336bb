/**
 * The API responses about runs: a page of the filtered list, and the details of a single run. Files can be old or
 * damaged: fields that are missing are left out, and errors become notes.
 */
import { statSync } from 'node:fs';
import type { OpenedRun } from '../../histories/index.ts';
import { type Json, numbersIn, objectOf } from '../core/json.ts';
import { count } from '../core/wording.ts';
import { withDebugStep } from '../explain/cause/debug-step.ts';
import { causeOfStory } from '../explain/cause/stored-cause.ts';
import { otherRunText, storyOfCause } from '../explain/cause/told-run.ts';
import { fieldsOf } from '../explain/plan-fields.ts';
import { numberOf, storedReplay, storedVerdicts, textOf } from '../explain/stored-verdicts.ts';
import { storyOf } from '../explain/story.ts';
import { shrunkCauseLines, stepText } from '../report/cause.ts';
import {
  type Choice,
  FILTERS,
  type FilterName,
  type Latency,
  type RunDetails,
  type RunPage,
  type RunRow,
  runText,
  VERDICTS,
} from './api.ts';
import { fileOf, nodeLogs, RUN_FILES } from './run-place.ts';
import { type IndexedRun, optionalField, problemText, rowOf, type StoreIndex, verdictWord } from './store-index.ts';

const PAGE = 50;
const LARGEST_PAGE = 200;

export function runPage(index: StoreIndex, query: URLSearchParams): RunPage {
  index.refresh();
  // A test is one row, which links to its other runs.
  const earlier = new Set(index.runs.flatMap(({ row }) => row?.firstRun?.keptRuns.map(runText) ?? []));
  const stored = new Set(index.runs.map(runText));
  const runs = index.runs.filter(
    (run) => !earlier.has(runText(run)) && !run.row?.follows?.some((ref) => stored.has(runText(ref))),
  );
  const filters = filtersOf(query);
  const isMatch = ({ row }: IndexedRun): boolean => row !== undefined && matches(row, filters);
  // Without filters the list needs only names, so the first page is available before the runs have been read.
  const matching = isFiltered(filters) ? runs.filter(isMatch) : runs;
  const offset = wholeNumber(query.get('offset'), 0, Number.MAX_SAFE_INTEGER);
  const limit = wholeNumber(query.get('limit'), PAGE, LARGEST_PAGE);
  const rows = index.current(matching.slice(offset, offset + limit));
  const known = runs.flatMap(({ row }) => row ?? []);
  return {
    rows,
    offset,
    matching: matching.length,
    total: runs.length,
    read: known.length,
    choices: choicesAmong(known, filters),
  };
}

/** Invalid numbers are replaced by the fallback, because users can edit the URL. */
function wholeNumber(text: string | null, fallback: number, high: number): number {
  const number = text === null || !/^\d{1,15}$/.test(text) ? fallback : Number(text);
  return Math.min(number, high);
}

/** By the names of the filters, which are also the names of the query parameters. */
type Filters = { readonly [name in FilterName]?: string };

/** The values of a row that match each filter. A run with two nemeses is found by both names, and a later run also as its test. */
const VALUES: { readonly [name in FilterName]: (row: RunRow) => readonly (string | undefined)[] } = {
  verdict: ({ verdict }) => [verdict],
  target: ({ target }) => [target],
  workload: ({ workload }) => [workload],
  nemesis: ({ nemesis, firstRun }) => [
    ...new Set([nemesis, firstRun?.nemesis].flatMap((names) => names?.split(',').map(familyOf) ?? [])),
  ],
  bug: ({ bug }) => [bug],
  env: ({ env }) => [env],
  seed: ({ seed, firstRun }) => [seed, firstRun?.seed],
};

/** Filters without a list of choices. Nearly every run has its own seed, so the user types it. */
const TYPED: ReadonlySet<FilterName> = new Set(['seed']);
const MAX_CHOICES = 200;

/** The name without the shape: `partition:majorities-ring` becomes `partition`. */
const familyOf = (nemesis: string): string => nemesis.split(':')[0]?.trim() ?? '';

function filtersOf(query: URLSearchParams): Filters {
  const set = FILTERS.flatMap((name) => {
    const value = query.get(name)?.trim() ?? '';
    return value === '' ? [] : [[name, value] as const];
  });
  return Object.fromEntries(set);
}

const isFiltered = (filters: Filters): boolean => Object.keys(filters).length > 0;

function matches(row: RunRow, filters: Filters): boolean {
  return FILTERS.every((name) => filters[name] === undefined || VALUES[name](row).includes(filters[name]));
}

/** The possible values of each filter, with the number of runs that match if the other filters stay as they are. */
function choicesAmong(rows: readonly RunRow[], filters: Filters): { [name in FilterName]?: readonly Choice[] } {
  const named = FILTERS.filter((name) => !TYPED.has(name)).map((name) => {
    const others = { ...filters, [name]: undefined };
    const counts = new Map<string, number>();
    for (const row of rows) {
      if (!matches(row, others)) continue;
      for (const value of VALUES[name](row)) {
        if (value !== undefined && value !== '') counts.set(value, (counts.get(value) ?? 0) + 1);
      }
    }
    const choices = [...counts].map(([value, count]) => ({ value, count })).sort(orderOf(name));
    return [name, choices.slice(0, MAX_CHOICES)] as const;
  });
  return Object.fromEntries(named);
}

/** Sorts verdicts from the worst to the best, and all other values by name. */
function orderOf(name: FilterName): (a: Choice, b: Choice) => number {
  if (name === 'verdict') {
    const worstFirst: readonly string[] = VERDICTS;
    return (a, b) => worstFirst.indexOf(a.value) - worstFirst.indexOf(b.value);
  }
  return (a, b) => (a.value < b.value ? -1 : 1);
}

export function detailsOf(run: OpenedRun, store: string): RunDetails {
  const { plan, results } = run;
  const { ops, nemesis, counts, wallMs, virtualMs } = objectOf(results);
  const verdicts = storedVerdicts(results);
  return {
    row: rowOf(run),
    plan: fieldsOf(plan),
    ...optionalField('replay', storedReplay(results)),
    ...storyIn(run, store),
    checkers: verdicts.map(({ checker, valid, because }) => ({
      checker,
      verdict: verdictWord(valid),
      ...optionalField('because', because),
    })),
    ops: Object.entries(objectOf(ops)).map(([f, types]) => ({ f, counts: numbersIn(types) })),
    faults: Object.entries(objectOf(nemesis)).map(([name, about]) => faultIn(name, about)),
    counts: numbersIn(counts),
    latencyMs: latencies(verdicts.find(({ checker }) => checker === 'availability')?.evidence.latencyMs),
    ...optionalField('wallMs', numberOf(wallMs)),
    ...optionalField('virtualMs', numberOf(virtualMs)),
    files: filesOf(run.path),
  };
}

function storyIn(run: OpenedRun, store: string): Pick<RunDetails, 'story' | 'cause' | 'otherRun' | 'notes'> {
  try {
    const stored = storyOf(run);
    const cause = stored.verdict === false ? causeOfStory(stored, run) : undefined;
    if (cause === undefined) return { story: stored, notes: stored.missing };
    const [sentence = cause.cause] = cause.isRecorded ? [] : shrunkCauseLines(cause);
    return {
      story: { ...storyOfCause(stored, cause), next: withDebugStep(stored.next, run, cause) },
      cause: { sentence, steps: cause.steps.map(stepText) },
      ...optionalField('otherRun', otherRunText(cause, stored.headline)),
      notes: stored.missing,
    };
  } catch (error) {
    return { notes: [`This run cannot be explained: ${problemText(error, store)}`] };
  }
}

function faultIn(nemesis: string, about: Json | undefined): RunDetails['faults'][number] {
  const { decisions, bites, noun } = objectOf(about);
  return {
    nemesis,
    decisions: count(numberOf(decisions) ?? 0, 'decisions'),
    bites: count(numberOf(bites) ?? 0, textOf(noun) ?? 'bites'),
  };
}

function latencies(byF: Json | undefined): readonly Latency[] {
  return Object.entries(objectOf(byF)).flatMap(([f, stored]) => {
    const { count, p50, p95, p99, max } = numbersIn(stored);
    const isWhole = count !== undefined && p50 !== undefined && p95 !== undefined && p99 !== undefined;
    return isWhole && max !== undefined ? [{ f, count, p50, p95, p99, max }] : [];
  });
}

function filesOf(directory: string): RunDetails['files'] {
  return [...RUN_FILES, ...nodeLogs(directory)].flatMap((name) => {
    const path = fileOf(directory, name);
    return path === undefined ? [] : [{ name, bytes: statSync(path).size }];
  });
}
