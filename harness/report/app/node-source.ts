/** Finds, in the data of the page, the list that a click has asked for. */
import type { MessageLog } from '../../../histories/codecs/messages.ts';
import { countWhile } from '../../core/lists.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import type { Activity, ActivityStep } from '../../explain/activity/activity.ts';
import { listOf, type NodeList, stepsOf } from '../../explain/activity/list.ts';
import { withRecords } from '../../explain/activity/recorded.ts';
import type { Report, ReportedActivity } from '../html/data.ts';

export interface NodePlace {
  /** `cause`: the run that the steps of the cause tell. */
  readonly of: Activity['of'] | 'cause';
  readonly node: string;
  /** Default: as in the terminal. */
  readonly atNs?: number | undefined;
  /** The number of a message that the node has sent then. */
  readonly sent?: number | undefined;
}

export interface PlacedList {
  readonly list: NodeList;
  readonly activity: Activity;
  /** The step that was asked for. */
  readonly current: ActivityStep | undefined;
}

const STEPS_AFTER = 40;

export class NodeSource {
  readonly reported: ReportedActivity;
  readonly #report: Report;
  readonly #messages: MessageLog | undefined;
  readonly #recorded = new Map<string, Activity>();

  constructor(report: Report, reported: ReportedActivity, messages: MessageLog | undefined) {
    this.reported = reported;
    this.#report = report;
    // The outline of unchanged programs has their connections.
    this.#messages = kindOfRun(report.plan).records === 'connections' ? undefined : messages;
  }

  listAt(place: NodePlace): PlacedList {
    const { node, sent } = place;
    const asked = place.of === 'cause' ? this.reported.causeOf : place.of;
    const shrunk = asked === 'shrunk' ? this.reported.shrunk : undefined;
    const isOtherRun = asked === 'shrunk' && shrunk === undefined;
    const atNs = isOtherRun ? undefined : place.atNs;
    const activity = shrunk ?? this.#original(node, atNs);
    const steps = stepsOf(activity, node);
    const isOutside = atNs !== undefined && !has(activity, atNs);
    const sender = steps.findIndex(
      ({ timeNs, entries }) =>
        timeNs === atNs && entries.some(({ kind, message }) => kind === 'out' && message === sent),
    );
    const at = atNs === undefined || isOutside ? -1 : sender >= 0 ? sender : nearest(steps, atNs);
    const current = steps[at];
    const toNs = current && (steps[at + STEPS_AFTER]?.timeNs ?? activity.toNs);
    const notes = [
      ...(isOtherRun ? ['This page lacks the run that the steps tell, so the times differ from theirs.'] : []),
      ...(isOutside ? ['This page has no room for the time that you asked for. The command below lists it.'] : []),
      ...activity.notes,
    ];
    const list = listOf(
      { ...activity, notes },
      { node, toNs, ...(current && { rows: 3 * STEPS_AFTER }), isPinned: (step) => step === current },
    );
    return { list, activity, current };
  }

  #original(node: string, atNs: number | undefined): Activity {
    const [{ original, outline }, { log, plan }] = [this.reported, this.#report];
    const head = kindOfRun(plan).records === 'connections' ? undefined : this.#report.messages;
    if (original !== undefined && (atNs === undefined || has(original, atNs))) return original;
    const known = this.#recorded.get(node);
    if (known !== undefined) return known;
    const { fromNs, toNs } = head !== undefined && head.count < head.of ? head : outline;
    // The messages of the page have coarser times, and those of one instant must stay together.
    const coarse = <Timed extends { readonly timeNs: number }>(one: Timed): Timed => ({
      ...one,
      timeNs: one.timeNs - (one.timeNs % (head?.unitNs ?? 1)),
    });
    const part = {
      ...outline,
      steps: outline.steps.map(coarse),
      fromNs: Math.max(fromNs, outline.fromNs),
      toNs: Math.min(toNs, outline.toNs),
      notes: [...outline.notes, ...log.notes, ...(kindOfRun(plan).replaysBy === 'script' ? [REPLAY_NOTE] : [])],
    };
    const made = withRecords(part, { messages: this.#messages, lines: log.lines.map(coarse) }, node);
    this.#recorded.set(node, made);
    return made;
  }
}

const REPLAY_NOTE = 'The command below gets them from a replay.';

const has = ({ fromNs, toNs }: Activity, atNs: number): boolean => atNs >= fromNs && atNs <= toNs;

/** The steps of a cause have rounded times. */
function nearest(steps: readonly ActivityStep[], atNs: number): number {
  const later = countWhile(steps, ({ timeNs }) => timeNs < atNs);
  const distance = (at: number): number => Math.abs((steps[at]?.timeNs ?? Number.POSITIVE_INFINITY) - atNs);
  return distance(later - 1) < distance(later) ? later - 1 : later;
}
