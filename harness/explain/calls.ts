/** Chooses the few calls of gRPC and HTTP/2 that the steps tell about a failure of unchanged programs. */
import type { Fate } from '../../histories/codecs/messages.ts';
import type { Contents } from '../core/contents.ts';
import { OBSERVER } from '../environments/sim/cluster.ts';
import type { Attempt } from './attempts.ts';
import { contentText, type Field, fieldsOf, isOpaque } from './cause/content.ts';
import { shortened } from './cause/services/protocols.ts';
import type { Window } from './faults.ts';

/** A stored segment that carries a call or its answer. */
export interface StoredCall {
  readonly from: string;
  readonly to: string;
  readonly sentNs: number;
  /** When it arrived or was lost. */
  readonly endNs: number;
  readonly fate: Fate | undefined;
  contents(): Contents;
}

interface Near extends Window {
  readonly nodes: readonly string[];
  /** The node of the violation, if it is known. */
  readonly suspect: string | undefined;
  /** The operations that the steps tell. */
  readonly operations: readonly Attempt[];
}

const [MAX_FIELDS_LENGTH, MAX_LENGTH] = [80, 160];

/**
 * What the nodes have answered to the operations, one call of another node that has not reached the suspect, and the last
 * one that has. Calls with a value of the operations come first.
 */
export function callSteps(calls: readonly StoredCall[], { fromNs, toNs, nodes, suspect, operations }: Near) {
  const values = new Set(operations.flatMap(valuesOf));
  const isWanted = ({ value }: Field): boolean => values.has(String(value));
  const hasValue = (call: StoredCall): boolean => fieldsOf(call.contents().fields).some(isWanted);
  const stepOf = (call: StoredCall, start: string) => {
    const { from, to, sentNs, endNs, fate } = call;
    const [label, content] = [call.contents().name, textOf(call.contents(), isWanted)];
    const arrows = [{ from, to, label, content, sentNs, arrivedNs: fate === 'delivered' ? endNs : undefined }];
    return { timeNs: sentNs, node: from, text: `${start}: ${content}.`, arrows };
  };
  const ofClients = calls.filter(({ to }) => !nodes.includes(to));
  const steps = operations.flatMap((attempt) => {
    const answer = answerTo(attempt, ofClients);
    return answer ? stepOf(answer, `${answer.from} answers client ${attempt.process}`) : [];
  });
  const inner = calls.filter(
    ({ from, to, sentNs }) =>
      sentNs <= toNs && from !== to && nodes.includes(from) && nodes.includes(to) && to === (suspect ?? to),
  );
  const dropped = inner.filter(({ sentNs, fate }) => sentNs >= fromNs && (fate === 'cut' || fate === 'loss'));
  const heard = suspect ? inner.filter(({ fate, endNs }) => fate === 'delivered' && endNs <= toNs) : [];
  // The value that should have arrived is that of a late operation, and earlier ones may have had the same.
  const lost = dropped.findLast(hasValue) ?? dropped.find(hasBody) ?? dropped[0];
  const last = heard.findLast(hasBody) ?? heard.at(-1);
  if (last) steps.push(stepOf(last, `${last.to} gets its last message before the violation from ${last.from}`));
  const fate = lost?.fate === 'cut' ? 'a partition drops it' : 'it is lost';
  return lost ? [...steps, stepOf(lost, `${lost.from} sends to ${lost.to}, but ${fate}`)] : steps;
}

/** Without the key, which many calls have. */
const valuesOf = ({ input, output }: Attempt): readonly string[] =>
  fieldsOf([input, output]).flatMap(({ path, value }) => (path.includes('key') || value === null ? [] : String(value)));

/** `KV/Put (key a, value 1)` */
function textOf({ name = '', fields, text }: Contents, isWanted: (field: Field) => boolean): string {
  const importanceOf = (field: Field): number => (isWanted(field) ? 2 : isOpaque(field.value) ? 0 : 1);
  const shown = contentText(fields, { maxLength: MAX_FIELDS_LENGTH, importanceOf });
  return shortened([name, shown === undefined ? text : `(${shown})`].filter(Boolean).join(' '), MAX_LENGTH);
}

/** Headers, messages and trailers can have segments of their own. */
function hasBody(call: StoredCall): boolean {
  const { fields, text } = call.contents();
  return (fields ?? text) !== undefined;
}

/** Clients may share a connection, so an answer counts only if no other one fits. */
function answerTo({ process, node, fromNs, toNs }: Attempt, calls: readonly StoredCall[]): StoredCall | undefined {
  const during = calls.filter(({ sentNs, endNs, fate }) => sentNs >= fromNs && endNs <= toNs && fate === 'delivered');
  const own = during.filter(({ to }) => to === `c${process}`);
  const fitting = own.length > 0 ? own : during.filter(({ from, to }) => from === node && to !== OBSERVER);
  const [answer, other] = fitting.length === 1 ? fitting : fitting.filter(hasBody);
  return other === undefined && !Array.isArray(answer?.contents().fields) ? answer : undefined;
}
