/**
 * A shrinking pass that replaces `late` and `adversary` by the single messages that they have made late. The run stays the same,
 * and afterwards each of these messages can be removed by itself.
 */

import { stepOf } from '../../../histories/faults.ts';
import { traitsOf } from '../../../nemesis/index.ts';
import { isProbeStep } from '../../../nemesis/scenarios/probe.ts';
import type { MessageFate } from '../../environments/environment.ts';
import { messageKindOf } from '../../environments/sim/message-kind.ts';
import {
  type MessageAddress,
  type MessageEvent,
  msOf,
  nsOf,
  type ScriptedFault,
} from '../../plan/reproduction/reproduction.ts';
import { type Search, tryCandidate } from '../search.ts';

/** With more, the pass waits until other passes have made the run shorter. */
const MAX_LATE_MESSAGES = 2_000;

const isLateFault = ({ f }: ScriptedFault): boolean => traitsOf(stepOf(f).family).drawsFates === 'late';

export async function scriptLateMessages(search: Search): Promise<void> {
  const { faults, messages } = search.reproduction;
  if (!faults.some(isLateFault) || search.isFinished) return;
  const late = await lateMessagesIn(search);
  if (late.length > MAX_LATE_MESSAGES) return;
  const change = { faults: faults.filter((fault) => !isLateFault(fault)), messages: [...messages, ...late] };
  if (!(await search.try(change, { budgetFactor: 0 }))) return;
  await search.minimize(search.reproduction.messages, (rest) => search.try({ messages: rest }, { budgetFactor: 0 }));
}

type Address = Pick<MessageEvent, 'afterMs' | 'from' | 'to' | 'name'>;

async function lateMessagesIn(search: Search): Promise<MessageEvent[]> {
  const { best, target, reproduction } = search;
  const kindOf = messageKindOf(target.run({ bug: best.bug ?? undefined, settings: best.settings }));
  const healAtMs =
    reproduction.faults.find(({ value }) => isProbeStep(value))?.atMs ?? reproduction.healAtMs ?? Infinity;
  const events: MessageEvent[] = [];
  /** The messages of the present instant that have no event. */
  let sent: Address[] = [];
  const addresses = new Addresses();
  await tryCandidate(search.tried, search, {
    isTrial: true,
    judging: { only: 'none' },
    observer: {
      sent(timeNs, number, from, to, bytes) {
        const [afterMs, name] = [msOf(timeNs), kindOf(bytes)];
        addresses.add(number, { afterMs, from, to, ...(name !== undefined && { name }) });
        if (sent[0]?.afterMs !== afterMs) sent = [];
        sent.push({ afterMs, from, to, ...(name !== undefined && { name }) });
      },
      late(fate) {
        const message = sent.pop();
        if (message === undefined) return;
        // An event takes the first message that matches, so earlier ones of the same instant need events, too.
        const isAlike = ({ from, to, name }: Address) =>
          from === message.from && to === message.to && name === message.name;
        events.push(...sent.filter(isAlike).map((earlier) => ({ ...earlier, fate: 'delay' as const })));
        sent = sent.filter((earlier) => !isAlike(earlier));
        events.push({ ...message, ...fateOf(fate, healAtMs - message.afterMs) });
      },
      repeated: (number, arrivalNs) => void events.push(addresses.copyOf(number, Math.min(msOf(arrivalNs), healAtMs))),
      delivered: () => undefined,
      dropped: () => undefined,
      state: () => undefined,
    },
  });
  return events.filter(({ afterMs }) => afterMs <= reproduction.untilMs);
}

/** An event begins to wait at most this long before its message, so that it still finds one that is a little earlier. */
const MAX_LEAD_MS = 50;

interface Addressed {
  readonly address: MessageAddress;
  readonly sentMs: number;
}

/** Gives each message of a run an address that selects it. */
class Addresses {
  readonly #all: Addressed[] = [];
  readonly #latestAlike = new Map<string, Addressed>();

  add(number: number, message: Address): void {
    const { afterMs: sentMs, from, to, name } = message;
    const key = `${from} ${to} ${name}`;
    const before = this.#latestAlike.get(key);
    const leadMs = Math.min((sentMs - (before?.sentMs ?? 0)) / 3, MAX_LEAD_MS);
    const address =
      before?.sentMs === sentMs
        ? { ...before.address, skip: (before.address.skip ?? 0) + 1 }
        : { ...message, afterMs: msOf(nsOf(sentMs - leadMs)) };
    this.#all[number] = { address, sentMs };
    this.#latestAlike.set(key, { address, sentMs });
  }

  /** The cue is the latest message from or to the receiver of the copy. */
  copyOf(number: number, arrivalMs: number): MessageEvent {
    const original = this.#all[number];
    if (original === undefined) throw new RangeError(`message ${number} was not sent`);
    const { to } = original.address;
    const cue = this.#all.findLast(({ address }) => address.from === to || address.to === to) ?? original;
    return {
      ...original.address,
      fate: 'duplicate',
      cue: { ...cue.address, lagMs: msOf(nsOf(arrivalMs - cue.sentMs)) },
    };
  }
}

/** `maxMs` is the time until the healing, at which all late messages arrive. */
function fateOf({ delayNs = 0, repeatAfterNs, holdsConnection }: MessageFate, maxMs: number) {
  if (repeatAfterNs !== undefined) return { fate: 'duplicate', againMs: Math.min(msOf(repeatAfterNs), maxMs) } as const;
  return {
    fate: 'delay',
    delayMs: Math.min(msOf(delayNs), maxMs),
    ...(holdsConnection && { holds: 'connection' as const }),
  } as const;
}
