/**
 * Gets the list of one node from the best source that is true to the run: the kept activity, a new replay, or else the
 * stored files. Each step down adds a note that says why.
 */
import { type OpenedRun, planFile } from '../../histories/index.ts';
import { nodesIn } from '../../histories/states.ts';
import { UserError, unlessRefused, warnIfRefused } from '../core/errors.ts';
import type { JsonObject } from '../core/json.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { changesSince } from '../core/versions.ts';
import type { Activity } from '../explain/activity/activity.ts';
import { keep, keptPart, type Subject, toldSubject } from '../explain/activity/kept.ts';
import { endOf, type ListRequest, listOf, type NodeList } from '../explain/activity/list.ts';
import type { Told } from '../explain/activity/outline.ts';
import type { Wanted } from '../explain/activity/recorder.ts';
import { replayFailing, replayOriginal } from '../explain/activity/replayed.ts';
import { storedActivity } from '../explain/activity/stored.ts';
import type { SearchContext } from '../explain/cause-search.ts';
import { type RunRecords, readRecords } from '../explain/stored-run.ts';
import { storyOf } from '../explain/story.ts';
import { instant } from '../explain/telling.ts';
import { madeWith } from '../plan/made-with.ts';
import { nodeNames } from '../plan/plan.ts';
import { planIn, planOfRun } from '../plan/stored-plan.ts';
import { loadTargetOfPlan, loadTargetOfRun } from '../plan/target-file.ts';
import { resolve } from '../plan/test.ts';
import { addReport } from './test.ts';

export interface NodeRequest extends ListRequest, SearchContext {
  readonly checker?: string | undefined;
  readonly isOriginal?: boolean;
  readonly isVerbose?: boolean;
  readonly cwd: string;
}

/** Of one node: for a span that the user has named, for the last rows before a time, and for the first rows. */
const MOST_EVENTS = { span: 100_000, last: 10_000, first: 1_000 };

export async function nodeListOfRun(opened: OpenedRun, request: NodeRequest): Promise<NodeList> {
  let decoded: ReturnType<OpenedRun['history']> | undefined;
  const run = { ...opened, history: () => (decoded ??= opened.history()) };
  const told = storyOf(run, { checker: request.checker });
  const [first, original] = [toldSubject(run, told.checker), { run, checker: told.checker }];
  const subjects = [...(first.shrunk && !request.isOriginal ? [first] : []), original];
  const notes: string[] = [];
  // A replay of unchanged programs takes seconds, and adds mostly binary data, unless they speak HTTP/1.
  const { replaysBy } = kindOfRun(run.plan);
  const replays = replaysBy === 'script' || (replaysBy === 'seed' && (request.isVerbose || speaksHttp1(run)));
  for (const subject of replays ? subjects : []) {
    const activity = await replayedActivity(subject, told, request, notes).catch((error: unknown) => {
      if (!(error instanceof UserError)) throw error;
      notes.push(`The ${subject === original ? 'original' : 'shrunk'} run cannot be repeated: ${error.message}.`);
    });
    if (activity) return checkedList(activity, request, notes, run);
  }
  return checkedList(storedActivity(run, told, readRecords(run), request.node), request, notes);
}

/** A GET alone may be the health check of a server with another protocol. The calls of HTTP/2 are stored. */
function speaksHttp1(run: OpenedRun): boolean {
  const log = unlessRefused(() => run.messages());
  return log !== undefined && !log.bodies && log.names.some((name) => /^(?:POST|PUT|PATCH|DELETE) \//.test(name));
}

/** For a reproduction, or the file of a bug that a campaign has found. */
export async function nodeListOfFile(file: string, stored: JsonObject, request: NodeRequest): Promise<NodeList> {
  const notes: string[] = [];
  const { plan, target } = await loaded({ shrunk: { file, plan: stored } }, request.cwd, notes);
  if (!kindOfRun(plan).hasVirtualTime || request.isOriginal)
    throw new UserError(`${file} does not say what the nodes of its original run did: name the folder of that run`);
  const wanted = hasSpan(request) ? wantedBy(request) : undefined;
  const { activity } = await replayFailing({ plan, target, signal: request.signal, wanted }).catch((error: unknown) => {
    if (!(error instanceof UserError)) throw error;
    throw new UserError(`${file}: ${error.message}; store a run of it with harness replay, and inspect that`);
  });
  return checkedList(activity, request, notes);
}

async function replayedActivity(
  subject: Subject,
  told: Told,
  request: NodeRequest,
  notes: string[],
): Promise<Activity> {
  const { run, shrunk } = subject;
  const loading = loaded(subject, request.cwd, notes);
  const kept = keptPart(subject, 'activity');
  if (kept !== undefined && covers(kept, request)) {
    // Only for the notes: the kept activity needs no target.
    await Promise.allSettled([loading]);
    return kept;
  }
  const { plan, target, hasChanged } = await loading;
  if (!nodeNames(plan).includes(request.node)) throw new UserError(`it has no node ${request.node}`);
  const wanted = hasSpan(request) || told.verdict === true ? wantedBy(request) : undefined;
  const replay = { plan, target, signal: request.signal, wanted };
  const replayed = await (shrunk ? replayFailing(replay) : replayOriginal(run, told, replay));
  if (hasChanged) {
    const same = shrunk ? 'fails in the same way, but may differ from the told steps' : 'agrees with the stored run';
    notes.push(`The list is from a replay with the present code, which ${same}.`);
  } else if (wanted === undefined) {
    warnIfRefused(() => keep(subject, replayed), request.warn);
    await addReport(run.path, request.warn);
  }
  return replayed.activity;
}

/** Loads the target, and notes what has changed since the run. */
async function loaded(
  of: Subject | { run?: undefined; shrunk: NonNullable<Subject['shrunk']> },
  cwd: string,
  notes: string[],
) {
  const { file, plan: stored } = of.run ? (of.shrunk ?? { file: planFile, plan: of.run.plan }) : of.shrunk;
  const { own, remark } = await (of.run ? loadTargetOfRun(of.run, cwd) : loadTargetOfPlan(stored, file, cwd));
  const { plan, target } = resolve(of.run && !of.shrunk ? planOfRun(of.run, own) : planIn(stored, file, own), own);
  const changes = [...changesSince(stored.madeWith, madeWith(plan, target))];
  if (remark !== undefined) changes.push('the target file has changed');
  if (changes.length > 0) notes.push(`Since the run, ${changes.join('; ')}.`);
  return { plan, target, hasChanged: changes.length > 0 };
}

const hasSpan = ({ fromNs, toNs }: ListRequest): boolean => (fromNs ?? toNs) !== undefined;

function covers(kept: Activity, request: ListRequest): boolean {
  if (endOf(request, kept) > kept.toNs) return false;
  if (request.fromNs !== undefined) return request.fromNs >= kept.fromNs;
  return request.toNs === undefined || kept.fromNs === 0 || listOf(kept, request).fromNs > kept.fromNs;
}

function wantedBy({ node, fromNs, toNs }: ListRequest): Wanted {
  const wanted = { nodes: [node], toNs: toNs ?? Number.POSITIVE_INFINITY };
  if (fromNs !== undefined) return { ...wanted, fromNs, mostEvents: MOST_EVENTS.span };
  return toNs === undefined
    ? { ...wanted, fromNs: 0, mostEvents: MOST_EVENTS.first }
    : { ...wanted, mostEvents: MOST_EVENTS.last };
}

function checkedList(
  activity: Activity,
  request: ListRequest,
  reasons: readonly string[],
  original?: OpenedRun,
): NodeList {
  const [{ of, nodes, endNs, toNs }, { node, fromNs }] = [activity, request];
  const hasIt = ({ states, history }: RunRecords): boolean =>
    nodesIn(states).includes(node) && (fromNs ?? 0) <= (history.at(-1)?.time ?? 0);
  const other = (): string =>
    of === 'shrunk' && original && hasIt(readRecords(original)) ? '; --original shows the run before shrinking' : '';
  if (!nodes.includes(node))
    throw new UserError(
      `--node names the unknown node ${node}: the ${of} run has ${nodes.join(', ') || 'none'}${other()}`,
    );
  if (fromNs !== undefined && fromNs > endNs)
    throw new UserError(`--from is after the end of the ${of} run, at ${instant(endNs)}${other()}`);
  const isCut = fromNs !== undefined && toNs < endOf(request, activity);
  const cut = isCut ? [`The span has too many steps, so the list ends at ${instant(toNs)}.`] : [];
  return listOf({ ...activity, notes: [...new Set(reasons), ...activity.notes, ...cut] }, request);
}
