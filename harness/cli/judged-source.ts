/**
 * The flags that say how a history is read and judged, and the one way from them to a verdict. `check`, `inspect`,
 * `report` and `export` all take it, so they cannot disagree.
 */
import { levelNames } from '../../checkers/isolation/levels.ts';
import type { LinearizableOptions } from '../../checkers/linearizable/index.ts';
import { checkerNames } from '../../checkers/table.ts';
import type { Facts } from '../../histories/codecs/decoded.ts';
import { assertFits, historyFormats } from '../../histories/index.ts';
import { withoutHiddenVerdict } from '../actions/check/hidden-values.ts';
import { judgeFile } from '../actions/check/judge-history.ts';
import type { Choices, FileToJudge, Judgement } from '../actions/check/judgement.ts';
import { UserError } from '../core/errors.ts';
import { number } from '../core/wording.ts';
import { judgeHistory } from '../runner/verdict/judge.ts';
import {
  CHECKER_FLAGS,
  choicesOf,
  columnsOf,
  ELLE_FLAGS,
  formatOf,
  moduleFilesOf,
  NIL_READINGS,
} from './check-flags.ts';
import type { Flags, Session } from './command.ts';
import type { Values } from './config.ts';
import { type HistorySource, openSource } from './history-source.ts';
import { factsBeside, factsOfRun } from './jepsen-run.ts';
import { storeOf } from './output-file.ts';
import { withModules } from './own-modules.ts';
import { Progress } from './progress.ts';
import { openRecords } from './record-files.ts';
import { JUDGING_FLAGS, judgingOf, modelNames } from './shared-flags.ts';

export const HISTORY_FLAGS = {
  model: {
    group: 'Judging:',
    describe:
      'Model to check against, with an optional start state (cas-register:0), or a module with your own (./model.mjs); default: the model that fits the operations',
    isConfigurable: false,
    values: () => modelNames(),
  },
  checker: {
    group: 'Judging:',
    describe:
      'Checkers for a file, separated by commas; harness list checkers shows them; default: what fits the operations',
    isConfigurable: false,
    values: () => checkerNames,
  },
  nil: {
    group: 'Judging:',
    describe:
      'Meaning of a read of nil in a file: the object was unset or empty (seen), or the value is not known (unknown)',
    isConfigurable: false,
    values: () => Object.keys(NIL_READINGS),
  },
  assume: {
    group: 'Judging:',
    describe:
      'How to read the ambiguous parts of a file, such as order=times,field.ttl=ignored; an unknown verdict names the choices',
    isConfigurable: false,
  },
  format: {
    group: 'Judging:',
    describe: `Format of the file: ${historyFormats.join(', ')}; default: detected from the content`,
    isConfigurable: false,
    values: () => historyFormats,
  },
  columns: {
    group: 'Judging:',
    describe:
      'Which column of a table or log has which role, such as op=verb,start=sent,end=done; if it has no header, list all roles, such as op,key,value,start,end',
    isConfigurable: false,
  },
  mapping: {
    group: 'Judging:',
    describe: 'Module that says what each record of the file means (./mapping.mjs), so that nothing is guessed',
    isConfigurable: false,
  },
  join: {
    group: 'Judging:',
    describe: 'Read all files as one history, such as one file for each client; their times need one clock',
    isSwitch: true,
    isConfigurable: false,
  },
  level: {
    group: 'Judging:',
    describe: 'Isolation level that transactions must have; also --consistency-models, as in elle-cli',
    fallback: 'strict-serializable',
    isConfigurable: false,
    values: () => levelNames,
  },
  ...JUDGING_FLAGS,
  ...CHECKER_FLAGS,
  ...ELLE_FLAGS,
} as const satisfies Flags;

export interface JudgeOptions extends Pick<FileToJudge, 'needsNoNotes'> {
  /** The name of `--format` in a command that has another use for it. */
  readonly formatFlag?: string;
}

interface HistoryJudge {
  /** Several references are the files of one history. */
  open(references: readonly string[]): Promise<HistorySource>;
  judge(source: HistorySource): Promise<Judgement>;
}

/** Refuses wrong flags before any file is read. */
export async function historyJudge(values: Values, session: Session, options: JudgeOptions): Promise<HistoryJudge> {
  const { needsNoNotes = false, formatFlag = 'format' } = options;
  const [given, files] = [choicesOf(values, session.warn), moduleFilesOf(values)];
  const guessing = [formatFlag, 'f', 'columns', 'nil'].find((flag) => values.has(flag));
  if (files?.mapping !== undefined && guessing !== undefined)
    throw new UserError(`the mapping says how the file is read: remove --${guessing}`);
  if (values.isOn('join') && formatOf(values, formatFlag) !== undefined)
    throw new UserError(`--join reads tables, JSON and EDN by their content: remove --${formatFlag}`);
  const loaded = files && (await withModules(given, files, session.io.cwd));
  const mapping = loaded?.mapping;
  const choices = { ...(loaded?.choices ?? given), needsNoNotes, isMapped: mapping !== undefined };
  const model = choices.model?.split(':', 1)[0] ?? choices.checkers?.find((name) => name === 'set' || name === 'bank');
  const judging = judgingOf(values);
  const reading = { store: storeOf(values), format: formatOf(values, formatFlag), columns: columnsOf(values), model };
  return {
    async open(references) {
      const [reference = '', second] = references;
      if ((mapping ?? second) === undefined) return openSource({ reference, ...reading }, session);
      return openRecords(references, { ...reading, mapping }, session);
    },
    judge(source) {
      const progress = new Progress(session);
      const bounds = { ...judging, ...checkProgress(source, progress) };
      return judgeSource(source, choices, bounds, session).finally(() => progress.end());
    },
  };
}

/**
 * Shows how many operations are decided, because a search can take minutes. The number of operations is known only for
 * files.
 */
function checkProgress(source: HistorySource, progress: Progress): Pick<LinearizableOptions, 'onProgress'> {
  const total =
    source.kind === 'file' ? source.history.reduce((sum, { type }) => sum + Number(type === 'invoke'), 0) : undefined;
  if (total === undefined) return {};
  progress.update('checking', 0, total);
  return {
    onProgress: (decided) => progress.update(`${number(decided)} operations decided`, decided, total),
  };
}

async function judgeSource(
  source: HistorySource,
  choices: Choices & Pick<FileToJudge, 'needsNoNotes'> & { readonly isMapped: boolean },
  bounds: LinearizableOptions,
  session: Session,
): Promise<Judgement> {
  const judging = { ...bounds, signal: session.io.interrupted };
  if (source.kind === 'file') {
    for (const warning of source.warnings) session.warn(warning);
    // A mapping states how objects begin, so no other start is tried.
    const beside: Facts = choices.isMapped ? { beginsEmpty: true } : await factsBeside(source.name);
    const notes = [...(source.facts?.notes ?? []), ...(beside.notes ?? [])];
    const facts = { ...source.facts, ...beside, notes };
    const judged = await judgeFile({ ...source, ...choices, fitting: source.model, facts, judging });
    return withoutHiddenVerdict(judged, source.history);
  }
  const { model, nil, levels, initial, checkers, options = {} } = choices;
  if (nil !== undefined)
    throw new UserError('--nil applies only to history files: a stored run records what each read returned');
  if (Object.keys(choices.assumed ?? {}).length > 0)
    throw new UserError('--assume applies only to history files: a stored run has one meaning');
  const isAsFile =
    choices.ownModel !== undefined ||
    levels !== undefined ||
    initial !== undefined ||
    checkers !== undefined ||
    Object.values(options).some((one) => one !== undefined);
  if (model === undefined && !isAsFile) {
    // Loads all targets, which the check of a file does not need.
    const { rejudgeRun } = await import('../actions/check/judge-run.ts');
    return rejudgeRun(source.run, bounds, { signal: judging.signal, cwd: session.io.cwd, warn: session.warn });
  }
  const { history, warnings } = source.run.history();
  for (const warning of warnings) session.warn(warning);
  const name = source.run.historyPath;
  if (model === undefined || isAsFile) {
    const facts = factsOfRun(source.run.plan);
    return withoutHiddenVerdict(
      await judgeFile({ ...choices, name, history, isNilSeen: true, facts, judging }),
      history,
    );
  }
  // The start state of the objects is that of the model.
  assertFits(history, model, name);
  return withoutHiddenVerdict({ source: name, ...(await judgeHistory(history, { ...judging, model })) }, history);
}
