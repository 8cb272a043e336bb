/**
 * Runs the command that a parser found, and turns the result into an exit code. A UserError is printed as one sentence.
 * Any other error is a bug of the harness and is printed with its stack.
 */

import { UserError } from '../core/errors.ts';
import { printable } from '../core/wording.ts';
import { withOwner } from '../runner/ending/error-owner.ts';
import { allowing } from '../runner/isolation.ts';
import { interruptedExitCode } from './command.ts';
import { crashReport } from './crash.ts';
import { EXIT, type Io } from './io.ts';
import type { Parsed } from './parser.ts';
import { sessionOf } from './session.ts';

/** Never rejects. */
export async function runParsed(words: readonly string[], io: Io, parse: () => Promise<Parsed>): Promise<number> {
  // Read before parsing, because errors of the parser are printed as JSON, too.
  const isJson = words.some((word) => word === '--json' || word === '--json=true');
  try {
    const parsed = await parse();
    if (parsed.kind === 'text') {
      io.stdout.write(`${parsed.text}\n`);
      return EXIT.valid;
    }
    if (parsed.kind === 'nothing') {
      // Not 0: if a script passes no command by mistake, this must not look like a valid run.
      io.stderr.write(`${parsed.text}\n`);
      return EXIT.badArguments;
    }
    const { command, input } = parsed;
    const session = sessionOf(io, {
      isJson,
      isPlain: input.values.isOn('no-color'),
      isVerbose: input.values.isOn('verbose'),
    });
    const { typed } = input.values;
    const openings = {
      fabric: typed.text('fabric'),
      openNetwork: typed.isOn('open-network'),
      sshOpenPorts: typed.isOn('ssh-open-ports'),
    };
    const code = await allowing(openings, () => command.run(input, session));
    return interruptedExitCode(io.interrupted) ?? code;
  } catch (thrown) {
    const error = withOwner(thrown);
    const interrupted = interruptedExitCode(io.interrupted);
    if (interrupted !== undefined && error === io.interrupted.reason) return interrupted;
    const isBug = !(error instanceof UserError);
    const text = isBug ? crashReport(error) : error.message;
    if (isJson) io.stdout.write(`${JSON.stringify({ error: text })}\n`);
    io.stderr.write(`${isBug ? text : printable(text)}\n`);
    return isBug ? EXIT.crash : EXIT.badArguments;
  }
}
