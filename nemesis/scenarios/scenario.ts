/**
 * A scenario is a nemesis that plays a list of steps, again and again: `pause:leader`, `wait for new leader`, `heal pause`.
 * Each fault is an ordinary decision of the built-in nemesis that it names, and is recorded under that name. So reports
 * and reproductions do not know scenarios. Only the healing has the scenario's name, with the rounds that counted.
 */

import type { Random } from '../../harness/core/random.ts';
import { count, duration } from '../../harness/core/wording.ts';
import { LOAD_OVER } from '../../histories/faults.ts';
import { type Check, SERVICE, trialEvent, waitEvent } from '../../histories/trials.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { outageOf } from '../aiming/outage.ts';
import { leadersIn, type RoundMemory, rolesIn, rolesOf } from '../aiming/roles.ts';
import { familyOf, fieldsOf, isStop, nodesOf, textOf } from '../decisions/decision.ts';
import { classOf, RESTART, withRestart } from '../decisions/fault-class.ts';
import { type NemesisFamilies, nodesNamedBy } from '../index.ts';
import type { ClusterView, FaultOp, FaultOutcome, Nemesis, NemesisFamily, RoundCounter, Scenario } from '../nemesis.ts';
import { isChangeOfMembers } from '../operations/operator.ts';
import { type FaultMove, type Move, movesOf, type WaitMove } from './scenario-steps.ts';
import { NEW_LEADER, type Progress } from './waits.ts';

/** A wait is a series of decisions, so that other nemeses go on meanwhile. */
const POLL_MS = 20;
/** A system without failover would spend all its time in waits. So trials wait in vain only once for each kind of outage. */
const IMPATIENT_SHARE = 1 / 6;
/** No wait of a trial is shorter than this multiple of the longest failover so far. */
const FAILOVER_MARGIN = 1.25;

/** A system may fail over only if its leader falls silent, or only if its connections close. Other faults need not cause one. */
type Outage = 'silence' | 'stop' | 'other';

export interface Round {
  readonly moves: readonly Move[];
  /** The name under which the history notes its beginning. */
  readonly trial?: string;
  /** The nodes that count as hit when it begins. */
  readonly hit?: readonly NodeId[];
}

/** What the next decision has to know. */
interface State {
  readonly round: number;
  /** The index of the next move. */
  readonly at: number;
  /** The last decision of each nemesis, also from earlier rounds: `disk:corrupt` keeps its victims. */
  readonly last: { readonly [nemesis: string]: FaultOp };
  readonly memory: RoundMemory;
  readonly faultMs: number;
  readonly waitingSinceMs?: number | undefined;
  readonly hasStalled?: boolean;
  readonly waitedInVain?: { readonly [outage in Outage]?: true };
  /** For a cluster that reports no leaders: the longest wait for the first write after a fault. */
  readonly failoverMs?: number;
  readonly isOver?: true;
}

/** Only `f` and `value` are recorded, or else the notes. */
interface Played extends FaultOp {
  readonly state: State;
  /** The move that this decision completes. */
  readonly move?: Move;
  readonly notes?: readonly FaultOp[];
  readonly unmet?: string;
  readonly nextMs: number | undefined;
}

/** `families` are the built-in nemeses as the target has them. Throws StepError. */
export function scenarioFamily(name: string, steps: readonly string[], families: NemesisFamilies): NemesisFamily {
  const nemesis = scenarioNemesis(name, `a scenario: ${steps.join(', ')}`, [{ moves: movesOf(steps, families) }]);
  const { summary, needs } = nemesis;
  return {
    summary,
    needs,
    shapes: {},
    isCombination: true,
    of: (shape) => (shape === undefined ? nemesis : undefined),
  };
}

/** The nemeses under whose names decisions are recorded: also those that others play, each one once. */
export const withSteps = (nemeses: readonly Nemesis[]): readonly Nemesis[] =>
  nemeses
    .flatMap((one) => [...(one.scenario?.steps ?? (one.reactions ?? one.points)?.nemeses ?? []), one])
    .filter((one, index, all) => all.findIndex(({ name }) => name === one.name) === index);

export const stepsIn = ({ moves }: Round): readonly Nemesis[] =>
  moves.flatMap((move) => (move.phase === 'wait' ? [] : move.nemesis));

/** Plays the rounds in turn. After `mostRounds`, it ends the load. */
export function scenarioNemesis(
  name: string,
  summary: string,
  rounds: readonly Round[],
  mostRounds?: number,
): Nemesis & { readonly scenario: Scenario } {
  const steps = withSteps(rounds.flatMap(stepsIn));
  const stepOf = (op: FaultOp): Nemesis => steps.find((one) => one.name === textOf(op, 'nemesis')) ?? notAStep(op);
  const roundOf = ({ round }: State): Round => rounds[round % rounds.length] ?? notAStep(undefined);
  const named = steps.flatMap((one) => nodesNamedBy(one.name)).map((node) => Number(node.slice(1)));
  return {
    name,
    summary,
    needs: [...new Set(steps.flatMap(({ needs }) => needs))],
    fewestNodes: Math.max(...named, ...steps.map(({ fewestNodes = 1 }) => fewestNodes)),
    bites: 'rounds in which each step had an effect',
    scenario: {
      steps,
      seconds: Math.max(...rounds.map(secondsOf)),
      waits: rounds.flatMap(({ moves }) => moves.flatMap((move) => (move.phase === 'wait' ? move.wait : []))),
      stepOf,
      notesOf: (op) => (op as Played).notes,
      victimOf(op, manner) {
        const { move, state } = op as Played;
        return move?.phase === 'start' && move.manner === manner ? state.memory.victim : undefined;
      },
      countRounds: () => roundCounter(roundOf),
    },
    next(view, previous, random): Played | undefined {
      let { state } = (previous ?? {}) as Partial<Played>;
      if (state?.isOver) return undefined;
      if (state === undefined || state.at === roundOf(state).moves.length) {
        state = nextRound(state, view, rounds);
        if (state.round === mostRounds) return endLoad(state);
        const { trial } = roundOf(state);
        if (trial !== undefined) return noting(state, [trialEvent(trial)], 0);
      }
      const { moves, trial } = roundOf(state);
      const move = moves[state.at] ?? notAStep(previous);
      if (move.phase !== 'wait')
        return playFault(move, state, { view, random, scenario: name, isTrial: trial !== undefined });
      const { progress } = view;
      if (progress === undefined) throw new Error('a wait needs the progress of the run');
      const waiting = { ...state, waitingSinceMs: state.waitingSinceMs ?? progress.nowMs };
      if (move.wait.check !== undefined) return playCheck(move.wait.check, waiting, progress);
      return playWait(move, waiting, { ...view, progress }, trial !== undefined);
    },
    followUpMs: (op) => (op as Played).nextMs,
    invoke: (faults, op) => stepOf(op).invoke(faults, op),
    // The runner heals the steps, under their own names.
    heal: async () => ({ bites: 0 }),
  };
}

/** Decides nothing after its round. Once the cluster has stalled, it only ends its faults. */
export function singleRound(name: string, round: Round): Nemesis {
  const nemesis = scenarioNemesis(name, name, [round]);
  const isOver = ({ state: { at, hasStalled } }: Played): boolean =>
    at === round.moves.length || (hasStalled === true && round.moves[at]?.phase !== 'stop');
  return {
    ...nemesis,
    next: (view, previous, random) =>
      previous && isOver(previous as Played) ? undefined : nemesis.next(view, previous, random),
  };
}

const secondsOf = ({ moves }: Round): number => moves.reduce((sum, { waitMs = 0 }) => sum + waitMs, 0) / 1_000;

/** The turn of each trial moves on by one node, however many trials there are. */
function nextRound(before: State | undefined, view: ClusterView, rounds: readonly Round[]): State {
  const [round, trials] = [(before?.round ?? -1) + 1, rounds.length];
  const memory = { turn: (round % trials) + Math.floor(round / trials), hit: rounds[round % trials]?.hit ?? [] };
  return { last: {}, faultMs: 0, ...before, round, at: 0, memory: withLeader(memory, view) };
}

const withLeader = (memory: RoundMemory, view: ClusterView): RoundMemory => ({
  ...memory,
  formerLeader: rolesOf(view, memory).leader[0],
  led: ledIn(view),
});

const ledIn = (view: ClusterView): RoundMemory['led'] => ({ nodes: view.primaries, atMs: view.progress?.nowMs ?? 0 });

const endLoad = (state: State, ...notes: readonly FaultOp[]): Played =>
  noting({ ...state, isOver: true }, [...notes, LOAD_OVER], undefined);

const noting = (state: State, notes: readonly FaultOp[], nextMs: number | undefined): Played => ({
  f: 'note',
  value: null,
  state,
  notes,
  nextMs,
});

interface Stage {
  readonly view: ClusterView;
  readonly random: Random;
  readonly scenario: string;
  readonly isTrial: boolean;
}

function playFault(move: FaultMove, state: State, { view, random, scenario, isTrial }: Stage): Played {
  const [{ nemesis, phase }, { last }] = [move, state];
  // The cluster may have elected its first leader since the round began.
  const memory = isTrial && state.memory.hit.length === 0 ? withLeader(state.memory, view) : state.memory;
  const [own, roles] = [last[nemesis.name], rolesOf(view, memory)];
  // A stop repeats the fields of its start. The nemesis itself might change its fault first.
  const decided = (phase === 'stop' ? own : nemesis.next({ ...view, roles }, own, random)) ?? notAStep(own);
  const f = phase === 'request' ? decided.f : `${phase}-${familyOf(nemesis.name)}`;
  const op = { f, value: { ...fieldsOf(decided), scenario } };
  const named = phase === 'start' ? rolesIn(nemesis.name) : [];
  const out = phase === 'start' ? outageOf(op, view.nodes).out : [];
  const leader = named.includes('leader') ? roles.leader[0] : roles.leader.find((node) => out.includes(node));
  const victim = named.includes('follower') ? roles.follower[0] : (leader ?? out[0]);
  const next = {
    turn: memory.turn,
    hit: [...memory.hit, ...out],
    formerLeader: leader ?? memory.formerLeader,
    led: leader === undefined ? memory.led : ledIn(view),
    victim: victim ?? memory.victim,
    wantedMembers: isChangeOfMembers(op) ? nodesOf(op) : memory.wantedMembers,
  };
  const faultMs = view.progress?.nowMs ?? 0;
  return {
    ...op,
    move,
    nextMs: move.waitMs,
    state: { ...state, at: state.at + 1, last: { ...last, [nemesis.name]: op }, memory: next, faultMs },
  };
}

type Waiting = State & { readonly waitingSinceMs: number };
type Watched = ClusterView & { readonly progress: Progress };

/** A failed check ends the load, so that no later fault is blamed for the damage, or repairs it. */
function playCheck(check: Check, state: Waiting, progress: Progress): Played {
  const result = progress.check(check);
  if (result === undefined) return noting(state, [], POLL_MS);
  const event = waitEvent({
    for: check,
    isMet: result === 'passed',
    ms: Math.round(progress.nowMs - state.waitingSinceMs),
  });
  if (result === 'failed') return endLoad(state, event);
  return noting({ ...state, at: state.at + 1, waitingSinceMs: undefined }, result === 'passed' ? [event] : [], 0);
}

function playWait(move: WaitMove, state: Waiting, view: Watched, isTrial: boolean): Played {
  const [{ wait }, { progress, members }, { waitingSinceMs, faultMs, memory }] = [move, view, state];
  const active = Object.values(state.last).filter(({ f }) => f.startsWith('start-'));
  const cut = active.flatMap((op) => outageOf(op, view.nodes).out);
  // If a pair is split, neither side is a majority.
  const out =
    isTrial && view.nodes.every((node) => cut.includes(node)) ? cut.filter((node) => node === memory.victim) : cut;
  const writtenMs = progress.writesSince(waitingSinceMs, out);
  const writes = writtenMs.length;
  const leaders = leadersIn(view).filter((node) => !out.includes(node));
  const { formerLeader, wantedMembers, led } = memory;
  const successors = leaders.filter(
    (node) => node !== formerLeader && (!led?.nodes.includes(node) || progress.hasTakenOver(node, led.atMs)),
  );
  const isMet = wait.isMet({ progress, writes, leaders, members, successors, wantedMembers, faultMs });
  const ms = Math.round(progress.nowMs - waitingSinceMs);
  const outage = isTrial && active.length > 0 ? outageIn(active, memory) : undefined;
  const isPatient = !(outage && state.waitedInVain?.[outage]) || (progress.majorityServes === true && writes === 0);
  const shownMs = isTrial ? Math.max(progress.failoverMs, state.failoverMs ?? 0) : 0;
  const limitMs = Math.max(
    wait.limitMs ?? progress.limitMs * (isPatient ? 1 : IMPATIENT_SHARE),
    Math.min(progress.limitMs, shownMs * FAILOVER_MARGIN),
  );
  // A silence that began during the wait gets the whole time for recovery, or else it could not be judged.
  const isExtended = isPatient && wait.limitMs === undefined && progress.majorityServes !== false;
  const servedMs = isExtended ? (writtenMs.at(-1) ?? waitingSinceMs) - waitingSinceMs : 0;
  const endMs = limitMs + (servedMs < limitMs ? servedMs : 0);
  if (!isMet && ms < endMs) return noting(state, [], POLL_MS);
  const event = waitEvent({ for: wait.text, isMet, ms });
  if (isTrial && !isMet && wait.text === SERVICE && progress.hasOnlyTrials) return endLoad(state, event);
  // A trial sets a limit of its own where a correct system may stall.
  const hasFailed = !isMet && !(isTrial && wait.limitMs !== undefined);
  const next = {
    ...state,
    at: state.at + 1,
    waitingSinceMs: undefined,
    ...(hasFailed && writes === 0 && { hasStalled: true }),
    ...(hasFailed && outage && { waitedInVain: { ...state.waitedInVain, other: true as const, [outage]: true } }),
    ...(isMet && wait.text === NEW_LEADER && !progress.hasLeaders && { failoverMs: Math.max(ms, shownMs) }),
  };
  return {
    ...noting(next, [event], move.waitMs),
    move,
    ...(hasFailed && { unmet: `wait for ${wait.text}: not within ${duration(limitMs)}` }),
  };
}

function outageIn(faults: readonly FaultOp[], { hit, formerLeader }: RoundMemory): Outage {
  if (hit[0] !== formerLeader) return 'other';
  return withRestart(faults.map(classOf)).includes(RESTART) ? 'stop' : 'silence';
}

function notAStep(op: FaultOp | undefined): never {
  throw new Error(`a scenario cannot go on from the decision ${JSON.stringify(op)}`);
}

/**
 * A round counts if it has reached its end, each wait was met, and each fault had an effect between its start and its stop.
 * Requests are answered later, so it is enough that the cluster has accepted one of each kind by the healing.
 */
function roundCounter(roundOf: (state: State) => Round): RoundCounter {
  let [begun, isSpoilt] = [0, false];
  let noEffect = 'the load ended before its last step: raise --time-limit, or lower --nemesis-interval';
  const starts = new Map<number, FaultOutcome>();
  const [completed, accepted] = [[] as Round[], new Set<string>()];
  const refusedIn = (round: Round) => stepsIn(round).find(({ isRequest, name }) => isRequest && !accepted.has(name));
  const problemOf = (move: FaultMove, op: FaultOp, outcome: FaultOutcome): string | undefined => {
    const start = starts.get(move.step);
    starts.set(move.step, outcome);
    if (!isStop(op) || outcome.bites + (start?.bites ?? 0) > 0) return undefined;
    return `${move.nemesis.name}: ${Object(start?.detail).noEffect ?? count(0, move.nemesis.bites)}`;
  };
  return {
    add(op, outcome) {
      if (outcome.bites > 0) accepted.add(textOf(op, 'nemesis'));
      const { move, state, unmet } = op as Partial<Played>;
      if (move === undefined || state === undefined) return;
      if (begun <= state.round) [begun, isSpoilt] = [state.round + 1, false];
      const problem = move.phase === 'wait' ? unmet : problemOf(move, op, outcome);
      if (problem !== undefined && !isSpoilt) [noEffect, isSpoilt] = [`step ${move.step + 1}, ${problem}`, true];
      if (state.at === roundOf(state).moves.length && !isSpoilt) completed.push(roundOf(state));
    },
    total() {
      const refused = completed.flatMap((round) => refusedIn(round) ?? []);
      const bites = completed.length - refused.length;
      const why = refused[0] === undefined ? noEffect : `${refused[0].name}: ${count(0, refused[0].bites)}`;
      return { bites, detail: { rounds: begun, ...(bites === 0 && { noEffect: why }) } };
    },
  };
}
