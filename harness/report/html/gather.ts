/**
 * Reads a stored run and converts it into the data of its HTML report: faults and node states as intervals, and as many
 * messages as fit. For a missing or damaged file the report has a note instead of the data.
 */

import { deflateRawSync } from 'node:zlib';
import { encodeMessages, type MessageLog } from '../../../histories/codecs/messages.ts';
import { isHealing, outcomesIn } from '../../../histories/faults.ts';
import { type OpenedRun, RUN_VERSION } from '../../../histories/index.ts';
import type { Op } from '../../../histories/op.ts';
import { readConnections } from '../../../histories/runs/connections.ts';
import { type LogLine, readMergedLog } from '../../../histories/runs/merged-log.ts';
import { type NodeState, nodesIn, type StateChange, sameState, sinceFirstStart } from '../../../histories/states.ts';
import { unlessRefused, warnIfRefused } from '../../core/errors.ts';
import { objectOf } from '../../core/json.ts';
import { otherOptions } from '../../core/options.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { NS_PER_US } from '../../core/time.ts';
import { count } from '../../core/wording.ts';
import { targets } from '../../definitions/names.ts';
import { storedCalls } from '../../explain/activity/stored.ts';
import { withDebugStep } from '../../explain/cause/debug-step.ts';
import { observedCause } from '../../explain/cause/observed.ts';
import { stalledThreadsOf } from '../../explain/cause/stalled-threads.ts';
import { type StoredCause, storedCause } from '../../explain/cause/stored-cause.ts';
import { otherRunText } from '../../explain/cause/told-run.ts';
import { decidedFaults } from '../../explain/faults.ts';
import { numberOf, storedReplay, textOf, toldVerdicts } from '../../explain/stored-verdicts.ts';
import { type Story, secondsText, storyOf } from '../../explain/story.ts';
import { builtInWorkload } from '../../workloads/index.ts';
import { testText } from '../test-runs.ts';
import type { FaultBand, MessagesHead, NodeInterval, NodeLane, Report, ReportedCause } from './data.ts';
import { reportedLog } from './log.ts';
import { reportedTested } from './tested.ts';

interface GatheredRun {
  readonly report: Report;
  readonly history: readonly Op[];
  readonly states: readonly StateChange[];
  readonly messages: MessageLog | undefined;
}

export function gatherReport(run: OpenedRun): GatheredRun {
  const notes: string[] = [];
  const attempt = <T>(read: () => T): T | undefined => warnIfRefused(read, (text) => notes.push(sentence(text)));
  const decoded = attempt(() => run.history());
  notes.push(...(decoded?.warnings ?? []).map(sentence));
  const history = decoded?.history ?? [];
  const changes = attempt(() => run.states()) ?? [];
  const messages = attempt(() => run.messages());
  const log = attempt(() => readMergedLog(run.path)) ?? { lines: [], gaps: [] };
  const told = storyOf(run);
  const culprit = told.witness.findLast(({ isCulprit }) => isCulprit) ?? told.witness.at(-1);
  const stored = attempt(() => storedCause(run));
  const isOwn = stored !== undefined && stored.checker === told.checker;
  const story = { ...told, next: withDebugStep(told.next, run, isOwn ? stored : undefined) };
  const { version } = run.plan;
  if (version !== RUN_VERSION) {
    const versions = `This run has format version ${JSON.stringify(version) ?? 'none'}, but this harness writes version ${RUN_VERSION}`;
    notes.push(`${versions}. Some of the data below may be wrong.`);
  }
  if (decoded !== undefined && history.length === 0) notes.push('The history is empty: no operation was recorded.');
  if (changes.length === 0)
    notes.push('The states of the nodes were not stored, so their roles and clocks are not shown.');
  const verdicts = toldVerdicts(run.results);
  const endNs = Math.max(1, history.at(-1)?.time ?? 0, changes.at(-1)?.time ?? 0, messages?.sentNs.at(-1) ?? 0);
  return {
    report: {
      run: `${run.test}/${run.name}`,
      summary: planSentence(run.plan),
      test: testText(run.results),
      otherRun: otherRunText(isOwn ? stored : undefined, story.headline),
      ...reportedTested(run),
      plan: run.plan,
      replay: storedReplay(run.results),
      story,
      affected: verdicts.find(({ checker }) => checker === story.checker)?.finding?.affected,
      cause: reportedCause({
        run,
        story,
        stored: isOwn ? stored : undefined,
        history,
        changes,
        messages,
        lines: log.lines,
      }),
      verdicts: verdicts.map(({ checker, valid, because, evidence }) => ({
        checker,
        valid,
        because,
        evidence,
      })),
      notes: [...new Set([...story.missing.map(sentence), ...notes])],
      endNs,
      model: modelOf(run),
      faults: faultBands(history, endNs, nodesIn(changes)),
      log: reportedLog(log, culprit?.toNs ?? culprit?.fromNs ?? endNs),
      nodes: nodeLanes(changes, endNs),
      operations: undefined,
      messages: undefined,
    },
    history,
    states: changes,
    messages,
  };
}

interface Told {
  readonly run: OpenedRun;
  readonly story: Story;
  /** The stored cause of the violation that the story tells. */
  readonly stored: StoredCause | undefined;
  readonly history: readonly Op[];
  readonly changes: readonly StateChange[];
  readonly lines: readonly LogLine[];
  readonly messages: MessageLog | undefined;
}

function reportedCause({ run, story, stored, history, changes, messages, lines }: Told): ReportedCause | undefined {
  if (stored !== undefined)
    return { ...stored, smallest: { operations: stored.size.operations, faults: stored.faults } };
  // The cause of a simulated run is searched with more runs, which show more.
  if (kindOfRun(run.plan).replaysBy === 'script') return undefined;
  const traffic =
    kindOfRun(run.plan).records === 'connections'
      ? {
          connections: unlessRefused(() => readConnections(run.path)),
          threads: stalledThreadsOf(run),
          calls: storedCalls(run),
        }
      : { messages };
  const observed = observedCause({ story, history, states: changes, lines, ...traffic });
  return observed && { ...observed, smallest: undefined };
}

/** The model that the checker used, or else the model of the workload. */
function modelOf({ plan, results }: OpenedRun): string | undefined {
  const judgement = toldVerdicts(results).find(({ checker }) => checker === 'linearizable');
  const judgedBy = textOf(judgement?.evidence.model);
  return judgedBy ?? builtInWorkload(textOf(plan.workload) ?? '')?.model;
}

/** Reads the fields as they are stored, because the plan may be edited or come from another version. */
function planSentence(plan: OpenedRun['plan']): string {
  const [target, workload, env, bug] = [plan.target, plan.workload, plan.env, plan.bug].map(textOf);
  const counted = (value: number | undefined, noun: string): string | undefined =>
    value === undefined ? undefined : count(value, noun);
  const seconds = numberOf(plan.timeLimitSeconds);
  // The panel of the plan lists all settings.
  const changedFrom = (name = '') => {
    const defaults = Object.hasOwn(targets, name) ? targets[name as keyof typeof targets].settings : {};
    return Object.entries(objectOf(plan.settings)).filter(([setting, value]) => defaults[setting]?.fallback !== value);
  };
  return [
    target,
    workload && `workload ${workload}`,
    env && `environment ${env}`,
    `seed ${numberOf(plan.seed) ?? 'unknown'}`,
    ...changedFrom(target).map(([name, value]) => `${name} ${String(value)}`),
    bug && `planted bug ${bug}`,
    `nemesis ${textOf(plan.nemesis) ?? 'unknown'}`,
    counted(numberOf(plan.nodes), 'nodes'),
    counted(numberOf(plan.concurrency), 'clients'),
    counted(numberOf(plan.rate), 'operations/s'),
    seconds === undefined ? undefined : secondsText(seconds),
    ...otherOptions(plan),
  ]
    .filter((part) => part !== undefined)
    .join(', ');
}

/** Adds a full stop if there is none. Error messages have none, because the command line prints them after a colon. */
const sentence = (text: string): string => (/[.!?]$/.test(text) ? text : `${text}.`);

/** Each band covers all the time in which its fault may have been in force. */
export function faultBands(history: readonly Op[], endNs: number, cluster?: readonly string[]): readonly FaultBand[] {
  const healingNs = history.findLast((op) => isHealing(op, 'start'))?.time;
  const healed = outcomesIn(history).filter(({ phase }) => phase === 'heal');
  return decidedFaults(history, cluster).map(({ event, lasts, decidedNs, toNs, text }) => {
    const { shape, fault } = objectOf(event.decision);
    const kind = textOf(shape ?? fault);
    // Real nemeses heal one after the other, which can take seconds.
    const own = lasts && toNs === healingNs ? healed.find(({ nemesis }) => nemesis === event.nemesis) : undefined;
    return { nemesis: event.nemesis, kind, lasts, fromNs: decidedNs, toNs: own?.time ?? Math.min(toNs, endNs), text };
  });
}

/** Per node. A strobing clock can cause thousands of changes, and only the first ones are shown. */
const MAX_INTERVALS = 4_000;

/** The states of each node as intervals, from the changes in states.jsonl. */
export function nodeLanes(changes: readonly StateChange[], endNs: number): readonly NodeLane[] {
  const byNode = Map.groupBy(changes, ({ node }) => node);
  return [...byNode]
    .sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }))
    .map(([node, ofNode]) => ({ node, intervals: intervalsOf(sinceFirstStart(ofNode), endNs) }));
}

function intervalsOf(changes: readonly StateChange[], endNs: number): readonly NodeInterval[] {
  const kept = changes.filter((change, at) => {
    const before = changes[at - 1];
    return before === undefined || !sameState(before, change);
  });
  return kept.slice(0, MAX_INTERVALS).map((change, at) => ({
    fromNs: change.time,
    toNs: Math.max(change.time, kept[at + 1]?.time ?? endNs),
    ...stateOf(change),
  }));
}

/** Only the known fields, because a newer version may have written others. */
function stateOf({ up, paused, role, primary, term, clock }: NodeState): NodeState {
  return {
    up,
    paused,
    ...(role === undefined ? {} : { role }),
    ...(primary === undefined ? {} : { primary }),
    ...(term === undefined ? {} : { term }),
    ...(clock === undefined ? {} : { clock }),
  };
}

interface PackedMessages {
  readonly head: MessagesHead;
  readonly bytes: Uint8Array;
}

/** Microseconds need half the bytes of nanoseconds, and the difference is not visible. */
const UNIT_NS = NS_PER_US;
const LEVEL = 6;

/** Lower bound of the bytes per message. It limits how many messages the first attempt encodes. */
const MIN_BYTES = 2.5;

/**
 * Encodes all messages, or as many around `aroundNs` as fit into `roomBytes`. The chosen messages are always
 * consecutive, because a diagram with gaps would be misleading. Undefined if no message fits.
 */
export function packMessages(log: MessageLog, aroundNs: number, roomBytes: number): PackedMessages | undefined {
  let wanted = Math.min(log.count, Math.floor(roomBytes / MIN_BYTES));
  while (wanted > 0) {
    const [from, to] = around(log, aroundNs, wanted);
    const packed = deflateRawSync(encodeMessages(part(log, from, to)), { level: LEVEL });
    if (packed.length <= roomBytes) return { head: headOf(log, from, to), bytes: packed };
    // 5 % less than the proportional number, because the size of a message varies.
    wanted = Math.floor(Math.min(wanted / 1.1, wanted * (roomBytes / packed.length) * 0.95));
  }
  return undefined;
}

function headOf(log: MessageLog, from: number, to: number): MessagesHead {
  const isWhole = to - from === log.count;
  return {
    first: from,
    count: to - from,
    of: log.count + log.omitted,
    fromNs: isWhole ? 0 : (log.sentNs[from] ?? 0),
    toNs: log.sentNs[to - 1] ?? 0,
    unitNs: UNIT_NS,
  };
}

function around({ sentNs, count }: MessageLog, aroundNs: number, wanted: number): [from: number, to: number] {
  const middle = sentNs.findIndex((time) => time >= aroundNs);
  const from = Math.min(Math.max(0, (middle < 0 ? count : middle) - Math.floor(wanted / 2)), count - wanted);
  return [from, from + wanted];
}

function part(log: MessageLog, from: number, to: number): MessageLog {
  const units = (times: Float64Array): Float64Array => times.slice(from, to).map((ns) => Math.floor(ns / UNIT_NS));
  return {
    ...log,
    count: to - from,
    omitted: 0,
    from: log.from.slice(from, to),
    to: log.to.slice(from, to),
    name: log.name.slice(from, to),
    fate: log.fate.slice(from, to),
    sentNs: units(log.sentNs),
    endNs: units(log.endNs),
    duplicates: log.duplicates
      .filter(({ message }) => message >= from && message < to)
      .map(({ message, timeNs }) => ({ message: message - from, timeNs: Math.floor(timeNs / UNIT_NS) })),
  };
}
