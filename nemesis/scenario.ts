/**
 * A scenario is a nemesis that plays a list of steps, again and again: `pause:n1+n2`, `wait 2`, `kill:n3`, `heal pause`.
 * Each step is an ordinary decision of the built-in nemesis that it names, and is recorded under that name. So reports
 * and reproductions do not know scenarios. Only the healing has the scenario's name, with the rounds that counted.
 */
import { excerptOf, UserError } from '../harness/core/errors.ts';
import { didYouMean, parseDecimal } from '../harness/core/input.ts';
import { count } from '../harness/core/wording.ts';
import { familyOf, fieldsOf, isStop, textOf } from './decision.ts';
import { type NemesisFamilies, nodesNamedBy, parseNemeses } from './index.ts';
import type { FaultOp, FaultOutcome, Nemesis, NemesisFamily, RoundCounter } from './nemesis.ts';

const MAX_STEPS = 50;
const MAX_WAIT_SECONDS = 3_600;
/** The faults that begin with one decision and last until the next. */
const FAMILIES = ['partition', 'pause', 'kill', 'clock', 'packet', 'disk'];
const CHANGING = /^partition:(?:swizzle|shifting)\b/;

/** A mistake in the step with this index. */
export class StepError extends UserError {
  readonly index: number;

  constructor(index: number, message: string) {
    super(message);
    this.index = index;
  }
}

/** One decision of a round. */
interface Move {
  readonly nemesis: Nemesis;
  readonly phase: 'start' | 'stop';
  /** The index of the step that starts the fault. */
  readonly step: number;
  /** The time until the next move. Undefined: an interval of the run. */
  waitMs: number | undefined;
}

/** A decision with what the next one has to know. Only `f` and `value` are recorded. */
interface Played extends FaultOp {
  readonly move: number;
  /** The last decision of each nemesis, also from earlier rounds: `disk:corrupt` keeps its victims. */
  readonly last: { readonly [nemesis: string]: FaultOp };
}

/** `families` are the built-in nemeses as the target has them. Throws StepError. */
export function scenarioFamily(name: string, steps: readonly string[], families: NemesisFamilies): NemesisFamily {
  const nemesis = scenarioNemesis(name, steps, movesOf(steps, families));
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
    .flatMap((one) => [...(one.scenario?.steps ?? one.reactions?.nemeses ?? []), one])
    .filter((one, index, all) => all.findIndex(({ name }) => name === one.name) === index);

function scenarioNemesis(name: string, texts: readonly string[], moves: readonly Move[]): Nemesis {
  const steps = withSteps(moves.map(({ nemesis }) => nemesis));
  const stepOf = (op: FaultOp): Nemesis => steps.find((one) => one.name === textOf(op, 'nemesis')) ?? notAStep(op);
  const seconds = moves.reduce((sum, { waitMs = 0 }) => sum + waitMs, 0) / 1_000;
  const named = steps.flatMap((one) => nodesNamedBy(one.name)).map((node) => Number(node.slice(1)));
  return {
    name,
    summary: `a scenario: ${texts.join(', ')}`,
    needs: [...new Set(steps.flatMap(({ needs }) => needs))],
    fewestNodes: Math.max(...named, ...steps.map(({ fewestNodes = 1 }) => fewestNodes)),
    bites: 'rounds in which each step had an effect',
    scenario: { steps, seconds, stepOf, countRounds: () => roundCounter(moves) },
    next(view, previous, random): Played {
      const { move: before = -1, last = {} } = (previous ?? {}) as Partial<Played>;
      const move = (before + 1) % moves.length;
      const { nemesis, phase } = moves[move] ?? notAStep(previous);
      const own = last[nemesis.name];
      // A stop repeats the fields of its start. The nemesis itself might change its fault first.
      const decided = (phase === 'stop' ? own : nemesis.next(view, own, random)) ?? notAStep(previous);
      const op = { f: `${phase}-${familyOf(nemesis.name)}`, value: { ...fieldsOf(decided), scenario: name } };
      return { ...op, move, last: { ...last, [nemesis.name]: op } };
    },
    followUpMs: (op) => moves[(op as Played).move]?.waitMs,
    invoke: (faults, op) => stepOf(op).invoke(faults, op),
    // The runner heals the steps, under their own names.
    heal: async () => ({ bites: 0 }),
  };
}

function notAStep(op: FaultOp | undefined): never {
  throw new Error(`a scenario cannot go on from the decision ${JSON.stringify(op)}`);
}

/** A round counts if it has reached its end, and each of its faults had an effect between its start and its stop. */
function roundCounter(moves: readonly Move[]): RoundCounter {
  let [played, begun, bites] = [0, 0, 0];
  let noEffect = 'the load ended before its last step: raise --time-limit, or lower --nemesis-interval';
  const outcomes = new Map<number, FaultOutcome>();
  return {
    add(op, outcome) {
      const { nemesis, step } = moves[played % moves.length] ?? notAStep(op);
      if (played++ % moves.length === 0) {
        begun++;
        outcomes.clear();
      }
      const start = outcomes.get(step);
      if (!isStop(op)) outcomes.set(step, outcome);
      else if (outcome.bites + (start?.bites ?? 0) > 0) outcomes.delete(step);
      else noEffect = `step ${step + 1}, ${nemesis.name}: ${Object(start?.detail).noEffect ?? count(0, nemesis.bites)}`;
      if (played % moves.length === 0 && outcomes.size === 0) bites++;
    },
    total: () => ({ bites, detail: { rounds: begun, ...(bites === 0 && { noEffect }) } }),
  };
}

/** Faults that no step heals end together after the last step: after its wait, or else after an interval of the run. */
function movesOf(steps: readonly string[], families: NemesisFamilies): readonly Move[] {
  if (steps.length > MAX_STEPS) throw new StepError(MAX_STEPS, `a scenario has at most ${MAX_STEPS} steps: divide it`);
  const moves: Move[] = [];
  let active: readonly Move[] = [];
  const stop = (ended: readonly Move[]): void => {
    moves.push(...ended.map((start): Move => ({ ...start, phase: 'stop', waitMs: 0 })));
    active = active.filter((one) => !ended.includes(one));
  };
  for (const [step, text] of steps.entries()) {
    const [, word, rest = ''] = /^(wait|heal)(?:\s+(.*))?$/s.exec(text.trim()) ?? [];
    const last = moves.at(-1);
    try {
      if (word === 'heal') stop(healedBy(rest, active));
      else if (word === 'wait') {
        if (last === undefined) throw new UserError('begin with a fault: --nemesis-interval sets the time before it');
        last.waitMs = (last.waitMs ?? 0) + waitMsOf(rest);
      } else {
        const move: Move = { nemesis: faultOf(text.trim(), families, active), phase: 'start', step, waitMs: 0 };
        moves.push(move);
        active = [...active, move];
      }
    } catch (error) {
      throw error instanceof UserError ? new StepError(step, error.message) : error;
    }
  }
  const last = moves.at(-1);
  if (last === undefined) throw new StepError(0, 'expected at least one fault, such as kill:n1');
  if (last.waitMs === 0) last.waitMs = undefined;
  const open = active;
  stop(open);
  const end = moves.at(-1);
  if (open.length > 0 && end !== undefined) end.waitMs = undefined;
  return moves;
}

function waitMsOf(text: string): number {
  const seconds = parseDecimal(text) ?? Number.NaN;
  if (seconds >= 0.001 && seconds <= MAX_WAIT_SECONDS) return seconds * 1_000;
  throw new UserError(`wait takes seconds from 0.001 to ${MAX_WAIT_SECONDS}, as in wait 2.5, got ${excerptOf(text)}`);
}

/** `heal pause:n1` ends that fault, `heal pause` every pause, and `heal all` every fault. */
function healedBy(text: string, active: readonly Move[]): readonly Move[] {
  const healed = active.filter(({ nemesis: { name } }) => [name, familyOf(name), 'all'].includes(text));
  if (healed.length > 0) return healed;
  const names = active.map(({ nemesis }) => nemesis.name);
  const advice = names.length === 0 ? 'start it in an earlier step' : `heal ${names.join(', ')} or all`;
  throw new UserError(`${excerptOf(text)} cannot be healed, because no such fault is active here: ${advice}`);
}

function faultOf(text: string, families: NemesisFamilies, active: readonly Move[]): Nemesis {
  const [word = ''] = text.split(/[\s:@,]/);
  if (!FAMILIES.includes(word)) {
    const known = [...FAMILIES, 'wait', 'heal'];
    throw new UserError(`unknown step ${excerptOf(word)}${didYouMean(word, known)}; available: ${known.join(', ')}`);
  }
  if (/[\s@,]/.test(text))
    throw new UserError(`write one fault in each step, without spaces or @, as in pause:n1+n2, got ${excerptOf(text)}`);
  if (!Object.hasOwn(families, word))
    throw new UserError(`the target has its own nemesis ${word}, and steps are built-in faults: rename the nemesis`);
  if (CHANGING.test(text)) throw new UserError(`${text} has steps of its own: write each cut as a step`);
  if (active.some(({ nemesis }) => nemesis.name === text))
    throw new UserError(`${text} is still active here: write heal ${text} before it`);
  return parseNemeses(text, families)[0] ?? notAStep(undefined);
}
