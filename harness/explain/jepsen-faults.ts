/**
 * Reads the faults of a history file for its timeline. Jepsen does not record how long a fault lasts, so this follows the
 * names of its own nemeses. Any other action is shown as an instant. No verdict depends on this.
 */
import { faultEventOf, isHealing } from '../../histories/faults.ts';
import type { Op } from '../../histories/op.ts';
import { stringifyJson } from '../core/json.ts';
import { printable } from '../core/wording.ts';
import { type ToldFault, toldFaults } from './faults.ts';

export function faultsOfFile(history: readonly Op[]): readonly ToldFault[] {
  const events = history.filter(({ process }) => process === 'nemesis');
  if (events.some((op) => isHealing(op) || faultEventOf(op) !== undefined)) return toldFaults(events);
  const names = [...new Set(events.map(({ f }) => f))];
  const faults: ToldFault[] = [];
  /** The position of each active fault, by the name of the action that ends it. */
  const active = new Map<string | undefined, number>();
  for (const action of actionsIn(events)) {
    const { call, done } = action;
    const ending = endingOf(call.f, names);
    // A second start continues the band of the first one.
    const at = active.get(ending ?? call.f) ?? -1;
    const ended = faults[at];
    if (ended !== undefined) faults[at] = { ...ended, endingNs: call.time, toNs: done.time, over: textOf(action) };
    if (active.delete(call.f)) continue;
    if (ending !== undefined) active.set(ending, faults.length);
    faults.push(faultOf(action, ending !== undefined));
  }
  return faults;
}

interface Action {
  readonly call: Op;
  done: Op;
}

/** Jepsen records an action twice: before it, and with its result. */
function actionsIn(events: readonly Op[]): readonly Action[] {
  const actions: Action[] = [];
  for (const op of events) {
    const last = actions.at(-1);
    if (last?.call.f === op.f && last.call === last.done) last.done = op;
    else actions.push({ call: op, done: op });
  }
  return actions;
}

/** The action that ends this one. `names` has all actions of the file, in the order in which they first occur. */
function endingOf(f: string, names: readonly string[]): string | undefined {
  const [, verb, rest = ''] = /^(start|kill|pause)(-.*)?$/.exec(f) ?? [];
  if (verb === undefined) return undefined;
  const ending = `${verb === 'kill' ? 'start' : verb === 'pause' ? 'resume' : 'stop'}${rest}`;
  // The first action repairs nothing. It lasts also in a file that was cut off before its end.
  if (verb === 'start' && f === names[0] && !names.includes(`kill${rest}`)) return ending;
  // After kill-db or stop-db, start-db repairs a fault.
  const isRepair = verb === 'start' && (names.includes(`kill${rest}`) || names.indexOf(ending) < names.indexOf(f));
  return names.includes(ending) && !isRepair ? ending : undefined;
}

function faultOf(action: Action, lasts: boolean): ToldFault {
  const { index, time, f } = action.done;
  const nemesis = lasts && f !== 'start' ? printable(f.replace(/^start-/, '')) : 'nemesis';
  const [text, toNs] = [textOf(action), lasts ? Number.POSITIVE_INFINITY : time];
  const phase = lasts ? 'start' : 'once';
  const event = { index, time, f, phase, family: nemesis, nemesis, decision: undefined, outcome: undefined } as const;
  return { key: f, event, lasts, decidedNs: action.call.time, fromNs: time, endingNs: toNs, toNs, text, over: text };
}

const MAX_LENGTH = 200;

/** In the words of the file: `kill: {"n1":"killed"}`. */
function textOf({ call, done }: Action): string {
  const value = done.value ?? call.value;
  const text = value === null ? call.f : `${call.f}: ${typeof value === 'string' ? value : stringifyJson(value)}`;
  return printable(text.length > MAX_LENGTH ? `${text.slice(0, MAX_LENGTH)}...` : text).replaceAll('\n', ' ');
}
