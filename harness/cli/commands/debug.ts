/** `harness debug`: repeats a run of the simulation up to an instant, and stops there in the code of a node. */
import { openRun } from '../../../histories/index.ts';
import { openReproduction } from '../../../histories/runs/opened-run.ts';
import { UserError } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { NS_PER_S } from '../../core/time.ts';
import type { Breakpoint } from '../../environments/environment.ts';
import type { StopMessage } from '../../environments/sim/stop-in-code.ts';
import { nodeNames, type TestPlan } from '../../plan/plan.ts';
import { planIn, planOfRun } from '../../plan/stored-plan.ts';
import { loadTargetOfPlan, loadTargetOfRun } from '../../plan/target-file.ts';
import { debugRun } from '../../search/debugged-run.ts';
import { CONFIG_FLAGS, type Command, OUTPUT_FLAGS, type Session, STORE_FLAG } from '../command.ts';
import type { Values } from '../config.ts';
import { EXIT } from '../io.ts';
import { storeOf } from '../output-file.ts';

const GROUP = 'Where to stop:';
/** Where debuggers look first. */
const DEFAULT_PORT = 9229;

export const debug: Command = {
  name: 'debug',
  summary: 'Repeat a run of the simulation up to an instant, and stop in the code of a node under a debugger',
  positional: {
    name: 'run',
    describe: 'Run directory, its path in the store, "latest" (the default), or a reproduction',
  },
  flags: {
    at: { group: GROUP, describe: 'Seconds since the run began, as in the history and the report', fallback: 0 },
    node: { group: GROUP, describe: 'Stop only in the code of this node; default: whichever is next' },
    port: { group: GROUP, describe: 'Port of 127.0.0.1 for the debugger', fallback: DEFAULT_PORT },
    ...CONFIG_FLAGS,
    ...STORE_FLAG,
    ...OUTPUT_FLAGS,
  },
  examples: [
    ['latest --at 2.823', 'Stop the newest run after 2.823 s'],
    ['store/latest/reproduction.json --at 0.47 --node n1', 'Step through the shrunk run'],
  ],
  async run({ positional = 'latest', values }, session) {
    const plan = await planNamed(positional, storeOf(values), session);
    if (!kindOfRun(plan).hasVirtualTime) {
      throw new UserError(`${positional} ran as real processes: only the simulation can repeat a run up to an instant`);
    }
    if (kindOfRun(plan).hasRealPrograms) {
      throw new UserError(
        `${positional} runs unchanged programs, which the debugger of Node.js cannot stop: print their stacks with harness replay RUN --stacks`,
      );
    }
    const breakpoint = breakpointIn(values, plan);
    let hasStopped = false;
    const onStop = (stop: StopMessage): void => {
      hasStopped = true;
      session.print(instructions(stop, breakpoint.port));
      session.printJson({ ...stop, port: breakpoint.port });
    };
    const outcome = await debugRun({ plan, breakpoint }, { signal: session.io.interrupted, onStop });
    // Undefined if the user has interrupted the run.
    if (outcome !== undefined && !hasStopped) {
      const { atNs, node = 'no node' } = breakpoint;
      const what = node === 'no node' ? `${node} did anything` : `${node} did nothing`;
      throw new UserError(`${what} from ${atNs / NS_PER_S} s on: the run ended after ${outcome.virtualMs / 1000} s`);
    }
    return EXIT.valid;
  },
};

/** The plan of a stored run, or of a reproduction file. */
async function planNamed(reference: string, store: string, session: Session): Promise<TestPlan> {
  const { cwd } = session.io;
  const reproduction = openReproduction(reference);
  const run = reproduction === undefined ? openRun(reference, store) : undefined;
  const { own, remark } =
    run === undefined ? await loadTargetOfPlan(reproduction ?? {}, reference, cwd) : await loadTargetOfRun(run, cwd);
  if (own !== undefined && 'lockstep' in own) {
    const first = run === undefined ? 'replay it, and ' : '';
    throw new UserError(
      `${reference} has nodes in lockstep: ${first}give the output of harness export --node NODE to the program under its own debugger`,
    );
  }
  if (remark !== undefined) session.warn(remark);
  return run === undefined ? planIn(reproduction ?? {}, reference, own) : planOfRun(run, own);
}

function breakpointIn(values: Values, plan: TestPlan): Breakpoint {
  const seconds = values.number('at') ?? 0;
  if (seconds < 0) throw new UserError(`--at must not be negative, got ${seconds}`);
  const node = values.text('node');
  const nodes = nodeNames(plan);
  if (node !== undefined && !nodes.includes(node)) {
    throw new UserError(`--node names the unknown node ${node}: this run has ${nodes.join(', ')}`);
  }
  const port = values.wholeNumber('port', { low: 1, high: 65_535 }) ?? DEFAULT_PORT;
  return { atNs: Math.round(seconds * NS_PER_S), node, port };
}

const instructions = ({ node, timeNs }: StopMessage, port: number): string => `
${node} has stopped at ${timeNs / NS_PER_S} s, in its own code. Attach a debugger:

  node inspect 127.0.0.1:${port}    in another terminal
  chrome://inspect               in Chrome
  Attach to Node Process         in Visual Studio Code

There, \`harness.nodes\` has the state of all nodes. Ctrl+C ends the run.
`;
