/** `harness inspect`: explains a stored run or a history file to a reader who does not know how the checkers work, or prints the summary of a campaign. */

import { openRun } from '../../../histories/index.ts';
import { causeOfRun } from '../../actions/explain.ts';
import { standstillOf } from '../../actions/standstill.ts';
import type { Json } from '../../core/json.ts';
import { HARNESS, shellWord } from '../../core/wording.ts';
import { type Subject, toldSubject } from '../../explain/activity/kept.ts';
import { withDebugStep } from '../../explain/cause/debug-step.ts';
import { type Cause, causeFields } from '../../explain/cause/steps.ts';
import { isOfShrunkRun } from '../../explain/cause/stored-cause.ts';
import { storyOfFile } from '../../explain/file-story.ts';
import { type StoredVerdict, toldVerdicts } from '../../explain/stored-verdicts.ts';
import { type NextStep, planLine, type Story, shellPath, storyOf } from '../../explain/story.ts';
import { findCampaign } from '../../report/campaign/folder.ts';
import { fit } from '../../report/screen.ts';
import { type Page, page, pageParts } from '../../report/terminal/page.ts';
import type { Command, Session } from '../command.ts';
import { CONFIG_FLAGS, OUTPUT_FLAGS, STORE_FLAG } from '../command.ts';
import { CAUSE_FLAGS, searchContextOf } from '../explaining.ts';
import { asksForNode, inspectNode, NODE_FLAGS } from '../inspect-node.ts';
import { EXIT } from '../io.ts';
import { storeOf } from '../output-file.ts';
import { printCampaign } from '../print-result.ts';
import { columnsOf } from '../session.ts';
import { FILE_FLAGS, judgeIfFile, referencesOf, refuseFlagsForCampaign } from '../shown-history.ts';

/** Columns. In a wider diagram it is hard to follow the line of a process. */
const MAX_DIAGRAM_WIDTH = 160;

export const inspect: Command = {
  name: 'inspect',
  summary:
    'Explain what went wrong in a run or history file: the violation, a diagram, the faults around it, and the next steps',
  positional: {
    name: 'run',
    isList: true,
    describe:
      'Run directory, its path in the store, or "latest" (the default); a campaign; or a history that harness check reads',
  },
  flags: {
    ...FILE_FLAGS,
    checker: {
      group: 'Explanation:',
      describe:
        'Checker whose verdict to explain; default: the first one that is not valid. For a file: the checkers that judge it',
      isConfigurable: false,
    },
    verbose: {
      group: 'Explanation:',
      describe:
        'Show all details: the whole run beside the shrunk one, more fields of messages, and all writes and syncs',
      isSwitch: true,
      isConfigurable: false,
    },
    ...NODE_FLAGS,
    ...CAUSE_FLAGS,
    ...CONFIG_FLAGS,
    ...STORE_FLAG,
    ...OUTPUT_FLAGS,
  },
  commonFlags: ['checker', 'model', 'node', 'from', 'to', 'verbose', 'store'],
  examples: [
    ['', 'Explain the newest run'],
    ['latest --checker linearizable', 'Explain the verdict of one checker'],
    ['--node n1', 'List what n1 saw and did before the violation'],
    ['history.edn', 'Explain a history that was recorded elsewhere'],
    ['latest --json', 'Print the explanation as JSON'],
  ],
  async run(input, session) {
    const references = referencesOf(input);
    const [[positional], { values }] = [references, input];
    if (asksForNode(values)) return inspectNode(positional, values, session);
    const campaign = findCampaign(positional, storeOf(values));
    if (campaign !== undefined) {
      refuseFlagsForCampaign(positional, values);
      const { openCampaign } = await import('../../report/campaign/stored.ts');
      const { report, json } = openCampaign(campaign);
      printCampaign(report, session);
      session.printJson(json);
      return EXIT.valid;
    }
    const file = await judgeIfFile(references, values, session, { flagOfRuns: 'checker' });
    if (file !== undefined) {
      const story = storyOfFile(file);
      printPage(
        { story, run: file.name, label: 'History', plan: file.summary, pictureWidth: pictureWidth(session) },
        session,
      );
      session.printJson({ source: file.name, ...story, ...sizeOf(story, file.verdicts) } as unknown as Json);
      return EXIT.valid;
    }
    const run = openRun(positional, storeOf(values));
    const told = storyOf(run, { checker: values.text('checker') });
    const search = { checker: told.checker, isOn: !values.isOn('no-shrink'), cwd: session.io.cwd };
    const cause =
      told.verdict === false
        ? await causeOfRun(run, search, searchContextOf(session, { isOptional: true }))
        : undefined;
    const standstill = await standstillOf(
      { run: run.path, checker: told.checker },
      search.cwd,
      searchContextOf(session),
    );
    const story = { ...told, ...(standstill && { standstill }), next: withDebugStep(told.next, run, cause) };
    // The shrunk run has other nodes, clients and faults than the plan.
    const { target, workload, env, seed, bug } = run.plan;
    const isShrunk = cause !== undefined && isOfShrunkRun(cause) && !session.isVerbose;
    const plan = isShrunk
      ? `${planLine({ plan: { target, workload, env, seed, bug } })}: the shrunk run`
      : planLine(run);
    const nodeStep = nodeStepOf(story, cause, { path: run.path, checker: values.text('checker') });
    const about = { run: run.path, plan, nodeStep, pictureWidth: pictureWidth(session) };
    const next = isShrunk ? withReplayOf(toldSubject(run, told.checker), story.next) : story.next;
    printPage({ story: { ...story, next }, cause, ...about }, session);
    session.printJson({
      run: run.path,
      ...story,
      ...sizeOf(story, toldVerdicts(run.results)),
      ...(cause && causeFields(cause)),
    } as unknown as Json);
    // Success means that the run was explained, also if the run is invalid.
    return EXIT.valid;
  },
};

function withReplayOf({ shrunk }: Subject, next: readonly NextStep[]): readonly NextStep[] {
  const replay = shrunk
    ? { what: 'Replay the shrunk run', command: `${HARNESS} replay ${shellPath(shrunk.file)}` }
    : { what: 'Replay the original run' };
  return next.map((step) => (step.kind === 'replay' ? { ...step, ...replay } : step));
}

function printPage(shown: Page, session: Session): void {
  const { isVerbose } = session;
  const room = { width: shown.pictureWidth, screens: 2, used: session.rowsUsed() };
  session.print(isVerbose ? page({ ...shown, isVerbose }, session) : fit(pageParts(shown, session), room));
}

/** Undefined if neither the steps nor the violation name a node. */
function nodeStepOf(
  { witness, standstill }: Story,
  cause: Cause | undefined,
  { path, checker }: { readonly path: string; readonly checker: string | undefined },
): NextStep | undefined {
  const culprit = witness.find(({ isCulprit }) => isCulprit);
  const named = cause
    ? [cause.steps.find(({ isViolation }) => isViolation)?.node, cause.focus?.node].find(
        (one) => one && cause.picture.nodes.includes(one),
      )
    : typeof culprit?.process === 'string'
      ? culprit.process
      : culprit?.node;
  const node = standstill?.behind?.[0] ?? named ?? standstill?.nodes[0]?.node;
  if (node === undefined) return undefined;
  const flags = `--node ${shellWord(node)}${checker === undefined ? '' : ` --checker ${shellWord(checker)}`}`;
  return { what: `List what ${node} saw and did`, command: `${HARNESS} inspect ${shellPath(path)} ${flags}` };
}

function sizeOf(story: Story, verdicts: readonly StoredVerdict[]) {
  const { affected, extent } = verdicts.find(({ checker }) => checker === story.checker)?.finding ?? {};
  return { ...(affected && { affected }), ...(extent && { extent }) };
}

/** Diagrams use the full width of the terminal, up to a limit. Text lines stay shorter. */
function pictureWidth({ io, width }: Session): number {
  return Math.max(width, Math.min(MAX_DIAGRAM_WIDTH, columnsOf(io) ?? width));
}
