import { checkReport } from '../../actions/check/judge-history.ts';
import type { Judgement } from '../../actions/check/judgement.ts';
import { UserError } from '../../core/errors.ts';
import type { JsonObject } from '../../core/json.ts';
import { type Checked, checkMany } from '../check-many.ts';
import type { Command } from '../command.ts';
import { CONFIG_FLAGS, exitCodeOf, OUTPUT_FLAGS, STORE_FLAG } from '../command.ts';
import { EXIT } from '../io.ts';
import { HISTORY_FLAGS, historyJudge } from '../judged-source.ts';

export const check: Command = {
  name: 'check',
  summary: 'Check a stored run again, or a history file such as Jepsen EDN',
  positional: {
    name: 'history',
    describe: 'Run directory, "latest", history file, or - for standard input; several get a line each, unless --join',
    isList: true,
    ifMissing: 'harness check needs a history: name a run directory, "latest", a file, or - for standard input',
  },
  flags: {
    ...HISTORY_FLAGS,
    ...CONFIG_FLAGS,
    ...STORE_FLAG,
    junit: {
      group: 'Output:',
      describe: 'Also write the verdicts to this file as JUnit XML, with a test suite for each history',
      // A configuration names the file of `harness test`, which a check must not replace.
      isConfigurable: false,
    },
    skeleton: {
      group: 'Output:',
      describe: 'Print the skeleton of a module for --mapping, with examples from the file, and check nothing',
      isSwitch: true,
      isConfigurable: false,
    },
    ...OUTPUT_FLAGS,
  },
  commonFlags: ['model', 'checker', 'mapping', 'columns', 'level', 'assume', 'json'],
  examples: [
    ['latest', 'Check the newest run again'],
    ['bank.edn --level snapshot-isolation', 'Check transactions that promise snapshot isolation'],
    ['etcd.log --model cas-register:0', 'Check a Jepsen log of a register that started at 0'],
    ['queue.edn --model fifo-queue --algorithm jit', 'Choose the model and the algorithm'],
    ['queue.edn --checker total-queue --redelivers', 'Check only that no value is lost'],
    ['logs/*.log', 'Check many files, with a line for each and the worst exit code'],
    ['- --json < history.edn', 'Read standard input and print JSON'],
  ],
  async run({ positional = '', positionals, values }, session) {
    if (values.isOn('skeleton')) {
      const skeleton = await (await import('../record-files.ts')).skeletonOf(positionals, values, session);
      session.print(skeleton);
      session.printJson({ skeleton });
      return EXIT.valid;
    }
    const isMany = positionals.length > 1 && !values.isOn('join');
    const { open, judge } = await historyJudge(values, session, { needsNoNotes: isMany && !session.isJson });
    const junit = values.has('junit')
      ? await (await import('../shown-history.ts')).junitOfCheck(positionals, values, session)
      : undefined;
    const checkOne = async (reference: string) => {
      const references = isMany ? [reference] : positionals;
      const source = await open(references);
      const judgement = await judge(source);
      return { judgement, ...checkedOf(judgement), suite: junit?.suiteOf({ references, source, judgement }) };
    };
    if (isMany) {
      const { exitCode, outcomes } = await checkMany(positionals, checkOne, session);
      return (await junit?.write(outcomes, exitCode)) ?? exitCode;
    }
    // As a step, a check that runs out of memory comes back here in a new thread, which can write the file.
    const { steps } = session.io;
    if (junit && steps?.whyLost !== undefined) {
      session.print(`UNKNOWN  ${steps.whyLost}`);
      session.printJson({ valid: 'unknown', because: steps.whyLost });
      return junit.write([{ why: steps.whyLost }], EXIT.unknown);
    }
    if (junit) steps?.begin();
    const checked = await checkOne(positional).catch(async (error: unknown) => {
      await junit?.write([{ why: error instanceof UserError ? error.message : undefined }], EXIT.badArguments);
      throw error;
    });
    session.print(checkReport(checked.judgement, session));
    session.printJson(checked.json);
    const exitCode = exitCodeOf(checked.valid);
    return (await junit?.write([checked], exitCode)) ?? exitCode;
  },
};

function checkedOf({ isolation, reading: _, hasOtherStart: _start, ...rest }: Judgement): Checked {
  const { valid, checkers = {} } = rest;
  const deciding = [rest, ...Object.values(checkers)].flatMap((one) => {
    if (one.valid !== valid || one.valid === true) return [];
    return (one.valid === false ? one.finding?.headline : undefined) ?? one.because ?? [];
  });
  return { valid, why: deciding[0], json: { ...rest, ...isolation } as unknown as JsonObject };
}
