/**
 * `harness maelstrom test`: tests a program that speaks Maelstrom's protocol, with Maelstrom's flags and defaults. It
 * writes a target file into the store and runs an ordinary plan, so that all other commands work with its runs.
 */

import type { Target } from '../../../targets/target.ts';
import { UserError } from '../../core/errors.ts';
import { lookUp } from '../../core/input.ts';
import { ROWS } from '../../core/options.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { HARNESS, printable, shellWord } from '../../core/wording.ts';
import { maelstromTarget } from '../../definitions/maelstrom/maelstrom-target.ts';
import type { ConsoleLog } from '../../environments/environment.ts';
import { DEFAULTS, defaultEnvironment, type TestPlan } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { paragraph } from '../../report/layout.ts';
import { type MaelstromWorkload, maelstromWorkloads } from '../../workloads/maelstrom/index.ts';
import { levelOfModels } from '../check-flags.ts';
import { CI_FLAGS, CiOutputs } from '../ci-outputs.ts';
import {
  type Command,
  type Flag,
  type Flags,
  type Input,
  OUTPUT_FLAGS,
  type Session,
  STORE_FLAG,
  VERBOSE_FLAG,
} from '../command.ts';
import type { Values } from '../config.ts';
import { CAUSE_FLAGS, causeFinderOf } from '../explaining.ts';
import { runOptionsFrom } from '../option-flags.ts';
import { writableStoreOf } from '../output-file.ts';
import { PLAN_FLAGS, settingFlags, settingsFrom } from '../plan-flags.ts';
import { defaultSeed, JOBS_FLAG, jobsOf } from '../shared-flags.ts';
import { refuseLargeSeed, runOne } from './test.ts';

const MAELSTROM_DEFAULTS = {
  workload: 'lin-kv',
  nodeNames: ['n1', 'n2', 'n3', 'n4', 'n5'],
  concurrency: '1n',
  rate: 5,
  nemesisIntervalSeconds: 10,
  keyCount: 10,
} as const;

const [WHAT, LOAD, FAULTS, LOGS] = ['What to test:', 'Load:', 'Faults:', 'Logs:'];

function asInTest(name: string, changes: Partial<Flag> = {}): Flag {
  const flag = PLAN_FLAGS[name];
  if (flag === undefined) throw new Error(`harness test has no flag --${name}`);
  return { ...flag, ...changes };
}

/** The flags that decide the plan, and so belong to the line that repeats a run. */
const RUN_FLAGS: Flags = {
  bin: { group: WHAT, describe: 'The program that each node runs' },
  workload: {
    group: WHAT,
    describe: `Also -w; one of ${Object.keys(maelstromWorkloads).join(', ')}`,
    fallback: MAELSTROM_DEFAULTS.workload,
    values: () => Object.keys(maelstromWorkloads),
  },
  w: { group: WHAT, describe: 'Short for --workload', isHidden: true },
  'node-count': { group: WHAT, describe: 'Number of nodes, named n0, n1 and so on', fallback: 'five, n1 to n5' },
  nodes: { group: WHAT, describe: 'Names of the nodes, with commas' },
  // In a configuration, these two belong to `harness debug` and to the target quorum.
  node: { group: WHAT, describe: 'Also -n; name of one node; repeat it for more', isConfigurable: false },
  n: { group: WHAT, describe: 'Short for --node', isHidden: true, isConfigurable: false },
  'nodes-file': { group: WHAT, describe: 'File with the name of one node on each line' },
  env: {
    group: WHAT,
    describe: 'sim is the simulation, local starts real processes',
    fallback: 'sim for Node.js programs, else local',
    values: () => ['sim', 'local'],
  },
  concurrency: asInTest('concurrency', { fallback: MAELSTROM_DEFAULTS.concurrency }),
  rate: asInTest('rate', { fallback: MAELSTROM_DEFAULTS.rate }),
  'key-count': asInTest('key-count', { fallback: MAELSTROM_DEFAULTS.keyCount }),
  'consistency-models': {
    group: LOAD,
    describe: "Elle's names of the models that transactions must satisfy, with commas",
    fallback: 'strict-serializable',
  },
  'at-most': asInTest('at-most', {
    describe: 'Make the run invalid if a figure exceeds its limit, such as serverMsgsPerOp=30,stableLatencyMaxMs=600',
  }),
  'min-ok-rate': asInTest('min-ok-rate'),
  ...settingFlags({ name: 'maelstrom', settings: maelstromTarget.settings }),
  latency: { group: FAULTS, describe: 'Mean milliseconds of a message between nodes and services', fallback: 0 },
  nemesis: asInTest('nemesis', {
    describe: 'Faults to inject: partition; also partition:one-way, pause, kill, packet, late, slow, or all',
  }),
  'nemesis-interval': asInTest('nemesis-interval', { fallback: MAELSTROM_DEFAULTS.nemesisIntervalSeconds }),
  'time-limit': asInTest('time-limit'),
  'op-timeout': asInTest('op-timeout', { fallback: '5; for lin-kv 1, or ten latencies' }),
  recovery: asInTest('recovery'),
  'fail-fast': asInTest('fail-fast'),
};

const maelstromTest: Command = {
  name: 'maelstrom test',
  summary: "Test a program in any language that speaks Maelstrom's protocol, with Maelstrom's flags",
  positional: {
    name: 'arguments',
    describe: 'Arguments of the program; after -- they may begin with a dash',
    isList: true,
    takesRest: true,
  },
  flags: {
    ...RUN_FLAGS,
    'log-stderr': { group: LOGS, describe: 'Print what the nodes log', isSwitch: true },
    'log-net-send': { group: LOGS, describe: 'Print each message when it is sent', isSwitch: true },
    'log-net-recv': { group: LOGS, describe: 'Print each message when it is received', isSwitch: true },
    seed: asInTest('seed'),
    'test-count': { group: 'Repetition:', describe: 'Run this many tests with consecutive seeds', fallback: 1 },
    ...JOBS_FLAG,
    ...CAUSE_FLAGS,
    ...STORE_FLAG,
    ...CI_FLAGS,
    ...VERBOSE_FLAG,
    ...OUTPUT_FLAGS,
  },
  commonFlags: ['bin', 'workload', 'node-count', 'rate', 'time-limit', 'nemesis', 'seed', 'test-count', 'verbose'],
  examples: [
    ['-w echo --bin ./echo.py --node-count 1 --time-limit 10', 'Test a node that answers echo'],
    ['-w broadcast --bin ./gossip --node-count 5 --rate 10 --nemesis partition', 'Test a broadcast under partitions'],
    ['-w lin-kv --bin ./raft.js --node-count 3 --nemesis all --test-count 20', 'Try 20 seeds with more faults'],
  ],
  async run(input, session) {
    const { values } = input;
    refuseLongDashes(input);
    const testCount = values.wholeNumber('test-count', { low: 1 }) ?? 1;
    const jobs = jobsOf(values);
    const store = writableStoreOf(values);
    const target = await targetFrom(input, store, session.io.cwd);
    const plan = planFrom(values, target);
    refuseLargeSeed(plan.seed, testCount);
    const console = consoleFrom(values, session);
    if (console !== undefined && testCount > 1)
      throw new UserError('the --log flags print one run: leave out --test-count, and choose the run with --seed');
    if (values.text('env') === undefined) session.print(`${paragraph(choiceText(plan), session.width)}\n`);
    const outputs = await CiOutputs.prepare(values, session);
    const causes = causeFinderOf(values, session);
    const replayOf = ({ seed }: TestPlan): string => replayLine(input, seed);
    if (testCount === 1) return runOne({ plan, store, replay: replayOf(plan), outputs, causes, console }, session);
    const { runSeries } = await import('../series.ts');
    return runSeries({ plan, testCount, jobs, store, replayOf, outputs, causes }, session);
  },
};

export const maelstrom: Command = {
  name: 'maelstrom',
  summary: "Test nodes in any language that speak Maelstrom's protocol: harness maelstrom test",
  positional: { name: 'command', describe: 'The only command is test' },
  subcommands: [maelstromTest],
  flags: { ...OUTPUT_FLAGS },
  examples: [['test --help', 'Show the flags that test a node']],
  async run({ positional }) {
    if (positional === 'serve') throw new UserError('run harness serve, which shows the runs of all commands');
    const what = positional === undefined ? 'needs a command' : `has no command ${positional}`;
    throw new UserError(`harness maelstrom ${what}: run harness maelstrom test -w WORKLOAD --bin PROGRAM`);
  },
};

/** Word processors turn two hyphens into one long dash. The flag would become an argument of the node. */
function refuseLongDashes({ positionals }: Input): void {
  const dashes = /^-*[\u2010-\u2015\u2212][-\u2010-\u2015\u2212]*/;
  const word = positionals.find((one) => dashes.test(one));
  if (word === undefined) return;
  throw new UserError(`${word} begins with a long dash, so it is no flag: type ${word.replace(dashes, '--')}`);
}

function workloadFrom(values: Values): MaelstromWorkload {
  const [long, short] = [values.text('workload'), values.text('w')];
  if (long !== undefined && short !== undefined) throw new UserError('-w and --workload are one flag: give it once');
  return lookUp<MaelstromWorkload>('workload', maelstromWorkloads, long ?? short ?? MAELSTROM_DEFAULTS.workload);
}

const nodeCountOf = (values: Values): number | undefined => values.wholeNumber('node-count', { low: 1, high: 64 });

async function targetFrom({ values, positionals }: Input, store: string, cwd: string): Promise<Target> {
  const bin = values.text('bin');
  if (bin === undefined) throw new UserError('--bin is missing: name the program that each node runs');
  const { namedNodes } = await import('../maelstrom-nodes.ts');
  const { storedTarget } = await import('../../definitions/maelstrom/maelstrom-program.ts');
  const hasCount = nodeCountOf(values) !== undefined;
  const nodeNames = namedNodes(values, cwd) ?? (hasCount ? undefined : MAELSTROM_DEFAULTS.nodeNames);
  return storedTarget({ bin, parameters: positionals, workload: workloadFrom(values).name, nodeNames }, store, cwd);
}

function planFrom(values: Values, target: Target): TestPlan {
  const workload = workloadFrom(values);
  const models = values.commaList('consistency-models');
  // The target quorum has settings of these names.
  const settings = settingsFrom(values, target, ['w', 'n']);
  // Maelstrom's --nodes is a list of names.
  const given = runOptionsFrom(
    values,
    ROWS.filter(({ flag }) => flag in RUN_FLAGS && flag !== 'nodes'),
  );
  const { nodeNames: _names, ...defaults } = MAELSTROM_DEFAULTS;
  return planOf({
    ...DEFAULTS,
    ...defaults,
    env: defaultEnvironment(target),
    opTimeoutSeconds: workload.timeoutSeconds(given.latencyMs ?? 0),
    ...given,
    target,
    workload: workload.name,
    settings,
    nodes: nodeCountOf(values) ?? target.maximumNodes,
    failoverSeconds: 0,
    // Maelstrom accepts the flag for every workload.
    level: models.length > 0 && workload.hasLevels ? levelOfModels(models) : undefined,
    seed: values.wholeNumber('seed', { low: 0 }) ?? defaultSeed(),
  });
}

const choiceText = ({ env }: TestPlan): string =>
  kindOfRun({ env }).hasVirtualTime
    ? 'The nodes run in the simulation (--env sim), because they are Node.js programs. For real processes add --env local.'
    : 'The nodes run as real processes (--env local), because they are not Node.js programs.';

/** Prints on standard error, so that the result stays alone on standard output. */
function consoleFrom(values: Values, { io }: Session): ConsoleLog | undefined {
  const print = (text: string): void => void io.stderr.write(`${printable(text)}\n`);
  const messages =
    (what: string): NonNullable<ConsoleLog['sent']> =>
    ({ src, dest, body }) =>
      print(`${what} ${src} -> ${dest} ${body}`);
  const log: ConsoleLog = {
    ...(values.isOn('log-stderr') && { stderr: (node: string, line: string) => print(`${node}: ${line}`) }),
    ...(values.isOn('log-net-send') && { sent: messages('send') }),
    ...(values.isOn('log-net-recv') && { received: messages('recv') }),
  };
  return Object.keys(log).length === 0 ? undefined : log;
}

function replayLine({ values, positionals }: Input, seed: number): string {
  const flags = Object.entries(RUN_FLAGS).flatMap(([name, { isSwitch }]) => {
    const flag = name.length === 1 ? `-${name}` : `--${name}`;
    if (isSwitch) return values.isOn(name) ? [flag] : [];
    return values.list(name).flatMap((value) => [flag, value]);
  });
  const rest = positionals.some((word) => word.startsWith('-')) ? ['--', ...positionals] : positionals;
  return `${HARNESS} maelstrom test ${[...flags, '--seed', String(seed), ...rest].map(shellWord).join(' ')}`;
}
