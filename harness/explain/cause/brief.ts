/**
 * Words the steps of a story for a person who reads them once, from the first to the last. It leaves out what an earlier
 * step has said. turn-text.ts has the whole wording of a turn, which does not depend on the other steps.
 */
import type { NodeId } from '../../../targets/runtime.ts';
import { joinNames } from '../../core/wording.ts';
import type { Attempt } from '../attempts.ts';
import { type Field, fieldsOf, nameOf, textOfValue } from './content.ts';
import { NodeStates } from './node-states.ts';
import { onKey } from './phrases.ts';
import { type FieldsText, fieldsTextIn, type Showing } from './shown-fields.ts';
import type { Trace, TracedMessage } from './trace.ts';
import { arrivalText, deedsText, fateText, groupsOf, hostName, receiversOf, type TurnWords } from './turn-text.ts';
import { haveSameBytes, newRoleOf, type Turn, type Turns } from './turns.ts';

/** The short text of a step. Call it through `Briefing.step`. */
export type Brief = (briefing: Briefing) => string;

/** So many different messages of each name show which fields it has. */
const MAX_COMPARED = 60;

export class Briefing {
  readonly states: NodeStates;
  readonly #traced: Trace;
  readonly #turns: Turns;
  readonly #words: TurnWords;
  readonly #fieldsText: FieldsText;
  /** The fields that the present step has named. */
  readonly #said = new Set<string>();
  /** Whether a node syncs matters only if it crashes. */
  readonly #crashing: ReadonlySet<NodeId>;
  #carries: (field: Field) => boolean = () => false;
  #hasOneKey = false;
  #isKeyTold = false;
  /** The client whose operation the present step has begun. */
  #client: NodeId | undefined;

  constructor({ traced, turns, words }: { readonly traced: Trace; readonly turns: Turns; readonly words: TurnWords }) {
    [this.#traced, this.#turns, this.#words] = [traced, turns, words];
    const samples = new Map<string | undefined, Map<string, TracedMessage>>();
    for (const message of traced.messages) {
      const sample = samples.get(message.name) ?? new Map<string, TracedMessage>();
      if (sample.size < MAX_COMPARED) samples.set(message.name, sample.set(`${message.from} ${message.key}`, message));
    }
    const sample = [...samples.values()].flatMap((one) => [...one.values()]);
    this.#fieldsText = fieldsTextIn(sample.map((one) => ({ name: one.name, content: traced.decoded(one) })));
    this.states = new NodeStates(traced, turns, sample);
    this.#crashing = new Set(traced.events.filter(({ trigger }) => trigger.kind === 'crash').map(({ host }) => host));
  }

  /** Begins a story with these operations. `carries` recognizes the values of its violation. */
  begin(told: readonly Attempt[], carries: (field: Field) => boolean): void {
    this.#carries = carries;
    this.#isKeyTold = false;
    this.#hasOneKey = new Set(told.map(({ input }) => onKey(input))).size === 1;
  }

  /** A reader may not see an extra step, so later ones do not rely on it. */
  step(brief: Brief, { isExtra }: { readonly isExtra?: true | undefined }): string {
    const wasKeyTold = this.#isKeyTold;
    this.#said.clear();
    this.#client = undefined;
    const text = brief(this);
    if (isExtra) this.#isKeyTold = wasKeyTold;
    return text;
  }

  /** A text about the operation. If all operations have the same key, only the first text names it. */
  operation({ process, f, input }: Attempt, text: string): string {
    this.#client = `c${process}`;
    for (const field of fieldsOf({ f, input })) this.#said.add(`${nameOf(field)} ${textOfValue(field.value)}`);
    const isKnown = this.#hasOneKey && this.#isKeyTold;
    this.#isKeyTold ||= text.includes(onKey(input));
    return isKnown ? text.replace(onKey(input), '') : text;
  }

  /** `n4 (lastIndex 1) gets requestVote (lastLogIndex 0) from n5, and answers vote (voteGranted true).` */
  turn(turn: Turn): string {
    const { host, received, before } = turn;
    const ahead = this.states.aheadOfSender(turn);
    const fall = this.states.fallIn(turn);
    const isForwarded = turn.sent.length > 0 && turn.sent.every(({ to }) => to !== received?.from);
    const reception = this.reception(turn, ahead && { most: 0, isWanted: ({ path }) => path.join() === ahead.path });
    const role = newRoleOf(turn);
    const became = role?.role === before?.role ? undefined : role;
    if (became?.term !== undefined) this.#said.add(`term ${became.term}`);
    // The step has told the request already.
    const isImplied = isForwarded && received?.from === this.#client && reception === received?.name;
    const isIdle = turn.sent.length === 0 && became === undefined;
    // A fixed delay names the timer in the code. One with a fraction is drawn at random.
    const hasDelay = isIdle || (turn.trigger.kind === 'timer' && Number.isInteger(turn.trigger.ms));
    const trigger =
      reception === undefined
        ? [this.#words.wakeUp(turn, { hasLog: before !== undefined && fall === undefined, hasDelay })]
        : [isImplied ? undefined : `gets ${reception}`];
    // What a node sends at its start is the same each time.
    const deeds =
      turn.trigger.kind === 'start' && before !== undefined
        ? trigger.join('')
        : deedsText(turn, {
            trigger: trigger.filter((text) => text !== undefined),
            became,
            hasDisk: isIdle || this.#crashing.has(host),
            sent: (messages) => this.#sent(messages, turn, became === undefined ? {} : { most: 1 }),
          });
    const subject = `${hostName(host)}${ahead ? ` (${ahead.text})` : ''}`;
    return `${subject} ${deeds}.${fall === undefined ? '' : ` The ${fall.name} of ${host} falls ${fall.text}.`}`;
  }

  /** `vote (voteGranted true) from n4 (2 of 4)`. Undefined if no message began the turn. */
  reception(turn: Turn, showing: Showing & { readonly isOfOperation?: boolean } = {}): string | undefined {
    const { received, host } = turn;
    if (received === undefined) return undefined;
    const { nodes } = this.#traced.plan.reproduction;
    const message = this.message(received, showing);
    const sender = received.from === this.#client ? '' : ` from ${hostName(received.from)}`;
    const { earlier, requests } = this.#turns.roundOf(turn);
    const asked = this.#turns.isAnswer(received) ? receiversOf(requests).length : 0;
    const isChoice = showing.isOfOperation && asked < nodes.filter((node) => node !== host).length;
    const whom = isChoice ? ` answers to ${requests[0]?.name ?? 'a message'}` : '';
    const share = asked < 2 ? '' : ` (${earlier.length + 1} of ${asked}${whom})`;
    const before = groupsOf(earlier.filter(({ from }) => from !== host && nodes.includes(from))).flatMap((group) => {
      const isSame = haveSameBytes(group[0], received);
      const what = isSame ? 'the same' : this.message(group[0], { most: 1 });
      const isPlain = isSame ? share !== '' : what === received.name;
      return isPlain ? [] : `${what} from ${joinNames(group.map(({ from }) => hostName(from)))}`;
    });
    const after = before.length === 0 || sender === '' ? '' : `, and before that ${joinNames(before)}`;
    const origin = arrivalText({ message, sender }, turn, this.#turns);
    return `${origin}${after}${share}`;
  }

  /** `vote (voteGranted true)` */
  message(message: TracedMessage, showing?: Showing): string {
    const name = message.name ?? 'a message';
    const content = this.#fieldsText(this.#traced.decoded(message), {
      isWanted: this.#carries,
      said: this.#said,
      ...showing,
    });
    return content === undefined ? name : `${name} (${content})`;
  }

  /** `showing` is for the first message. */
  #sent(messages: readonly TracedMessage[], { host, received }: Turn, showing: Showing): string {
    const { nodes } = this.#traced.plan.reproduction;
    const others = nodes.filter((node) => node !== host).sort();
    const [first, second] = this.#words.sentGroups(messages).map((group, at) => {
      const receivers = receiversOf(group);
      const isAll = others.length > 1 && nodes.includes(host) && receivers.toSorted().join() === others.join();
      return {
        message: this.message(group[0], at === 0 ? showing : { most: 1 }),
        to: ` to ${isAll ? 'all' : joinNames(receivers)}${fateText(group)}`,
        fate: fateText(group),
        isAnswer: group.every((one) => one.to === received?.from && this.#turns.isAnswer(one)),
      };
    });
    if (first === undefined) return '';
    const rest = second === undefined ? '' : ` plus ${second.message}${second.to}`;
    if (second?.to === first.to) return `sends ${first.message}${rest}`;
    const [word, to] = first.isAnswer ? ['answers', first.fate] : ['sends', first.to];
    return `${word} ${first.message}${to}${rest}`;
  }
}
