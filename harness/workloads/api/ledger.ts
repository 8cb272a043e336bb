/**
 * The requests of a history with their answers. It resolves references to earlier requests, and is what rules see. It
 * follows a growing history, and knows nothing that is not in it. At a fresh start, it forgets all requests but their numbers.
 */

import { isRequestInput, type RequestOps } from '../../../histories/api-requests.ts';
import { isFreshStart } from '../../../histories/episodes.ts';
import type { Op } from '../../../histories/op.ts';
import type { AcknowledgedRequest, SentRequest } from '../../../targets/api-definition.ts';
import { at } from '../../../targets/exchange.ts';
import { answerInError, isOutage, TOO_MANY_REQUESTS } from '../../core/answer-errors.ts';
import { UNEXPLAINED } from '../../core/errors.ts';
import type { Json } from '../../core/json.ts';
import { nsToMs } from '../../core/time.ts';
import { follow } from '../ending.ts';

export class Ledger {
  readonly #catchUp: () => void;
  readonly #requests: SentRequest[] = [];
  /** The places in `#requests` of those in progress, by process. */
  readonly #open = new Map<Op['process'], number>();
  /** The first acknowledged copy of each request. */
  readonly #answers = new Map<number, AcknowledgedRequest>();
  readonly #latest = new Map<string, AcknowledgedRequest>();
  #highest = 0;

  constructor(history: readonly Op[]) {
    this.#catchUp = follow<RequestOps>(history, (op) => this.#take(op));
  }

  /** In the order of their invocations. The list changes with the history, and its elements do not. */
  get requests(): readonly SentRequest[] {
    this.#catchUp();
    return this.#requests;
  }

  get nextNumber(): number {
    this.#catchUp();
    return this.#highest + 1;
  }

  answerTo(request: number): AcknowledgedRequest | undefined {
    this.#catchUp();
    return this.#answers.get(request);
  }

  /** The request of this name that was acknowledged last. */
  latest(name: string): AcknowledgedRequest | undefined {
    this.#catchUp();
    return this.#latest.get(name);
  }

  /** Whether this request is in progress, and none of its copies is acknowledged. */
  isAwaited(request: number): boolean {
    if (this.answerTo(request) !== undefined) return false;
    return [...this.#open.values()].some((place) => this.#requests[place]?.request === request);
  }

  #take(op: Op<RequestOps>): void {
    if (isFreshStart(op)) {
      this.#requests.length = 0;
      this.#answers.clear();
      this.#latest.clear();
    }
    if (op.process === 'nemesis' || !isRequestInput(op.value)) return;
    if (op.type === 'invoke') {
      const { request, inputs, uses = {} } = op.value;
      const earlier: { [name: string]: AcknowledgedRequest } = {};
      for (const [name, used] of Object.entries(uses)) {
        const answer = this.#answers.get(used);
        if (answer !== undefined) earlier[name] = answer;
      }
      this.#highest = Math.max(this.#highest, request);
      this.#open.set(op.process, this.#requests.length);
      const sentMs = nsToMs(op.time);
      this.#requests.push({ name: op.f, request, operation: op.index, inputs, earlier, outcome: 'unknown', sentMs });
      return;
    }
    const place = this.#open.get(op.process) ?? -1;
    const sent = this.#requests[place];
    if (sent === undefined) throw new Error(`event ${op.index} completes no request`);
    this.#open.delete(op.process);
    const answeredMs = nsToMs(op.time);
    if (op.type !== 'ok') {
      // Rules do not get the status of an answer that was not understood.
      const status = op.error?.startsWith(UNEXPLAINED) ? undefined : answerIn(op as Op)?.status;
      const outcome = op.type === 'fail' ? 'fail' : 'unknown';
      this.#requests[place] = { ...sent, outcome, ...(status !== undefined && { status, answeredMs }) };
      return;
    }
    const { status, headers = {} } = op.value;
    const body = op.value.body as AcknowledgedRequest['body'];
    const acknowledged = { ...sent, outcome: 'ok', status, body, headers, answeredMs } as const;
    this.#requests[place] = acknowledged;
    this.#latest.set(sent.name, acknowledged);
    if (!this.#answers.has(sent.request)) this.#answers.set(sent.request, acknowledged);
  }
}

/** Begins the error of a request that needs an answer which the run does not have. */
export const NOT_SENT = 'not sent, because';

export const answerIn = (op: Op | undefined) => answerInError((op && 'error' in op && op.error) || '');

/** Whether the API has answered without an error of the server, and without a success. */
export function isAnswer(op: Op): boolean {
  const status = answerIn(op)?.status;
  return status === TOO_MANY_REQUESTS || isRefusalStatus(status);
}

/** Whether the API has worked, and said no. Too Many Requests and errors of the server are no service. */
export const isRefusal = (op: Op | undefined): boolean => op?.type === 'fail' && isRefusalStatus(answerIn(op)?.status);

export const isRefusalStatus = (status: number | undefined): boolean => status !== undefined && !isOutage(status);

type Holder = Pick<SentRequest, 'inputs' | 'earlier' | 'body' | 'headers'>;

/** The value of a placeholder such as `amount`, `pay.body.id` or `refund.pay.key`. Undefined if there is none. */
export function placeholderValue(request: Holder, placeholder: string): Json | undefined {
  const [first = '', ...steps] = placeholder.split('.');
  if (first === 'body') return at(request.body, ...steps);
  if (first === 'headers') return at(request.headers, steps.join('.').toLowerCase());
  if (Object.hasOwn(request.inputs, first)) return at(request.inputs[first], ...steps);
  const earlier = Object.hasOwn(request.earlier, first) ? request.earlier[first] : undefined;
  return earlier && placeholderValue(earlier, steps.join('.'));
}
