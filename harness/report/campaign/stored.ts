/**
 * Reads the summary of a campaign. It loads no target and does not read
 * the journal, so a downloaded artifact opens without the tested project.
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { readJsonIfExists } from '../../../histories/runs/json-file.ts';
import { STATES } from '../../campaign/bugs/bug.ts';
import { JOURNAL, SUMMARY } from '../../campaign/journal.ts';
import { UserError } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { HARNESS, shellWord } from '../../core/wording.ts';
import { OLD_STATES, presentState, presentVerdicts } from '../../old-formats/bug-states.ts';
import { withPresentCommands } from '../../old-formats/commands.ts';
import { presentBug } from '../../old-formats/summaries.ts';
import { storeOfCampaign } from './folder.ts';
import type { CampaignReport } from './summary.ts';

export interface OpenedCampaign {
  /** With the present paths of the runs and files that came along. */
  readonly report: CampaignReport;
  /** The same, with the fields of `harness campaign --json`. */
  readonly json: Json;
}

export function openCampaign(folder: string): OpenedCampaign {
  const directory = resolve(folder);
  const resume = `${HARNESS} campaign ${existsSync(join(directory, JOURNAL)) ? '--resume' : 'merge'} ${shellWord(directory)}`;
  const path = join(directory, SUMMARY);
  const read = readJsonIfExists(path);
  if (read === undefined) {
    throw new UserError(
      `${directory} has no ${SUMMARY}, because the campaign still runs or was killed: wait for it, or finish it with ${resume}`,
    );
  }
  const { data, error } = summarySchema.safeParse(withPresentCommands(read));
  if (data === undefined) {
    const field = error.issues[0]?.path.join('.') || 'campaign';
    throw new UserError(`${path} is damaged, its field ${field} is missing or wrong: write it again with ${resume}`);
  }
  const moved = <T extends WithPaths>(one: T): T => withPresentPaths(one, directory);
  const summary = {
    ...data,
    ...presentVerdicts(data),
    directory,
    totals: { ...data.totals, failedReplays: data.totals.failedReplays.map(moved) },
    findings: data.findings.map(moved),
    bugs: data.bugs.map((bug) => moved(presentState(presentBug(bug)))),
  };
  return { report: { ...summary, resume } as unknown as CampaignReport, json: summary as Json };
}

interface WithPaths {
  readonly run: string | null;
  readonly regression?: string | null;
  readonly replay?: string | null;
  readonly bisect?: string | null;
}

/** The summary has the paths of the machine that wrote it. A path stays as it is if this store lacks the file. */
function withPresentPaths<T extends WithPaths>(one: T, directory: string): T {
  let moved = one;
  for (const field of ['run', 'regression'] as const) {
    const old = one[field];
    if (!old) continue;
    const path = join(field === 'run' ? storeOfCampaign(directory) : directory, ...old.split(/[\\/]/).slice(-2));
    if (!existsSync(path)) continue;
    const inLine = (line: string): string => line.replaceAll(` ${shellWord(old)}`, () => ` ${shellWord(path)}`);
    const { replay, bisect } = moved;
    moved = {
      ...moved,
      [field]: path,
      ...(replay && { replay: inLine(replay) }),
      ...(bisect && { bisect: inLine(bisect) }),
    };
  }
  return moved;
}

const object = z.looseObject;
const [text, number, orNull] = [z.string(), z.number(), z.string().nullable()];
/** A summary may lack such a list. */
const added = <T extends z.ZodType>(item: T) => z.array(item).default([]);
const shares = z.record(text, object({ runs: number, virtualMs: number, wallMs: number }));
const cause = object({ cause: text, steps: z.array(object({ text, timeMs: number })) }).optional();
const night = object({ name: text, atMs: number.min(0).max(8.64e15), commit: orNull }).nullable();
const failure = object({ target: text, checker: text, because: text });
const group = failure.extend({
  outcome: text,
  bug: orNull,
  times: number,
  best: object({ number, operations: number }),
});
const kept = object({ run: orNull, shrunk: orNull, regression: orNull, cause });

/** Checks what the reports show, and passes all other fields on. */
const summarySchema = object({
  campaign: object({
    name: text,
    seed: number,
    shard: object({ index: number, of: number }),
    entries: z.array(object({ target: text, bugs: z.array(text) })),
    commit: text.optional(),
  }),
  valid: z.union([z.boolean(), text]),
  passed: z.boolean().optional(),
  totals: object({
    runs: number,
    outcomes: object({ valid: number, invalid: number, unknown: number, crashed: number, idle: number }),
    virtualMs: number,
    cpuMs: number,
    elapsedMs: number,
    operations: number,
    faults: number,
    targets: shares,
    ways: shares.default({}),
    runsWithout: z.record(text, number).default({}),
    episodes: added(text),
    environments: z.record(text, number),
    idleEnvironments: z.array(text),
    notTried: added(text),
    notReached: added(text),
    leaderChanges: number.optional(),
    sometimes: z.record(text, number).optional(),
    crashPoints: z.record(text, number).optional(),
    places: object({ reached: number, tried: number }).optional(),
    losses: z.object({ lostWrites: number, oldReads: number }).optional(),
    trials: object({ names: z.array(text), begun: number, failovers: number }).optional(),
    warnings: z.record(text, text).optional(),
    toothless: z.array(text),
    parts: added(
      object({
        entry: number,
        kind: text,
        name: text,
        state: text,
        runs: number,
        because: text,
        replay: text.optional(),
      }),
    ),
    failures: z.array(group),
    failedReplays: added(failure.extend({ earlier: object({ shape: text }), run: orNull })),
    planted: z.array(object({ bug: text, runs: number, found: number })),
    coverage: object({
      reached: number,
      all: number,
      pairs: number,
      situations: z.array(object({ target: text, name: text, runs: number })),
    }),
    missing: added(text),
  }),
  findings: z.array(kept.extend({ failing: group, replay: orNull, name: text.optional() })),
  bugs: added(
    kept.extend({
      name: text,
      target: text,
      env: text,
      state: z.enum([...STATES, ...OLD_STATES]),
      identity: object({ site: text.nullish(), needs: z.array(text).nullish() }),
      headline: text,
      accepted: orNull,
      covers: text.optional(),
      later: z.array(object({ rule: text, times: number, replay: text })).optional(),
      notes: z.array(text),
      calls: object({ count: number, difference: text.optional() }).optional(),
      times: number,
      tries: number,
      firstNight: night,
      nightBefore: night,
      file: orNull,
      replay: orNull,
      bisect: orNull,
      otherRuns: z.array(object({ number: number.nullable(), replay: text, wasShrunk: z.boolean() })),
    }),
  ),
  causes: added(object({ state: text })),
  refusals: z.array(z.tuple([text, text])),
  unreadable: added(text),
  notReplayed: added(text),
  interrupted: z.boolean(),
});
