/**
 * Chooses the messages of real nodes that explain a wrong answer: those that took its values from their writes to the
 * node that answered, or failed to, and what the nodes asked while they served the operations.
 */
import { MAX_BODIES_MEGABYTES } from '../../../histories/codecs/messages.ts';
import { objectOf, stringifyJson } from '../../core/json.ts';
import { nsToMs } from '../../core/time.ts';
import { count, duration, joinNames, number } from '../../core/wording.ts';
import type { Attempt } from '../attempts.ts';
import type { ToldFault } from '../faults.ts';
import { nameText } from '../telling.ts';
import { arrivalsAt, type Message, type Messages } from './observed-messages.ts';
import { Services } from './observed-services.ts';
import {
  type Mark,
  markText,
  mentions,
  type Subject,
  shows,
  subjectOf,
  type Write,
  writesOf,
} from './observed-values.ts';

export interface Trail {
  /** The most important first. */
  readonly messages: readonly Message[];
  /** What to tell beside the wrong answer: the witness, and the writes of the values that it has read. */
  readonly operations: readonly Attempt[];
  /** What did not happen, or is true of many messages. */
  readonly notes: readonly Note[];
  readonly marks: readonly Mark[];
  /** Reads that a service has answered with an older value than its newest. */
  readonly staleReads: ReadonlySet<Message>;
}

interface Note {
  readonly timeNs: number;
  readonly text: string;
}

export interface Evidence {
  readonly messages: Messages;
  /** It begins with the wrong answer. */
  readonly witness: readonly [Attempt, ...Attempt[]];
  readonly attempts: readonly Attempt[];
  readonly faults: readonly ToldFault[];
  /** The text of the key, if the finding has one. */
  readonly key: string | undefined;
}

const MAX_HOPS = 3;
const MAX_REQUESTS = 4;
const MAX_NAMES = 3;

export const trailOf = (evidence: Evidence): Trail => new Search(evidence).trail();

class Search {
  readonly #evidence: Evidence;
  readonly #messages: Messages;
  readonly #services: Services;
  readonly #subject: Subject;
  readonly #chosen = new Set<Message>();
  readonly #notes: Note[] = [];

  constructor(evidence: Evidence) {
    this.#evidence = evidence;
    this.#messages = evidence.messages;
    this.#services = new Services(evidence.messages);
    this.#subject = subjectOf(evidence.witness, evidence.attempts, evidence.key);
  }

  trail(): Trail {
    const { witness, attempts } = this.#evidence;
    const { keys, writes } = this.#subject;
    const [culprit] = witness;
    const adds = attempts.filter(({ input }) => input.delta !== undefined);
    const miscount = adds.length === 0 ? undefined : this.#services.miscount(adds.map(this.#withContact));
    const sources = [...writes.map(({ attempt }) => attempt), ...(miscount?.add === undefined ? [] : [miscount.add])];
    const operations = [...new Set(sources)]
      .filter(({ id }) => !witness.some((one) => one.id === id))
      .map(this.#withNode);
    this.#choose(...(miscount?.messages ?? []));
    for (const write of writes) this.#follow(write);
    // The add in the witness of a counter is only the last one.
    const others = witness.slice(1).filter(({ input }) => input.delta === undefined);
    const asked = [culprit, ...operations, ...others].map((one) => this.#askedFor(one));
    const reads = asked.flat().flatMap((read) => {
      const newest = this.#services.newestFor(read);
      return newest === undefined ? [] : [{ read, ...newest }];
    });
    const stale = reads.filter(({ isMissed }) => isMissed);
    this.#choose(...stale.flatMap(({ read, write }) => [read, write]));
    // Each operation gets its last requests told before any gets all.
    for (let back = 1; back <= MAX_REQUESTS; back++) this.#choose(...asked.map((own) => own.at(-back)));
    if (adds.length > 0) this.#followCounter(adds, miscount === undefined);
    if (miscount === undefined)
      this.#choose(...reads.filter(({ read }) => asked[0]?.includes(read)).map(({ write }) => write));
    if (keys.length > 0) this.#addLastNews();
    this.#noteHole();
    this.#noteMissingBodies();
    return {
      messages: [...this.#chosen],
      operations: [...others, ...operations],
      notes: this.#notes,
      marks: [...writes, ...keys.map((key) => ({ key }))],
      staleReads: new Set(stale.map(({ read }) => read)),
    };
  }

  readonly #withNode = (attempt: Attempt): Attempt => this.#messages.withNode(attempt);

  /** An add without an answer has no node that answered. The writes of other nodes are not its own. */
  readonly #withContact = (attempt: Attempt): Attempt => {
    const node = this.#withNode(attempt).node ?? this.#messages.of(attempt).requests[0]?.to;
    return node === undefined ? attempt : { ...attempt, node };
  };

  #choose(...messages: readonly (Message | undefined)[]): void {
    for (const message of messages) if (message !== undefined) this.#chosen.add(message);
  }

  /** An answer often has a value without its key. */
  #shows(message: Message, mark: Mark): boolean {
    const { key } = message.request === undefined ? {} : this.#messages.bodyOf(message.request);
    const body = this.#messages.bodyOf(message);
    return shows(key === undefined ? body : { key, ...body }, mark);
  }

  #hasKey = (message: Message): boolean => this.#subject.keys.some((key) => this.#shows(message, { key }));

  /** The nodes that got the request of an operation: from its client, or passed on by the client's node. */
  #servers(attempt: Attempt): { readonly nodes: readonly string[]; readonly passedOn?: Message | undefined } {
    const { requests } = this.#messages.of(attempt);
    const [first] = requests;
    if (first === undefined) return { nodes: [] };
    const isCopy = (message: Message): boolean =>
      message.name === first.name || stringifyJson(this.#messages.bodyOf(message)).includes(`"${first.from}"`);
    const sent = this.#during(attempt).filter(
      (one) => one.from === first.to && !this.#messages.isService(one.to) && one.request === undefined && isCopy(one),
    );
    // A request that goes to several nodes is replicated, and not passed on.
    const passedOn = sent.every(({ to }) => to === sent[0]?.to) ? sent[0] : undefined;
    const nodes = [...requests.map(({ to }) => to), passedOn?.to, attempt.node].filter((one) => one !== undefined);
    return { nodes: [...new Set(nodes)], passedOn };
  }

  #during({ fromNs, toNs }: Attempt): readonly Message[] {
    return this.#messages.between(fromNs, Number.isFinite(toNs) ? toNs : fromNs);
  }

  /** What the nodes of an operation asked meanwhile. Other operations may have run on them at the same time. */
  #askedFor(attempt: Attempt): readonly Message[] {
    const { nodes, passedOn } = this.#servers(attempt);
    const { attempts } = this.#evidence;
    const foreign = attempts
      .filter(
        ({ id, fromNs, toNs }) =>
          id !== attempt.id && fromNs <= attempt.toNs && toNs >= attempt.fromNs && Number.isFinite(toNs),
      )
      .flatMap(writesOf);
    const own = writesOf(attempt);
    const all = this.#during(attempt).filter(({ from, request }) => nodes.includes(from) && request === undefined);
    const stored = all.findLast(
      (one) => this.#messages.isService(one.to) && own.some((mark) => this.#shows(one, mark)),
    );
    // These belong to other operations: a message with their value, and a read after this one has stored its own.
    const sent = all.filter((one) =>
      this.#messages.isService(one.to)
        ? one.name !== 'read' || one.number < (stored?.number ?? Number.POSITIVE_INFINITY)
        : !foreign.some((mark) => this.#shows(one, mark)),
    );
    const withKey = sent.filter(this.#hasKey);
    const isAnswered = ({ answer }: Message): boolean => answer !== undefined && answer.arrivedNs <= attempt.toNs;
    const answered = sent.filter(isAnswered);
    // A node that answers while its own requests are open may have used the answers to earlier ones.
    const open = sent.filter(({ answer }) => answer !== undefined && attempt.input.key !== undefined);
    const likely = [withKey, answered, open].find(({ length }) => length > 0) ?? [];
    // Of a request that is repeated, or sent to several nodes, the last one.
    const kinds = Map.groupBy(likely, (one) =>
      this.#messages.isService(one.to)
        ? `${one.to} ${one.name} ${one.answer?.name} ${this.#messages.bodyOf(one).key}`
        : one.name,
    );
    const last = [...kinds.values()].flatMap((same) => same.slice(-1)).sort((a, b) => a.number - b.number);
    return [...last.slice(-MAX_REQUESTS), ...(passedOn === undefined ? [] : [passedOn])];
  }

  /** From a write to the nodes that answered the other operations of the witness. */
  #follow(write: Write): void {
    const { witness } = this.#evidence;
    const { attempt } = write;
    const endNs = Math.max(...witness.map(({ fromNs, toNs }) => (Number.isFinite(toNs) ? toNs : fromNs)));
    const carriers = this.#messages.between(attempt.fromNs, endNs).filter((one) => this.#shows(one, write));
    const { nodes: writers } = this.#servers(attempt);
    const stored = carriers.filter(({ to, from }) => this.#messages.isService(to) && writers.includes(from));
    if (stored.length > 0) {
      const confirmed = stored.find(({ answer }) => answer?.name.endsWith('_ok')) ?? stored.at(-1);
      this.#choose(confirmed, ...(confirmed === undefined ? [] : this.#services.replacing(confirmed, write, endNs)));
      return;
    }
    this.#choose(carriers.find(({ from }) => writers.includes(from)));
    const readers = witness.filter(({ id, toNs }) => id !== attempt.id && toNs > attempt.fromNs && toNs <= endNs);
    const ends = new Map(
      readers.flatMap((one) =>
        this.#servers(one)
          .nodes.slice(-1)
          .map((node) => [node, one.toNs]),
      ),
    );
    for (const [node, untilNs] of ends) {
      const arrivals = arrivalsAt(node, untilNs, carriers);
      if (arrivals.length === 0 && !writers.includes(node)) this.#followLoss(write, carriers, node, untilNs);
      if (writers.includes(node)) continue;
      let hop = arrivals[0];
      for (let hops = 0; hop !== undefined && hops < MAX_HOPS; hops++) {
        this.#choose(hop);
        hop = writers.includes(hop.from) ? undefined : arrivalsAt(hop.from, hop.sentNs, carriers)[0];
      }
      // It may have replaced a newer value, or been added a second time.
      this.#choose(arrivals.at(-1));
    }
  }

  /** For a value that has not reached a node when it answers. */
  #followLoss(write: Write, carriers: readonly Message[], node: string, untilNs: number): void {
    const sent = carriers.filter(({ sentNs }) => sentNs <= untilNs);
    const own = sent.filter(({ to }) => to === node);
    const lost = own.length > 0 ? own : sent.filter(({ isLost }) => isLost);
    const late = own.find(({ isLost }) => !isLost);
    const last = lost.at(-1);
    this.#choose(lost[0], late ?? last);
    const isDue = lost.length > 0 || write.attempt.toNs < untilNs;
    if (late !== undefined || !isDue || untilNs >= this.#messages.knownUntilNs) return;
    const sinceNs = this.#healOf(last, untilNs) ?? (last ?? sent[0])?.sentNs ?? write.attempt.toNs;
    const what = markText(write);
    const tries = own.length > 2 ? `${count(own.length, 'messages')} to ${node} with ${what} were lost. ` : '';
    const absence =
      own.length > 0
        ? `Nobody sends ${tries === '' ? what : 'it'} to ${node} again. `
        : `No message ${sent.length === 0 ? 'between nodes' : `to ${node}`} shows ${what}. `;
    const isCertain = !this.#mayHide(write, sent.length === 0 ? undefined : node, untilNs);
    const text = `${tries}${isCertain ? absence : ''}${this.#quietText(node, sinceNs, untilNs)}`;
    this.#notes.push({ timeNs: sinceNs, text });
  }

  /** Whether a kind of message in which no value was recognized has this one somewhere, such as in a text. */
  #mayHide(write: Write, receiver: string | undefined, untilNs: number): boolean {
    const kinds = Map.groupBy(this.#messages.between(write.attempt.fromNs, untilNs), ({ name }) => name);
    return [...kinds.values()].some(
      (same) =>
        !same.some((one) => this.#subject.writes.some((mark) => this.#shows(one, mark))) &&
        same.some((one) => (receiver ?? one.to) === one.to && mentions(this.#messages.bodyOf(one), write)),
    );
  }

  /** When the faults ended that were active when a message was lost. Undefined if they last until this time. */
  #healOf(lost: Message | undefined, untilNs: number): number | undefined {
    const ends = lost === undefined ? [] : faultsAt(lost.sentNs, this.#evidence.faults).map(({ toNs }) => toNs);
    return ends.length > 0 && Math.max(...ends) < untilNs ? Math.max(...ends) : undefined;
  }

  /** `In the 10 s before the answer, n2 gets 14 messages (gossip) from n0.` */
  #quietText(node: string, sinceNs: number, untilNs: number): string {
    const got = arrivalsAt(node, untilNs, this.#messages.inner).filter(({ arrivedNs }) => arrivedNs > sinceNs);
    const some = (names: readonly string[]): string => {
      const all = [...new Set(names)].sort();
      return joinNames(all.length > MAX_NAMES ? [...all.slice(0, MAX_NAMES), 'others'] : all);
    };
    const what =
      got.length === 0
        ? 'no message from a node or service'
        : `${count(got.length, 'messages')} (${some(got.map(({ name }) => name))}) from ${some(got.map(({ from }) => from))}`;
    return `In the ${duration(nsToMs(untilNs - sinceNs))} before the answer, ${node} gets ${what}.`;
  }

  /** A sum has no values to follow. So this tells what each node has added, and what the reader last heard of them. */
  #followCounter(adds: readonly Attempt[], tellsSums: boolean): void {
    const [{ node, fromNs, toNs }] = this.#evidence.witness;
    if (node === undefined || !tellsSums || toNs >= this.#messages.knownUntilNs) return;
    const confirmed = adds.filter(({ outcome }) => outcome === 'ok').map(this.#withNode);
    const sums = [...Map.groupBy(confirmed, (one) => one.node ?? 'other nodes')]
      .map(([name, own]) => `${number(own.reduce((sum, { input }) => sum + Number(input.delta), 0))} on ${name}`)
      .sort((a, b) => (a.split(' on ')[1] ?? '').localeCompare(b.split(' on ')[1] ?? ''));
    const lastNs = confirmed.reduce((ns, one) => Math.max(ns, one.toNs), 0);
    if (sums.length > 0 && lastNs < fromNs)
      this.#notes.push({ timeNs: lastNs, text: `The acknowledged adds sum to ${joinNames(sums)}.` });
    const news = this.#messages
      .between(0, toNs)
      .filter(({ to, from }) => to === node && !this.#messages.isService(from));
    const [lost, twice] = [news.filter(({ isLost }) => isLost), news.filter(({ againNs }) => againNs !== undefined)];
    const arrived = arrivalsAt(node, toNs, news).filter((one) => Object.keys(this.#messages.bodyOf(one)).length > 0);
    const latest = [...Map.groupBy(arrived, ({ from }) => from).values()].map((own) => own.at(-1));
    this.#choose(lost.at(-1), twice[0], ...latest.slice(-MAX_NAMES));
    const last = lost.at(-1) ?? twice.at(-1);
    if (last === undefined) return;
    const sinceNs = this.#healOf(last, toNs) ?? last.sentNs;
    const fates = `Of ${count(news.length, 'messages')} from other nodes to ${node}, the network loses ${number(lost.length)}${twice.length === 0 ? '' : ` and repeats ${number(twice.length)}`}.`;
    this.#notes.push({ timeNs: sinceNs, text: `${fates} ${this.#quietText(node, sinceNs, toNs)}` });
  }

  /**
   * The last message about the key that the answering node got. For registers also its last message of all, and the last
   * of each rare kind in the cluster, such as a vote, because those tell terms, ballots and indices.
   */
  #addLastNews(): void {
    const [culprit] = this.#evidence.witness;
    const node = this.#servers(culprit).nodes.at(-1);
    if (node === undefined || !Number.isFinite(culprit.toNs)) return;
    const ofNodes = this.#messages
      .between(0, culprit.toNs)
      .filter(({ from, to }) => !this.#messages.isService(from) && !this.#messages.isService(to));
    const arrivals = arrivalsAt(node, culprit.toNs, ofNodes);
    this.#choose(arrivals.findLast(this.#hasKey));
    if (!['read', 'write', 'cas'].includes(culprit.f)) return;
    const told = new Set([...this.#chosen].flatMap(({ name, answer }) => [name, answer?.name]));
    const kinds = Map.groupBy(ofNodes, ({ name }) => name);
    const rare = [...kinds]
      .filter(([name, [first]]) => !told.has(name) && first?.request === undefined)
      .sort(([, a], [, b]) => a.length - b.length);
    this.#choose(arrivals.at(-1), ...rare.slice(0, MAX_NAMES).map(([, own]) => own.at(-1)));
  }

  /** A poll that begins at an offset without a record often misses all later ones. */
  #noteHole(): void {
    const { witness, attempts } = this.#evidence;
    const [key] = this.#subject.keys;
    const from = objectOf(witness[0].input.offsets)[String(key)];
    if (witness[0].f !== 'poll' || typeof from !== 'number') return;
    const sends = attempts.filter(({ input, output }) => input.key === key && typeof output?.offset === 'number');
    const [next] = sends
      .filter(({ output }) => Number(output?.offset) >= from)
      .sort((a, b) => Number(a.output?.offset) - Number(b.output?.offset));
    if (next === undefined || next.output?.offset === from || next.toNs > witness[0].fromNs) return;
    const requests = this.#messages.between(0, next.toNs).filter(({ to }) => this.#messages.isService(to));
    this.#choose(requests.findLast((one) => this.#shows(one, { key, value: from })));
    const text = `No record of key ${nameText(key)} is acknowledged with offset ${from}.`;
    this.#notes.push({ timeNs: next.toNs, text });
  }

  #noteMissingBodies(): void {
    const { knownUntilNs: timeNs, inner, hasBodies } = this.#messages;
    if (!hasBodies || inner.length === 0 || this.#evidence.witness.every(({ toNs }) => toNs < timeNs)) return;
    const text = `The bodies of messages from here on are not stored, so values are not followed further. A run keeps the first ${MAX_BODIES_MEGABYTES} MB.`;
    this.#notes.push({ timeNs, text });
  }
}

/** The faults that were active at this time. */
export const faultsAt = (timeNs: number, faults: readonly ToldFault[]): readonly ToldFault[] =>
  faults.filter(({ lasts, decidedNs, toNs }) => lasts && decidedNs <= timeNs && timeNs <= toNs);
