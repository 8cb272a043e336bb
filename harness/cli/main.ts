/** The entry point of the command line: lists the commands, and runs the one that was typed. */

import { UserError } from '../core/errors.ts';
import { PACKAGE_VERSION } from '../core/versions.ts';
import { followOuterProcess } from '../environments/real/inside.ts';
import { withOwner } from '../runner/ending/error-owner.ts';
import type { Command } from './command.ts';
import { accept } from './commands/accept.ts';
import { bugs } from './commands/bugs.ts';
import { campaign } from './commands/campaign.ts';
import { check } from './commands/check.ts';
import { clean } from './commands/clean.ts';
import { compare } from './commands/compare.ts';
import { debug } from './commands/debug.ts';
import { diff } from './commands/diff.ts';
import { doctor } from './commands/doctor.ts';
import { exportRun } from './commands/export.ts';
import { init } from './commands/init.ts';
import { inspect } from './commands/inspect.ts';
import { list } from './commands/list.ts';
import { maelstrom } from './commands/maelstrom.ts';
import { replay } from './commands/replay.ts';
import { report } from './commands/report.ts';
import { serve } from './commands/serve.ts';
import { shrink } from './commands/shrink.ts';
import { test } from './commands/test.ts';
import { trends } from './commands/trends.ts';
import { verdicts } from './commands/verdicts.ts';
import { crashReport } from './crash.ts';
import type { Io } from './io.ts';
import { EXIT, exitWhenWritten, processIo } from './io.ts';
import { parse } from './parser.ts';
import { runParsed } from './run-parsed.ts';

/** In the order of --help: the daily commands come first. */
const GROUPS = {
  'Find and explain bugs:': [test, inspect, campaign, replay, check, init],
  'Track known bugs:': [accept, trends],
  'Study a run:': [report, serve, shrink, debug, diff, exportRun],
  'Study targets:': [list, compare, bugs, verdicts, maelstrom],
  'Set up this machine:': [doctor, clean],
};

export const commands: readonly Command[] = Object.entries(GROUPS).flatMap(([group, members]) =>
  members.map((command) => ({ ...command, group })),
);

/** Runs one command line and returns its exit code; never rejects. */
export const main = (words: readonly string[], io: Io): Promise<number> =>
  runParsed(words, io, () => parse(words, commands, PACKAGE_VERSION, io));

/** Runs the command line of this process; bin/harness.js ends up here. */
export async function runCommandLine(): Promise<void> {
  // Without this handler Node exits with 1, the code for an invalid run.
  process.on('uncaughtException', (thrown) => {
    const error = withOwner(thrown);
    process.stderr.write(`${error instanceof UserError ? error.message : crashReport(error)}\n`);
    process.exit(error instanceof UserError ? EXIT.badArguments : EXIT.crash);
  });
  const io = processIo();
  // After `processIo` has installed the signal handlers, signals that the outer process passes into the namespaces can
  // arrive.
  followOuterProcess();
  await exitWhenWritten(await main(process.argv.slice(2), io));
}
