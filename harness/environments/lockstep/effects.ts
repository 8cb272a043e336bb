/** Reads and checks a line of effects (docs/reference/wrapper-and-lockstep.md). */
import * as shape from '../../../histories/shape.ts';
import type { InvariantStatement, NodeId } from '../../../targets/runtime.ts';
import { excerptOf } from '../../core/errors.ts';
import { didYouMean, parseJson } from '../../core/input.ts';
import { isObject, type Json, type JsonObject, objectOf } from '../../core/json.ts';
import { messageOf } from './messages.ts';
import { ProtocolError, strayOutput } from './process.ts';

interface Fields {
  send: { to: NodeId; body: Uint8Array };
  timer: { name: string; ms: number | bigint };
  cancel: { name: string };
  append: { file: string; data: string };
  write: { file: string; data: string };
  sync: { file: string; id?: number | bigint | null };
  ok: { id: string; value: Json };
  fail: { id: string; error?: string | null };
  redirect: { id: string; to?: NodeId | null };
  unknown: { id: string; error?: string | null };
  status: {
    role: string;
    primary: boolean;
    term?: number | bigint | null;
    members?: readonly NodeId[] | null;
    witness?: boolean | null;
    logLength?: number | bigint | null;
    detail?: JsonObject | null;
  };
  invariant: InvariantStatement;
  log: { text: string };
  reached: { situation: string };
  panic: { text: string };
}

export type Effect<Name extends keyof Fields = keyof Fields> = {
  [N in Name]: Readonly<{ effect: N } & Fields[N]>;
}[Name];

export type Answer = Effect<'ok' | 'fail' | 'redirect' | 'unknown'>;

const { boolean, listOf, text } = shape;
const maybe = (fits: shape.Shape): shape.Shape => shape.optional(shape.orNull(fits));
const present: shape.Shape = (value) => value !== undefined;
const number: shape.Shape = (value) => typeof value === 'number' || typeof value === 'bigint';

const FIELDS: { readonly [N in keyof Fields]: { readonly [field in keyof Fields[N]]-?: shape.Shape } } = {
  send: { to: text, body: isObject },
  timer: { name: text, ms: number },
  cancel: { name: text },
  append: { file: text, data: text },
  write: { file: text, data: text },
  sync: { file: text, id: maybe(number) },
  ok: { id: text, value: present },
  fail: { id: text, error: maybe(text) },
  redirect: { id: text, to: maybe(text) },
  unknown: { id: text, error: maybe(text) },
  status: {
    role: text,
    primary: boolean,
    term: maybe(number),
    members: maybe(listOf(text)),
    witness: maybe(boolean),
    logLength: maybe(number),
    detail: maybe(isObject),
  },
  invariant: { name: text, kind: text, value: present, key: maybe(present), isVolatile: maybe(boolean) },
  log: { text },
  reached: { situation: text },
  panic: { text },
};

const SHAPES = new Map<unknown, shape.Shape>(
  Object.entries(FIELDS).map(([name, fields]) => [name, shape.object({ effect: text, ...fields })]),
);

const ANSWER = shape.object({ step: number, effects: listOf(isObject) });

/** By their line without its step. Two of three lines have come before: ticks, heartbeats, and empty lists. */
const known = new Map<string, readonly Effect[]>();
const MAX_KNOWN = { lines: 2_000, length: 600 };

/** Without the number of the step, one line too many would be taken for the next answer. Throws ProtocolError. */
export function effectsIn(line: string, step: number): readonly Effect[] {
  const rest = line.length > MAX_KNOWN.length ? undefined : withoutStep(line, step);
  if (rest === undefined) return readEffects(line, step);
  let effects = known.get(rest);
  if (effects === undefined) {
    effects = readEffects(line, step);
    if (known.size === MAX_KNOWN.lines) known.clear();
    known.set(rest, effects);
  }
  return effects;
}

/** Undefined unless the line begins or ends with this step. The rest keeps its comma, which tells the two forms apart. */
function withoutStep(line: string, step: number): string | undefined {
  const isFirst = line.startsWith('{"s');
  const end = isFirst ? line.indexOf(',') : line.length - 1;
  const start = startOfStep(line, end, step);
  if (isFirst) return start === 1 ? line.slice(end) : undefined;
  return start > 0 && line[0] === '{' && line[end] === '}' ? line.slice(0, start) : undefined;
}

const STEP = '"step":';
const ZERO = 0x30;

/** Where the field with this step begins, if it ends before `end`, and otherwise -1. */
function startOfStep(line: string, end: number, step: number): number {
  let at = end;
  for (let rest = step; rest > 0 || at === end; rest = Math.floor(rest / 10)) {
    if (line.charCodeAt(--at) !== ZERO + (rest % 10)) return -1;
  }
  at -= STEP.length + (line[at - 1] === ' ' ? 1 : 0);
  return line.startsWith(STEP, at) ? at : -1;
}

function readEffects(line: string, step: number): readonly Effect[] {
  const answer = answerIn(line);
  if (answer === undefined) throw strayOutput(line);
  if (answer.step !== step) {
    throw new ProtocolError(`answered step ${answer.step} in step ${step}: write exactly one line for each event`);
  }
  const { effects } = answer;
  for (const effect of effects) {
    const fits = SHAPES.get(effect.effect);
    if (fits?.(effect)) continue;
    const names = Object.keys(FIELDS);
    const problem =
      fits?.complaintAbout?.(effect) ??
      `the field effect must be one of ${names.join(', ')}${didYouMean(String(effect.effect), names)}`;
    throw new ProtocolError(`answered ${excerptOf(effect)}: ${problem}`);
  }
  let bodies: ReturnType<typeof bodiesIn> | undefined;
  return effects.map((effect, position) => {
    if (effect.effect !== 'send') return effect;
    bodies ??= bodiesIn(line);
    const text = bodies[position];
    if (text === undefined) throw new Error(`the body of effect ${position} was not found in ${line}`);
    const { type } = objectOf(effect.body);
    return { effect: 'send', to: effect.to, body: messageOf(text, typeof type === 'string' ? type : undefined) };
  }) as unknown as readonly Effect[];
}

type Line = { readonly step: number; readonly effects: readonly JsonObject[] };

/** Bodies are passed on as text, so their large numbers need no exact parser. */
function answerIn(line: string): Line | undefined {
  try {
    const answer = JSON.parse(line) as Line;
    if (!ANSWER(answer)) return undefined;
    const isRounded = answer.effects.some((effect) => effect.effect !== 'send' && hasLargeNumber(effect));
    return isRounded ? (parseJson(line) as Line) : answer;
  } catch {
    return undefined;
  }
}

function hasLargeNumber(value: Json | undefined): boolean {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER;
  if (!isObject(value)) return Array.isArray(value) && value.some(hasLargeNumber);
  for (const field in value) if (hasLargeNumber(value[field])) return true;
  return false;
}

const [QUOTE, BACKSLASH, OPEN, CLOSE] = [0x22, 0x5c, 0x7b, 0x7d];

/**
 * The text of the object inside each effect of a checked line, by the position of the effect. For `send` that is the body.
 * To write it again from its value would turn 1.0 into 1, and sort the keys that are numbers.
 */
function bodiesIn(line: string): readonly (string | undefined)[] {
  const bodies: (string | undefined)[] = [];
  for (let at = line.indexOf('{') + 1, depth = 0, start = 0; at < line.length; at++) {
    const code = line.charCodeAt(at);
    if (code === QUOTE) {
      while (line.charCodeAt(++at) !== QUOTE) if (line.charCodeAt(at) === BACKSLASH) at++;
    } else if (code === OPEN) {
      if (++depth === 1) bodies.push(undefined);
      else if (depth === 2) start = at;
    } else if (code === CLOSE && depth-- === 2) bodies[bodies.length - 1] = line.slice(start, at + 1);
  }
  return bodies;
}
