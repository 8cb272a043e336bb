/**
 * Judges a history as `harness check` does, for the commands that show more than its verdict: `inspect`, `report`,
 * `export` and `check --junit`.
 */
import { resolve } from 'node:path';
import { judgedFileOf } from '../actions/check/judged-file.ts';
import type { Judgement } from '../actions/check/judgement.ts';
import { UserError } from '../core/errors.ts';
import { HARNESS, shellWord } from '../core/wording.ts';
import type { JudgedFile } from '../explain/file-story.ts';
import { suiteOfFile, unjudgedSuite } from '../report/formats/junit.ts';
import { moduleFilesOf } from './check-flags.ts';
import type { Checked } from './check-many.ts';
import { CiOutputs } from './ci-outputs.ts';
import type { Flags, Input, Session } from './command.ts';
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
      ...(!['model', 'checker', 'level', 'assume', 'columns', 'format', 'mapping', 'join'].includes(name) && {
        isHidden: true,
      }),
    },
  ]),
);

interface ShownOptions {
  readonly formatFlag?: string;
  /** A flag that has a meaning of its own for stored runs. */
  readonly flagOfRuns?: string;
}

/** The one run or file that a command shows, or the files of `--join`. */
export function referencesOf({ positionals, values }: Input): readonly [string, ...string[]] {
  const [first = 'latest', ...others] = positionals;
  if (others.length === 0 || values.isOn('join')) return [first, ...others];
  throw new UserError(
    `unexpected argument ${others[0]}: name one run or file, or add --join if the files are one history`,
  );
}

/** Undefined for a stored run, which has its verdicts, unless a flag asks to judge its history in another way. */
export async function judgeIfFile(
  references: readonly [string, ...string[]],
  values: Values,
  session: Session,
  { formatFlag = 'format', flagOfRuns }: ShownOptions = {},
): Promise<JudgedFile | undefined> {
  const isAsStored = givenFlags(values, formatFlag).every((flag) => flag === flagOfRuns);
  if (isAsStored && (await namesRun(references[0], storeOf(values)))) return undefined;
  const { open, judge } = await historyJudge(values, session, { formatFlag });
  const source = await open(references);
  const out = values.text('out');
  const inputs = [
    pathOf(source),
    ...(references.length > 1 ? references : []),
    ...Object.values(moduleFilesOf(values) ?? {}),
  ];
  for (const input of inputs)
    if (out !== undefined && input !== undefined) assertOtherFile(resolve(session.io.cwd, out), input, '--out');
  return fileOf({ references, source, judgement: await judge(source) }, values, formatFlag);
}

export function refuseFlagsForCampaign(reference: string, values: Values): void {
  const [flag] = givenFlags(values, 'format');
  if (flag !== undefined) throw new UserError(`${reference} is a campaign: remove --${flag}, or name one of its runs`);
}

const givenFlags = (values: Values, formatFlag: string): readonly string[] =>
  Object.keys(HISTORY_FLAGS).filter((flag) => values.has(flag === 'format' ? formatFlag : flag));

const pathOf = (source: HistorySource): string => (source.kind === 'file' ? source.name : source.run.historyPath);

interface Judged {
  readonly references: readonly string[];
  readonly source: HistorySource;
  readonly judgement: Judgement;
}

function fileOf({ references, source, judgement }: Judged, values: Values, formatFlag: string): JudgedFile {
  const reading = judgement.reading ?? (source.kind === 'file' ? source : source.run.history());
  const file = { ...judgedFileOf(judgement, reading), warnings: source.kind === 'file' ? source.warnings : [] };
  // No other command can read standard input again.
  if (references.includes('-')) return file;
  const line = (command: string): string => {
    const flags = givenFlags(values, formatFlag).flatMap((flag) => {
      if (FILE_FLAGS[flag]?.isSwitch) return values.isOn(flag) ? [`--${flag}`] : [];
      const name = flag === 'format' && command === 'export' ? INPUT_FORMAT : flag;
      const value = ['model', 'm', 'mapping'].includes(flag)
        ? values.text(flag)
        : values.commaList(flag === 'format' ? formatFlag : flag);
      return [`--${name}`, shellWord(String(value))];
    });
    return [
      HARNESS,
      command,
      ...(source.kind === 'file' ? references : [source.run.path]).map(shellWord),
      ...flags,
    ].join(' ');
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
