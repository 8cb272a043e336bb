/** `harness inspect --node`: its flags, and what it prints. */
import { openRun } from '../../histories/index.ts';
import { openReproduction } from '../../histories/runs/opened-run.ts';
import { nodeListOfFile, nodeListOfRun } from '../actions/node-list.ts';
import { UserError } from '../core/errors.ts';
import type { Json } from '../core/json.ts';
import { NS_PER_S, nsToMs } from '../core/time.ts';
import { HARNESS, shellWord } from '../core/wording.ts';
import type { NodeList } from '../explain/activity/list.ts';
import { shellPath } from '../explain/story.ts';
import { findCampaign } from '../report/campaign/folder.ts';
import { labelledCommand } from '../report/layout.ts';
import { nodeListText } from '../report/terminal/activity.ts';
import type { Flags, Session } from './command.ts';
import type { Values } from './config.ts';
import { searchContextOf } from './explaining.ts';
import { EXIT } from './io.ts';
import { storeOf } from './output-file.ts';
import { FILE_FLAGS } from './shown-history.ts';

const OF_NODE = { group: 'One node:', isConfigurable: false } as const;

export const NODE_FLAGS = {
  node: { ...OF_NODE, describe: 'List the messages, timers, writes and logs of this node; --verbose folds nothing' },
  from: {
    ...OF_NODE,
    describe: 'Begin the list at this second of the run; default: at the operations of the violation, if they are near',
  },
  to: { ...OF_NODE, describe: 'End the list at this second; default: at the violation' },
  original: { ...OF_NODE, describe: 'List the original run, and not the shrunk one', isSwitch: true },
} as const satisfies Flags;

export const asksForNode = (values: Values): boolean => Object.keys(NODE_FLAGS).some((flag) => values.has(flag));

export async function inspectNode(reference: string, values: Values, session: Session): Promise<number> {
  const isVerbose = values.isOn('verbose');
  const request = {
    ...requestIn(values),
    ...searchContextOf(session),
    cwd: session.io.cwd,
    isVerbose,
    isPinned: () => isVerbose,
  };
  if (findCampaign(reference, storeOf(values)) !== undefined)
    throw new UserError(`${reference} is a campaign: remove --node, or name the run or the file of one of its bugs`);
  const file = reference.endsWith('.json') ? openReproduction(reference) : undefined;
  const run = file === undefined ? openRun(reference, storeOf(values)) : undefined;
  const list = await (run ? nodeListOfRun(run, request) : nodeListOfFile(reference, file ?? {}, request));
  const path = run?.path ?? reference;
  const { node, checker, isOriginal } = request;
  const command = [
    `${HARNESS} inspect ${shellPath(path)} --node ${shellWord(node)}`,
    ...(checker === undefined ? [] : [`--checker ${shellWord(checker)}`]),
    ...(isOriginal ? ['--original'] : []),
  ].join(' ');
  const next = offersOf(list, run !== undefined).map(([what, flags]) => ({ what, command: `${command} ${flags}` }));
  const { rows, ...about } = list;
  if (session.isJson) {
    const steps = rows.flatMap(({ steps, isFolded }) => steps.map((step) => (isFolded ? { ...step, isFolded } : step)));
    session.printJson({ run: path, activity: { ...about, steps }, next } as unknown as Json);
  } else {
    const offers = next.map(({ what, command }) => labelledCommand(what, command, session));
    session.print([nodeListText(list, session, { isVerbose }), '', ...offers].join('\n').trimEnd());
  }
  return EXIT.valid;
}

function requestIn(values: Values) {
  const node = values.text('node');
  if (node === undefined) throw new UserError('--from, --to and --original belong to the list of a node: add --node');
  const other = Object.keys(FILE_FLAGS).find((flag) => flag !== 'checker' && values.has(flag));
  if (other !== undefined) throw new UserError(`--node lists a run as it was judged: remove --${other}`);
  const [fromNs, toNs] = ['from', 'to'].map((flag) => {
    const seconds = values.number(flag);
    if (seconds !== undefined && seconds < 0) throw new UserError(`--${flag} must not be negative, got ${seconds}`);
    return seconds === undefined ? undefined : Math.round(seconds * NS_PER_S);
  });
  if (toNs !== undefined && (fromNs ?? 0) > toNs) throw new UserError('--from is after --to: swap them');
  return { node, fromNs, toNs, checker: values.text('checker'), isOriginal: values.isOn('original') };
}

function offersOf({ of, fromNs, toNs, endNs, rows }: NodeList, hasOriginal: boolean) {
  const seconds = (ns: number, round = Math.ceil): number => round(nsToMs(ns)) / 1000;
  const hasViolation = rows.some(({ steps }) => steps[0]?.entries[0]?.kind === 'broken');
  const offers: (readonly [what: string, flags: string])[] = [];
  if (fromNs > 0) offers.push(['Earlier', `--to ${seconds(fromNs)}`]);
  if (toNs < endNs && !hasViolation)
    offers.push(['Later', `--from ${seconds(toNs, Math.floor)} --to ${seconds(2 * toNs - fromNs + 1)}`]);
  if (of === 'shrunk' && hasOriginal) offers.push(['Original run', '--original']);
  return offers;
}
