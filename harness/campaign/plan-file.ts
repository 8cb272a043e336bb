/** Parses the plan file of a campaign. Few commands need this module, so it is loaded on demand, with zod and yaml. */

import { z } from 'zod';
import { UserError } from '../core/errors.ts';
import { CAMPAIGN_ROWS, type Fields, valuesOf } from '../core/options.ts';
import { strictFields } from '../core/strict-fields.ts';
import type { FieldPath } from '../definitions/fields/problems.ts';
import { dataFile } from '../definitions/loading/data-file.ts';
import { ENVIRONMENT_OPTIONS, type EnvironmentOptions, readOptions } from '../environments/options.ts';
import { parseLimits } from '../runner/verdict/limits.ts';
import { AMOUNTS } from './entry.ts';

const whole = (low: number, what: string) => z.int(`expected ${what}`).min(low, `expected ${what}`);
const positive = (what: string) => z.number(`expected ${what}`).positive(`expected ${what}`);
/** Names, as `raft`, `raft, locks` or a list. */
const words = z
  .union([z.string(), z.array(z.string())], { error: 'expected a name, or a list of names' })
  .transform((given) => (typeof given === 'string' ? given.split(',') : given).map((word) => word.trim()))
  .refine((words) => !words.includes(''), 'expected a name in each place of this list');
/** An amount as text, which `parseAmount` reads in the same way as a flag. */
const amount = z
  .union([z.number(), z.string(), z.array(z.number()).min(1)], {
    error: 'expected a number, a list such as [3, 5], or a range such as 3..7',
  })
  .transform((given) => (Array.isArray(given) ? given.join(',') : String(given)));
const value = z.union([z.string(), z.number()], { error: 'expected text or a number' });
const values = z
  .union([value, z.array(value).min(1)], { error: 'expected a value of the setting, or a list of them' })
  .transform((given) => (Array.isArray(given) ? given : [given]));
const text = z.string('expected text').min(1, 'expected text that is not empty');
const LIMIT = /^\w+=\d+(?:\.\d+)?$/;
const LIMITS = 'expected limits such as { longestGapMs: 500 }';
const OPTION_KINDS = {
  text,
  file: text,
  list: words,
  nodes: words,
  repeated: words,
  limits: z.union(
    [z.record(z.string(), z.number()), words.pipe(z.array(z.string().regex(LIMIT, LIMITS))).transform(parseLimits)],
    LIMITS,
  ),
  amount,
  switch: z.boolean('expected true or false'),
  number: z.number('expected a number'),
  'on-off': z.union([z.boolean(), z.enum(['on', 'off']).transform((word) => word === 'on')], 'expected on or off'),
};
/** Fields by their flags. The type of an entry does not get them from here. */
const fieldsOf = (rows: readonly { flag: string; kind: keyof typeof OPTION_KINDS; describe: string }[]): object =>
  Object.fromEntries(rows.map(({ flag, kind, describe }) => [flag, OPTION_KINDS[kind].optional().describe(describe)]));
const entryFields = strictFields({
  ...fieldsOf(Object.values(ENVIRONMENT_OPTIONS)),
  target: words.optional().describe('Built-in targets, or paths from the folder of this file'),
  workload: words.optional().describe('Workloads to choose from'),
  settings: z
    .record(z.string(), values, 'expected settings by name')
    .optional()
    .describe('A value, or a list of values, for each setting of the target'),
  env: words.optional().describe('Environments to run in; default: sim'),
  nemesis: words.optional().describe('Nemeses to choose from'),
  bug: words.optional().describe('Bugs to plant, one in each run; random chooses any bug of the target'),
  ...fieldsOf(CAMPAIGN_ROWS),
  ...fieldsOf(AMOUNTS.map((row) => ({ ...row, kind: 'amount' }))),
  share: positive('a number above 0')
    .optional()
    .describe('Its weight among the entries: 2 gives it twice as many runs; default: 1'),
  runs: whole(1, 'a whole number above 0')
    .optional()
    .describe('The number of runs outside the simulation, in all shards together'),
});
const entry = entryFields.transform((fields): EntryRequest => {
  const byFlag = new Map(Object.entries(fields));
  const options = readOptions(({ flag }) => byFlag.get(flag));
  const values = valuesOf(CAMPAIGN_ROWS, ({ flag }) => byFlag.get(flag));
  return {
    ...fields,
    ...(Object.keys(options).length > 0 && { options }),
    ...(Object.keys(values).length > 0 && { values }),
  };
});

export const requestSchema = strictFields({
  name: z
    .string('expected a name')
    .regex(/^[\w.-]+$/, 'expected a name of letters, digits, dots and dashes')
    .optional()
    .describe('The name of the campaign and of its folder in the store; default: the time'),
  seed: whole(0, 'a whole number').optional().describe('Determines the plans of all runs; default: a new one'),
  minutes: positive('a number of minutes above 0').optional().describe('Stop after this many minutes'),
  runs: whole(1, 'a whole number above 0')
    .optional()
    .describe('Stop after this many simulated runs, in all shards together'),
  entries: z
    .array(entry, 'expected a list of entries')
    .min(1, 'expected at least one entry')
    .describe('What to test. What an entry leaves out is drawn'),
});

export type CampaignRequest = z.infer<typeof requestSchema>;
export type EntryRequest = z.infer<typeof entryFields> & {
  readonly options?: EnvironmentOptions;
  readonly values?: Fields;
} & { readonly [flag in (typeof AMOUNTS)[number]['flag']]?: string };

/** Returns the location of a field for error messages, such as `campaign.yaml:7: `; an empty text for flags. */
export type LocationOf = (field: string | undefined) => string;

interface PlanFile {
  readonly request: CampaignRequest;
  locationOf(entry: number): LocationOf;
}

/** Parses the plan file of a campaign, which is YAML or JSON. Throws UserError with the line of a mistake. */
export function parsePlanFile(file: string, text: string): PlanFile {
  const data = dataFile(file, text);
  const location = (path: FieldPath): string => {
    const line = data.lineOf(path);
    return line === undefined ? `${file}: ` : `${file}:${line}: `;
  };
  const parsed = requestSchema.safeParse(data.value ?? {});
  if (!parsed.success) {
    const { issues } = parsed.error;
    // Report an unknown field first: it may be the misspelt name of a field that seems to be missing.
    const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0];
    const path = (issue?.path ?? []).map((part) => (typeof part === 'number' ? part : String(part)));
    const isUnknown = issue?.code === 'unrecognized_keys';
    const fieldPath = isUnknown ? [...path, issue.keys[0] ?? ''] : path;
    const field = isUnknown || path.length === 0 ? '' : `${path.join('.')}: `;
    throw new UserError(`${location(fieldPath)}${field}${issue?.message ?? 'not a campaign file'}`);
  }
  return {
    request: parsed.data,
    locationOf: (entry) => (field) => location(field === undefined ? ['entries', entry] : ['entries', entry, field]),
  };
}
