/**
 * Places the parts of the diagram that explains a failure: nodes and clients as rows, messages as arrows. Time is drawn
 * event by event, because the interesting events may lie microseconds or seconds apart.
 */
import { hasFinished, type StateChange, sinceFirstStart } from '../../../histories/states.ts';
import { msToNs, nsToMs, nsToSeconds } from '../../core/time.ts';
import type { Picture, PictureMessage, PictureState } from '../../explain/cause/picture.ts';
import type { Step } from '../../explain/cause/steps.ts';
import { type Measure, shortened, wrapped } from './text-fit.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

interface Row {
  /** `n1` or `c0` */
  readonly name: string;
  readonly label: string;
  /** The label, broken to fit beside the diagram. */
  readonly lines: readonly string[];
  readonly y: number;
  readonly isNode: boolean;
}

/** The state of a node until it changes. An outdated leader does not know that there is a newer one. */
export interface Bar extends Point {
  readonly width: number;
  readonly text: string;
  readonly textWidth: number;
  readonly kind: 'up' | 'primary' | 'outdated' | 'down' | 'paused';
}

/** The bar is the time in which the fault was in force. Its text is above it, and can be wider. */
export interface FaultBar extends Point {
  readonly width: number;
  readonly lines: readonly string[];
  readonly textWidth: number;
  /** Around the bar and the text. */
  readonly box: Box;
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
  readonly width: number;
  readonly step: number;
  readonly isWrong: boolean;
}

/** The number of a step above the diagram, and its time below. */
interface Mark {
  readonly step: number;
  readonly x: number;
  readonly isViolation: boolean;
  /** The row of the node that breaks an invariant in this step. */
  readonly brokenY: number | undefined;
  /** Left out if it would cover the time before. */
  readonly time: string | undefined;
  readonly timeWidth: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  /** The width of the names of the rows, which stay visible while the diagram scrolls. */
  readonly namesWidth: number;
  /** The visible part of `width`. */
  readonly room: number;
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
export const LINE_HEIGHT = 15;
export const FAULT_HEIGHT = 7;
const MIN_FAULT_WIDTH = 3;
const PITCH = 62;
const LOW_PITCH = 50;
const MANY_ROWS = 6;
const FOOT = 30;
/** The bad operation is at the end, and its labels need room. */
const END_ROOM = 84;
const NAME_MARGINS = 18;
const MAX_NAMES_WIDTH = 150;
const MAX_NAME_LINES = 3;

/** The width for the names and the diagram together, and the widths of normal and of bold text. */
export interface Sheet {
  readonly width: number;
  readonly measure: Measure;
  readonly measureBold: Measure;
}

export function layoutOf(cause: { picture: Picture; steps: readonly Step[] }, sheet: Sheet): Layout {
  const { steps } = cause;
  const firstNs = msToNs(steps[0]?.timeMs ?? 0);
  const picture = {
    ...cause.picture,
    states: sinceFirstStart(cause.picture.states),
    faults: cause.picture.faults.filter(({ toNs }) => toNs >= Math.floor(firstNs)),
  };
  const names = rowNames(picture, steps);
  const widest = Math.max(0, ...names.map((name) => sheet.measureBold(rowLabel(name))));
  const nameRoom = Math.min(widest, Math.min(MAX_NAMES_WIDTH, 0.3 * sheet.width) - NAME_MARGINS);
  const namesWidth = Math.ceil(nameRoom) + NAME_MARGINS;
  const room = Math.floor(sheet.width) - namesWidth;
  const time = new TimeScale(picture, steps, room);
  const faults = faultBars(picture, time, { ...sheet, width: room });
  const top = Math.max(FAULTS_TOP, ...faults.map(({ box }) => box.bottom)) + BAR_HEIGHT;
  const pitch = names.length > MANY_ROWS ? LOW_PITCH : PITCH;
  const rows = names.map((name, at): Row => {
    const label = rowLabel(name);
    const all = wrapped(label, nameRoom, sheet.measureBold);
    // Long names of nodes differ at their ends.
    const lines = all.length > MAX_NAME_LINES ? [shortened(label, nameRoom, sheet.measureBold), ...all.slice(-2)] : all;
    return { name, label, lines, y: top + at * pitch, isNode: picture.nodes.includes(name) };
  });
  const arrows = arrowsOf(picture, rows, { time, violation: violationAmong(steps) });
  return {
    width: time.width,
    height: top + (rows.length - 1) * pitch + BAR_HEIGHT + FOOT,
    namesWidth,
    room,
    rows,
    bars: rows.filter(({ isNode }) => isNode).flatMap((row) => barsOf(row, picture, time, sheet.measure)),
    faults,
    arrows,
    labels: labelsOf(arrows, rows, { ...sheet, width: time.width }),
    marks: marksOf(steps, time, sheet.measure).map((mark, at) => {
      const isBroken = mark.isViolation && !arrows.some(({ isWrong, message }) => isWrong && isOfClient(message, rows));
      return { ...mark, brokenY: isBroken ? rows.find(({ name }) => name === steps[at]?.node)?.y : undefined };
    }),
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

  constructor({ messages, faults, states, endNs }: Picture, steps: readonly Step[], room: number) {
    const stepTimes = steps.map(({ timeMs }) => Math.round(msToNs(timeMs)));
    // Without messages, the changes of roles are all that there is to see.
    const changes =
      messages.length === 0 ? states.filter(({ time }) => time >= (stepTimes[0] ?? 0)).slice(-MAX_CHANGES) : [];
    const times = [
      ...stepTimes,
      ...messages.flatMap(({ sentNs, arrivedNs }) => [sentNs, arrivedNs ?? sentNs + LOST_NS]),
      ...faults.flatMap(({ fromNs, toNs }) => (toNs <= endNs ? [fromNs, toNs] : [fromNs])),
      ...changes.map(({ time }) => time),
    ].map(Math.round);
    this.#times = [...new Set(times)].sort((a, b) => a - b);
    // The numbers of steps need room, so a step is never closer to the one before than that.
    const stretched = (factor: number) => {
      let [place, free] = [START_ROOM, 0];
      const places = this.#times.map((ns, at) => {
        place += at === 0 ? 0 : factor * gapFor(ns - (this.#times[at - 1] ?? 0));
        const marks = stepTimes.filter((one) => one === ns).length;
        if (marks > 0) [place, free] = [Math.max(place, free), Math.max(place, free) + marks * MARK_PITCH];
        return place;
      });
      return { places, width: Math.max(place, free - MARK_PITCH) + END_ROOM };
    };
    let factor = MAX_FACTOR;
    while (factor > MIN_FACTOR && stretched(factor).width > room) factor *= 0.97;
    const { places, width } = stretched(factor);
    this.#places = places;
    this.width = Math.max(room, Math.ceil(width));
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
const START_ROOM = 36;
const MIN_FACTOR = 0.5;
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

const FAULTS_TOP = MARK_Y + 16;
const MAX_FAULT_TEXT = 460;

/** Each fault is as high up as possible, and below those whose bar or text it would cover. */
function faultBars({ faults }: Picture, time: TimeScale, { width: room, measure }: Sheet): readonly FaultBar[] {
  const boxes: Box[] = [];
  return faults.map(({ fromNs, toNs, text }) => {
    const x = time.at(fromNs);
    const width = Math.max(time.at(toNs) - x - 2, MIN_FAULT_WIDTH);
    const lines = wrapped(text, Math.min(MAX_FAULT_TEXT, room - 4 * TEXT_MARGIN), measure);
    const textWidth = Math.max(0, ...lines.map(measure));
    const left = Math.min(x, time.width - textWidth - TEXT_MARGIN);
    const right = Math.max(x + width, left + textWidth + 2 * TEXT_MARGIN);
    const height = lines.length * LINE_HEIGHT + FAULT_HEIGHT + 6;
    const boxAt = (top: number): Box => ({ left, right, top, bottom: top + height });
    const tops = [FAULTS_TOP, ...boxes.map(({ bottom }) => bottom)];
    const box = boxAt(Math.min(...tops.filter((top) => !boxes.some((other) => overlap(boxAt(top), other)))));
    boxes.push(box);
    return { x, y: box.bottom - FAULT_HEIGHT - 3, width, lines, textWidth, box };
  });
}

function barsOf({ name, y }: Row, { states }: Picture, time: TimeScale, measure: Measure): readonly Bar[] {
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
      const x = time.at(fromNs);
      const width = time.at(untilNs) - x - 2;
      const kind = isOutdated ? 'outdated' : kindOf(state);
      const whole = `${stateText(state)}${isOutdated ? ' (outdated)' : ''}`;
      const text = measure(whole) + 2 * TEXT_MARGIN <= width ? whole : (whole.split(',')[0] ?? whole);
      return width < 2 ? [] : [{ x, y, width, kind, text, textWidth: measure(text) }];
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

const TEXT_MARGIN = 6;

/** The part of the diagram that is visible. A text is drawn only if it is wholly in it. */
export interface Sight {
  readonly left: number;
  readonly right: number;
}

export const isInSight = (x: number, width: number, { left, right }: Sight): boolean => x >= left && x + width <= right;

/** Where the text of a state begins. Undefined if the visible part of its bar has no room for it. */
export function textStart(
  { x, width, textWidth }: Pick<Bar, 'x' | 'width' | 'textWidth'>,
  sight: Sight,
): number | undefined {
  const start = Math.max(x, sight.left) + TEXT_MARGIN;
  return start + textWidth + 2 <= Math.min(x + width, sight.right) ? start : undefined;
}

/** The same for a fault, whose text follows the visible part of its box. */
export function faultTextStart({ box, textWidth }: FaultBar, sight: Sight): number | undefined {
  const start = Math.max(box.left, sight.left + 2);
  return start + textWidth <= Math.min(box.right - TEXT_MARGIN / 2, sight.right) ? start : undefined;
}

interface Box {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}

const overlap = (a: Box, b: Box): boolean =>
  a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;

const SHARES = [0.5, 0.35, 0.65, 0.2, 0.8];
const MAX_LABEL_WIDTH = 170;
/** Two labels that are closer would be read as one word. */
const LABEL_GAP = 10;

/**
 * Puts each label beside its arrow, where it covers neither a bar nor another label. A label without such a place is
 * left out: the tooltip of the arrow has it.
 */
function labelsOf(
  arrows: readonly Arrow[],
  rows: readonly Row[],
  { width, measure, measureBold }: Sheet,
): readonly Label[] {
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
      const measured = arrow.isWrong ? measureBold : measure;
      const text = shortened(label, MAX_LABEL_WIDTH, measured);
      const [best] = placesBeside(arrow, measured(text))
        .filter(({ box }) => box.left >= 0 && box.right <= width && !taken.some((other) => overlap(box, other)))
        .map((place) => ({ ...place, cost: crossings(place.box) }))
        .sort((a, b) => a.cost - b.cost);
      if (best === undefined) return [];
      seen.add(key);
      const { box, y } = best;
      taken.push({ ...box, left: box.left - LABEL_GAP, right: box.right + LABEL_GAP });
      return [{ x: box.left, y, width: box.right - box.left, text, step, isWrong: arrow.isWrong }];
    });
}

const isOfClient = ({ from, to }: PictureMessage, rows: readonly Row[]): boolean =>
  rows.some(({ name, isNode }) => !isNode && (name === from || name === to));

function placesBeside({ start, end }: Arrow, length: number) {
  // A flat arrow would run through a label that begins close to it.
  const distance = 5 + (LINE_HEIGHT / 2) * Math.abs((end.x - start.x) / (end.y - start.y));
  return SHARES.flatMap((share) => {
    const [x, y] = [start.x + share * (end.x - start.x), start.y + share * (end.y - start.y)];
    return ([1, -1] as const).map((side) => {
      const near = x + side * distance;
      const [left, right] = side === 1 ? [near, near + length] : [near - length, near];
      const box = { left, right, top: y - LINE_HEIGHT / 2, bottom: y + LINE_HEIGHT / 2 };
      return { y: y + FONT_SIZE / 3, box };
    });
  });
}

function crosses({ start, end }: Arrow, box: Box): boolean {
  const middle = (box.top + box.bottom) / 2;
  const share = (middle - start.y) / (end.y - start.y);
  const x = start.x + share * (end.x - start.x);
  return share >= 0 && share <= 1 && x >= box.left && x <= box.right;
}

const MARK_PITCH = 25;

function marksOf(steps: readonly Step[], time: TimeScale, measure: Measure): readonly Omit<Mark, 'brokenY'>[] {
  const violation = violationAmong(steps);
  let [lastMark, lastTime] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY];
  return steps.map(({ timeMs }, at) => {
    const x = Math.max(time.at(Math.round(msToNs(timeMs))), lastMark + MARK_PITCH);
    const text = `${nsToSeconds(msToNs(timeMs)).toFixed(3)} s`;
    const timeWidth = measure(text);
    const hasRoom = x - lastTime >= timeWidth + LABEL_GAP;
    lastMark = x;
    if (hasRoom) lastTime = x;
    return {
      step: at + 1,
      x,
      isViolation: at + 1 === violation,
      time: hasRoom ? text : undefined,
      timeWidth,
    };
  });
}
