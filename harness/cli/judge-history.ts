/**
 * Checks histories for `harness check`. A stored run is judged with its plan. A file contains only operations, so this
 * module has to infer the model, the start state of the objects, and whether a read of nil returned a value. If the
 * verdict depends on such an assumption, it says so and names the flag that decides it.
 */
import { stateThatFits } from '../../checkers/assumed-state.ts';
import { mergeValidity, type Validity, type Verdict } from '../../checkers/checker.ts';
import type { LevelName } from '../../checkers/isolation/levels.ts';
import { checkLinearizable, type LinearizableOptions } from '../../checkers/linearizable/index.ts';
import { assertFits, fittingModels, type OpenedRun, operationsOf } from '../../histories/index.ts';
import {
  countNilReads,
  type NilReading,
  showsUnsetAsNil,
  unknownReadError,
  withoutNilReads,
} from '../../histories/nil-reads.ts';
import type { Op } from '../../histories/op.ts';
import { withSharedValues } from '../../histories/values.ts';
import type { Target } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { type Canvas, labelled, labelledPath, paragraph, verdictWord } from '../report/layout.ts';
import { problems, witnessLines } from '../report/witness.ts';
import { count, duration } from '../report/wording.ts';
import { type JudgedHistory, judgeHistory, judgeRun } from '../runner/judge.ts';
import { notValid, type Verdicts } from '../runner/result.ts';
import { resolve, resolveForJudging } from '../test.ts';
import { workloads } from '../workloads/index.ts';
import type { Session } from './command.ts';
import { hasTransactions, type IsolationJudgement, judgeTransactions, levelsText } from './judge-transactions.ts';
import { loadTargetOfRun } from './plan-flags.ts';
import { modelNames } from './shared-flags.ts';
import { planOfRun } from './stored-plan.ts';

interface FileToJudge {
  /** For messages. */
  readonly name: string;
  readonly history: readonly Op[];
  /** The value of --model; undefined to infer the model from the operations. */
  readonly model: string | undefined;
  /** The value of --nil; undefined to infer it from the events. */
  readonly nil: NilReading | undefined;
  /** True if the format records that a read of nil returned nil, as the harness's own format does. */
  readonly isNilSeen: boolean;
  /** The isolation level that transactions must have. Default: strict serializability. */
  readonly level?: LevelName | undefined;
  readonly judging: LinearizableOptions & { readonly signal: AbortSignal };
}

/** Other models that have the same operations as the inferred one. The verdict can differ between them. */
const ALTERNATIVES: { readonly [model: string]: readonly string[] } = {
  'fifo-queue': ['unordered-queue'],
  mutex: ['owner-aware-mutex', 'reentrant-mutex'],
};

export async function judgeFile(file: FileToJudge): Promise<Judgement> {
  // These options choose how a model reads and judges the history.
  const isByModel = file.model !== undefined || file.nil !== undefined || file.judging.algorithm !== undefined;
  if (!isByModel && hasTransactions(file.history)) {
    return judgeTransactions(file.history, file.name, file.level ?? 'strict-serializable');
  }
  if (file.level !== undefined) {
    throw new UserError(`${file.name}: --level judges transactions, without --model, --nil and --algorithm`);
  }
  const { name, nil, judging } = file;
  const history = withSharedValues(file.history);
  const model = file.model ?? fittingModels(history)[0];
  if (model === undefined) {
    throw new UserError(
      `${name}: no model supports all of its operations; choose one with --model: ${modelNames().join(', ')}`,
    );
  }
  assertFits(history, model, name);
  const judge = (read: readonly Op[], by = model): Promise<JudgedHistory> =>
    judgeHistory(read, { ...judging, model: by });

  const reads = countNilReads(history);
  const ignoring = withoutNilReads(history);
  let read = nil === 'unknown' ? ignoring : history;
  let judged = await judge(read);
  const notes: string[] = [];
  const ignored = read.filter(
    ({ type, ...op }) => type === 'fail' && 'error' in op && op.error === unknownReadError,
  ).length;
  if (ignored > 0) notes.push(`Ignored ${count(ignored, 'reads')} of nil: their values are not known.`);

  if (judged.valid === false && reads > 0 && nil === undefined && !file.isNilSeen) {
    const without = await judge(ignoring);
    if (!showsUnsetAsNil(history)) {
      // The history does not show what nil means, so a verdict is certain only if it holds for both meanings.
      if (without.valid === true) return { ...undecidedByNil(judged, reads), source: name, notes };
      judged = without;
      read = ignoring;
    } else if (without.valid === true) notes.push(NIL_WAS_SEEN);
  }
  if (judged.valid === false && !model.includes(':')) {
    const attempts = operationsOf(read.map((op): Op => (op.type === 'fail' ? { ...op, type: 'info' } : op)));
    const blocked = (judged.witness as { readonly blocked?: number } | undefined)?.blocked;
    const fits = await stateThatFits({ operations: operationsOf(read), attempts, blocked, model }, (operations, by) =>
      checkLinearizable(operations, by, judging),
    );
    if (fits !== undefined) return { ...undecidedByState(judged, fits), source: name, notes };
  }
  if (judged.valid === true && judged.model === 'bank') notes.push(ANY_BALANCES);
  if (file.model === undefined) notes.push(...(await otherModels(judged, read, name, judge)));
  return { source: name, ...judged, ...(notes.length === 0 ? {} : { notes }) };
}

const ANY_BALANCES =
  'The accounts may have begun with any balances. To name them, use --model as in: --model \'bank:{"0":10,"1":10}\'.';

const NIL_WAS_SEEN =
  'Reads of nil were taken as reads of an unset register, because nil was read before the first write. ' +
  'If nil means that the value is not known, use --nil unknown; the history is then linearizable.';

function undecidedByNil(judged: JudgedHistory, reads: number): JudgedHistory {
  const subject = reads === 1 ? 'the read of nil' : `the ${reads} reads of nil`;
  return {
    ...judged,
    valid: 'unknown',
    because:
      `The verdict depends on ${subject}. The history is not linearizable if nil means that the register was unset ` +
      `(--nil seen). It is linearizable if nil means that the value is not known (--nil unknown), as in Knossos.`,
  };
}

/**
 * The verdict if the history is linearizable only with another start state. `fits` is the model with that state, such
 * as `cas-register:0`.
 */
function undecidedByState({ witness: _, ...judged }: JudgedHistory, fits: string): JudgedHistory {
  const state = fits.slice(fits.indexOf(':') + 1);
  const shown = state.length > 60 ? `${state.slice(0, 57)}...` : state;
  const flag = /^[\w:.-]+$/.test(fits) ? fits : `'${fits.replaceAll("'", "'\\''")}'`;
  return {
    ...judged,
    valid: 'unknown',
    because:
      `The history is linearizable if it began at ${shown}; use --model ${flag}. ` +
      `It is not linearizable if it began as ${judged.model} does by default.`,
  };
}

/** Notes for other models with the same operations whose verdict differs. */
async function otherModels(
  judged: JudgedHistory,
  history: readonly Op[],
  name: string,
  judge: (history: readonly Op[], model: string) => Promise<JudgedHistory>,
): Promise<readonly string[]> {
  // A history that is valid for a FIFO queue is also valid for an unordered queue.
  const isSettled = judged.valid === 'unknown' || (judged.valid === true && judged.model === 'fifo-queue');
  const others = isSettled ? [] : (ALTERNATIVES[judged.model] ?? []);
  const notes: string[] = [];
  for (const other of others) {
    assertFits(history, other, name);
    const { valid } = await judge(history, other);
    if (valid === 'unknown' || valid === judged.valid) continue;
    const what = valid ? 'linearizable' : 'not linearizable';
    notes.push(`Judged as ${judged.model}. As ${other} the history is ${what}: use --model ${other} if it is one.`);
  }
  return notes;
}

/**
 * Judges a stored run again. Some checkers need data that is not in the history, such as broken invariants and crashed
 * nodes. Their verdicts are taken from the stored results, so that an invalid run does not become valid.
 */
export async function rejudgeRun(run: OpenedRun, options: LinearizableOptions, session: Session): Promise<Judgement> {
  const startedAt = performance.now();
  const own = await ownWorkloadOf(run, session);
  const plan = planOfRun(run, own);
  const test = own === undefined ? resolveForJudging(plan) : resolve(plan, own);
  const { history, warnings } = run.history();
  for (const warning of warnings) session.warn(warning);
  const judged = await judgeRun(test, history, undefined, session.io.interrupted, options);
  const checkers: Verdicts = { ...storedOnly(run.results, judged.checkers), ...judged.checkers };
  const [firstProblem] = notValid(checkers)[0]?.slice(1) ?? [];
  const witness =
    firstProblem !== undefined && typeof firstProblem === 'object' && firstProblem.valid === false
      ? firstProblem.witness
      : undefined;
  const { algorithm } = judged.checkers.linearizable?.evidence ?? {};
  return {
    source: run.path,
    valid: mergeValidity(Object.values(checkers).map(({ valid }) => valid)),
    model: test.workload.model ?? null,
    algorithm: typeof algorithm === 'string' ? algorithm : 'none',
    operations: judged.operations,
    elapsedMs: performance.now() - startedAt,
    ...(typeof firstProblem === 'object' ? { because: firstProblem.because } : {}),
    ...(witness === undefined ? {} : { witness }),
    checkers,
  };
}

/** Loads the target file of the run if it defines the workload; undefined for a built-in workload. */
async function ownWorkloadOf(run: OpenedRun, { io, warn }: Session): Promise<Target | undefined> {
  if (Object.hasOwn(workloads, String(run.plan.workload))) return undefined;
  const { own, remark } = await loadTargetOfRun(run, io.cwd);
  if (remark !== undefined) warn(remark);
  return own;
}

function storedOnly(results: Json | undefined, judged: Verdicts): Verdicts {
  const stored = objectOf(objectOf(results).checkers);
  const missing = Object.entries(stored).filter(([name, verdict]) => !(name in judged) && 'valid' in objectOf(verdict));
  return Object.fromEntries(missing) as unknown as { readonly [name: string]: Verdict };
}

function objectOf(value: Json | undefined): { readonly [name: string]: Json | undefined } {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return {};
  return value as { readonly [name: string]: Json | undefined };
}

export interface Judgement {
  /** The file or directory. */
  readonly source: string;
  readonly valid: Validity;
  /** Null if the checkers of the run use no model. */
  readonly model: string | null;
  readonly algorithm: string;
  readonly operations: number;
  readonly elapsedMs: number;
  readonly because?: string;
  readonly witness?: Json;
  /** Assumptions that the verdict depends on, one sentence each. */
  readonly notes?: readonly string[];
  /** Only for transactions. */
  readonly isolation?: IsolationJudgement;
  /** The verdicts of all checkers of a stored run; undefined for a file. */
  readonly checkers?: Verdicts;
}

export function checkReport(judgement: Judgement, canvas: Canvas): string {
  const { source, model, algorithm, operations, elapsedMs } = judgement;
  const by = model === null ? '' : ` against model ${model} by ${algorithm}`;
  const checked = `${count(operations, 'operations')}${by} in ${duration(elapsedMs)}`;
  const blocks = [
    paragraph(`${verdictWord(judgement.valid, canvas.style)}  ${meaning(judgement)}`, canvas.width),
    ...reasons(judgement, canvas),
    ...(judgement.notes ?? []).map((note) => paragraph(note, canvas.width)),
    ...(judgement.isolation === undefined ? [] : [levelsText(judgement.isolation, canvas)]),
    [labelledPath('History', source, canvas), labelled('Checked', checked, canvas)].join('\n'),
  ];
  return blocks.filter((block) => block !== '').join('\n\n');
}

function meaning({ valid, checkers, isolation }: Judgement): string {
  if (checkers !== undefined) {
    const all = Object.values(checkers);
    const passed = all.filter((verdict) => verdict.valid === true).length;
    return passed === all.length ? `all ${passed} checkers passed` : `${passed} of ${all.length} checkers passed`;
  }
  if (isolation !== undefined) {
    const { level } = isolation;
    if (valid === 'unknown') return `it is not known whether the transactions are ${level}`;
    return `the transactions are ${valid ? '' : 'not '}${level}`;
  }
  if (valid === true) return 'the history is linearizable';
  return valid === false ? 'the history is not linearizable' : 'it is not known whether the history is linearizable';
}

function reasons({ checkers, because, witness }: Judgement, canvas: Canvas): string[] {
  if (checkers !== undefined) return problems(checkers, canvas);
  if (because === undefined) return [];
  return [[paragraph(because, canvas.width), ...witnessLines(witness, canvas, 0)].join('\n')];
}
