/** Shortens the explanation of an episode until it fits on one screen. Pages and JSON keep all of it. */
import type { Action } from '../explain/cause/services/interleaving.ts';
import type { CauseFields } from '../explain/cause/steps.ts';
import type { ShownInterleaving } from './interleaving-grid.ts';

const MAX_LINES = 60;
/** Of texts: before any action is left out, and after all were that can be. */
const LENGTHS = { first: 200, last: [140, 100, 70, 45, 25] };

/** `room` is the width for the text of a step. Any other cause is drawn as it is. */
export function fitted<T extends CauseFields>(cause: T, room: number, draw: (cause: T) => string): string {
  const { interleaving: whole } = cause;
  const episodeMs = whole?.episodeMs;
  if (whole === undefined || episodeMs === undefined) return draw(cause);
  let text = '';
  for (const [interleaving, length] of shorterForms(whole)) {
    const steps = cause.steps.map((step) => ({
      ...step,
      text: cutTo(step.timeMs < episodeMs ? room : length, step.text),
    }));
    const actions = interleaving.actions.map((action) => withTextOf(length, action));
    text = draw({ ...cause, steps, interleaving: { ...interleaving, actions } });
    if (text.split('\n').length <= MAX_LINES) break;
  }
  return text;
}

/** Ever fewer actions. Outside of an episode no race is marked, so the last ones stay. */
export function shorterInterleavings(whole: ShownInterleaving): readonly ShownInterleaving[] {
  const { actions, episodeMs } = whole;
  if (episodeMs === undefined)
    return actions.map((_, cut) => ({ ...whole, actions: actions.slice(cut), cut })).slice(-MAX_LINES);
  return [...shorterForms(whole)].map(([form, length]) => ({
    ...form,
    actions: form.actions.map((action) => withTextOf(length, action)),
  }));
}

function* shorterForms(whole: ShownInterleaving): Iterable<readonly [ShownInterleaving, length: number]> {
  yield [whole, Number.POSITIVE_INFINITY];
  let actions: readonly Action[] = whole.actions.map((action) => ({ ...action, source: action.source.slice(0, 1) }));
  const form = (): ShownInterleaving => ({ ...whole, actions, cut: whole.actions.length - actions.length });
  yield [form(), LENGTHS.first];
  for (const spare of spareOnes(actions)) {
    actions = actions.filter((action) => action !== spare);
    yield [form(), LENGTHS.first];
  }
  for (const length of LENGTHS.last) yield [form(), length];
}

/** In the order in which they are left out. The steps tell requests and answers, too. Then come those far from the race. */
function spareOnes(actions: readonly Action[]): readonly Action[] {
  const failed = actions.find(({ statement }) => statement?.state === 'failed');
  const needed = actions.flatMap((one, at) =>
    one.mark !== undefined || one.kind === 'fault' || one === failed ? at : [],
  );
  const centres = needed.length > 0 ? needed : [actions.findLastIndex(({ kind }) => kind === 'call')];
  const distanceOf = ({ kind }: Action, at: number): number =>
    kind === 'request' || kind === 'answer' ? actions.length : Math.min(...centres.map((one) => Math.abs(one - at)));
  return actions
    .map((action, at) => ({ action, distance: distanceOf(action, at) }))
    .filter(({ distance }) => distance > 0)
    .sort((a, b) => b.distance - a.distance)
    .map(({ action }) => action);
}

/** The start says what is done, and the end has the condition or the answer. */
export function cutTo(length: number, text: string): string {
  const letters = [...text];
  const end = Math.max(4, Math.floor(length / 3));
  if (letters.length <= Math.max(length, 3 * end)) return text;
  return [...letters.slice(0, 2 * end - 1), '…', ...letters.slice(-end)].join('');
}

function withTextOf(length: number, action: Action): Action {
  const { text, statement } = action;
  if (!statement?.result || !text.endsWith(` -> ${statement.result}`)) return { ...action, text: cutTo(length, text) };
  const [head, result] = [text.slice(0, -` -> ${statement.result}`.length), cutTo(length, statement.result)];
  return { ...action, text: `${cutTo(length, head)} -> ${result}`, statement: { ...statement, result } };
}
