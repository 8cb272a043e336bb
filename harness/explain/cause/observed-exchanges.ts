/** Puts the chosen messages of real nodes into steps: a message with its copies to other nodes, and the answers. */
import { type JsonObject, stringifyJson } from '../../core/json.ts';
import { msToNs, NS_PER_S } from '../../core/time.ts';
import { joinNames, printable } from '../../core/wording.ts';
import { contentText } from './content.ts';
import type { Message, Messages } from './observed-messages.ts';
import type { Trail } from './observed-trail.ts';
import { excerptOf, isMarked, withoutGaps } from './observed-values.ts';
import type { PictureMessage } from './picture.ts';
import { type FieldsText, fieldsTextIn } from './shown-fields.ts';

interface Exchange {
  /** Equal messages of one sender, in the order in which they were sent. */
  readonly sent: readonly [Message, ...Message[]];
  /** What the receivers sent back. */
  readonly returned: readonly Message[];
}

/** When a step of a node begins. */
interface Act {
  readonly node?: string | undefined;
  readonly timeNs: number;
  /** The node answers a client. */
  readonly isAnswer?: boolean;
}

const MAX_EXCHANGES = 10;
const MAX_COPIES = 4;
/** A node sends the copies of a message, or reacts to one, within this time. */
const SOON_NS = msToNs(20);
/** A shorter body is shown whole, because a reader also needs to see what it lacks, such as a version. */
const WHOLE_LENGTH = 72;
const MOST_FIELDS = 6;
const SAMPLES = 40;

export class Exchanges {
  /** In the order in which they begin. */
  readonly all: readonly Exchange[];
  readonly #messages: Messages;
  readonly #named: ReadonlyMap<string, readonly Message[]>;
  readonly #trail: Trail;
  readonly #fieldsText: FieldsText;

  /** What is sent after `endNs` is left out. */
  constructor(messages: Messages, trail: Trail, endNs: number) {
    this.#messages = messages;
    this.#named = Map.groupBy(messages.inner, ({ name }) => name);
    this.#trail = trail;
    const exchanges: Exchange[] = [];
    const told = new Set<Message>();
    for (const message of trail.messages) {
      if (told.has(message) || exchanges.length >= MAX_EXCHANGES) continue;
      // An answer is told with its request, unless that is an answer too, or has an earlier one.
      const { request } = message;
      const first =
        request?.answer === message && request.request === undefined && !told.has(request) ? request : message;
      const sent = this.#copiesOf(first, told);
      const returned = sent
        .flatMap((one) => this.#returnOf(one) ?? [])
        .filter((one) => one.sentNs <= endNs && !told.has(one));
      for (const one of [...sent, ...returned]) told.add(one);
      exchanges.push({ sent, returned });
    }
    this.all = exchanges.sort((a, b) => a.sent[0].number - b.sent[0].number);
    const names = new Set([...told].map(({ name }) => name));
    const samples = [...names].flatMap((name) => sampleOf(this.#named.get(name) ?? []));
    const said = [...samples, ...told].map((one) => ({ name: one.name, content: withoutGaps(this.#content(one)) }));
    this.#fieldsText = fieldsTextIn(said);
  }

  #content(message: Message): JsonObject {
    return excerptOf(this.#messages.bodyOf(message), this.#trail.marks);
  }

  #excerpt(message: Message): string | undefined {
    return contentText(this.#content(message), { maxLength: Number.POSITIVE_INFINITY });
  }

  #copiesOf(message: Message, told: ReadonlySet<Message>): Exchange['sent'] {
    const { from, name, sentNs } = message;
    const content = this.#excerpt(message);
    const copies = new Map([[message.to, message]]);
    const near = this.#messages.between(sentNs - SOON_NS, sentNs + SOON_NS);
    for (const one of near.toSorted((a, b) => Math.abs(a.sentNs - sentNs) - Math.abs(b.sentNs - sentNs))) {
      const isLike = one.from === from && one.name === name && one.request === undefined && !told.has(one);
      if (isLike && !copies.has(one.to) && this.#excerpt(one) === content) copies.set(one.to, one);
    }
    const all = [...copies.values()];
    const isAlone = message.request !== undefined || this.#messages.isService(message.to);
    const isKept = (one: Message): boolean => all.length <= MAX_COPIES || this.#trail.messages.includes(one);
    const [first = message, ...others] = all
      .filter((one) => one === message || (!isAlone && isKept(one)))
      .sort((a, b) => a.number - b.number);
    return [first, ...others];
  }

  /** Its answer. If a protocol has no `in_reply_to`, the kind of message that comes back after most of its kind. */
  #returnOf(message: Message): Message | undefined {
    const { name, answer, request } = message;
    if (answer !== undefined || request !== undefined) return answer;
    const back = ({ from, to, arrivedNs }: Message): readonly Message[] =>
      this.#messages
        .between(arrivedNs, arrivedNs + SOON_NS)
        .filter((one) => one.from === to && one.to === from && one.name !== name && one.request === undefined);
    const firsts = sampleOf(this.#named.get(name) ?? [])
      .filter(({ isLost }) => !isLost)
      .map((one) => back(one)[0]?.name);
    const isUsual = (one: Message): boolean => 2 * firsts.filter((first) => first === one.name).length > firsts.length;
    // What names a client is a request that is passed on.
    return back(message).find((one) => isUsual(one) && !/"c\d+"/.test(stringifyJson(this.#messages.bodyOf(one))));
  }

  /** `acts` are all steps. */
  text({ sent, returned }: Exchange, acts: readonly Act[]): string {
    const [first] = sent;
    const withFate = (message: Message, name: string): string => {
      const fate = this.#fateOf(message, first.sentNs, acts);
      return fate === undefined ? name : `${name} (${fate})`;
    };
    const start = `${first.from} sends ${this.#words(first)} to ${joinNames(sent.map((one) => withFate(one, one.to)))}`;
    const kinds = Map.groupBy(
      returned,
      (one) => `${one.name} ${this.#excerpt(one)} ${this.#fateOf(one, first.sentNs, acts)}`,
    );
    const ends = [...kinds.values()].flatMap(([one, ...same]) => {
      if (one === undefined) return [];
      const verb = `${one.request === undefined ? 'then send' : 'answer'}${same.length === 0 ? 's' : ''}`;
      const fate = this.#fateOf(one, first.sentNs, acts);
      const what = `${this.#words(one)}${one.request === undefined ? ' back' : ''}`;
      const end = fate === undefined ? '' : `, which ${fate === 'lost' ? 'is lost' : fate}`;
      return `${joinNames([one, ...same].map(({ from }) => from))} ${verb} ${what}${end}`;
    });
    const stale = this.#trail.staleReads.has(first) ? [`This is not the newest write of the key`] : [];
    return printable(`${[start, ...ends, ...stale].join('. ')}.`);
  }

  /** The time of an arrival is told if the steps would suggest another order. */
  #fateOf(message: Message, stepNs: number, acts: readonly Act[]): string | undefined {
    const { to, arrivedNs, againNs, isLost } = message;
    if (isLost) return 'lost';
    if (!Number.isFinite(arrivedNs)) return 'is still on its way at the end';
    if (againNs !== undefined) return `arrives at ${timeText(arrivedNs)} and again at ${timeText(againNs)}`;
    // A node may have several requests open at a service, and the order of their answers tells nothing.
    const isOfService = this.#messages.isService(message.from);
    const isOvertaken =
      acts.some(
        ({ node, timeNs, isAnswer }) =>
          (isAnswer || !isOfService) && node === to && timeNs > stepNs && timeNs < arrivedNs,
      ) ||
      this.all.some(({ sent }) =>
        sent.some((one) => one.to === to && one.sentNs > stepNs && one.arrivedNs < arrivedNs),
      );
    return isOvertaken ? `arrives at ${timeText(arrivedNs)}` : undefined;
  }

  #words(message: Message): string {
    const whole = this.#excerpt(message);
    if (whole === undefined) return message.name;
    const isOfService = [message.from, message.to].some((name) => this.#messages.isService(name));
    if (whole.length <= WHOLE_LENGTH * (isOfService ? 2 : 1)) return `${message.name} (${whole})`;
    const chosen = this.#fieldsText(withoutGaps(this.#content(message)), {
      most: MOST_FIELDS,
      isWanted: (field) => isMarked(field, this.#trail.marks),
    });
    return `${message.name} (${chosen === undefined ? '' : `${chosen}, `}…)`;
  }

  /** An arrow either arrives or is lost. */
  arrows(messages: readonly Message[]): readonly Omit<PictureMessage, 'step'>[] {
    return messages
      .filter(({ isLost, arrivedNs }) => isLost || Number.isFinite(arrivedNs))
      .map((message) => {
        const { from, to, name: label, sentNs, arrivedNs, isLost } = message;
        const content = contentText(this.#content(message));
        return { from, to, label, content, sentNs, arrivedNs: isLost ? undefined : arrivedNs };
      });
  }
}

const sampleOf = (all: readonly Message[]): readonly Message[] =>
  all.filter((_, at) => at % Math.ceil(all.length / SAMPLES) === 0);

const timeText = (timeNs: number): string => `${(timeNs / NS_PER_S).toFixed(3)} s`;
