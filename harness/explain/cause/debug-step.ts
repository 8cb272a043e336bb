/** Offers to step through the smallest failing run from one of its steps, in place of the whole run. */

import { join } from 'node:path';
import type { OpenedRun } from '../../../histories/index.ts';
import { hasReproduction, reproductionFile } from '../../../histories/runs/opened-run.ts';
import { msToNs, NS_PER_S } from '../../core/time.ts';
import { HARNESS } from '../../core/wording.ts';
import { filesStep } from '../snapshot-step.ts';
import { shellPath } from '../story.ts';
import type { NextStep } from '../story-data.ts';
import type { Action } from './services/interleaving.ts';
import type { Cause, Focus, Step } from './steps.ts';
import { isOfShrunkRun } from './stored-cause.ts';

/** The next steps of a run whose cause is known. They are unchanged if there is no smallest run. */
export function withDebugStep(
  steps: readonly NextStep[],
  run: Pick<OpenedRun, 'path'>,
  cause: Cause | undefined,
): readonly NextStep[] {
  if (cause === undefined || !isOfShrunkRun(cause) || !hasReproduction(run)) return steps;
  const files = cause.diskLoss ? [filesStep(shellPath(run.path), cause.diskLoss)] : [];
  const next = steps.flatMap((one) => (one.kind === 'files' ? [] : one.kind === 'debug' ? [one, ...files] : one));
  if (cause.isReplayed) return next;
  const { step, node, atNs } = firstRequestIn(cause) ?? cause.focus ?? violationIn(cause);
  // With all digits, because the run stops at the first event from then on.
  const seconds = (atNs / NS_PER_S).toFixed(9).replace(/\.?0+$/, '');
  const command = `${HARNESS} debug ${shellPath(join(run.path, reproductionFile))} --at ${seconds}${node === undefined ? '' : ` --node ${node}`}`;
  const what = `Step through the code${node === undefined ? '' : ` of ${node}`} from step ${step} on (the mistake may be in another step)`;
  return next.map((one) => (one.kind === 'debug' ? { ...one, what, command } : one));
}

/** For a service: the arrival of the request with the wrong answer, or of an earlier one that was still open then. */
function firstRequestIn({ steps, picture, interleaving }: Cause): Focus | undefined {
  const violation = steps.find(({ isViolation }) => isViolation === true) ?? steps.at(-1);
  const endMs = violation?.untilMs ?? violation?.timeMs ?? 0;
  const actions = interleaving?.actions.filter(({ timeMs }) => timeMs <= endMs) ?? [];
  const open = new Map<string | undefined, Action>();
  const oldestAtArrival = new Map<string | undefined, Action | undefined>();
  let first: Action | undefined;
  for (const action of actions) {
    const { kind, client } = action;
    if (kind === 'request') {
      open.delete(client);
      oldestAtArrival.set(client, open.set(client, action).values().next().value);
    }
    if (kind === 'answer') open.delete(client);
    if (kind === 'request' || kind === 'answer') first = oldestAtArrival.get(client) ?? first;
  }
  if (first === undefined) return undefined;
  const { client, node } = first;
  const atNs = Math.round(msToNs(first.timeMs));
  const arrow = picture.messages.findLast(({ from, to, sentNs }) => from === client && to === node && sentNs <= atNs);
  const before = steps.findLastIndex(({ timeMs }) => msToNs(timeMs) <= atNs);
  return { step: arrow?.step ?? Math.max(1, before + 1), node, atNs };
}

/** The step that shows the violation. Its operation is over only when the client has the answer, so this stops earlier. */
function violationIn({ steps, picture }: Cause): Omit<Focus, 'node'> & Pick<Step, 'node'> {
  const marked = steps.findIndex(({ isViolation }) => isViolation === true);
  const step = marked < 0 ? steps.length : marked + 1;
  const { node, timeMs = 0 } = steps[step - 1] ?? {};
  const request = picture.messages.find(
    (one) => one.step === step && one.to === node && !picture.nodes.includes(one.from) && one.arrivedNs !== undefined,
  );
  return { step, node, atNs: request?.arrivedNs ?? msToNs(timeMs) };
}
