/**
 * Judges a history as `harness check` does, for the commands that show more than its verdict: `inspect`, `report`,
 * `export` and `check --junit`.
 */
import { resolve } from 'node:path';
import { judgedFileOf } from '../actions/check/judged-file.ts';
import type { Judgement } from '../actions/check/judgement.ts';
import { UserError } from '../core/errors.ts';
import { shellWord } from '../core/wording.ts';
import type { JudgedFile } from '../explain/file-story.ts';
import { suiteOfFile, unjudgedSuite } from '../report/formats/junit.ts';
import type { Checked } from './check-many.ts';
import { CiOutputs } from './ci-outputs.ts';
import type { Flags, Session } from './command.ts';
import type { Values } from './config.ts';
import { type HistorySource, namesRun } from './history-source.ts';
import { HISTORY_FLAGS, historyJudge } from './judged-source.ts';
import { assertOtherFile, assertReplacesOnlyXml, storeOf } from './output-file.ts';

/** `harness export` needs `--format` for what it writes. */
export const INPUT_FORMAT = 'input-format';

/** The flags of `check`. The help lists only the usual ones. */
export const FILE_FLAGS: Flags = Object.fromEntries(
  Object.entries(HISTORY_FLAGS as Flags).map(([name, flag]) => [
    name,
    {
      ...flag,
      group: 'History files (all flags of harness check apply):',
      ...(!['model', 'checker', 'level', 'assume', 'columns', 'format'].includes(name) && { isHidden: true }),
    },
  ]),
);

interface ShownOptions {
  readonly formatFlag?: string;
  /** A flag that has a meaning of its own for stored runs. */
  readonly flagOfRuns?: string;
}

/** Undefined for a stored run, which has its verdicts, unless a flag asks to judge its history in another way. */
export async function judgeIfFile(
  reference: string,
  values: Values,
  session: Session,
  { formatFlag = 'format', flagOfRuns }: ShownOptions = {},
): Promise<JudgedFile | undefined> {
  const isAsStored = givenFlags(values, formatFlag).every((flag) => flag === flagOfRuns);
  if (isAsStored && (await namesRun(reference, storeOf(values)))) return undefined;
  const { open, judge } = historyJudge(values, session, { formatFlag });
  const source = await open(reference);
  const out = values.text('out');
  if (out !== undefined) assertOtherFile(resolve(session.io.cwd, out), pathOf(source), '--out');
  return fileOf({ reference, source, judgement: await judge(source) }, values, formatFlag);
}

export function refuseFlagsForCampaign(reference: string, values: Values): void {
  const [flag] = givenFlags(values, 'format');
  if (flag !== undefined) throw new UserError(`${reference} is a campaign: remove --${flag}, or name one of its runs`);
}

const givenFlags = (values: Values, formatFlag: string): readonly string[] =>
  Object.keys(HISTORY_FLAGS).filter((flag) => values.has(flag === 'format' ? formatFlag : flag));

const pathOf = (source: HistorySource): string => (source.kind === 'file' ? source.name : source.run.historyPath);

interface Judged {
  readonly reference: string;
  readonly source: HistorySource;
  readonly judgement: Judgement;
}

function fileOf({ reference, source, judgement }: Judged, values: Values, formatFlag: string): JudgedFile {
  const reading = judgement.reading ?? (source.kind === 'file' ? source : source.run.history());
  const file = { ...judgedFileOf(judgement, reading), warnings: source.kind === 'file' ? source.warnings : [] };
  // No other command can read standard input again.
  if (reference === '-') return file;
  const line = (command: string): string => {
    const flags = givenFlags(values, formatFlag).flatMap((flag) => {
      if (FILE_FLAGS[flag]?.isSwitch) return values.isOn(flag) ? [`--${flag}`] : [];
      const name = flag === 'format' && command === 'export' ? INPUT_FORMAT : flag;
      const value =
        flag === 'model' || flag === 'm' ? values.text(flag) : values.commaList(flag === 'format' ? formatFlag : flag);
      return [`--${name}`, shellWord(String(value))];
    });
    return ['npx harness', command, shellWord(source.kind === 'file' ? reference : source.run.path), ...flags].join(
      ' ',
    );
  };
  const next = [
    { what: 'Open the timeline in a browser', command: line('report') },
    ...(file.valid === false ? [{ what: 'Write a bug report', command: `${line('export')} --out bug.md` }] : []),
  ];
  return { ...file, check: line('check'), next };
}

/** Call this before the checks: it refuses a file that could not be written after them. */
export async function junitOfCheck(references: readonly string[], values: Values, session: Session) {
  const outputs = await CiOutputs.prepare(values, session);
  assertReplacesOnlyXml(resolve(session.io.cwd, values.text('junit') ?? ''), '--junit');
  return {
    suiteOf: (judged: Judged) => suiteOfFile(fileOf(judged, values, 'format')),
    /** Takes one result for each reference, and returns the exit code of the command. */
    async write(results: readonly Pick<Checked, 'suite' | 'why'>[], exitCode: number): Promise<number> {
      await outputs.writeJunit(results.map(({ suite, why }, at) => suite ?? unjudgedSuite(references[at] ?? '', why)));
      return outputs.exitCode(exitCode);
    },
  };
}
