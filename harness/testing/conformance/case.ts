/**
 * Types and helpers for cases of the conformance suite. Time limits are generous, so that the cases also pass on busy
 * machines with real clocks.
 */
import type { FaultKind, LinkEffect } from '../../../nemesis/faults.ts';
import type { TestCluster } from '../environments/environments.ts';
import type { Answer } from '../environments/exercise.ts';

export interface Case {
  readonly name: string;
  readonly needs: readonly FaultKind[];
  /** The link effect that the case needs, if not all networks support it. */
  readonly effect?: LinkEffect;
  run(exercised: TestCluster): Promise<void>;
}

/** Time after which a message counts as lost. */
export const LOST_MS = 300;

/** Number of times that `pings` waits for messages. A connection that was cut needs some time until it sends again. */
const MAX_WAITS = 30;

/**
 * Sends pings from n1 to n2, and returns the numbers of those that n2 received in total. Waits longer if fewer than
 * `expected` have arrived.
 */
export async function pings(
  { commander, sleep }: TestCluster,
  count: number,
  expected = 0,
): Promise<readonly number[]> {
  await commander.call('n1', { do: 'ping', to: 'n2', count });
  for (let wait = 1; ; wait++) {
    await sleep(LOST_MS);
    const seen = (await commander.call('n2', { do: 'pings' }))?.pings ?? [];
    if (seen.length >= expected || wait === MAX_WAITS) return seen;
  }
}

/** An attempt to connect that began during a cut fails after it, with its messages. This waits until n1 has given it up. */
export async function reconnected({ commander, sleep }: TestCluster): Promise<void> {
  await sleep(LOST_MS);
  await until(() => commander.call('n1', { do: 'echo', text: 'awake' }));
}

/** Repeats a call until it is answered, because a real process needs some time to start. */
export async function until(
  call: () => Promise<Answer | undefined>,
  pause = async (): Promise<void> => undefined,
): Promise<Answer | undefined> {
  for (let attempt = 1; attempt < 20; attempt++) {
    const answer = await call();
    if (answer !== undefined) return answer;
    await pause();
  }
  return call();
}

export function elapsed(before: Answer | undefined, after: Answer | undefined) {
  return {
    wallMs: (after?.wallMs ?? NaN) - (before?.wallMs ?? NaN),
    monotonicMs: ((after?.monotonicNs ?? NaN) - (before?.monotonicNs ?? NaN)) / 1e6,
  };
}
