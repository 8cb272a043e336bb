/**
 * The load of named requests. It aims at races: keys are mostly new, references go to the latest answers, and some
 * requests have a rival on the same key or object that is sent at the same instant. In a meeting, two new users go
 * through their steps, and send the last one at the same instant. All these requests and the retries count for the rate.
 */
import type { RequestAnswer, RequestInput, RequestOps } from '../../../histories/api-requests.ts';
import type { Invocation } from '../../../histories/op.ts';
import { stringifyJson } from '../../core/json.ts';
import type { Random } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import type { Generator, GeneratorContext, GeneratorEvent, Next, Thread } from '../../generators/generator.ts';
import { RETRY_DELAY_MS } from '../ending.ts';
import type { LoadOptions } from '../workload.ts';
import { agree, Chains, meetingPointsOf, plannedUses, type User } from './chains.ts';
import { Inputs } from './inputs.ts';
import { placeholderValue } from './ledger.ts';
import { type RequestShape, shapeNamed, stepsBefore, usedBy, usesOf } from './shapes.ts';

type Request = Invocation<RequestOps>;

/** The shares of requests that get a rival. Most races are about the first use of a key or an object. */
const RIVAL_SHARE = { first: 0.4, later: 0.1 };
/** The share of draws that begin a meeting, and of meetings in which both users end with the same step. */
const MEETING_SHARE = { all: 0.15, sameStep: 0.75 };
/** References go to this many of the latest answers. */
const RECENT_ANSWERS = 3;
/** An answer that repeats one of this many is no new object, such as the answer to a payment with an old key. */
const KNOWN_ANSWERS = 30;

interface Answer {
  readonly request: number;
  /** The values that other requests take from it. */
  readonly values: string;
  /** The names of the requests that have used it. */
  readonly usedBy: readonly string[];
}

interface Key {
  /** The number of the request that used it first. */
  readonly id: number;
  readonly usesLeft: number;
}

/** A request that is drawn already. */
interface Due {
  readonly op: Request;
  readonly atNs: number;
  /** It goes to another node, if a client of one is free. */
  readonly apartFrom?: string | undefined;
  /** The requests that have to succeed first. */
  readonly awaits?: readonly number[];
  /** It is sent at the same instant. */
  readonly rival?: Request | undefined;
}

interface State {
  readonly nextNumber: number;
  readonly pools: ReadonlyMap<string, readonly Key[]>;
  /** The latest answers that other requests can use, by the name of their request. */
  readonly answered: ReadonlyMap<string, readonly Answer[]>;
  readonly due: readonly Due[];
}

interface Setup extends LoadOptions {
  readonly shapes: readonly RequestShape[];
  readonly inputs: Inputs;
  readonly chains: Chains;
  /** Of the requests at which users can meet. */
  readonly meetingPoints: ReadonlyMap<RequestShape, readonly string[]>;
}

export function requestLoad(
  shapes: readonly RequestShape[],
  options: LoadOptions & { readonly mixedShare: number },
  nextNumber = 1,
): Generator<Request> {
  const points = shapes.map((shape) => [shape, meetingPointsOf(shape, shapes)] as const);
  const setup = {
    ...options,
    shapes,
    inputs: new Inputs(shapes, options.keyPrefix),
    chains: new Chains(shapes, options.mixedShare),
    meetingPoints: new Map(points.filter(([, { length }]) => length > 0)),
  };
  return new Load(setup, { nextNumber, pools: new Map(), answered: new Map(), due: [] });
}

class Load implements Generator<Request> {
  private readonly setup: Setup;
  private readonly state: State;

  constructor(setup: Setup, state: State) {
    this.setup = setup;
    this.state = state;
  }

  op(context: GeneratorContext): Next<Request> {
    const { threads, free, random, time } = context;
    if (threads.length === 0) return null;
    const due = this.state.due.find(({ atNs, awaits = [] }) => atNs <= time && awaits.length === 0);
    if (free.length < (due?.rival === undefined ? 1 : Math.min(2, threads.length)))
      return { scheduled: 'pending', until: Number.POSITIVE_INFINITY, rest: this };
    if (due !== undefined) {
      const apart = free.filter((thread) => this.contactOf(context, thread) !== due.apartFrom);
      const thread = random.pick(apart.length > 0 ? apart : free);
      const queued = [...rivalOf(due, this.contactOf(context, thread)), ...this.state.due.filter((one) => one !== due)];
      return { scheduled: { thread, time, op: due.op, isImmediate: true }, rest: this.with({ due: queued }) };
    }
    const thread = random.pick(free);
    const draft = new Draft(this.setup, this.state, random);
    const [first, ...others] = draft.requests();
    const { nextNumber, pools, answered } = draft;
    const queued = [...this.state.due, ...rivalOf(first, this.contactOf(context, thread)), ...others];
    return { scheduled: { thread, time, op: first.op }, rest: this.with({ nextNumber, pools, answered, due: queued }) };
  }

  update(context: GeneratorContext, { type, thread, time, op, output }: GeneratorEvent<Request>): Generator<Request> {
    if (type === 'invoke') return this;
    const { f, value } = op;
    const shape = shapeNamed(f, this.setup.shapes);
    if (type !== 'info') this.setup.chains.note(shape, value, type);
    if (type === 'ok') return this.withSuccess(f, { ...value, ...(output as RequestAnswer) });
    const { retry = 0 } = value;
    // If a retry fails, the outcome of the original is still unknown.
    if (retry >= (shape.definition.retry ?? 0) || (type === 'fail' && retry === 0)) return this.without(value.request);
    // The first retry comes at once, while the original may still be at work.
    const atNs = time + msToNs(RETRY_DELAY_MS) * (2 ** retry - 1);
    const again = {
      op: { f, value: { ...value, retry: retry + 1 } },
      atNs,
      apartFrom: this.contactOf(context, thread),
    };
    return this.with({ due: [...this.state.due, again] });
  }

  /** Gives up the steps that wait for this request. */
  private without(request: number): Load {
    const lost = this.state.due.filter(({ awaits }) => awaits?.includes(request));
    if (lost.length === 0) return this;
    const rest = this.with({ due: this.state.due.filter((one) => !lost.includes(one)) });
    return lost.reduce((load, { op }) => load.without(op.value.request), rest);
  }

  private withSuccess(name: string, answer: RequestInput & RequestAnswer): Load {
    const { request } = answer;
    const waiting = this.state.due.filter(({ awaits }) => awaits?.includes(request));
    if (waiting.length === 0) return this.withAnswer(name, answer);
    const due = this.state.due.map((one) => ({ ...one, awaits: (one.awaits ?? []).filter((it) => it !== request) }));
    // No other request may use up the objects of a race that is still to come.
    return waiting.some(({ rival }) => rival) ? this.with({ due }) : this.with({ due }).withAnswer(name, answer);
  }

  private withAnswer(name: string, answer: RequestInput & RequestAnswer): Load {
    const { request, uses } = answer;
    const users = this.setup.shapes.filter((shape) => shape.uses.includes(name));
    if (users.length === 0) return this;
    const used = users.flatMap(({ placeholders }) => placeholders.filter((one) => one.startsWith(`${name}.`)));
    const holder = { ...answer, earlier: {} } as Parameters<typeof placeholderValue>[0];
    const values = stringifyJson([
      users.some(({ after }) => after.includes(name)) ? request : (uses ?? null),
      used.map((one) => placeholderValue(holder, one.slice(name.length + 1)) ?? [request]),
    ]);
    const known = this.state.answered.get(name) ?? [];
    if (known.some((one) => one.values === values)) return this;
    const latest = [...known, { request, values, usedBy: [] }].slice(-KNOWN_ANSWERS);
    return this.with({ answered: new Map(this.state.answered).set(name, latest) });
  }

  private contactOf(context: GeneratorContext, thread: Thread): string | undefined {
    return this.setup.contactOf?.(Number(context.process(thread)));
  }

  private with(change: Partial<State>): Load {
    return new Load(this.setup, { ...this.state, ...change });
  }
}

const rivalOf = ({ rival }: Due, apartFrom: string | undefined): readonly Due[] =>
  rival === undefined ? [] : [{ op: rival, atNs: 0, apartFrom }];

/** Draws the requests of one instant with the steps that they still need, and keeps the state after them. */
class Draft {
  nextNumber: number;
  readonly pools: Map<string, readonly Key[]>;
  readonly answered: Map<string, readonly Answer[]>;
  readonly #setup: Setup;
  readonly #random: Random;
  /** The keys and the earlier requests that were chosen, by their names. A rival gets the same ones. */
  readonly #chosen = new Map<string, number>();
  readonly #steps: Request[] = [];
  #isFirstUse = false;

  constructor(setup: Setup, { nextNumber, pools, answered }: State, random: Random) {
    this.nextNumber = nextNumber;
    this.pools = new Map(pools);
    this.answered = new Map(answered);
    this.#setup = setup;
    this.#random = random;
  }

  /** The first one waits for nothing. */
  requests(): readonly [Due, ...Due[]] {
    const isMeeting = this.#setup.meetingPoints.size > 0 && this.#random.chance(MEETING_SHARE.all);
    const [op, rival] = isMeeting ? this.#meeting() : this.#race();
    const numbers = this.#steps.map(({ value }) => value.request);
    const last = { op, rival, atNs: 0, awaits: numbers };
    const [first, ...others] = this.#steps.map((step) => {
      return { op: step, atNs: 0, awaits: Object.values(step.value.uses ?? {}).filter((one) => numbers.includes(one)) };
    });
    return first === undefined ? [last] : [first, ...others, last];
  }

  #race(): readonly [Request, Request?] {
    const possible = this.#setup.shapes.filter(({ uses }) => uses.every((name) => this.answered.has(name)));
    const shape = weighted(possible, this.#random);
    const first = this.#request(shape);
    if (this.#random.chance(Number(shape.definition.twice ?? 0))) return [first, first];
    const rivals = possible.filter(({ inputs, uses }) =>
      [...inputs.keys(), ...uses].some((name) => this.#chosen.has(name)),
    );
    const share = this.#isFirstUse ? RIVAL_SHARE.first : RIVAL_SHARE.later;
    if (rivals.length === 0 || !this.#random.chance(share)) return [first];
    return [first, this.#request(this.#random.chance(0.5) ? shape : weighted(rivals, this.#random))];
  }

  /** Late steps are drawn more often, because users compete when they pay. */
  #meeting(): readonly [Request, Request] {
    const { shapes, meetingPoints } = this.#setup;
    const all = [...meetingPoints.keys()].flatMap((shape) => stepsBefore(shape, shapes).map(() => shape));
    const shape = weighted(all, this.#random);
    const others = all.filter((one) => meetingPoints.get(one)?.some((at) => meetingPoints.get(shape)?.includes(at)));
    const other = this.#random.chance(MEETING_SHARE.sameStep) ? shape : weighted(others, this.#random);
    const first = this.nextNumber;
    const maker = { key: first + 2, made: new Map() };
    // With one idempotency key, the second request would not reach the shared object.
    const hasOwnKeys = usedBy(shape, shapes).some(({ definition }) => definition.shared) && this.#random.chance(0.5);
    const draft = (step: RequestShape, user: User): Request => {
      const uses = plannedUses(step, user, { shapes, plan: (one, owner) => this.#plan(draft(one, owner)) });
      const request = this.nextNumber++;
      // After their first step, both take the same values, so that they meet on a seat or a code.
      const isOwn = step.uses.length === 0;
      const random = isOwn ? this.#random : this.#random.fork(`${first}/${step.name}`);
      const keyOf = () => (isOwn || hasOwnKeys ? user.key : first);
      return invocationOf(step, {
        request,
        inputs: this.#setup.inputs.draw(step, { request, random, keyOf }),
        ...uses,
      });
    };
    const userWith = (key: number): User => ({ key, made: new Map(), maker });
    return [draft(shape, userWith(first)), draft(other, userWith(first + 1))];
  }

  #plan(step: Request): number {
    this.#steps.push(step);
    return step.value.request;
  }

  #request(shape: RequestShape): Request {
    const request = this.nextNumber++;
    const keyOf = (pool: string) => this.#choose(pool, () => this.#takeKey(pool, request));
    const inputs = this.#setup.inputs.draw(shape, { request, random: this.#random, keyOf });
    const mixedShare = this.#setup.chains.mixedShareOf(shape);
    const isMixed = mixedShare > 0 && this.#random.chance(mixedShare);
    // The latest step comes first, because it decides those before it.
    const steps = this.#setup.shapes.filter(({ name }) => shape.uses.includes(name)).reverse();
    const numberOf = (step: RequestShape) => this.#choose(step.name, () => this.#takeAnswer(step, shape, isMixed));
    for (const step of steps) numberOf(step);
    const uses = usesOf(shape, (name) => numberOf(shapeNamed(name, steps)));
    return invocationOf(shape, { request, inputs, ...uses });
  }

  #choose(name: string, draw: () => number): number {
    const chosen = this.#chosen.get(name) ?? draw();
    this.#chosen.set(name, chosen);
    return chosen;
  }

  /** If the chain lacks this step, its user sends it first. */
  #takeAnswer(step: RequestShape, user: RequestShape, isMixed: boolean): number {
    const known = this.answered.get(step.name) ?? [];
    const chainOf = ({ request }: Answer) => this.#setup.chains.through(user, step.name, request);
    const fitting =
      isMixed || this.#chosen.size === 0 ? known : known.filter((one) => agree(this.#chosen, chainOf(one)));
    if (fitting.length === 0) return this.#plan(this.#request(step));
    const answer = this.#random.pick(fitting.slice(-RECENT_ANSWERS));
    if (!isMixed) for (const [name, request] of chainOf(answer)) this.#chosen.set(name, request);
    if (answer.usedBy.includes(user.name)) return answer.request;
    this.#isFirstUse = true;
    const used = { ...answer, usedBy: [...answer.usedBy, user.name] };
    this.answered.set(step.name, known.with(known.indexOf(answer), used));
    return answer.request;
  }

  /** Most keys are used two to four times, because the first uses race. A few live much longer. */
  #takeKey(pool: string, request: number): number {
    const { keyCount, opsPerKey } = this.#setup;
    const keys = this.pools.get(pool) ?? [];
    const old = keys[this.#random.int(keyCount)];
    const { id, usesLeft } = old ?? {
      id: request,
      usesLeft: Math.min(opsPerKey, Math.floor(2 / Math.sqrt(1 - this.#random.float()))),
    };
    this.#isFirstUse ||= old === undefined;
    const others = keys.filter((key) => key !== old);
    this.pools.set(pool, usesLeft > 1 ? [...others, { id, usesLeft: usesLeft - 1 }] : others);
    return id;
  }
}

function invocationOf({ name, definition: { timeoutMs } }: RequestShape, value: RequestInput): Request {
  return { f: name, value: timeoutMs === undefined ? value : { ...value, timeoutMs } };
}

function weighted(shapes: readonly RequestShape[], random: Random): RequestShape {
  const weightOf = ({ definition }: RequestShape): number => definition.weight ?? 1;
  let left = random.float() * shapes.reduce((sum, shape) => sum + weightOf(shape), 0);
  for (const shape of shapes) {
    left -= weightOf(shape);
    if (left < 0) return shape;
  }
  return random.pick(shapes);
}
