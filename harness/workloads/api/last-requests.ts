/**
 * The requests after all faults are healed. Each client sends each request that has ever succeeded until it succeeds
 * again, on objects that the client makes anew, because old ones may be used up or lost. One client also tries the
 * requests that have not succeeded yet, so that a short run is not unknown by chance. If some clients are served and
 * others only refused, all try again in a second round, which tells a sell-out from a broken replica. `recovery.ts`
 * judges the answers.
 */
import type { RequestOps } from '../../../histories/api-requests.ts';
import type { Invocation, Op } from '../../../histories/op.ts';
import type { Random } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import { type Step, type Unfolding, unfold } from '../../generators/basic.ts';
import { phases } from '../../generators/composition.ts';
import type { Generator, GeneratorContext, GeneratorEvent, Thread } from '../../generators/generator.ts';
import { clients, eachThread } from '../../generators/threads.ts';
import { RETRY_DELAY_MS } from '../ending.ts';
import type { FinalOptions } from '../workload.ts';
import { Inputs } from './inputs.ts';
import { isRefusal, Ledger } from './ledger.ts';
import { ENOUGH_REFUSALS, endsAfterHealing, Refusals } from './refusals.ts';
import { type RequestShape, stepsBefore, usedBy, usesOf } from './shapes.ts';

type Request = Invocation<RequestOps>;

/** For a request that has never succeeded. */
const MAX_ATTEMPTS = 10;

/** The numbers of requests that have succeeded one after the other, by their names. */
type Chain = { readonly [name: string]: number };

/** A request that one client still has to get through. */
interface Goal {
  readonly shape: RequestShape;
  readonly attempts: number;
  /** How many attempts in a row were refused. */
  readonly refusals: number;
  readonly notBeforeNs: number;
  /** How far earlier attempts came. */
  readonly chains: readonly Chain[];
  /** Set if the client does not need this success, and only shows whether there is still one to get. */
  readonly isWitness?: boolean;
}

interface Attempt {
  /** The requests that are left. The goal is the last one. */
  readonly steps: readonly RequestShape[];
  readonly chain: Chain;
  /** Set if all steps share this key. Such an attempt continues after a refusal, on an old object if necessary. */
  readonly sharedKey?: number;
}

/** The attempt is for the first goal. After a failure that goal moves to the end, so that it holds up no other one. */
interface State {
  readonly isSecondRound?: boolean;
  readonly goals?: readonly Goal[];
  readonly attempt?: Attempt;
}

export function lastRequests(shapes: readonly RequestShape[], options: FinalOptions): Generator<Request> {
  const requests = new LastRequests(shapes, options);
  const round = (state: State) => eachThread(unfold<State, Request>(state, requests));
  return clients(phases(round({}), round({ isSecondRound: true })));
}

class LastRequests implements Unfolding<State, Request> {
  readonly #shapes: readonly RequestShape[];
  readonly #history: readonly Op[];
  readonly #ledger: Ledger;
  readonly #inputs: Inputs;
  readonly #working: readonly RequestShape[];
  readonly #refusals: Refusals;
  /** The goals that wait for the second round, each with the step that was refused. */
  readonly #putOff: { readonly thread: Thread; readonly goal: Goal; readonly step: string }[] = [];
  readonly #firstNumber: number;

  constructor(shapes: readonly RequestShape[], { history = [], keyPrefix }: FinalOptions) {
    this.#shapes = shapes;
    this.#history = history;
    this.#ledger = new Ledger(history);
    this.#inputs = new Inputs(shapes, keyPrefix);
    this.#working = shapes.filter(({ name }) => this.#ledger.latest(name) !== undefined);
    this.#refusals = new Refusals(history, shapes);
    this.#firstNumber = this.#ledger.nextNumber;
  }

  next(state: State, { random }: GeneratorContext, thread: Thread): Step<State, Request> | null {
    const { goals = state.isSecondRound ? this.#secondGoalsOf(thread) : this.#goalsOf(thread) } = state;
    const [goal] = goals;
    if (goal === undefined) return null;
    const attempt = state.attempt ?? this.#attemptAt(goal, random);
    const [shape = goal.shape] = attempt.steps;
    const request = this.#ledger.nextNumber;
    const inputs = this.#inputs.draw(shape, { request, random, keyOf: () => attempt.sharedKey ?? request });
    const value = { request, inputs, ...usesOf(shape, (name) => attempt.chain[name] ?? unreached(name)) };
    return { op: { f: shape.name, value }, state: { ...state, goals, attempt }, at: goal.notBeforeNs };
  }

  update(state: State, event: GeneratorEvent<Request>): State {
    return { isSecondRound: state.isSecondRound === true, ...this.#after(state, event) };
  }

  #after(state: State, { type, op, time, thread }: GeneratorEvent<Request>): State {
    const { goals = [], attempt } = state;
    const [goal, ...others] = goals;
    if (type === 'invoke' || goal === undefined || attempt === undefined) return state;
    const [, ...steps] = attempt.steps;
    const after = (request: number): Attempt => ({ ...attempt, steps, chain: { ...attempt.chain, [op.f]: request } });
    if (type === 'ok') {
      const left = goals.filter(({ shape }) => shape.name !== op.f);
      return { goals: left, ...(steps.length > 0 && { attempt: after(op.value.request) }) };
    }
    // The interpreter has just recorded this event.
    const isRefused = isRefusal(this.#history.at(-1));
    const isShared = attempt.sharedKey !== undefined;
    const old = isRefused && isShared && steps.length > 0 ? this.#ledger.latest(op.f) : undefined;
    if (old !== undefined) return { goals, attempt: after(old.request) };
    const again: Goal = {
      ...goal,
      attempts: goal.attempts + 1,
      refusals: isRefused ? goal.refusals + 1 : 0,
      notBeforeNs: time + msToNs(RETRY_DELAY_MS),
      chains: isShared ? goal.chains : [...goal.chains, attempt.chain],
    };
    if (this.#isHopeless(again)) return { goals: others };
    const isServedElsewhere = (this.#ledger.latest(op.f)?.request ?? 0) >= this.#firstNumber;
    if (state.isSecondRound || again.refusals < ENOUGH_REFUSALS || !isServedElsewhere)
      return { goals: [...others, again] };
    this.#putOff.push({ thread, goal: { ...again, refusals: 0 }, step: op.f });
    return { goals: others };
  }

  /** Long chains come first, because they serve the goals of their steps, too. */
  #goalsOf(thread: Thread): readonly Goal[] {
    const shapes = thread === 0 ? this.#shapes : this.#working;
    return shapes.toReversed().map((shape) => goalOf(shape));
  }

  #secondGoalsOf(thread: Thread): readonly Goal[] {
    const own = this.#putOff.filter((one) => one.thread === thread).map(({ goal }) => goal);
    const doubted = this.#shapes.filter(({ name }) => this.#putOff.some(({ step }) => step === name));
    const others = doubted.filter((shape) => !own.some((goal) => goal.shape === shape));
    return [...own, ...others.map((shape) => ({ ...goalOf(shape), isWitness: true }))];
  }

  /**
   * Three ways take turns. A new chain helps if the object was unsuitable. An earlier chain helps if a worker has to
   * process the object first. Other requests on the same object or key help if the request needs them without naming
   * them, as a refund needs a capture.
   */
  #attemptAt({ shape, attempts, chains }: Goal, random: Random): Attempt {
    const needed = this.#stepsTo(shape);
    if (attempts % 3 === 0) return { steps: needed, chain: {} };
    if (attempts % 3 === 1) {
      const longest = Math.max(...chains.map((one) => Object.keys(one).length));
      const chain = random.pick(chains.filter((one) => Object.keys(one).length === longest));
      return { steps: needed.filter(({ name }) => !Object.hasOwn(chain, name)), chain };
    }
    const objects = needed.flatMap(objectsOf);
    const related = this.#working.filter((other) => objectsOf(other).some((one) => objects.includes(one)));
    const chosen = related.filter(() => random.chance(0.5)).flatMap((one) => [...usedBy(one, this.#shapes), one]);
    const before = this.#shapes.filter((one) => needed.includes(one) || chosen.includes(one));
    const steps = before.filter((one) => one !== shape && !usedBy(one, this.#shapes).includes(shape));
    return { steps: [...steps, shape], chain: {}, sharedKey: this.#ledger.nextNumber };
  }

  /** Another user makes the shared objects first, because a seller cannot bid in their own auction. */
  #stepsTo(shape: RequestShape): readonly RequestShape[] {
    const own = [...stepsBefore(shape, this.#shapes), shape];
    const foreign = this.#shapes.filter(({ name }) => own.some((step) => step.foreign.includes(name)));
    const others = foreign.flatMap((one) => [...usedBy(one, this.#shapes), one]);
    return [...this.#shapes.filter((one) => others.includes(one)), ...own];
  }

  #isHopeless({ shape, attempts, refusals, isWitness }: Goal): boolean {
    if (isWitness) return attempts >= ENOUGH_REFUSALS;
    if (!this.#working.includes(shape)) return attempts >= MAX_ATTEMPTS;
    return refusals >= ENOUGH_REFUSALS && this.#refusals.areRight(shape.name, endsAfterHealing(this.#history));
  }
}

function unreached(name: string): never {
  throw new Error(`the attempt has left out the request ${name}`);
}

const goalOf = (shape: RequestShape): Goal => ({ shape, attempts: 0, refusals: 0, notBeforeNs: 0, chains: [] });

const objectsOf = ({ uses, pools }: RequestShape): readonly string[] => [...uses, ...pools];
