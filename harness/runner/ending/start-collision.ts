/**
 * Decides whose fault it is that a replica ended while it started together with others. If the replicas do start one after
 * the other, they collide, for example in their migrations, and that is a violation. Every other start that fails stays
 * the user's mistake.
 */
import { invalid, type Violation } from '../../../checkers/violation.ts';
import { StartFailure } from '../../core/errors.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { hideSecretsIn } from '../../core/secrets.ts';
import { printable } from '../../core/wording.ts';
import { type ReplicaEnd, ReplicaEnded } from '../../environments/launch/supervisor.ts';
import type { Test } from '../../plan/test.ts';
import { deploy } from '../deployment.ts';
import { DeploymentSteps, type LiveOptions } from '../run-options.ts';
import { RunWriter } from '../storing/run-writer.ts';

/** A lack of ports, memory or time is more likely with more processes, and shows no bug. */
const OF_THE_MACHINE =
  /\b(EADDRINUSE|ECONNREFUSED|ETIMEDOUT|ENOMEM|EMFILE|ENOSPC|SIGKILL|already in use|connection refused|out of memory|timed out|timeout(error)?)\b/i;
const STACK_FRAME = /^(\S+: )?\s+at /;

/**
 * A real start may fail by chance. So both orders are tried in turn, until the start at once has failed `failures` more
 * times. A start that fails at random, in either order, gets that far in less than 2 % of all cases. The simulation has
 * no taken ports and no slow machine, and repeats its failure for certain.
 */
const TRIES = { simulated: 2, real: { rounds: 8, failures: 4 } };

/** A replica gets twice the time that it lived, and at least this, before the next one starts. */
const MIN_GAP_MS = 1_000;

/** Starts a new cluster with another seed, and stops it. Without `gapMs`, replicas start at once. */
export type TryStart = (attempt: {
  readonly round: number;
  readonly gapMs?: number;
}) => Promise<StartFailure | undefined>;

/** Undefined if the failure is not shown to be a collision. */
export async function collisionOf(
  end: ReplicaEnd,
  isSimulated: boolean,
  start: TryStart,
): Promise<Violation | undefined> {
  if (isOfTheMachine(end)) return undefined;
  const gapMs = Math.max(MIN_GAP_MS, 2 * end.afterMs);
  let failures = 0;
  for (let round = 0; round < TRIES.real.rounds; round++) {
    if ((await start({ round, gapMs })) !== undefined) return undefined;
    if (!isSimulated) {
      const again = await start({ round });
      if (again instanceof ReplicaEnded && again.end.service === end.service && !isOfTheMachine(again.end)) failures++;
    }
    const isShown = isSimulated ? round + 1 === TRIES.simulated : failures === TRIES.real.failures;
    if (isShown) return violationOf(hideSecretsIn(end), round + 1);
  }
  return undefined;
}

const isOfTheMachine = (end: ReplicaEnd): boolean =>
  [end.error.split('\n', 1), lastWordsOf(end)].flat().some((line) => OF_THE_MACHINE.test(line));

/** Earlier lines may be about anything, such as the timeouts in its settings. Its log has all of them. */
const LAST_LINES = 5;

/** What follows the first line of the error. If that is only an exit code, the output may say why. */
function lastWordsOf({ error, output }: ReplicaEnd): readonly string[] {
  const [first = '', ...rest] = error.split('\n');
  const says = (line: string): boolean => /\w/.test(line) && !STACK_FRAME.test(line) && !first.includes(line);
  return (rest.length > 0 ? rest : output).filter(says).slice(-LAST_LINES);
}

function violationOf(end: ReplicaEnd, starts: number): Violation {
  const { service, replicas, node, error, statements } = end;
  const [how] = error.split('\n');
  const headline = `The replicas of ${service} collide at their start: ${node} ended when ${replicas.length} started at once: ${how}`;
  const details = [
    ...statements.map(({ node: store, statement, error: why }) => `${store} refused "${statement}": ${why}.`),
    `One after the other, they started in ${starts} of ${starts} tries.`,
  ].map((line) => printable(line));
  const violation = invalid('start-collision', headline, { details, nodes: [node], facts: { service, error } });
  const lines = lastWordsOf(end).map((line) => printable(line));
  return { ...violation, because: [violation.because, ...lines].join('\n') };
}

/** Stores nothing. An interrupted try counts as a failure, so that it proves nothing. */
const starterOf =
  (test: Test, { service }: ReplicaEnd, { signal, abandon }: LiveOptions): TryStart =>
  async ({ round, gapMs }) => {
    if (signal?.aborted === true) return new StartFailure('the run was interrupted');
    const plan = { ...test.plan, seed: test.plan.seed + round };
    const writer = RunWriter.create(plan, null, () => undefined, undefined, test);
    const options = {
      store: null,
      ...(signal && { signal }),
      abandon,
      inTurn: gapMs === undefined ? undefined : { service, gapMs },
    };
    try {
      const start = { test: { ...test, plan }, options, writer, steps: new DeploymentSteps() };
      const { cluster, logs } = await deploy(start, (deployment) => deployment);
      await cluster.stop();
      logs.discard();
      return undefined;
    } catch (error) {
      if (error instanceof StartFailure) return error;
      throw error;
    } finally {
      writer.close();
    }
  };

/** The violation, if this error of a start shows one. A search that varies a reproduction has no use for it. */
export async function collisionIn(error: unknown, test: Test, options: LiveOptions): Promise<Violation | undefined> {
  if (!(error instanceof ReplicaEnded) || (options.isTrial && test.plan.reproduction)) return undefined;
  return collisionOf(error.end, kindOfRun(test.plan).hasVirtualTime, starterOf(test, error.end, options));
}
