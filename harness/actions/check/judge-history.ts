/**
 * Checks history files for `harness check`, and prints the verdict; `judge-run.ts` judges stored runs. This
 * module chooses between a model, isolation levels and other checkers. What the flags leave open is guessed from the
 * operations, and the verdict says so.
 */

import { mergeValidity, type Verdict } from '../../../checkers/checker.ts';
import type { NamedState } from '../../../checkers/initial-state/objects.ts';
import { named } from '../../../checkers/initial-state/rule.ts';
import { implies } from '../../../checkers/isolation/levels.ts';
import { models } from '../../../checkers/models/index.ts';
import { outcomesText } from '../../../checkers/observed.ts';
import type { CheckerName } from '../../../checkers/table.ts';
import { suggestModel } from '../../../histories/index.ts';
import { changedArgument, misfitOf, nearestMisfit } from '../../../histories/misfit.ts';
import { unknownReadError } from '../../../histories/nil-reads.ts';
import { withSharedValues } from '../../../histories/values.ts';
import { UserError } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { count, duration, number, printable } from '../../core/wording.ts';
import { type Canvas, labelled, labelledPath, paragraph, table, verdictWord } from '../../report/layout.ts';
import { problems, reasonLines } from '../../report/witness.ts';
import { withExtent, withExtents } from '../../runner/verdict/extent.ts';
import {
  checkersOfOptions,
  defaultCheckers,
  fittingCheckers,
  judgeByCheckers,
  refuse,
  refuseWithoutRealTime,
  withPromiseDemanded,
} from './judge-checkers.ts';
import { judgeLevels } from './judge-levels.ts';
import { judgeByModel } from './judge-model.ts';
import { judgeByOwnModel } from './judge-own-model.ts';
import { judgeReadings } from './judge-readings.ts';
import { hasTransactions, levelsText } from './judge-transactions.ts';
import type { FileToJudge, Judgement } from './judgement.ts';
import { coarseTimesOf, inTermsOfFile, legendOf, linesOfFiles, placeText } from './legend.ts';
import { withoutCounts } from './other-answers.ts';

export async function judgeFile(file: FileToJudge): Promise<Judgement> {
  const judged = await judgeReadings(file, judgeReading);
  return withNotes(judged, linesOfFiles(file, judged));
}

async function judgeReading(file: FileToJudge): Promise<Judgement> {
  const judged = await (file.ownModel ? judgeByOwnModel(file, file.ownModel) : judgeByBuiltIn(file));
  const checkers = judged.checkers && withExtents(judged.checkers, file.history);
  const extended = { ...withExtent(judged, file.history), ...(checkers && { checkers }) };
  const notes = [...ignoredReads(file), ...legendOf(file, judged), ...coarseTimesOf(file, judged)];
  return withNotes(inTermsOfFile(file, { ...extended, reading: file }), [...notes, ...(file.facts?.notes ?? [])]);
}

function judgeByBuiltIn(file: FileToJudge): Promise<Judgement> {
  // A mapping that is known to fit gives each argument only once.
  if (!(file.facts?.unreadFields && file.fitting)) refuse(file, changedArgument(file.history));
  const plain = withoutCounts(file);
  return file.checkers === undefined ? judgeByDefault(plain) : judgeAsChosen(plain, file.checkers);
}

function ignoredReads({ history }: FileToJudge): readonly string[] {
  const ignored = history.filter((op) => op.type === 'fail' && op.error === unknownReadError).length;
  return ignored === 0 ? [] : [`Ignored ${count(ignored, 'reads')} of nil: their values are not known.`];
}

export function withNotes(judged: Judgement, notes: readonly string[]): Judgement {
  return notes.length === 0 ? judged : { ...judged, notes: [...(judged.notes ?? []), ...notes] };
}

async function judgeByDefault(given: FileToJudge): Promise<Judgement> {
  const ofOptions = checkersOfOptions(given);
  const isByModel = given.model !== undefined || given.judging.algorithm !== undefined;
  const asked =
    given.levels ??
    (given.nil === undefined && given.judging.algorithm === undefined ? given.facts?.levels : undefined);
  const needsLevels = asked !== undefined || given.initial !== undefined || given.facts?.lacksRealTime === true;
  if (
    (needsLevels || (!isByModel && given.nil === undefined)) &&
    ofOptions.length === 0 &&
    hasTransactions(given.history)
  )
    return judgeAsTransactions(given);
  const model = given.model ?? given.fitting ?? suggestModel(given.history);
  const file = model === undefined ? given : shared(given);
  if (file.levels !== undefined) return judgeBankAtLevels(file, model);
  if (model === undefined) return judgeWithoutModel(file, ofOptions);
  if (ofOptions.length > 0) return judgeAsChosen(given, ofOptions);
  // `set` is also the name of Jepsen's checker, whose histories do not fit our model of that name.
  if (model === 'set' && misfitOf(file.history, model, model) !== undefined && fittingCheckers(file).includes('set'))
    return judgeByCheckers(file, ['set']);
  if (model === 'fenced-lock' && model !== file.fitting && suggestModel(file.history) === 'fenced-mutex')
    return withNotes(await judgeAsModel(file, 'fenced-mutex'), [RELEASE_WITHOUT_TOKEN]);
  const weaker = WEAKER[model.split(':', 1).join()];
  const why = file.facts?.eventual;
  if (!isByModel && why !== undefined && (weaker === 'set' || weaker === 'counter')) {
    const assumed = `a ${weaker} whose reads may be stale until the end, because ${why}; for linearizability, use --model ${model}`;
    const judged = { ...(await judgeByCheckers(file, [weaker])), assumed };
    return withNotes(judged, judged.finding?.kind === 'lost-element' ? [EVERY_FINAL_READ] : []);
  }
  const judged = await judgeAsModel(file, model);
  return withNotes(judged, weaker === undefined ? [] : await otherVerdict(file, judged, weaker));
}

const EVERY_FINAL_READ =
  'All reads at the end must have the element. Jepsen and Maelstrom look only at the one that began last, so they may pass this run.';

const RELEASE_WITHOUT_TOKEN = 'Judged as fenced-mutex, because the file does not show the token of each release.';

const shared = (file: FileToJudge): FileToJudge => ({ ...file, history: withSharedValues(file.history) });

/** Checkers with which Jepsen's tests judge the histories of these models. They allow stale reads. */
const WEAKER: { readonly [model: string]: CheckerName | undefined } = {
  'g-set': 'set',
  counter: 'counter',
  bank: 'bank',
  'fifo-queue': 'total-queue',
  'unordered-queue': 'total-queue',
};

/** A note if the checker of Jepsen's test disagrees with the model. */
async function otherVerdict(file: FileToJudge, judged: Judgement, name: CheckerName): Promise<readonly string[]> {
  // Only a bank has a rule that its model lacks: no account is overdrawn.
  if (judged.valid === true ? name !== 'bank' : file.model !== undefined && judged.valid !== false) return [];
  if (file.counted !== undefined) return [];
  const { valid, because, promises } = await judgeByCheckers(file, [name]);
  if (valid === 'unknown' || valid === judged.valid) return [];
  if (valid)
    return [
      `If the test promises less than linearizability, use --checker ${name}, which it passes: ${promises?.[name]}`,
    ];
  return [`It fails --checker ${name}, the test of Jepsen: ${because}`];
}

async function judgeAsModel(file: FileToJudge, model: string): Promise<Judgement> {
  if (model !== file.fitting) refuse(file, misfitOf(file.history, model, `model ${model}`));
  // Identifiers are unique in any order.
  if (!model.startsWith('unique-ids')) refuseWithoutRealTime(file, 'linearizability');
  if (file.initial !== undefined) return judgeFromOneValue(file, model, file.initial);
  const judged = await judgeByModel(file, model);
  if (file.model !== undefined) return judged;
  return { ...judged, assumed: `model ${model}, because it fits the operations; change it with --model or --checker` };
}

/** The model `rw-register` takes only a value for each key. */
async function judgeFromOneValue(file: FileToJudge, model: string, { object, state }: NamedState): Promise<Judgement> {
  if (object !== model)
    throw new UserError(`${file.name}: --model names a state of ${object}, and this is a history of ${model}`);
  const steps = file.history.flatMap(({ type, value }) => (type === 'invoke' ? (value as readonly Json[][]) : []));
  const ofEachKey = Object.fromEntries(steps.map(([, key]) => [String(key).replace(/^:/, ''), state]));
  return { ...(await judgeByModel(file, named(model, ofEachKey))), model: named(model, state), hasOtherStart: true };
}

function judgeAsTransactions(file: FileToJudge): Promise<Judgement> {
  const { name, model, history, initial } = file;
  if (initial !== undefined && model === undefined && initial.object !== 'rows')
    throw new UserError(`${name}: --model names a state of ${initial.object}, and this is a history of transactions`);
  if (file.nil !== undefined || file.judging.algorithm !== undefined)
    throw new UserError(`${name}: --level judges transactions, without --nil and --algorithm`);
  if (model !== undefined) {
    if (!/^(?:list-append|rw-register)(?::|$)/.test(model))
      throw new UserError(
        `${name}: --level judges transactions, so --model must be list-append or rw-register, got ${model}`,
      );
    refuse(file, misfitOf(history, model, `model ${model}`));
  }
  return judgeLevels(file);
}

/** The transfers of a bank do not show what they read, so below strict serializability only the totals can be judged. */
async function judgeBankAtLevels(file: FileToJudge, model: string | undefined): Promise<Judgement> {
  const { name, levels = [] } = file;
  if (model === undefined) refuse(file, nearestMisfit(file.history));
  if (model === undefined || !/^bank(?::|$)/.test(model))
    throw new UserError(
      `${name}: --level judges transactions and banks, and this is ${model === undefined ? 'neither' : `a history of ${model}`}`,
    );
  if (levels.includes('strict-serializable') && checkersOfOptions(file).length === 0) {
    const judged = await judgeAsModel(file, model);
    return withNotes(judged, await otherVerdict(file, judged, 'bank'));
  }
  if (!levels.some((level) => implies(level, 'parallel-snapshot-isolation') || implies(level, 'repeatable-read')))
    throw new UserError(
      `${name}: the total of a bank may change at ${levels.join(', ')}; to check it all the same, use --checker bank`,
    );
  const note = `Only the balances were judged: transfers do not show what they read, so they cannot prove ${levels.join(', ')}.`;
  const judged = await judgeByCheckers(file, ['bank']);
  return withNotes(judged, judged.valid === true ? [note] : []);
}

async function judgeWithoutModel(file: FileToJudge, ofOptions: readonly CheckerName[]): Promise<Judgement> {
  const names = [...new Set([...defaultCheckers(file), ...ofOptions])];
  if (names.length > 0) {
    if (file.nil !== undefined || file.judging.algorithm !== undefined)
      throw new UserError(
        `${file.name}: --nil and --algorithm need a model, and this history has none; it is judged by ${names.join(', ')}`,
      );
    const assumed = `the promises of ${names.join(', ')}, because the operations fit; change it with --checker`;
    return { ...(await judgeByCheckers(names.includes('log') ? shared(file) : file, names)), assumed };
  }
  const fitting = fittingCheckers(file);
  if (fitting.length > 0)
    throw new UserError(
      `${file.name}: the operations do not show what the system promises; choose with --checker: ${fitting.join(', ')}`,
    );
  refuse(file, nearestMisfit(file.history));
  const first = file.history.find(({ process }) => process !== 'nemesis');
  const advice = `choose one with --model: ${Object.keys(models).join(', ')}`;
  refuse(file, first && { index: first.index, problem: `no model supports the operation ${first.f}; ${advice}` });
  throw new UserError(`${file.name}: no model supports all of its operations; ${advice}`);
}

async function judgeAsChosen(file: FileToJudge, names: readonly CheckerName[]): Promise<Judgement> {
  const unused = checkersOfOptions(file).find((name) => !names.includes(name));
  if (unused !== undefined)
    throw new UserError(`an option of the checker ${unused} was given: add ${unused} to --checker`);
  if (file.levels !== undefined && !names.includes('isolation'))
    throw new UserError('--level is an option of the checker isolation: add isolation to --checker');
  const others = names.filter((name) => name !== 'linearizable' && name !== 'isolation');
  const sharing = suggestModel(file.history) !== undefined || names.includes('log') ? shared(file) : file;
  const parts: (readonly [CheckerName, Judgement])[] = [];
  if (names.includes('linearizable')) {
    const model = file.model ?? suggestModel(file.history);
    if (model === undefined)
      throw new UserError(`${file.name}: no model supports its operations; leave out --checker to see what does`);
    parts.push(['linearizable', await judgeAsModel(sharing, model)]);
  }
  if (names.includes('isolation')) {
    if (!hasTransactions(file.history))
      throw new UserError(`${file.name}: the checker isolation needs transactions with :r, :w or :append`);
    parts.push(['isolation', await judgeAsTransactions(file)]);
  }
  const [only] = parts;
  if (only !== undefined && names.length === 1) return only[1];
  return withPromiseDemanded(parts.reduce(together, await judgeByCheckers(sharing, others)), names);
}

/** Adds the judgement of a model or of levels to that of other checkers. */
function together(all: Judgement, [name, part]: readonly [CheckerName, Judgement]): Judgement {
  const { valid, because = '', finding, witness, elapsedMs, notes = [], legalAs } = part;
  const verdict: Verdict =
    valid === true
      ? { valid }
      : { valid, because, ...(finding && { finding }), ...(witness === undefined ? {} : { witness }) };
  const merged = mergeValidity([all.valid, valid]);
  const promise =
    name === 'isolation' ? `Transactions are ${part.isolation?.level}.` : `It is a linearizable ${part.model}.`;
  const { legalAs: own, ...others } = all;
  const fitting = legalAs ?? own;
  const joined = {
    ...others,
    ...(merged === all.valid ? {} : verdict),
    ...(merged === 'unknown' && fitting && { legalAs: fitting }),
    elapsedMs: all.elapsedMs + elapsedMs,
    checkers: { [name]: verdict, ...all.checkers },
    promises: { [name]: promise, ...all.promises },
  };
  return withNotes(joined, notes);
}

export function checkReport(judgement: Judgement, canvas: Canvas): string {
  const { source, model, algorithm, operations, elapsedMs, assumed, promises = {} } = judgement;
  const by = model === null ? '' : ` against model ${model}${algorithm === 'none' ? '' : ` by ${algorithm}`}`;
  const checked = `${count(operations, 'operations')}${by} in ${duration(elapsedMs)}`;
  const blocks = [
    paragraph(`${verdictWord(judgement.valid, canvas.style)}  ${meaning(judgement)}`, canvas.width),
    ...reasons(judgement, canvas),
    ...(judgement.notes ?? []).map((note) => paragraph(note, canvas.width)),
    ...(judgement.isolation === undefined ? [] : [levelsText(judgement.isolation, canvas)]),
    [
      labelledPath('History', source, canvas),
      ...(assumed === undefined ? [] : [labelled('Assumed', assumed, canvas)]),
      ...Object.entries(promises).map(([name, promise]) => labelled('Checker', `${name}: ${promise}`, canvas)),
      labelled('Checked', checked, canvas),
      ...(judgement.outcomes ? [labelled('Outcomes', outcomesText(judgement.outcomes), canvas)] : []),
    ].join('\n'),
    rowKindsText(judgement, canvas),
  ];
  return blocks.filter((block) => block !== '').join('\n\n');
}

const MOST_KINDS = 30;

function rowKindsText({ rowKinds = [], files }: Judgement, canvas: Canvas): string {
  if (rowKinds.length === 0) return '';
  const rows = rowKinds
    .slice(0, MOST_KINDS)
    .map(({ count, line, example, meaning, unused }) => [
      number(count),
      printable(placeText(files, line)),
      printable(`${example}  =>  ${meaning}${unused.length === 0 ? '' : `  (unused: ${unused.join(', ')})`}`),
    ]);
  const more = rowKinds.length > MOST_KINDS ? `\n--json has all ${number(rowKinds.length)} kinds.` : '';
  return `How the file was read\n${table(['rows', 'first', 'example  =>  meaning'], rows, { align: ['right'], indent: 2 }, canvas)}${more}`;
}

export function meaning({ valid, checkers, isolation, dependsOn, unreadFields, model }: Judgement): string {
  if (unreadFields !== undefined) return 'the mapping leaves out a part of the file';
  if (dependsOn !== undefined) return 'the file can be read in more than one way';
  if (checkers !== undefined) {
    const all = Object.values(checkers);
    const [name] = Object.keys(checkers);
    if (all.length === 1 && valid === 'unknown') return `the checker ${name} could not decide`;
    if (all.length === 1) return `the history ${valid ? 'passes' : 'fails'} the checker ${name}`;
    const passed = all.filter((verdict) => verdict.valid === true).length;
    return passed === all.length ? `all ${passed} checkers passed` : `${passed} of ${all.length} checkers passed`;
  }
  if (isolation !== undefined) {
    const { level } = isolation;
    if (valid === 'unknown') return `it is not known whether the transactions are ${level}`;
    return `the transactions are ${valid ? '' : 'not '}${level}`;
  }
  if (valid === 'unknown' && model === null) return 'the history shows too little';
  if (valid === true) return 'the history is linearizable';
  return valid === false ? 'the history is not linearizable' : 'it is not known whether the history is linearizable';
}

function reasons({ checkers, because, finding }: Judgement, canvas: Canvas): string[] {
  if (checkers !== undefined) return problems(checkers, canvas);
  if (because === undefined) return [];
  return [reasonLines({ because, finding }, canvas, 0).join('\n')];
}
