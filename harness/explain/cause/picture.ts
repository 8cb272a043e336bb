/**
 * The data of the diagram that explains a failure: the nodes with their roles, the faults, and the few messages that
 * belong to the steps. The report draws it.
 */
import { type StateChange, sameState } from '../../../histories/states.ts';
import type { NodeId } from '../../../targets/runtime.ts';
import { type ToldFault, toldFaults } from '../faults.ts';
import type { Story } from '../story-data.ts';
import { capitalize } from '../telling.ts';
import { explanationOf } from '../violation.ts';
import type { Moment } from './moment.ts';
import { dataBetween, serviceArrows } from './services/arrows.ts';
import type { Trace, TracedMessage } from './trace.ts';

export interface Picture {
  readonly nodes: readonly NodeId[];
  /** The end of the diagram. The run may be longer. */
  readonly endNs: number;
  readonly states: readonly PictureState[];
  readonly faults: readonly PictureFault[];
  readonly messages: readonly PictureMessage[];
  readonly contacts: readonly Contact[];
  /** The violation of the run that the steps tell. Missing if that is the recorded run, or if the stored file lacks it. */
  readonly violation?:
    | (Pick<Story, 'witness' | 'dependencies'> & Partial<Pick<Story, 'sentences' | 'tried'>>)
    | undefined;
}

/** Targets without terms cannot tell which leader is newer, so the flag does. */
export type PictureState = StateChange & { readonly isOutdated?: true };

interface PictureFault {
  readonly fromNs: number;
  /** It can be after the end of the diagram. */
  readonly toNs: number;
  readonly text: string;
}

export interface PictureMessage {
  /** The number of the step that it belongs to, from 1. */
  readonly step: number;
  /** A node, or a client such as `c0`. */
  readonly from: NodeId;
  readonly to: NodeId;
  /** The target's name for this message. For real processes: the request or the answer of the operation. */
  readonly label?: string | undefined;
  readonly content?: string | undefined;
  readonly sentNs: number;
  /** Undefined if it was lost. */
  readonly arrivedNs?: number | undefined;
}

/** The last message that a node had received from another node when a step happened. */
export interface Contact {
  readonly step: number;
  readonly node: NodeId;
  readonly from: NodeId;
  readonly atNs: number;
}

const MAX_STATES = 500;

/** `among` are the messages of the steps' operations, if the run has other operations, too. */
export function pictureOf(steps: readonly Moment[], traced: Trace, among?: ReadonlySet<TracedMessage>): Picture {
  const { nodes } = traced.plan.reproduction;
  const messages = messagesOf(steps, traced, among === undefined ? traced.messages : [...among]);
  const times = [...steps.map(({ timeNs }) => timeNs), ...messages.map(({ arrivedNs, sentNs }) => arrivedNs ?? sentNs)];
  const endNs = Math.max(1, ...times);
  return {
    nodes,
    endNs,
    states: statesUntil(endNs, traced.states),
    faults: faultsUntil(endNs, toldFaults(traced.history), nodes),
    messages,
    contacts: steps.flatMap(({ timeNs }, at) => contactsAt(at + 1, timeNs, traced)),
    violation: violationIn(traced),
  };
}

/** A real fault can take effect from its decision on. JSON has no infinity for one that never ends. */
export const faultsUntil = (endNs: number, faults: readonly ToldFault[], nodes: readonly NodeId[]): PictureFault[] =>
  faults
    .filter(({ fromNs }) => fromNs <= endNs)
    .map(({ decidedNs, toNs, text }) => ({
      fromNs: decidedNs,
      toNs: Math.min(toNs, Number.MAX_SAFE_INTEGER),
      text: capitalize(text, nodes),
    }));

function violationIn({ plan, result, states }: Trace): Picture['violation'] {
  const verdict = result.checkers[plan.reproduction.failure.checker];
  if (verdict?.valid !== false || verdict.finding === undefined) return undefined;
  const {
    witness,
    dependencies = [],
    sentences,
    tried = [],
  } = explanationOf({ because: verdict.because, finding: verdict.finding }, states);
  return { witness, dependencies, sentences, tried };
}

/** A message belongs to the first step that names it, or else to the first one that it led to. */
function messagesOf(
  steps: readonly Moment[],
  traced: Trace,
  among: readonly TracedMessage[],
): readonly PictureMessage[] {
  const shown = new Map<TracedMessage, PictureMessage>();
  const add = (message: TracedMessage, step: number): void => {
    const { from, to, name, sentNs, arrivedNs, isLost } = message;
    // An arrow either arrives or is lost.
    if (shown.has(message) || (arrivedNs === undefined && !isLost)) return;
    shown.set(message, { step, from, to, label: name, content: traced.contentOf(message), sentNs, arrivedNs });
  };
  for (const [at, { messages }] of steps.entries()) for (const message of messages) add(message, at + 1);
  for (const [at, { context = [] }] of steps.entries()) for (const message of context) add(message, at + 1);
  const data = traced.hasConnections ? dataBetween(steps[0]?.timeNs ?? 0, steps.at(-1)?.timeNs ?? 0, among) : [];
  for (const message of data) add(message, steps.findLastIndex(({ timeNs }) => timeNs <= message.sentNs) + 1);
  const arrows = [...shown].sort(([a], [b]) => a.number - b.number);
  return traced.hasConnections ? serviceArrows(arrows, traced) : arrows.map(([, arrow]) => arrow);
}

/** Without the changes of clocks: a strobing clock changes thousands of times. */
export function statesUntil(endNs: number, states: readonly StateChange[]): readonly StateChange[] {
  const last = new Map<NodeId, StateChange>();
  const changes = states.flatMap(({ clock: _, ...state }): readonly StateChange[] => {
    const before = last.get(state.node);
    last.set(state.node, state);
    return state.time > endNs || (before !== undefined && sameState(before, state)) ? [] : [state];
  });
  return changes.slice(0, MAX_STATES);
}

function contactsAt(step: number, timeNs: number, { messages, plan }: Trace): readonly Contact[] {
  const { nodes } = plan.reproduction;
  return nodes.flatMap((node): readonly Contact[] => {
    const heard = messages.filter(
      ({ from, to, arrivedNs = Number.POSITIVE_INFINITY }) =>
        to === node && from !== node && nodes.includes(from) && arrivedNs <= timeNs,
    );
    const [latest] = heard.sort((a, b) => (b.arrivedNs ?? 0) - (a.arrivedNs ?? 0));
    return latest?.arrivedNs === undefined ? [] : [{ step, node, from: latest.from, atNs: latest.arrivedNs }];
  });
}
