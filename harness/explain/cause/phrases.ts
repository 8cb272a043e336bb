/**
 * Puts an operation into words, for the steps and the diagram of a cause. Registers, locks and other objects have such
 * words already. This file has those of operations whose fields would be hard to read.
 */

import { valueText } from '../../../checkers/models/texts.ts';
import { type Json, type JsonObject, objectOf } from '../../core/json.ts';
import { count, joinNames } from '../../core/wording.ts';
import type { Attempt } from '../attempts.ts';
import { listOf, numberOf, objectsOf, textOf } from '../stored-verdicts.ts';
import { nameText } from '../telling.ts';

export interface Phrase {
  /** Continues `Client 0`: `sends write 5 on key 1` */
  readonly request: string;
  /** The request as a noun: `write 5 on key 1`. Missing if the label says enough. */
  readonly what?: string;
  /** Continues `n1 answers`: `ok` */
  readonly answer: string;
  /** The request in a few words, for an arrow. */
  readonly label: string;
  /** The answer in a few words, if they differ from `answer`. */
  readonly answerLabel?: string;
  /** What the node did, for a title. Continues `n1`: `answers read on key 4 with nothing` */
  readonly deed: string;
}

type Fields = Pick<Attempt, 'process' | 'input'> & { readonly output: JsonObject };
type Describe = (fields: Fields) => Phrase | undefined;

/** Undefined if the operation needs no words of its own. */
export function phraseFor({ f, process, input, output = {} }: Attempt): Phrase | undefined {
  return Object.hasOwn(phrases, f) ? phrases[f]?.({ process, input, output }) : undefined;
}

/** For an operation with a simple text: `write 5`, on key 1, with the answer `ok`. */
export function plainPhrase(label: string, on: string, answer: string): Phrase {
  return {
    request: `sends ${label}${on}`,
    what: `${label}${on}`,
    answer,
    label,
    deed: answer === 'ok' ? `confirms ${label}${on}` : `answers ${label}${on} with ${answer}`,
  };
}

/** By the function of the operation. Vocabularies share some functions, such as `put`, so the fields decide. */
const phrases: { readonly [f: string]: Describe } = {
  whoLeads({ output }) {
    const leader = textOf(output.leader)?.replace(/^c(\d+)$/, 'client $1');
    const answer = leader === undefined ? 'that it knows no leader' : `that ${leader} leads`;
    const answerLabel = leader ?? 'nobody';
    return {
      request: 'asks who leads',
      what: 'its question',
      answer,
      label: 'who leads?',
      answerLabel,
      deed: `answers ${answer}`,
    };
  },
  replicas({ input, output }) {
    const states = objectsOf(output.states).map(({ node, found }) => `${textOf(node)} has ${valuesText(found)}`);
    const answer = joinNames(states);
    const request = `reads all replicas${onKey(input).replace(' on ', ' of ')}`;
    return {
      request,
      what: 'its read of all replicas',
      answer: `that ${answer}`,
      label: 'read all replicas',
      answerLabel: 'values',
      deed: answer,
    };
  },
  put: ({ input }) => plainPhrase(`put ${valueText(input.value)}`, `${onKey(input)}${levelText(input)}`, 'ok'),
  send: ({ input, output }) =>
    input.msg === undefined
      ? undefined
      : plainPhrase(`record ${valueText(input.msg)}`, onKey(input), `offset ${valueText(output.offset)}`),
  remove: ({ input, output }) =>
    input.element === undefined
      ? plainPhrase('remove', `${onKey(input)}${levelText(input)}`, output.removed === false ? 'absent' : 'ok')
      : undefined,
  get: ({ input, output }) =>
    output.found === undefined
      ? undefined
      : plainPhrase('get', `${onKey(input)}${levelText(input)}`, valuesText(output.found)),
  acquire: granted,
  tryAcquire: granted,
  transfer: ({ input: { from, to, amount } }) =>
    plainPhrase(`transfer ${valueText(amount)}`, ` from account ${nameText(from)} to ${nameText(to)}`, 'ok'),
  read: ({ output }) => balancesRead(output) ?? effectsRead(output),
  runJob({ input, output }) {
    const job = nameText(input.resource);
    const answer = output.outcome === 'done' ? 'that it was run before' : 'that it ran';
    return { request: `wants to run ${job}`, answer, label: `run ${job}`, deed: `lets ${job} run` };
  },
  txn({ input, output }) {
    if (input.compare === undefined) return undefined;
    const answer = `${output.succeeded === false ? '"else"' : '"then"'} at revision ${valueText(output.revision)}`;
    const request = `sends a transaction: ${branchesText(input)}`;
    return {
      request,
      what: 'its transaction',
      answer,
      label: 'transaction',
      deed: `answers a transaction with ${answer}`,
    };
  },
  watch({ input, output }) {
    const label = `watch from ${valueText(input.from)}`;
    const request = `watches ${nameText(input.prefix)}* from revision ${valueText(input.from)}`;
    const answer = changesText(objectsOf(output.messages));
    return { request, answer, label, answerLabel: 'changes', deed: `sends a watcher ${answer}` };
  },
};

/** Undefined for locks without leases. */
function granted({ process, input, output }: Fields): Phrase | undefined {
  const lock = textOf(input.resource);
  if (lock === undefined) return undefined;
  const answer = `token ${valueText(output.token)}`;
  const label = `acquire ${lock}`;
  return { request: `sends ${label}`, answer, label, deed: `gives ${lock} to client ${process} (${answer})` };
}

/** A key that is called `key-1` needs no other noun. */
export function onKey({ key }: JsonObject): string {
  if (key === undefined) return '';
  return ` on ${typeof key === 'string' && key.startsWith('key') ? '' : 'key '}${nameText(key)}`;
}

const levelText = ({ level }: JsonObject): string => (level === undefined ? '' : ` (level ${nameText(level)})`);

/** The values that a replica holds. Null is a tombstone. */
function valuesText(found: Json | undefined): string {
  const values = objectsOf(found).map(({ value }) => (value === null ? 'a tombstone' : valueText(value)));
  return values.length === 0 ? 'nothing' : joinNames(values);
}

function balancesRead({ balances }: JsonObject): Phrase | undefined {
  if (balances === undefined) return undefined;
  const amounts = listOf(balances).map((pair) => numberOf(listOf(pair)[1]) ?? 0);
  const total = amounts.reduce((sum, amount) => sum + amount, 0);
  const answer = `${amounts.join(', ')}, together ${total}`;
  const deed = `answers a read with ${answer}`;
  return {
    request: 'reads all accounts',
    what: 'its read of all accounts',
    answer,
    label: 'read',
    answerLabel: `total ${total}`,
    deed,
  };
}

function effectsRead({ resource, effects }: JsonObject): Phrase | undefined {
  if (effects === undefined) return undefined;
  return plainPhrase(`read ${nameText(resource)}`, '', count(listOf(effects).length, 'effects'));
}

const MAX_ACTIONS = 3;

function branchesText({ compare, success, failure }: JsonObject): string {
  const conditions = listOf(compare).map((one) => {
    const [key, target, is, than] = listOf(one);
    const value = valueText(than);
    return `${nameText(target)} of ${nameText(key)} ${nameText(is)} ${value}`;
  });
  const condition = conditions.length === 0 ? '' : `if ${joinNames(conditions)} `;
  const otherwise = listOf(failure).length === 0 ? '' : `, else ${actionsText(failure)}`;
  return `${condition}then ${actionsText(success)}${otherwise}`;
}

/** Reads change nothing, so they are left out if there are writes. */
function actionsText(actions: Json | undefined): string {
  const all = listOf(actions).map(listOf);
  const writes = all.filter(([what]) => what !== 'get');
  const shown = (writes.length === 0 ? all : writes).map(([what, key, value]) =>
    what === 'put' ? `put ${valueText(value)} on ${nameText(key)}` : `${nameText(what)} ${nameText(key)}`,
  );
  if (shown.length === 0) return 'nothing';
  const hidden = shown.length - MAX_ACTIONS;
  return hidden > 0 ? `${shown.slice(0, MAX_ACTIONS).join(', ')} and ${hidden} more` : joinNames(shown);
}

const MAX_CHANGES = 4;

function changesText(messages: readonly JsonObject[]): string {
  const changes = messages.flatMap(({ events }) => objectsOf(events));
  const texts = changes.map(({ key, value, mod }) => {
    const what = value === null ? `without ${nameText(key)}` : `${nameText(key)} is ${valueText(value)}`;
    return `${valueText(mod)}: ${what}`;
  });
  const last = Math.max(0, ...messages.map((message) => numberOf(objectOf(message).progress) ?? 0));
  const end = last === 0 ? '' : `, complete up to revision ${last}`;
  if (texts.length === 0) return `no changes${end}`;
  const hidden = texts.length - MAX_CHANGES;
  return `${texts.slice(0, MAX_CHANGES).join('; ')}${hidden > 0 ? `; ${hidden} more` : ''}${end}`;
}
