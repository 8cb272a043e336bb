/**
 * The rules that choose the steps of a story. None knows a protocol, or guesses where the mistake is. Always told are:
 *
 * 1. the violation, and where its wrong value came from;
 * 2. each crash, failure and restart of a node;
 * 3. each fault, lost message, second copy and late message that the failure needs;
 * 4. in one step, the needed delays that only order events.
 *
 * `background` fills the room that is left. A needed operation that finds no room is told as an extra step, which a
 * terminal may leave out.
 */
import { NS_PER_S } from '../../core/time.ts';
import { count, duration } from '../../core/wording.ts';
import { type Candidate, candidateOf, candidateOfEvent, candidateOfTurn, repeated } from './candidates.ts';
import { fieldsOf } from './content.ts';
import { crashesAmong } from './crashes.ts';
import type { Event } from './events.ts';
import { type Moment, withSentence } from './moment.ts';
import type { Telling } from './operations.ts';
import type { TracedMessage } from './trace.ts';
import { becomesPrimary, type Turn } from './turns.ts';
import type { Sources } from './wrong-value.ts';

interface Material {
  /** The steps that show the violation. */
  readonly ending: readonly Candidate[];
  readonly sources: Sources;
  /** All events of the run, and those that the failure needs. */
  readonly events: readonly Event[];
  readonly needed: readonly Event[];
  /** Only so many of the last crashes and restarts are told, because the run may be of any length. */
  readonly mostCrashes?: number | undefined;
  fits(chosen: readonly Candidate[]): boolean;
}

export function choose(material: Material, telling: Telling): readonly Candidate[] {
  const { ending, sources, events, needed, mostCrashes = Infinity, fits } = material;
  const { plan, hasConnections } = telling.traced;
  const ends = ending.map(({ moment, halves }) => (halves?.[1] ?? moment).place);
  const endPlace = ends.length === 0 ? Infinity : Math.max(...ends);
  const turns = telling.turns.all.filter(({ id, host }) => id < endPlace && plan.reproduction.nodes.includes(host));
  const chosen = [...ending];
  const isTold = (part: Turn | Event): boolean => chosen.some(({ tells }) => tells.has(part));
  const stepOf = (part: Turn | Event): Candidate =>
    'moment' in part ? candidateOfEvent(part) : candidateOfTurn(part, needed, telling);
  const tell = (part: Turn | Event): void => void (isTold(part) || chosen.push(stepOf(part)));

  chosen.push(...crashesAmong(turns, events, telling).slice(-mostCrashes));
  if (sources.givenUp !== undefined) {
    const { moment, tells } = stepOf(sources.givenUp);
    chosen.push({ moment: withSentence(moment, 'The lost message is never sent again.'), tells });
  }
  sources.last.forEach(tell);
  for (const event of needed.filter(({ kind, effect }) => kind !== 'operation' && effect !== 'order')) {
    const own = turnsWith(event, turns, telling).filter((turn) => stepOf(turn).tells.has(event));
    [...own, event].forEach(tell);
  }
  chosen.push(...folded(needed.filter((event) => event.effect === 'order' && !isTold(event))));

  // The packets of services say nothing. Their code is told by the interleaving.
  const alike = alikeTurns(hasConnections ? [] : turns, telling);
  let misfits = 0;
  for (const part of background(material, hasConnections ? [] : turns, alike, telling)) {
    if (isTold(part)) continue;
    const same = 'moment' in part ? [] : (alike.get(part) ?? []);
    const step = isLoop(same) ? repeated(stepOf(part), same) : stepOf(part);
    if (fits([...chosen, step])) chosen.push(withMark(step, { isBackground: true }));
    else if (++misfits === MOST_MISFITS) break;
  }
  const rest = needed.filter((event) => event.kind === 'operation' && !isTold(event)).slice(-MOST_EXTRA);
  return [...chosen, ...rest.map((event) => withMark(stepOf(event), { isExtra: true }))];
}

/** A run that has hardly shrunk may need thousands of operations. */
const MOST_EXTRA = 50;

/** A long step leaves its room to shorter ones. Each try words all steps again, so they are few. */
const MOST_MISFITS = 5;

function withMark({ moment, halves, ...step }: Candidate, marks: Pick<Moment, 'isBackground' | 'isExtra'>): Candidate {
  const mark = (one: Moment): Moment => ({ ...one, ...marks });
  return { ...step, moment: mark(moment), halves: halves && [mark(halves[0]), mark(halves[1])] };
}

/** Each rule of the background adds at most so many turns, apart from the last one. */
const MOST_TURNS = 2;

/** In the order in which it gets room. Within a rule, the latest comes first. */
function background(
  { ending, sources, needed }: Material,
  turns: readonly Turn[],
  alike: ReadonlyMap<Turn, readonly Turn[]>,
  telling: Telling,
): readonly (Turn | Event)[] {
  const last = (some: readonly Turn[]): readonly Turn[] => some.slice(-MOST_TURNS).reverse();
  const end = ending[0]?.moment.turn;
  const sender = end?.received && end.cause;
  const leaders = turns.filter(becomesPrimary);
  const news = [...alike.keys()];
  const lost = ending.flatMap(({ moment }) => moment.messages).filter(({ isLost }) => isLost);
  const lostWrites = turns.flatMap(({ id, host, trigger }) => {
    if (trigger.kind !== 'crash' || trigger.lostWrites === 0) return [];
    return turns.findLast((one) => one.id < id && one.host === host && one.files.length > 0) ?? [];
  });
  return [
    ...(sources.related ?? []),
    ...last(lostWrites),
    ...last(turns.filter((turn) => turn.trigger.kind !== 'start' && telling.briefing.states.fallIn(turn))),
    ...turns.filter(
      (turn) => turn === sender && telling.words.deeds(turn).messages.some((one) => one === end?.received),
    ),
    ...last(turns.filter(({ sent }) => sent.some((message) => lost.includes(message)))),
    ...needed.filter(({ kind }) => kind === 'operation').reverse(),
    ...(leaders.length > 1 ? last(leaders) : []),
    ...last(news.filter((turn) => turn.host === end?.host && turn.id < end.id)),
    ...news.toReversed(),
  ];
}

/** A loss is told by the turn that sends the message, and a delay or a copy by the turn that gets it. */
function turnsWith({ moment, effect }: Event, turns: readonly Turn[], { traced }: Telling): readonly Turn[] {
  const [message] = moment.messages;
  if (message === undefined || traced.hasConnections) return [];
  return turns.filter(({ sent, received }) => (effect === 'loss' ? sent.includes(message) : received === message));
}

function folded(delays: readonly Event[]): readonly Candidate[] {
  const [first, second] = delays;
  if (first === undefined || second === undefined) return delays.map(candidateOfEvent);
  const longest = duration(Math.max(...delays.map(({ delayMs = 0 }) => delayMs)));
  const text = `From here on, ${count(delays.length, 'messages')} are delayed by up to ${longest}.`;
  const { timeNs, place } = first.moment;
  return [{ ...candidateOf({ timeNs, place, text, isFault: true }), tells: new Set(delays) }];
}

/**
 * The turns in which a node does what none has done before, each with its repetitions on that node. All heartbeats are
 * alike, but a granted vote is not like a refused one.
 */
function alikeTurns(turns: readonly Turn[], { traced }: Telling): ReadonlyMap<Turn, readonly Turn[]> {
  const shapeOf = (message: TracedMessage): string => {
    const fields = fieldsOf(traced.decoded(message));
    const shapes = fields.map(({ path, value }) => `${path.at(-1)} ${isFlag(value) ? value : ''}`);
    return `${message.name} ${[...new Set(shapes)]}`;
  };
  const groups = Map.groupBy(
    turns.filter(
      (turn) => turn.trigger.kind !== 'start' && (turn.received !== undefined || turn.sent.length > 0 || turn.became),
    ),
    ({ before, received, isCopy, sent, files, became }) =>
      [
        before?.role,
        received && shapeOf(received),
        isCopy,
        [...new Set(sent.map(shapeOf))].sort(),
        files.length > 0,
        became?.role,
      ].join('|'),
  );
  return new Map(
    [...groups.values()].flatMap((all) =>
      all.slice(0, 1).map((first) => [first, all.filter(({ host }) => host === first.host)] as const),
    ),
  );
}

/** Such a value selects a branch of the code. */
const isFlag = (value: unknown): boolean => typeof value !== 'object' && /^[a-z-]{1,14}$/i.test(String(value));

const LOOP = { turns: 5, lengthNs: 2 * NS_PER_S } as const;

const isLoop = (same: readonly Turn[]): boolean =>
  same.length >= LOOP.turns && (same.at(-1)?.timeNs ?? 0) - (same[0]?.timeNs ?? 0) >= LOOP.lengthNs;
