/**
 * Finds the call that a request has caused, for placeholders such as `{{signup.mail.token}}`. A call says nothing about its
 * cause, and may come long after the answer, so it is recognized by the values that it shares with the request.
 */
import { isFreshStart } from '../../../histories/episodes.ts';
import { callsIn, type RecordedCall } from '../../../histories/outside-calls.ts';
import type { SentRequest } from '../../../targets/api-definition.ts';
import { DidNotHappen } from '../../../targets/client.ts';
import { at } from '../../../targets/exchange.ts';
import { excerptOf, UNEXPLAINED } from '../../core/errors.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { addTo } from '../../core/lists.ts';
import { percentDecoded } from '../../core/secret-parts.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { msToNs } from '../../core/time.ts';
import { fill, placeholdersIn } from '../../placeholders/placeholders.ts';
import { MAIL } from '../../placeholders/stand-ins.ts';
import type { CompanionHost } from '../workload.ts';
import { type Ledger, NOT_SENT, placeholderValue } from './ledger.ts';
import type { CallsByName } from './rule-query.ts';
import { type RequestShape, textsOf } from './shapes.ts';
import { isDistinct } from './witness.ts';

/** A placeholder that leads to a call: `pay.order.charge.answer.id` has the steps `pay`, `order` to its cause. */
export function callPlace(placeholder: string, names: readonly string[]) {
  const steps = placeholder.split('.');
  const end = steps.findIndex((step) => [...names, 'body', 'headers', 'cookies'].includes(step));
  const name = steps[end] ?? '';
  const isCall = end > 0 && steps[0] !== 'settings' && names.includes(name);
  return isCall ? { cause: steps.slice(0, end), name, fields: steps.slice(end + 1) } : undefined;
}

const ADDRESS = /[^\s<>"'(),;:=&?/@]+@[^\s<>"'(),;:=&?/@]+/g;
const POLL_MS = { first: 5, most: 100 };

interface Values {
  readonly all: ReadonlySet<string>;
  /** Mail addresses in lower case: those of the request, or if it has none, of the requests before it. */
  readonly addresses: readonly string[];
}

interface Run {
  readonly shapes: readonly RequestShape[];
  readonly ledger: Ledger;
  readonly host: CompanionHost;
}

/** Follows the calls of a growing history, from its last fresh start on. */
export class CausedCalls {
  readonly #names: readonly string[];
  readonly #shapes: readonly RequestShape[];
  readonly #ledger: Ledger;
  readonly #host: CompanionHost;
  readonly #calls = new Map<string | null, RecordedCall[]>();
  /** The value that all calls have at a place, or null if they differ. */
  readonly #constants = new Map<string, string | null>();
  #read: number;
  /** By the name of the call and the number of the request. */
  readonly #found = new Map<string, RecordedCall>();
  /** With the name of the request. Two requests with one address never get the same mail. */
  readonly #taken = new Set<string>();
  readonly #values = new WeakMap<SentRequest, Values>();

  constructor(names: readonly string[], { shapes, ledger, host }: Run) {
    this.#names = names;
    this.#shapes = shapes;
    this.#ledger = ledger;
    this.#host = host;
    this.#read = host.history.findLastIndex(isFreshStart) + 1;
  }

  byName(): CallsByName {
    return Object.fromEntries(this.#names.map((name) => [name, [...this.#named(name)]]));
  }

  #named(name: string): readonly RecordedCall[] {
    const { history } = this.#host;
    for (const call of callsIn(history.slice(this.#read))) {
      addTo(this.#calls, call.name, call);
      for (const [place, value] of cellsOf(call)) {
        this.#constants.set(place, !this.#constants.has(place) || this.#constants.get(place) === value ? value : null);
      }
    }
    this.#read = history.length;
    return this.#calls.get(name) ?? [];
  }

  isNamedBy(placeholder: string): boolean {
    return callPlace(placeholder, this.#names) !== undefined;
  }

  /** Throws DidNotHappen if the call does not come, or lacks the value. */
  async valueOf(placeholder: string, earlier: SentRequest['earlier']): Promise<Json> {
    const { cause = [], name = '', fields = [] } = callPlace(placeholder, this.#names) ?? {};
    let request = earlier[cause[0] ?? ''];
    for (const step of cause.slice(1)) request = request?.earlier[step];
    const call = request && (await this.#awaited(name, request));
    if (call === undefined) {
      const what = name === MAIL ? 'no mail to an address' : `no call ${name} with a value`;
      throw new DidNotHappen(`${NOT_SENT} ${what} of ${cause.at(-1)} came in time`);
    }
    const value = at(call, ...fields);
    if (value !== undefined) return value;
    const content = hideSecrets(stringifyJson(call.text ?? [call.body, call.answer]));
    throw new DidNotHappen(
      `${UNEXPLAINED} not sent, because {{${placeholder}}} has no value in ${excerptOf(content)}: correct it`,
    );
  }

  /** Waits for it as long as a client waits for an answer. */
  async #awaited(name: string, request: SentRequest): Promise<RecordedCall | undefined> {
    const { clock, opTimeoutSeconds = 0 } = this.#host;
    // The request must still have its own time, before the runner gives its client up.
    const endNs = clock.now() + msToNs(900 * opTimeoutSeconds);
    for (let pauseMs = POLL_MS.first; ; pauseMs = Math.min(2 * pauseMs, POLL_MS.most)) {
      const call = this.#find(name, request);
      if (call !== undefined || clock.now() >= endNs) return call;
      await new Promise<void>((resolve) => clock.at(Math.min(endNs, clock.now() + msToNs(pauseMs)), resolve));
    }
  }

  #find(name: string, request: SentRequest): RecordedCall | undefined {
    const key = `${name} ${request.request}`;
    if (this.#found.has(key)) return this.#found.get(key);
    // An earlier copy of the request may have made the call.
    const { operation } = this.#ledger.requests.find((one) => one.request === request.request) ?? request;
    const isFree = (call: RecordedCall): boolean =>
      call.operation > operation && !this.#taken.has(`${request.name} ${call.call}`);
    const call = this.#named(name).find((one) => isFree(one) && one.outcome !== 'fail' && this.#isOf(one, request));
    if (call === undefined) return undefined;
    this.#found.set(key, call);
    this.#taken.add(`${request.name} ${call.call}`);
    return call;
  }

  #isOf(call: RecordedCall, request: SentRequest): boolean {
    const cells = cellsOf(call);
    const leaves = cells.map(([, value]) => value);
    const { addresses } = this.#valuesOf(request);
    if (addressesIn(leaves).some((address) => addresses.includes(address))) return true;
    // A quantity that is 1 in all calls says nothing about the order with the id 1.
    const varying = cells.flatMap(([place, value]) => (this.#constants.get(place) === null ? [value] : []));
    return [varying, leaves].some((some) => this.#isNearest(new Set(some), call, request));
  }

  /** Whether the request has more of these values of a call than any other one of its name. */
  #isNearest(values: ReadonlySet<string>, call: RecordedCall, request: SentRequest): boolean {
    const sharedWith = (one: SentRequest) => [...values].filter((value) => this.#valuesOf(one).all.has(value));
    const own = sharedWith(request);
    if (own.length === 0) return false;
    // The id 1 may be a quantity in the call of another request, whose own id is known only with its answer.
    const isWeaker = (rival: SentRequest): boolean =>
      sharedWith(rival).length < own.length && (own.some(isDistinct) || !this.#ledger.isAwaited(rival.request));
    const isRival = ({ name, request: number, operation }: SentRequest): boolean =>
      name === request.name && number !== request.request && operation < call.operation;
    return this.#ledger.requests.filter(isRival).every(isWeaker);
  }

  /** What it has sent and got, and the requests before it, too. */
  #valuesOf(request: SentRequest): Values {
    const known = this.#values.get(request);
    if (known !== undefined) return known;
    const shape = this.#shapes.find(({ name }) => name === request.name);
    const templates = shape === undefined ? [] : textsOf(shape.definition).map(([, text]) => text);
    const filled = (text: string): string => fill(text, (name) => leavesOf(placeholderValue(request, name)).join());
    const got = leavesOf(request.body);
    const sent = templates.filter((text) => placeholdersIn(text).length > 0).map(filled);
    const earlier = Object.values(request.earlier).map((one) => this.#valuesOf(one));
    const addresses = [addressesIn(templates.map(filled).map(percentDecoded)), addressesIn(got)];
    const values = {
      all: new Set([...sent, ...leavesOf(request.inputs), ...got, ...earlier.flatMap(({ all }) => [...all])]),
      addresses: addresses.find(({ length }) => length > 0) ?? earlier.flatMap((one) => one.addresses),
    };
    this.#values.set(request, values);
    return values;
  }
}

/** The values by which a call is recognized, each with its place. */
function cellsOf({ name, recipients, body, query, params }: RecordedCall): readonly (readonly [string, string])[] {
  const below = (value: Json | undefined, place: string): readonly (readonly [string, string])[] =>
    typeof value === 'object' && value !== null
      ? Object.entries(value).flatMap(([field, one]) => below(one, `${place}.${field}`))
      : leavesOf(value).map((leaf) => [place, leaf]);
  return below(name === MAIL ? recipients : { body, query, params }, String(name));
}

const addressesIn = (texts: readonly string[]): readonly string[] =>
  texts.flatMap((text) => (text.includes('@') && text.length < 10_000 && text.toLowerCase().match(ADDRESS)) || []);

export function leavesOf(value: Json | undefined | readonly (Json | undefined)[]): readonly string[] {
  if (typeof value === 'object' && value !== null) return Object.values(value).flatMap(leavesOf);
  return value === undefined || value === null || value === '' || typeof value === 'boolean' ? [] : [String(value)];
}
