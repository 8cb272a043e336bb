/**
 * Stores the cause of a failure in the folder of its run, so that it is searched only once. `harness inspect`, the
 * report and the summary for CI read it.
 */

import { join } from 'node:path';
import { isDiskLoss } from '../../../histories/disk-record.ts';
import type { OpenedRun } from '../../../histories/index.ts';
import { readJsonIfExists, writeFileAtomically } from '../../../histories/runs/json-file.ts';
import { causePath } from '../../../histories/runs/opened-run.ts';
import { resultsFile } from '../../../histories/runs/run-directory.ts';
import { excerptOf, UserError } from '../../core/errors.ts';
import { type Json, objectOf, stringifyJson } from '../../core/json.ts';
import { harnessVersions, type MadeWith } from '../../core/versions.ts';
import type { ReproductionPlan } from '../../plan/plan.ts';
import { faultEventCount, type Size, sizeOf } from '../../plan/reproduction/reproduction.ts';
import { type NamedFailure, storedPlace } from '../stored-failure.ts';
import { listOf } from '../stored-verdicts.ts';
import type { Cause } from './steps.ts';

export interface StoredCause extends Cause {
  readonly version: typeof CAUSE_VERSION;
  /** The checker that found the failure. */
  readonly checker: string;
  /** The size of the smallest run, from which the steps are. The end of a fault counts here, too. */
  readonly size: Size;
  /** The number of its faults, without their ends. A stored file may lack it. */
  readonly faults?: number;
  readonly madeWith?: MadeWith;
}

/** Increase this version when older and newer versions of the harness cannot read each other's causes. */
const CAUSE_VERSION = 1;

/** `run` is the folder of the run, and `plan` the reproduction that the cause explains. */
export function storeCause(run: string, cause: Cause, { reproduction }: ReproductionPlan, place = 0): void {
  const { checker } = reproduction.failure;
  const stored: StoredCause = {
    version: CAUSE_VERSION,
    checker,
    size: { ...sizeOf(reproduction), faults: faultEventCount(reproduction) },
    faults: sizeOf(reproduction).faults,
    ...cause,
    madeWith: harnessVersions(),
  };
  writeFileAtomically(causePath(run, place), `${stringifyJson(stored as unknown as Json, 2)}\n`);
}

/** Undefined if no cause is stored. Throws a UserError if the file is damaged or from another version. */
export function storedCause({ path }: Pick<OpenedRun, 'path'>, place = 0): StoredCause | undefined {
  const file = causePath(path, place);
  const value = readJsonIfExists(file);
  if (value === undefined) return undefined;
  const { version } = objectOf(value);
  if (version !== CAUSE_VERSION)
    throw new UserError(
      `${file}: expected version ${CAUSE_VERSION}, got ${version === undefined ? 'none' : excerptOf(version)}; harness shrink writes the file again`,
    );
  const { interleaving, picture, diskLoss } = objectOf(value);
  // A node reports its term as a number, and the reader takes one above 2^53 for a bigint.
  for (const state of listOf(objectOf(picture).states).map(objectOf))
    if (typeof state.term === 'bigint') Object.assign(state, { term: Number(state.term) });
  if (
    fits(value, SHAPE) &&
    (diskLoss === undefined || isDiskLoss(diskLoss)) &&
    (interleaving === undefined || fits(interleaving, INTERLEAVING))
  )
    return value as unknown as StoredCause;
  throw new UserError(`${file}: expected the cause of a failure; the file was damaged or edited`);
}

/** The stored cause of the violation that a story tells. A damaged file does not prevent a summary. */
export function causeOfStory(named: NamedFailure, run: Pick<OpenedRun, 'path'>): StoredCause | undefined {
  try {
    const place = storedPlace(readJsonIfExists(join(run.path, resultsFile)), named);
    const cause = storedCause(run, place);
    return place > 0 || cause?.checker === named.checker ? cause : undefined;
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

/** Decides which run a failure is told by. The steps, the loop and the lists of the nodes all follow it. */
export const isOfShrunkRun = (cause: Pick<Cause, 'isRecorded' | 'isReplayed' | 'isShrunk'>): boolean =>
  !cause.isRecorded && (!cause.isReplayed || cause.isShrunk === true);

type Shape =
  'text' | 'text?' | 'number' | 'number?' | 'flag' | 'flag?' | readonly [Shape] | { readonly [field: string]: Shape };

const SHAPE: Shape = {
  checker: 'text',
  cause: 'text',
  rule: 'text?',
  kind: 'text?',
  symptom: 'text',
  untold: 'number?',
  faults: 'number?',
  'focus?': { step: 'number', node: 'text', atNs: 'number' },
  size: { operations: 'number', faults: 'number', messages: 'number' },
  steps: [
    {
      timeMs: 'number',
      untilMs: 'number?',
      node: 'text?',
      'nodes?': ['text'],
      text: 'text',
      detail: 'text?',
      kind: 'text?',
      isViolation: 'flag?',
      isNeeded: 'flag?',
      isBackground: 'flag?',
      isExtra: 'flag?',
    },
  ],
  picture: {
    nodes: ['text'],
    endNs: 'number',
    states: [
      { time: 'number', node: 'text', up: 'flag', paused: 'flag', role: 'text?', primary: 'flag?', term: 'number?' },
    ],
    faults: [{ fromNs: 'number', toNs: 'number', text: 'text' }],
    messages: [{ step: 'number', from: 'text', to: 'text', label: 'text?', sentNs: 'number', arrivedNs: 'number?' }],
    contacts: [{ step: 'number', node: 'text', from: 'text', atNs: 'number' }],
    'violation?': {
      witness: [{ id: 'number', fromNs: 'number', toNs: 'number?', text: 'text', isCulprit: 'flag' }],
      'sentences?': ['text'],
      'tried?': [{ order: ['text'], state: 'text', rejected: 'text' }],
      'dependencies?': [{ from: 'text', to: 'text', relation: 'text', because: 'text' }],
    },
  },
};

const INTERLEAVING: Shape = {
  omitted: 'number',
  episodeMs: 'number?',
  'others?': { requests: 'number', statements: 'number' },
  actions: [
    {
      timeMs: 'number',
      client: 'text?',
      node: 'text',
      kind: 'text',
      text: 'text',
      'statement?': { database: 'text', text: 'text', result: 'text', transaction: 'number?', state: 'text' },
      isBackground: 'flag?',
      mark: 'text?',
      source: [{ file: 'text', line: 'number', code: 'text?', package: 'text?' }],
    },
  ],
};

const TYPES: { readonly [shape: string]: string } = { text: 'string', number: 'number', flag: 'boolean' };

function fits(value: Json | undefined, shape: Shape): boolean {
  if (typeof shape === 'string') {
    if (shape.endsWith('?') && value === undefined) return true;
    return typeof value === TYPES[shape.replace('?', '')];
  }
  if (Array.isArray(shape)) {
    const [item] = shape as readonly [Shape];
    return Array.isArray(value) && value.every((one: Json) => fits(one, item));
  }
  const fields = objectOf(value);
  return Object.entries(shape).every(([name, field]) => {
    const own = fields[name.replace('?', '')];
    return (name.endsWith('?') && own === undefined) || fits(own, field);
  });
}
