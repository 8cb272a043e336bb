/**
 * The load of named requests. It aims at races: keys are mostly new, references go to the latest answers, and some
 * requests have a rival on the same key or object that is sent at the same instant. Copies, rivals and retries count
 * for the rate.
 */
import type { RequestAnswer, RequestInput, RequestOps } from '../../../histories/api-requests.ts';
import type { Invocation } from '../../../histories/op.ts';
import { stringifyJson } from '../../core/json.ts';
import type { Random } from '../../core/random.ts';
import { msToNs } from '../../core/time.ts';
import type { Generator, GeneratorContext, GeneratorEvent, Next, Thread } from '../../generators/generator.ts';
import { RETRY_DELAY_MS } from '../ending.ts';
import type { LoadOptions } from '../workload.ts';
import { Inputs } from './inputs.ts';
import { placeholderValue } from './ledger.ts';
import type { RequestShape } from './shapes.ts';

type Request = Invocation<RequestOps>;

/** The shares of requests that get a rival. Most races are about the first use of a key or an object. */
const RIVAL_SHARE = { first: 0.4, later: 0.1 };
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
  readonly apartFrom: string | undefined;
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
}

export function requestLoad(shapes: readonly RequestShape[], options: LoadOptions): Generator<Request> {
  const setup = { ...options, shapes, inputs: new Inputs(shapes, options.keyPrefix) };
  return new Load(setup, { nextNumber: 1, pools: new Map(), answered: new Map(), due: [] });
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
    if (free.length === 0) return { scheduled: 'pending', until: Number.POSITIVE_INFINITY, rest: this };
    const due = this.state.due.find(({ atNs }) => atNs <= time);
    if (due !== undefined) {
      const apart = free.filter((thread) => this.contactOf(context, thread) !== due.apartFrom);
      const thread = random.pick(apart.length > 0 ? apart : free);
      const rest = this.with({ due: this.state.due.filter((one) => one !== due) });
      return { scheduled: { thread, time, op: due.op, isImmediate: true }, rest };
    }
    const thread = random.pick(free);
    const draft = new Draft(this.setup, this.state, random);
    const [op, ...others] = draft.requests();
    const apartFrom = this.contactOf(context, thread);
    const { nextNumber, pools, answered } = draft;
    const queued = [...this.state.due, ...others.map((other) => ({ op: other, atNs: 0, apartFrom }))];
    return { scheduled: { thread, time, op }, rest: this.with({ nextNumber, pools, answered, due: queued }) };
  }

  update(context: GeneratorContext, { type, thread, time, op, output }: GeneratorEvent<Request>): Generator<Request> {
    if (type === 'invoke') return this;
    const { f, value } = op;
    if (type === 'ok') return this.withAnswer(f, { ...value, ...(output as RequestAnswer) });
    const { retry = 0 } = value;
    const allowed = this.setup.shapes.find(({ name }) => name === f)?.definition.retry ?? 0;
    // If a retry fails, the outcome of the original is still unknown.
    if (retry >= allowed || (type === 'fail' && retry === 0)) return this;
    // The first retry comes at once, while the original may still be at work.
    const atNs = time + msToNs(RETRY_DELAY_MS) * (2 ** retry - 1);
    const again = {
      op: { f, value: { ...value, retry: retry + 1 } },
      atNs,
      apartFrom: this.contactOf(context, thread),
    };
    return this.with({ due: [...this.state.due, again] });
  }

  private withAnswer(name: string, answer: RequestInput & RequestAnswer): Load {
    const { request } = answer;
    const used = this.setup.shapes.flatMap(({ placeholders }) =>
      placeholders.filter((one) => one.startsWith(`${name}.`)),
    );
    if (used.length === 0) return this;
    const holder = { ...answer, earlier: {} } as Parameters<typeof placeholderValue>[0];
    const values = stringifyJson(used.map((one) => placeholderValue(holder, one.slice(name.length + 1)) ?? [request]));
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

/** Draws the requests of one instant, and keeps the state after them. */
class Draft {
  nextNumber: number;
  readonly pools: Map<string, readonly Key[]>;
  readonly answered: Map<string, readonly Answer[]>;
  readonly #setup: Setup;
  readonly #random: Random;
  /** The keys and the earlier requests that were chosen, by their names. A rival gets the same ones. */
  readonly #chosen = new Map<string, number>();
  #isFirstUse = false;

  constructor(setup: Setup, { nextNumber, pools, answered }: State, random: Random) {
    this.nextNumber = nextNumber;
    this.pools = new Map(pools);
    this.answered = new Map(answered);
    this.#setup = setup;
    this.#random = random;
  }

  requests(): readonly [Request, ...Request[]] {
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

  #request(shape: RequestShape): Request {
    const request = this.nextNumber++;
    const keyOf = (pool: string) => this.#choose(pool, () => this.#takeKey(pool, request));
    const inputs = this.#setup.inputs.draw(shape, { request, random: this.#random, keyOf });
    const uses = shape.uses.map((name) => [name, this.#choose(name, () => this.#takeAnswer(name, shape.name))]);
    const { timeoutMs } = shape.definition;
    const value: RequestInput = {
      request,
      inputs,
      ...(uses.length > 0 && { uses: Object.fromEntries(uses) }),
      ...(timeoutMs !== undefined && { timeoutMs }),
    };
    return { f: shape.name, value };
  }

  #choose(name: string, draw: () => number): number {
    const chosen = this.#chosen.get(name) ?? draw();
    this.#chosen.set(name, chosen);
    return chosen;
  }

  #takeAnswer(name: string, user: string): number {
    const known = this.answered.get(name) ?? [];
    const answer = this.#random.pick(known.slice(-RECENT_ANSWERS));
    if (answer.usedBy.includes(user)) return answer.request;
    this.#isFirstUse = true;
    this.answered.set(name, known.with(known.indexOf(answer), { ...answer, usedBy: [...answer.usedBy, user] }));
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

function weighted(shapes: readonly RequestShape[], random: Random): RequestShape {
  const weightOf = ({ definition }: RequestShape): number => definition.weight ?? 1;
  let left = random.float() * shapes.reduce((sum, shape) => sum + weightOf(shape), 0);
  for (const shape of shapes) {
    left -= weightOf(shape);
    if (left < 0) return shape;
  }
  return random.pick(shapes);
}
