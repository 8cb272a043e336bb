/**
 * Finds the part of a node's reported status that a step turns on: where the node knows more than the sender of its
 * request, where it is behind another node, or what it forgets. It compares numbers, and knows no protocol.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import type { NodeStatus } from '../../../targets/target.ts';
import { fieldsOf } from './content.ts';
import type { Trace, TracedMessage } from './trace.ts';
import type { Turn, Turns } from './turns.ts';

/** A number counts progress if it rises so much more often than it falls. The length of a queue does not. */
const RISES_PER_FALL = 3;

export class NodeStates {
  readonly #traced: Trace;
  readonly #turns: Turns;
  readonly #sample: readonly TracedMessage[];
  /** The names of the numbers that count progress, such as the length of a log. */
  readonly #progress: readonly string[];

  /** `sample` has some messages of each name. */
  constructor(traced: Trace, turns: Turns, sample: readonly TracedMessage[]) {
    [this.#traced, this.#turns, this.#sample] = [traced, turns, sample];
    const balance = new Map<string, number>();
    for (const { before, after, trigger } of turns.all) {
      if (trigger.kind === 'start' || before === undefined) continue;
      const old = numbersOf(before);
      for (const [name, value] of numbersOf(after)) {
        const change = value - (old.get(name) ?? value);
        if (change !== 0) balance.set(name, (balance.get(name) ?? 0) + (change > 0 ? 1 : -RISES_PER_FALL));
      }
    }
    this.#progress = [...balance].filter(([, sum]) => sum >= 0).map(([name]) => name);
  }

  /** For a request of a node that is behind its receiver. `path` is the field in which the request tells its own number. */
  aheadOfSender({ received, before }: Turn): { readonly text: string; readonly path: string } | undefined {
    if (received === undefined || this.#turns.isAnswer(received)) return undefined;
    const [own, senders] = [numbersOf(before), this.#ofSender(received)];
    for (const name of this.#progress) {
      const [value = 0, other = value] = [own.get(name), senders.get(name)];
      const path = value > other ? this.#fieldWith(name, received) : undefined;
      if (path !== undefined) return { text: `${name} ${value}`, path };
    }
    return undefined;
  }

  /** `from 4 to 3` */
  fallIn({ before, after }: Turn): { readonly name: string; readonly text: string } | undefined {
    const [old, now] = [numbersOf(before), numbersOf(after)];
    const name = this.#progress.find((one) => (now.get(one) ?? Number.NaN) < (old.get(one) ?? Number.NaN));
    return name === undefined ? undefined : { name, text: `from ${old.get(name)} to ${now.get(name)}` };
  }

  /** `n3 has commitIndex 6, n1 has 7`, after this turn. Undefined if no node is ahead of its host. */
  behindOthers({ id, host, after }: Turn): string | undefined {
    const statusOf = (node: NodeId) => this.#turns.of(node).findLast((turn) => turn.id < id && turn.after)?.after;
    const others = this.#traced.plan.reproduction.nodes.filter((node) => node !== host);
    const [own, numbers] = [numbersOf(after), others.map((node) => numbersOf(statusOf(node)))];
    for (const name of this.#progress) {
      const values = numbers.map((one) => one.get(name) ?? Number.NEGATIVE_INFINITY);
      const [value = Number.NaN, highest] = [own.get(name), Math.max(...values)];
      if (value < highest) return `${host} has ${name} ${value}, ${others[values.indexOf(highest)]} has ${highest}`;
    }
    return undefined;
  }

  #ofSender({ sentBy }: TracedMessage): ReadonlyMap<string, number> {
    return numbersOf(this.#traced.events[sentBy]?.status);
  }

  /** The field that has this number of the sender in all messages of its name. Of several, the one with a like name. */
  #fieldWith(name: string, message: TracedMessage): string | undefined {
    const [paths = [], ...others] = [message, ...this.#sample.filter((one) => one.name === message.name)].map((one) => {
      const number = this.#ofSender(one).get(name);
      return fieldsOf(this.#traced.decoded(one)).flatMap(({ path, value }) => (value === number ? path.join() : []));
    });
    const likeness = (path: string): number => wordsOf(name).filter((word) => wordsOf(path).includes(word)).length;
    return paths
      .filter((path) => others.every((some) => some.includes(path)))
      .sort((a, b) => likeness(b) - likeness(a))[0];
  }
}

const wordsOf = (name: string): readonly string[] =>
  name.split(/[^a-zA-Z]+|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase());

function numbersOf(status: NodeStatus | undefined): ReadonlyMap<string, number> {
  const fields = fieldsOf({ term: status?.term, ...status?.detail });
  return new Map(fields.flatMap(({ path, value }) => (typeof value === 'number' ? [[path.join('.'), value]] : [])));
}
