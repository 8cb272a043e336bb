/**
 * Places the parts of the diagram that explains a failure: nodes and clients as rows, messages as arrows. Time is drawn
 * event by event, because the interesting events may lie microseconds or seconds apart.
 */
import { hasFinished, type StateChange } from '../../../histories/states.ts';
import { msToNs, nsToMs, nsToSeconds } from '../../core/time.ts';
import type { Picture, PictureMessage, PictureState } from '../../explain/cause/picture.ts';
import type { Step } from '../../explain/cause/steps.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

interface Row {
  /** `n1` or `c0` */
  readonly name: string;
  readonly label: string;
  readonly y: number;
  readonly isNode: boolean;
}

/** The state of a node until it changes. An outdated leader does not know that there is a newer one. */
export interface Bar extends Point {
  readonly width: number;
  readonly text: string;
  readonly kind: 'up' | 'primary' | 'outdated' | 'down' | 'paused';
}

interface FaultBar extends Point {
  readonly width: number;
  readonly text: string;
  /** The time in which the fault was in force. The bar is wider if its text needs more room. */
  readonly shade: { readonly x: number; readonly width: number };
}

export interface Arrow {
  readonly message: PictureMessage;
  readonly start: Point;
  readonly end: Point;
  readonly isLost: boolean;
  /** It belongs to the step that is the violation. */
  readonly isWrong: boolean;
}

interface Label extends Point {
  readonly text: string;
  readonly anchor: 'start' | 'end';
  readonly step: number;
  readonly isWrong: boolean;
}

/** The number of a step above the diagram, and its time below. */
interface Mark {
  readonly step: number;
  readonly x: number;
  readonly isViolation: boolean;
  /** Left out if it would cover the time before. */
  readonly time: string | undefined;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  readonly rows: readonly Row[];
  readonly bars: readonly Bar[];
  readonly faults: readonly FaultBar[];
  readonly arrows: readonly Arrow[];
  readonly labels: readonly Label[];
  readonly marks: readonly Mark[];
}

export const BAR_HEIGHT = 22;
export const MARK_Y = 18;
export const FONT_SIZE = 12.5;
const LETTER_WIDTH = 7.5;
const FAULT_PITCH = 26;
const MIN_SHADE = 3;
const PITCH = 72;
const LOW_PITCH = 56;
const MANY_ROWS = 6;
const FOOT = 34;
/** The bad operation is at the end, and its labels need room. */
const END_ROOM = 56;

export function layoutOf({ picture, steps }: { picture: Picture; steps: readonly Step[] }, room: number): Layout {
  const time = new TimeScale(picture, steps, room);
  const lanes = faultLanes(picture, time);
  const names = rowNames(picture, steps);
  const top = MARK_Y + 24 + Math.max(0, ...lanes.map(({ lane }) => lane + 1)) * FAULT_PITCH + BAR_HEIGHT;
  const pitch = names.length > MANY_ROWS ? LOW_PITCH : PITCH;
  const rows = names.map((name, at): Row => {
    const isNode = picture.nodes.includes(name);
    return { name, label: rowLabel(name), y: top + at * pitch, isNode };
  });
  const marks = marksOf(steps, time);
  // Marks of steps that are close in time are pushed to the right.
  const width = Math.max(time.width, (marks.at(-1)?.x ?? 0) + TIME_PITCH / 2);
  const arrows = arrowsOf(picture, rows, { time, violation: violationAmong(steps) });
  return {
    width,
    height: top + (rows.length - 1) * pitch + BAR_HEIGHT + FOOT,
    rows,
    bars: rows.filter(({ isNode }) => isNode).flatMap((row) => barsOf(row, picture, time)),
    faults: lanes.map(({ lane, ...fault }) => ({ ...fault, y: MARK_Y + 18 + lane * FAULT_PITCH })),
    arrows,
    labels: labelsOf(arrows, rows, time.width),
    marks,
  };
}

/** The number of the step that is the violation, from 1: the one that broke an invariant, or else the last one. */
export function violationAmong(steps: readonly Step[]): number {
  const at = steps.findIndex(({ isViolation }) => isViolation === true);
  return at < 0 ? steps.length : at + 1;
}

export const rowLabel = (name: string): string => name.replace(/^c(\d+)$/, 'client $1');

/** Maps times to places. The distance of two events grows with the logarithm of the time between them. */
class TimeScale {
  readonly width: number;
  readonly #times: readonly number[];
  readonly #places: readonly number[];

  constructor({ messages, faults, states }: Picture, steps: readonly Step[], room: number) {
    // Without messages, the changes of roles are all that there is to see.
    const changes = messages.length === 0 ? states.slice(0, MAX_CHANGES) : [];
    const stepTimes = steps.map(({ timeMs }) => msToNs(timeMs));
    const times = [
      ...stepTimes,
      ...messages.flatMap(({ sentNs, arrivedNs }) => [sentNs, arrivedNs ?? sentNs + LOST_NS]),
      ...faults.map(({ fromNs }) => fromNs),
      ...changes.map(({ time }) => time),
    ].map(Math.round);
    this.#times = [...new Set(times)].sort((a, b) => a - b);
    const gaps = this.#times.map((ns, at) => (at === 0 ? 0 : gapFor(ns - (this.#times[at - 1] ?? 0))));
    const natural = gaps.reduce((sum, gap) => sum + gap, 0);
    const factor = Math.min(MAX_FACTOR, Math.max(MIN_FACTOR, (room - START_ROOM - END_ROOM) / Math.max(1, natural)));
    let place = START_ROOM;
    this.#places = gaps.map((gap) => {
      place += gap * factor;
      return place;
    });
    this.width = Math.max(room, place + END_ROOM);
  }

  /** Times between two events are interpolated. */
  at(ns: number): number {
    const next = this.#times.findIndex((time) => time >= ns);
    if (next < 0) return this.width;
    const [before, after] = [this.#times[next - 1], this.#times[next]];
    const [from, to] = [this.#places[next - 1], this.#places[next]];
    if (before === undefined || after === undefined || from === undefined || to === undefined)
      return ns === this.#times[0] ? (this.#places[0] ?? 0) : 0;
    return from + ((ns - before) / (after - before)) * (to - from);
  }
}

const MAX_CHANGES = 24;
const START_ROOM = 32;
const MIN_FACTOR = 0.8;
const MAX_FACTOR = 6;
/** The drawn time of a lost message. */
const LOST_NS = msToNs(0.3);

const gapFor = (ns: number): number => 5 + 14 * Math.log10(1 + 20 * nsToMs(ns));

/** The clients are beside the nodes that they used, and the node of the violation is at the bottom. */
function rowNames({ nodes, messages }: Picture, steps: readonly Step[]): readonly string[] {
  const nodeOf = new Map<string, string>();
  for (const { from, to } of messages) {
    if (!nodes.includes(from)) nodeOf.set(from, to);
    if (!nodes.includes(to)) nodeOf.set(to, from);
  }
  const culprit = steps.findLast(({ node }) => node !== undefined)?.node;
  const isUsed = (node: string): boolean => [...nodeOf.values()].includes(node);
  const rank = (node: string): number => (node === culprit ? 2 : isUsed(node) ? 0 : 1);
  const ordered = [...nodes].sort((a, b) => rank(a) - rank(b));
  return ordered.flatMap((node, at) => {
    const clients = [...nodeOf].filter(([, used]) => used === node).map(([client]) => client);
    return at === 0 && ordered.length > 1 ? [...clients, node] : [node, ...clients];
  });
}

/** Faults that overlap are below each other. */
function faultLanes({ faults }: Picture, time: TimeScale) {
  const ends: number[] = [];
  return faults.map(({ fromNs, toNs, text }) => {
    const x = time.at(fromNs);
    const free = ends.findIndex((end) => end <= x);
    const lane = free < 0 ? ends.length : free;
    const shade = { x, width: Math.max(time.at(toNs) - x, MIN_SHADE) };
    const width = Math.max(shade.width, textWidth(text) + 16);
    ends[lane] = x + width;
    return { x: Math.min(x, time.width - width), width, text, shade, lane };
  });
}

function barsOf({ name, y }: Row, { states }: Picture, time: TimeScale): readonly Bar[] {
  const own = states.filter(({ node }) => node === name);
  return own.flatMap((state, at) => {
    if (hasFinished(state)) return [];
    const toNs = own[at + 1]?.time ?? Number.POSITIVE_INFINITY;
    const newerNs = newerLeaderAt(state, states);
    const parts: readonly (readonly [fromNs: number, toNs: number, isOutdated: boolean])[] =
      newerNs < toNs
        ? [
            [state.time, Math.max(newerNs, state.time), false],
            [Math.max(newerNs, state.time), toNs, true],
          ]
        : [[state.time, toNs, false]];
    return parts.flatMap(([fromNs, untilNs, isOutdated]): readonly Bar[] => {
      // The first state lasts since the start of the run, which may be before the first event.
      const x = at === 0 && fromNs === state.time ? 0 : time.at(fromNs);
      const width = time.at(untilNs) - x - 2;
      const kind = isOutdated ? 'outdated' : kindOf(state);
      const text = `${stateText(state)}${isOutdated ? ' (outdated)' : ''}`;
      return width < 2 ? [] : [{ x, y, width, kind, text: textWidth(text) + 12 <= width ? text : '' }];
    });
  });
}

/** When another node becomes the leader of a later term. Infinity if this node does not lead, or if there is none. */
export function newerLeaderAt(state: PictureState, states: readonly StateChange[]): number {
  const { primary, term, node, up, time, isOutdated } = state;
  if (isOutdated === true) return time;
  if (primary !== true || term === undefined || !up) return Number.POSITIVE_INFINITY;
  const newer = states.find((other) => other.node !== node && other.primary === true && (other.term ?? 0) > term);
  return newer?.time ?? Number.POSITIVE_INFINITY;
}

function kindOf({ up, paused, primary }: StateChange): Bar['kind'] {
  if (!up) return 'down';
  if (paused) return 'paused';
  return primary === true ? 'primary' : 'up';
}

/** `leader, term 2` */
export function stateText({ up, paused, role, term }: StateChange): string {
  if (!up) return 'down';
  const parts = [paused ? 'paused' : undefined, role, term === undefined ? undefined : `term ${term}`];
  return parts.filter((part) => part !== undefined).join(', ') || 'running';
}

/** A lost message ends this far from its receiver. */
const LOST_PIXELS = 20;

function arrowsOf(
  { messages }: Picture,
  rows: readonly Row[],
  { time, violation }: { readonly time: TimeScale; readonly violation: number },
): readonly Arrow[] {
  return messages.flatMap((message): readonly Arrow[] => {
    const [from, to] = [message.from, message.to].map((name) => rows.find((row) => row.name === name));
    if (from === undefined || to === undefined || from === to) return [];
    const direction = Math.sign(to.y - from.y);
    const edge = ({ isNode }: Row): number => direction * (isNode ? BAR_HEIGHT / 2 + 1 : 3);
    const start = { x: time.at(message.sentNs), y: from.y + edge(from) };
    const isLost = message.arrivedNs === undefined;
    const end = { x: time.at(message.arrivedNs ?? message.sentNs + LOST_NS), y: to.y - edge(to) };
    const cut = { x: end.x, y: end.y - direction * LOST_PIXELS };
    return [{ message, start, end: isLost ? cut : end, isLost, isWrong: message.step === violation }];
  });
}

const textWidth = (text: string): number => text.length * LETTER_WIDTH;

/**
 * Where the text of a bar begins if the diagram is scrolled to `left`, so that its beginning is visible. Undefined if
 * the visible part of the bar has no room for it.
 */
export function textStart({ x, width, text }: Omit<FaultBar, 'shade'>, left: number): number | undefined {
  const start = Math.max(x, left) + TEXT_MARGIN;
  return start + text.length * MEAN_LETTER_WIDTH <= x + width || x >= left ? start : undefined;
}

const TEXT_MARGIN = 7;
/** As measured for whole sentences. `LETTER_WIDTH` has a reserve, so that labels never touch. */
const MEAN_LETTER_WIDTH = 6.7;

/** Whether the beginning of a label is visible if the diagram is scrolled to `left`. */
export const isInSight = ({ x, anchor, text }: Label, left: number): boolean =>
  (anchor === 'start' ? x : x - textWidth(text)) >= left;

interface Box {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

const overlap = (a: Box, b: Box): boolean =>
  a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;

const SHARES = [0.5, 0.35, 0.65, 0.2, 0.8];

/**
 * Puts each label beside its arrow, where it covers neither a bar nor another label. A label without such a place is
 * left out: the tooltip of the arrow has it.
 */
function labelsOf(arrows: readonly Arrow[], rows: readonly Row[], width: number): readonly Label[] {
  const taken: Box[] = rows.map(({ y }) => {
    return { left: 0, right: width, top: y - BAR_HEIGHT / 2, bottom: y + BAR_HEIGHT / 2 };
  });
  const rank = ({ isWrong, message }: Arrow): number => (isWrong ? 0 : isOfClient(message, rows) ? 1 : 2);
  const seen = new Set<string>();
  return [...arrows]
    .sort((a, b) => rank(a) - rank(b))
    .flatMap((arrow): readonly Label[] => {
      const { label, content, step } = arrow.message;
      const key = `${step} ${label} ${content}`;
      if (label === undefined || seen.has(key)) return [];
      const crossings = (box: Box): number => arrows.filter((other) => other !== arrow && crosses(other, box)).length;
      const [best] = placesBeside(arrow, label)
        .filter(({ box }) => box.left >= 0 && box.right <= width && !taken.some((other) => overlap(box, other)))
        .map((place) => ({ ...place, cost: crossings(place.box) }))
        .sort((a, b) => a.cost - b.cost);
      if (best === undefined) return [];
      seen.add(key);
      taken.push(best.box);
      const { x, y, anchor } = best;
      return [{ x, y, anchor, text: label, step, isWrong: arrow.isWrong }];
    });
}

const isOfClient = ({ from, to }: PictureMessage, rows: readonly Row[]): boolean =>
  rows.some(({ name, isNode }) => !isNode && (name === from || name === to));

function placesBeside({ start, end }: Arrow, text: string) {
  const length = textWidth(text);
  return SHARES.flatMap((share) => {
    const [x, y] = [start.x + share * (end.x - start.x), start.y + share * (end.y - start.y)];
    return ([1, -1] as const).map((side) => {
      const near = x + side * 7;
      const [left, right] = side === 1 ? [near, near + length] : [near - length, near];
      const box = { left, right, top: y - FONT_SIZE / 2 - 1, bottom: y + FONT_SIZE / 2 + 1 };
      return { x: near, y: y + FONT_SIZE / 3, anchor: side === 1 ? ('start' as const) : ('end' as const), box };
    });
  });
}

function crosses({ start, end }: Arrow, box: Box): boolean {
  const middle = (box.top + box.bottom) / 2;
  const share = (middle - start.y) / (end.y - start.y);
  const x = start.x + share * (end.x - start.x);
  return share >= 0 && share <= 1 && x >= box.left && x <= box.right;
}

const MARK_PITCH = 28;
const TIME_PITCH = 62;

function marksOf(steps: readonly Step[], time: TimeScale): readonly Mark[] {
  const violation = violationAmong(steps);
  let [lastMark, lastTime] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY];
  return steps.map(({ timeMs }, at) => {
    const x = Math.max(time.at(Math.round(msToNs(timeMs))), lastMark + MARK_PITCH);
    const hasRoom = x - lastTime >= TIME_PITCH;
    lastMark = x;
    if (hasRoom) lastTime = x;
    return {
      step: at + 1,
      x,
      isViolation: at + 1 === violation,
      time: hasRoom ? `${nsToSeconds(msToNs(timeMs)).toFixed(3)} s` : undefined,
    };
  });
}
