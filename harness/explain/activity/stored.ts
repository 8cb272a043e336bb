/** Reads the activity and the standstill of a run from its folder. It runs no code of the target. */

import { checksumOf, FATES, type MessageLog } from '../../../histories/codecs/messages.ts';
import type { OpenedRun } from '../../../histories/index.ts';
import { readConnections } from '../../../histories/runs/connections.ts';
import { readMergedLog } from '../../../histories/runs/merged-log.ts';
import { nodesWithEvents, readNodeEvents } from '../../../histories/runs/node-events.ts';
import { nodesIn } from '../../../histories/states.ts';
import { contentIn, plainOutput } from '../../core/contents.ts';
import { unlessRefused, warnIfRefused } from '../../core/errors.ts';
import { parseJson } from '../../core/input.ts';
import { objectOf } from '../../core/json.ts';
import { countWhile } from '../../core/lists.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { isControlName } from '../../environments/wire/http2-text.ts';
import { presentPlan } from '../../old-formats/plans.ts';
import type { CallSegment } from '../calls.ts';
import { connectionActivity } from '../connections.ts';
import { repeatedWarnings } from '../log-lines.ts';
import type { RunRecords } from '../stored-run.ts';
import { objectsOf, textOf } from '../stored-verdicts.ts';
import { instant } from '../telling.ts';
import { type Activity, inOrder, type Standstill } from './activity.ts';
import type { Content } from './arrivals.ts';
import { keptPart, toldSubject } from './kept.ts';
import { loopIn, statusesAtEnd } from './loop.ts';
import { answerSteps, outlineOf, type Told } from './outline.ts';
import { trafficIn, withRecords } from './recorded.ts';

/** All but the messages and the logs, which the page has in other forms. */
export function storedOutline(
  run: OpenedRun,
  told: Told,
  { history, states }: RunRecords,
  messages: MessageLog | undefined,
): Activity {
  const outline = outlineOf(told, history, states);
  if (kindOfRun(run.plan).records === 'connections')
    return withConnections(run, { ...outline, steps: inOrder(answerSteps(history, told), outline.steps) }, messages);
  const steps = messages ? outline.steps : inOrder(answerSteps(history, told), outline.steps);
  return { ...outline, steps, notes: storeNotes(messages) };
}

/** The lists of unchanged programs have these in place of the segments of TCP. */
function withConnections({ path }: OpenedRun, outline: Activity, messages: MessageLog | undefined): Activity {
  const data = messages?.bodies ? 'data other than the last calls of HTTP/2' : 'the data on the connections';
  const notes = [`Not listed: ${data}, timers, writes and syncs. With --verbose, a replay lists the data.`];
  const log = warnIfRefused(
    () => readConnections(path),
    (text) => notes.push(`${text}.`),
  );
  if (log === undefined) notes.push('The connections of this run are not known.');
  if (log?.omitted) notes.push(`Connections before ${instant(log.events[0]?.timeNs ?? 0)} were not stored.`);
  return { ...outline, notes, steps: inOrder(outline.steps, connectionActivity(log?.events ?? [], outline.nodes)) };
}

function storeNotes(messages: MessageLog | undefined): readonly string[] {
  if (messages === undefined)
    return [
      'Not recorded: messages, timers, writes and syncs. The list has starts, roles as the harness saw them, logs, and the answers whose node is known.',
    ];
  return [
    'Not stored: timers, writes, syncs, the details of a status, and the fields of messages that show none.',
    ...(messages.omitted > 0 ? [`Messages after ${instant(messages.sentNs.at(-1) ?? 0)} were not stored.`] : []),
  ];
}

export function storedActivity(run: OpenedRun, told: Told, records: RunRecords, node?: string): Activity {
  const notes = [...records.missing];
  const attempt = <T>(read: () => T) => warnIfRefused(read, (text) => notes.push(text));
  const hasConnections = kindOfRun(run.plan).records === 'connections';
  const log = hasConnections ? logWithCalls(run) : attempt(() => run.messages());
  const { lines: all = [], gaps = [] } = attempt(() => readMergedLog(run.path)) ?? {};
  const lines = all
    .filter((line) => line.node === (node ?? line.node))
    .map((line) => ({ ...line, text: plainOutput(line.text) }));
  if (lines.some(({ isUntimed }) => isUntimed))
    notes.push('Lines of the log without a time have that of the line before.');
  const outline = storedOutline(run, told, records, log);
  const whole = {
    ...outline,
    nodes: nodesIn([...outline.nodes.map((name) => ({ node: name })), ...all]),
    notes: [...outline.notes, ...gaps, ...notes],
  };
  const contentsOf = log && (hasConnections ? callsOf(log) : storedContents(run, log));
  return withRecords(whole, { messages: log, lines, contentsOf }, node);
}

const logWithCalls = (run: OpenedRun): MessageLog | undefined =>
  [unlessRefused(() => run.messages())].find((log) => log?.bodies !== undefined);

/** The segments with calls of HTTP/2 that a run of a service has stored, in the order of sending. */
export function storedCalls(run: OpenedRun): readonly CallSegment[] {
  const log = logWithCalls(run);
  return linesOf(log).flatMap((line, at) =>
    log === undefined || line === ''
      ? []
      : {
          from: log.endpoints[log.from[at] ?? -1] ?? '',
          to: log.endpoints[log.to[at] ?? -1] ?? '',
          sentNs: log.sentNs[at] ?? 0,
          endNs: log.endNs[at] ?? 0,
          fate: FATES[log.fate[at] ?? 0],
          calls: () => callsIn(line),
        },
  );
}

const MESSAGES_BEFORE_STANDSTILL = 10_000;

/** That of the kept replay. Without one, the statuses are those at the end of the run. */
export function storedStandstill(run: OpenedRun, told: Told, records: RunRecords): Standstill {
  const kept = keptPart(toldSubject(run, told.checker), 'standstill');
  const standstill = kept ?? recordedStandstill(run, told, records);
  const lines = unlessRefused(() => readMergedLog(run.path))?.lines ?? [];
  const warnings = repeatedWarnings(lines, records.history, nodesIn(records.states));
  if (standstill.of === 'shrunk') return { ...standstill, ...(warnings && { warnings }) };
  return {
    ...standstill,
    ...(warnings && { warnings }),
    ...(told.behind && { behind: told.behind }),
    ...(run.plan.reproduction !== undefined && { isReproduction: true }),
  };
}

function recordedStandstill(run: OpenedRun, told: Told, { history, states = [] }: RunRecords): Standstill {
  const outline = outlineOf(told, history, states);
  const nodes = statusesAtEnd(states, objectOf(run.results).nodes);
  const standstill = { of: outline.of, atNs: outline.endNs, nodes };
  const messages = unlessRefused(() => run.messages());
  if (messages === undefined || messages.omitted > 0) return standstill;
  const { focusNs: toNs = outline.endNs } = outline;
  const fromNs = messages.sentNs[countWhile(messages.sentNs, (ns) => ns <= toNs) - MESSAGES_BEFORE_STANDSTILL] ?? 0;
  const last = { ...outline, fromNs, toNs };
  return {
    ...standstill,
    loop: loopIn(withRecords(last, { messages, lines: [], contentsOf: storedContents(run, messages) })),
  };
}

/** Nothing for a message that only serves its connection, such as an acknowledgement or a ping. */
type ContentsOf = (message: number, name: string | undefined) => readonly Content[];

/**
 * Runs under Maelstrom's protocol store their bodies, services their calls of HTTP/2, and nodes in lockstep all that they
 * have read.
 */
function storedContents(run: OpenedRun, log: MessageLog): ContentsOf {
  if (presentPlan(run.plan).targetKind === 'service' && run.plan.protocol === undefined) {
    const stored = callsOf(log);
    return (message, name = '') => {
      const calls = stored(message, name);
      return calls.length > 0 || name === 'ACK' || name === 'SYN-ACK' || isControlName(name) ? calls : [{ name }];
    };
  }
  const bodies = log.bodies ? linesOf(log) : lockstepBodies(run, log);
  return (message, name) => {
    const body = bodies[message];
    return [body ? contentIn(Buffer.from(body), name) : { name }];
  };
}

const linesOf = (log: MessageLog | undefined): readonly string[] =>
  log?.bodies ? Buffer.from(log.bodies.lines()).toString().split('\n') : [];

function callsOf(log: MessageLog): ContentsOf {
  const lines = linesOf(log);
  return (message) => callsIn(lines[message]);
}

function callsIn(line: string | undefined): readonly Content[] {
  try {
    const calls = line ? objectsOf(parseJson(line)) : [];
    return calls.map(({ name, fields, text }) => ({ name: textOf(name), fields, text: textOf(text) }));
  } catch {
    // The file was edited.
    return [];
  }
}

const MESSAGE_EVENT = /^\{"event":"message","from":"([^"]+)","body":(.*),"step":\d+,[^{}]*\}$/s;

/** A node has read the messages of each sender in the order of their arrivals. The checksum confirms each pair. */
function lockstepBodies({ path }: OpenedRun, log: MessageLog): readonly (string | undefined)[] {
  const bodies = new Array<string | undefined>(log.count);
  for (const node of nodesWithEvents(path)) {
    const arrived = trafficIn(log, [node]).deliveries.filter(({ sent }) => sent.to === node);
    const waiting = Map.groupBy(arrived.reverse(), ({ sent }) => `${sent.from} ${log.checksums?.[sent.message]}`);
    for (const line of unlessRefused(() => readNodeEvents(path, node))?.split('\n') ?? []) {
      const [, from, body = ''] = MESSAGE_EVENT.exec(line) ?? [];
      const delivery = waiting.get(`${from} ${checksumOf(Buffer.from(body))}`)?.pop();
      if (delivery !== undefined) bodies[delivery.sent.message] = body;
    }
  }
  return bodies;
}
