/** Checks the story of real processes against their records, by reading its sentences. It shares no code with the story. */
import assert from 'node:assert/strict';
import type { Op } from '../../../histories/op.ts';
import type { LogLine } from '../../../histories/runs/merged-log.ts';
import type { StateChange } from '../../../histories/states.ts';
import type { Cause } from '../../explain/cause/steps.ts';

const isAt = (timeNs: number, timeMs: number): boolean => Math.abs(timeNs - timeMs * 1e6) < 1;

export function expectObserved(
  cause: Cause,
  history: readonly Op[],
  states: readonly StateChange[],
  lines: readonly LogLine[] = [],
): void {
  for (const [at, step] of cause.steps.entries()) {
    assert.ok(step.timeMs >= (cause.steps[at - 1]?.timeMs ?? 0), `out of order: ${step.text}`);
    const isQuote = lines.some(
      ({ timeNs, node, text }) => isAt(timeNs, step.timeMs) && step.text.startsWith(`${node} logs "${text}"`),
    );
    assert.ok(isQuote || isRecorded(cause.steps, at, history, states), `not in the records: ${step.text}`);
  }
  const [, old, oldTerm, next, nextTerm] =
    /^(\S+), last seen as \w+(?: of term (\d+))?, .* although (\S+) has become \w+(?: of term (\d+))?\.$/.exec(
      cause.cause,
    ) ?? [];
  if (old === undefined) return;
  assert.ok(oldTerm === undefined || Number(oldTerm) < Number(nextTerm), 'the accused leader has the newer term');
  const election = cause.steps.findIndex(({ text }) => new RegExp(`^${next} (?:becomes|is) `).test(text));
  const answer = cause.steps.findLastIndex(({ text }) => text.endsWith(` through ${old}.`));
  assert.ok(election >= 0 && answer > election, 'the steps do not show what the title says');
}

function isRecorded(
  steps: Cause['steps'],
  at: number,
  history: readonly Op[],
  states: readonly StateChange[],
): boolean {
  const { timeMs = 0, text = '' } = steps[at] ?? {};
  const now = history.filter(({ time }) => isAt(time, timeMs));
  const answerer = / through (\S+)\.$/.exec(text)?.[1];
  const hasAnswered = (op: Op | undefined): boolean =>
    answerer === undefined || (op?.type === 'ok' && op.node === answerer);
  const [, sender] = /^Client (\d+) /.exec(text) ?? [];
  if (sender !== undefined) {
    const invocation = now.find(({ type, process }) => type === 'invoke' && process === Number(sender));
    const end = history.find(({ index, process }) => index > (invocation?.index ?? 0) && process === Number(sender));
    const isWhole = answerer !== undefined || /\. It (?:returns|fails)/.test(text);
    const isInterrupted = steps.some((other) => other.timeMs > timeMs && other.timeMs * 1e6 < (end?.time ?? 0) - 1);
    return invocation !== undefined && hasAnswered(end) && !(isWhole && isInterrupted);
  }
  const [, receiver] = /^The ".*" of client (\d+) /.exec(text) ?? [];
  if (receiver !== undefined)
    return now.some((op) => op.type !== 'invoke' && op.process === Number(receiver) && hasAnswered(op));
  const [, node, change, role, term] = /^(\S+) (becomes|is|goes) (\w+|up again)(?: of term (\d+))?\.$/.exec(text) ?? [];
  const own = states.filter((state) => state.node === node);
  const state = own.find(({ time }) => isAt(time, timeMs));
  if (role === 'down') return state?.up === false;
  if (role === 'up again')
    return state?.up === true && steps.slice(0, at).some((one) => one.text === `${node} goes down.`);
  if (state?.primary === true && state.role === role) {
    const before = own.findLast(({ time, primary }) => time < state.time && primary !== undefined);
    const isNew = before !== undefined && (before.primary === false || before.term !== state.term);
    return String(state.term) === String(term) && (change === 'is' || isNew);
  }
  return isFault(now, steps.slice(0, at), history);
}

/** The end of a fault needs a step for its beginning. */
function isFault(now: readonly Op[], earlier: Cause['steps'], history: readonly Op[]): boolean {
  const done = now.find(({ process }) => process === 'nemesis');
  if (done === undefined || !/^(?:stop|heal)-/.test(done.f)) return done !== undefined;
  return history.some(
    ({ process, f, time }) =>
      process === 'nemesis' && /^(?:start|change)-/.test(f) && earlier.some(({ timeMs }) => isAt(time, timeMs)),
  );
}
