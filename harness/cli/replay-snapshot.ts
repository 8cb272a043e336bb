/** `harness replay --files` and `--stacks`: writes out what the nodes of a simulated run have at one instant. */
import { type JsonObject, type OpenedRun, openRun } from '../../histories/index.ts';
import { openReproduction } from '../../histories/runs/opened-run.ts';
import { beforeViolation, type Recorded, type Replayed, snapshotOfFile, snapshotOfRun } from '../actions/snapshot.ts';
import { findingIn } from '../campaign/bugs/bug-file.ts';
import { UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { NS_PER_MS, nsToSeconds } from '../core/time.ts';
import { tokens } from '../core/tokens.ts';
import { count, joinNames, printable } from '../core/wording.ts';
import type { NodeSnapshot } from '../environments/snapshot.ts';
import { toldSubject } from '../explain/activity/kept.ts';
import { justBefore, type Story, storyOf } from '../explain/story.ts';
import { instant } from '../explain/telling.ts';
import { madeWith } from '../plan/made-with.ts';
import { changesBetween, planIn, planOfRun } from '../plan/stored-plan.ts';
import { loadTargetOfPlan, loadTargetOfRun } from '../plan/target-file.ts';
import { type Targeted, targetIn } from '../plan/test.ts';
import { labelled, labelledPath } from '../report/layout.ts';
import { extractOf, groupedStacks, groupText, type StackGroup } from '../report/stacks.ts';
import { assertApplicable } from '../search/applicable.ts';
import type { Input, Session } from './command.ts';
import { EXIT } from './io.ts';
import { storeOf } from './output-file.ts';
import { Progress, runProgress, startProgress } from './progress.ts';
import { assertOneLook, beyondTheEnd, NO_VIOLATION, nodesIn, reportInterruption, secondIn } from './replay-place.ts';
import { assertUnused, inNewFolder, type SnapshotFolder, type WrittenFiles } from './snapshot-folder.ts';

/** Of all nodes together. */
const SHOWN_LINES = 15;

/** The run to replay: a stored one, or that of a file. */
type Subject = Targeted & { readonly stored: JsonObject; readonly isShrunk: boolean } & (
    | { readonly run: OpenedRun; readonly story: Story }
    | { readonly run?: undefined; readonly recorded: Recorded }
  );

interface Written extends Partial<WrittenFiles>, Pick<NodeSnapshot, 'node' | 'state'> {
  readonly stacksFile: string | null;
  readonly stacks: readonly StackGroup[];
  readonly missingStacks: readonly string[];
}

export const replaySnapshot = (input: Input, session: Session): Promise<number> =>
  tokens.keepDuring(async () => {
    const { values } = input;
    const [wantsFiles, out, given] = [values.isOn('files'), values.text('out'), secondIn(values)];
    const subject = await subjectOf(wantsFiles ? 'files' : 'stacks', input, session);
    const { plan, target } = subject;
    const nodes = nodesIn(plan, values.text('node'));
    const endNs = subject.run?.history().history.at(-1)?.time;
    if (given && endNs !== undefined && given.fromNs > endNs) throw beyondTheEnd(endNs, given.seconds);
    if (out !== undefined) assertUnused(out);
    const progress = new Progress(session);
    const shown = { onProgress: runProgress(progress), onStarting: startProgress(progress, session) };
    const replaying = { plan, target, interrupted: session.io.interrupted, ...shown };
    const replay = async (): Promise<Replayed | undefined> => {
      const usualNs =
        given?.toNs ??
        (subject.run ? beforeEnd(subject.story, endNs) : await beforeViolation(subject.recorded, replaying));
      if (usualNs === undefined) return undefined;
      const span = given ?? { fromNs: usualNs - NS_PER_MS / 2, toNs: usualNs + NS_PER_MS / 2 - 1 };
      const wanted = { fromNs: span.fromNs, atNs: span.toNs, nodes, wantsFiles };
      return subject.run
        ? snapshotOfRun(subject.run, replaying, wanted)
        : snapshotOfFile(subject.recorded, replaying, wanted);
    };
    const replayed = await replay().finally(() => progress.end());
    if (replayed === undefined) return reportInterruption(session);
    const { snapshot, isSameRun, evidence } = replayed;
    if (given && given.fromNs > snapshot.timeNs) throw beyondTheEnd(snapshot.timeNs, given.seconds);
    const groups = groupedStacks(snapshot.nodes);
    const changed = changesBetween(subject.stored, { plan, madeWith: madeWith(plan, target) });
    const { folder, written } = inNewFolder(out, (folder) => {
      // Changed code can make the same history, and still write other files.
      if (changed.length > 0)
        folder.addText('CHANGED.txt', `All this is from a replay after these changes:\n${changed.join('\n')}\n`);
      if (!isSameRun)
        folder.addText('ANOTHER-RUN.txt', `All this is from another run than the one that was named: ${evidence}.\n`);
      const written = snapshot.nodes.map((node, at) => writeNode(folder, node, groups[at] ?? [], wantsFiles));
      return { folder: folder.path, written };
    });
    const atSeconds = given?.toNs === snapshot.timeNs ? given.seconds : Number(nsToSeconds(snapshot.timeNs).toFixed(3));
    const when = given
      ? `${atSeconds} s`
      : `${instant(snapshot.timeNs)}, just before the ${hasViolation(subject) ? 'violation' : 'end of the run'}`;
    const which = subject.isShrunk ? '; this is the shrunk run of the steps, and --original takes the whole one' : '';
    session.print(labelled('At', when + which, session));
    session.print(
      labelled(
        'Replayed',
        isSameRun ? evidence : session.style.yellow(`this is another run, because ${evidence}`),
        session,
      ),
    );
    for (const [at, text] of changed.entries()) session.print(labelled(at === 0 ? 'Changed' : '', text, session));
    for (const node of written) session.print(`\n${nodeText(node, Math.ceil(SHOWN_LINES / written.length), session)}`);
    const fields = { atSeconds, isShrunkRun: subject.isShrunk, isSameRun, changed, folder, nodes: written };
    session.printJson({ snapshot: fields } as unknown as Json);
    return isSameRun ? EXIT.valid : EXIT.unknown;
  });

const hasViolation = (subject: Subject): boolean => subject.run === undefined || subject.story.verdict === false;

/** A run without a history has ended during its start. */
function beforeEnd(story: Story, endNs: number | undefined): number {
  if (story.verdict === true) throw new UserError(NO_VIOLATION);
  return endNs === undefined ? Infinity : justBefore(story, endNs);
}

/** The steps of a failure have the times of its shrunk run, so that is the default, as for `inspect --node`. */
async function subjectOf(flag: 'files' | 'stacks', input: Input, session: Session): Promise<Subject> {
  const { values, positionals } = input;
  const [reference = ''] = positionals;
  assertOneLook(flag, values);
  if (positionals.length > 1) throw new UserError(`--${flag} looks at one run: name only one run or file`);
  const named = openReproduction(reference);
  const opened = named === undefined ? openRun(reference, storeOf(values)) : undefined;
  const { hasVirtualTime, hasRealPrograms } = kindOfRun(opened?.plan ?? named ?? {});
  if (!hasVirtualTime)
    throw new UserError(
      `${reference} ran as real processes, which no replay can stop at an instant: run the test with --env sim`,
    );
  if (flag === 'stacks' && !hasRealPrograms)
    throw new UserError(`${reference} has no unchanged programs, so it cannot take --stacks: use harness debug`);
  if (opened === undefined) {
    if (values.isOn('original')) throw new UserError(`${reference} has only one run: remove --original`);
    return subjectOfFile(reference, named ?? {}, session);
  }
  let decoded: ReturnType<OpenedRun['history']> | undefined;
  const run = { ...opened, history: () => (decoded ??= opened.history()) };
  const story = storyOf(run);
  const { shrunk } = values.isOn('original') ? {} : toldSubject(run, story.checker);
  if (shrunk !== undefined) return { ...(await subjectOfFile(shrunk.file, shrunk.plan, session)), isShrunk: true };
  const { own, remark } = await loadTargetOfRun(run, session.io.cwd);
  if (remark !== undefined) session.warn(remark);
  const plan = planOfRun(run, own);
  return { plan, target: targetIn(plan), stored: run.plan, isShrunk: false, run, story };
}

async function subjectOfFile(file: string, stored: JsonObject, session: Session): Promise<Subject> {
  const { own, choice } = await loadTargetOfPlan(stored, file, session.io.cwd);
  if (choice !== undefined) session.warn(choice);
  const plan = planIn(stored, file, own);
  const targeted = { plan, target: targetIn(plan) };
  if (plan.reproduction !== undefined) await assertApplicable(targeted, file);
  return { ...targeted, stored, isShrunk: false, recorded: plan.reproduction ?? findingIn(stored, plan, file) };
}

function writeNode(
  folder: SnapshotFolder,
  { node, state, files, processes }: NodeSnapshot,
  stacks: readonly StackGroup[],
  wantsFiles: boolean,
): Written {
  const text = `${stacks.map(groupText).join('\n\n')}\n`;
  return {
    node,
    state,
    ...(wantsFiles && folder.addFiles(node, files)),
    stacksFile: stacks.length === 0 ? null : folder.addText(`${node}.stacks.txt`, text),
    stacks,
    missingStacks: processes.flatMap(({ program, missing }) => (missing ? `${program}: ${missing}` : [])),
  };
}

function nodeText(written: Written, mostLines: number, session: Session): string {
  const { node, state, folder, outside, files = 0, stacks, stacksFile, missingStacks } = written;
  const members = [...Map.groupBy(stacks, ({ kind }) => kind)].map(([kind, groups]) =>
    count(
      groups.reduce((sum, { ids }) => sum + ids.length, 0),
      `${kind}s`,
    ),
  );
  const has = [...(folder ? [count(files, 'files')] : []), ...members];
  const lines = session.isVerbose
    ? stacks.map((group) => `${groupText(group)}\n`)
    : extractOf(stacks, session.width - 2)
        .slice(0, mostLines)
        .map((line) => `  ${line}`);
  return [
    labelled(node, has.length === 0 ? state : `${state}, with ${joinNames(has)}`, session),
    ...lines,
    ...missingStacks.map((why) => labelled('  Missing', printable(why), session)),
    ...(stacksFile ? [labelledPath('  All stacks', stacksFile, session)] : []),
    ...(folder ? [labelledPath('  Directory', folder, session)] : []),
    ...(outside ? [labelledPath('  Outside it', outside, session)] : []),
  ].join('\n');
}
