/**
 * Finds out whether a request that always leads to one page does anything, because a server that refuses with a redirect
 * also answers 200. Under load nobody can tell who wrote a row, so the request is sent alone after the run, while the
 * databases and stand-ins are watched. workloads/api/pages.ts judges what is recorded here.
 */

import { outOfRange } from '../../../checkers/out-of-range.ts';
import { callsIn } from '../../../histories/outside-calls.ts';
import type { Inspector } from '../../../targets/api-definition.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { randomOf } from '../../core/random.ts';
import { Changes } from '../../episodes/serial/changes.ts';
import { type Change, Unreadable } from '../../episodes/serial/copy.ts';
import { Waiter } from '../../episodes/stage.ts';
import { placeholdersIn } from '../../placeholders/placeholders.ts';
import { Inputs } from '../../workloads/api/inputs.ts';
import { isRefusal, Ledger, placeholderValue } from '../../workloads/api/ledger.ts';
import { kindOfPage, onlyPages, PAGE_PROBE, type PageDoubt, pathIn, pathOfRead } from '../../workloads/api/pages.ts';
import { isRuleEvent, type RuleResult } from '../../workloads/api/rule-event.ts';
import { drawnOf, type RequestShape, shapesOf, usedBy, usesOf } from '../../workloads/api/shapes.ts';
import type { RunContext } from './phases.ts';

/** For each attempt, the time for work after an answer. Later ones also outlast a restart. */
const WAITS_MS = [50, 500, 2_500];

/** Sends and records nothing unless a request is in doubt. */
export async function probePages(context: RunContext, inspector: Inspector): Promise<void> {
  const { workload, recorder, companion } = context;
  const shapes = drawnOf(shapesOf(workload.requests ?? {}));
  const pages = onlyPages(recorder.history);
  const checked = recorder.history.filter(isRuleEvent).flatMap(({ value }) => (value as RuleResult).checkedPages ?? []);
  const record = (value: PageDoubt | null) =>
    recorder.record({ process: 'nemesis', type: 'info', f: PAGE_PROBE, value });
  for (const shape of shapes) {
    const { name: request } = shape;
    const page = pages.get(request);
    if (page === undefined || context.isInterrupted() || leadsToContent(shape, page)) continue;
    // A login may write nothing but its cookie. If that is no good, the next step shows it.
    if (companion?.cookieSetters?.has(request) && shapes.some(({ uses }) => uses.includes(request))) continue;
    record(null);
    const hasEffect = await new Probe(context, inspector, shapes).hasEffect(shape);
    if (hasEffect ?? (isOfObject(page) || checked.includes(request))) continue;
    record({ request, page, wasWatched: hasEffect === false });
    return;
  }
}

const isOfObject = (page: string): boolean => pathIn(page).includes('*');

/** A read has no effect. It has got what it asked for if `/latest` leads to `/orders/7`, or `/orders` to `/orders/`. */
function leadsToContent(shape: RequestShape, page: string): boolean {
  const path = pathOfRead(shape);
  return path !== undefined && (isOfObject(page) || pathIn(kindOfPage(path)) === pathIn(page));
}

const textsIn = (value: Json | undefined): readonly string[] =>
  typeof value === 'object' || value === undefined ? Object.values(value ?? {}).flatMap(textsIn) : [String(value)];

/** A shorter value, such as the id 7, is a part of many texts. */
const DISTINCT_LENGTH = 5;

/** A refusal may store or renew a session. So a row or key counts only with one of the request's values, if it has any. */
function isAbout({ name, before, after, unread }: Change, values: readonly string[]): boolean {
  // Only its lifetime has changed.
  if (before === after && unread === undefined) return false;
  if (values.length === 0) return true;
  const texts = [name, ...name.split(/\W/), ...textsIn(before), ...textsIn(after)];
  return values.some((value) =>
    texts.some((text) => (value.length < DISTINCT_LENGTH ? text === value : text.includes(value))),
  );
}

class Probe {
  readonly #context: RunContext;
  readonly #shapes: readonly RequestShape[];
  readonly #changes: Changes;
  readonly #hasDatabases: boolean;
  readonly #ledger: Ledger;
  /** The length of the history at the last look. */
  #read = 0;

  constructor(context: RunContext, inspector: Inspector, shapes: readonly RequestShape[]) {
    const databases = context.workload.serial?.databases ?? [];
    this.#context = context;
    this.#shapes = shapes;
    this.#changes = new Changes(inspector, databases);
    this.#hasDatabases = databases.length > 0;
    this.#ledger = new Ledger(context.recorder.history);
  }

  /** Undefined if that could not be seen. */
  async hasEffect(shape: RequestShape): Promise<boolean | undefined> {
    let wasIdle = false;
    for (const waitMs of WAITS_MS) {
      try {
        const hasEffect = await this.#attempt(shape, waitMs);
        if (hasEffect) return true;
        wasIdle ||= hasEffect === false;
      } catch (error) {
        if (!(error instanceof Unreadable)) throw error;
      }
      if (!wasIdle) await new Waiter(this.#context.clock).sleep(waitMs);
    }
    return wasIdle && this.#hasDatabases && this.#changes.tooLarge.size === 0 ? false : undefined;
  }

  async #attempt(shape: RequestShape, waitMs: number): Promise<boolean | undefined> {
    const chain = new Map<string, number>();
    for (const step of usedBy(shape, this.#shapes)) {
      // New objects may be sold out.
      const request = (await this.#send(step, chain)) ?? this.#ledger.latest(step.name)?.request;
      if (request === undefined) return undefined;
      chain.set(step.name, request);
    }
    await this.#changedAfter(waitMs);
    const byThemselves = await this.#changedAfter(waitMs);
    const answer = this.#ledger.answerTo((await this.#send(shape, chain)) ?? -1);
    if (answer === undefined) {
      // The target can tell the refusals of this request, and they are not this page.
      return this.#context.recorder.history.some((op) => op.f === shape.name && isRefusal(op)) || undefined;
    }
    const { request, body = null } = shape.definition;
    const values = placeholdersIn(`${request} ${stringifyJson(body)}`).flatMap((name) =>
      textsIn(placeholderValue(answer, name)),
    );
    return (await this.#changedAfter(waitMs, values)).some((place) => !byThemselves.includes(place));
  }

  /** The tables, keys and stand-ins with a change since the last look. */
  async #changedAfter(waitMs: number, values: readonly string[] = []): Promise<readonly string[]> {
    const { clock, recorder } = this.#context;
    await new Waiter(clock).sleep(waitMs);
    const changes = (await this.#changes.look()).filter((change) => isAbout(change, values));
    const calls = callsIn(recorder.history.slice(this.#read));
    this.#read = recorder.history.length;
    return [...changes.map(({ kind, name }) => `${kind} ${name}`), ...calls.map(({ name }) => `call ${name}`)];
  }

  /** Returns the number of the request, if it has succeeded. */
  async #send(shape: RequestShape, chain: ReadonlyMap<string, number>): Promise<number | undefined> {
    const { plan, load, interpreter, isInterrupted } = this.#context;
    if (isInterrupted()) return undefined;
    const request = this.#ledger.nextNumber;
    const random = randomOf(plan.seed).fork(`pages/${request}`);
    const inputs = new Inputs(this.#shapes, load.keyPrefix).draw(shape, { request, random, keyOf: () => request });
    const value = { request, inputs, ...usesOf(shape, (name) => chain.get(name) ?? outOfRange()) };
    return (await interpreter.perform(0, { f: shape.name, value })) === 'ok' ? request : undefined;
  }
}
