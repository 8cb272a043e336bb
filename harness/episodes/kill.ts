/** Sends one request, kills a process after a chosen statement, and retries the request as its client would. */
import type { EpisodeKill } from '../../histories/episodes.ts';
import type { NodeId } from '../../targets/runtime.ts';
import type { Statement } from '../environments/gate/gate.ts';
import { hadCommitStep, hasLabel, STORED_COMMIT } from '../old-formats/episode-steps.ts';
import { type Request, type Stage, Waiter } from './stage.ts';
import { killAt } from './survey.ts';

export interface Killed {
  /** The index of the first invocation. */
  readonly request: number;
  /** False if the statement did not come. */
  readonly isHit: boolean;
}

/** `aftermathMs` is how long the statement may take to come after the answer, from a worker for example. */
export async function playKill(
  stage: Stage,
  request: Request,
  kill: EpisodeKill,
  aftermathMs: number,
): Promise<Killed> {
  const waiter = new Waiter(stage.clock);
  let [seen, isAnswered] = [0, false];
  let victim: NodeId | undefined;
  stage.gate.listen({
    arrived: () => false,
    answered(statement) {
      if (!statement.isBoundary || !isCounted(stage, statement, kill) || ++seen !== kill.time) return false;
      victim = statement.connection.route.from;
      waiter.notify();
      return true;
    },
    closed: () => undefined,
  });
  const { index, outcome } = stage.send(request);
  void outcome.then(() => {
    isAnswered = true;
    waiter.notify();
  });
  try {
    while (!(await waiter.until(() => victim !== undefined || isAnswered, aftermathMs)));
    await waiter.until(() => victim !== undefined, aftermathMs);
    if (victim !== undefined) await stage.killAndRestart(victim);
  } finally {
    stage.gate.listen(undefined);
  }
  const retries = stage.shapes.find(({ name }) => name === request.f)?.definition.retry ?? 0;
  for (let retry = 1, last = await outcome; last === 'info' && retry <= retries; retry++) {
    last = await stage.send({ ...request, value: { ...request.value, retry } }).outcome;
  }
  return { request: index, isHit: victim !== undefined };
}

function isCounted(stage: Stage, statement: Statement, kill: EpisodeKill): boolean {
  const { service, isEmpty } = killAt(stage, statement);
  const isStoredCommit = kill.statement === STORED_COMMIT && kill.isEmpty && hadCommitStep(statement);
  return (
    service === kill.service && (isStoredCommit || (isEmpty === kill.isEmpty && hasLabel(statement, kill.statement)))
  );
}
