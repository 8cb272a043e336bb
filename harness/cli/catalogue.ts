/**
 * Lists everything that a user can select by name, such as targets and nemeses, for `harness list`. The lists come from
 * the maps that define these things.
 */

import { checkers } from '../../checkers/index.ts';
import { initialStates } from '../../checkers/models/beginnings.ts';
import { models } from '../../checkers/models/index.ts';
import { type NemesisFamilies, nemeses } from '../../nemesis/index.ts';
import { stall } from '../../nemesis/stalls/stall.ts';
import type { Setting } from '../../targets/settings.ts';
import type { Target } from '../../targets/target.ts';
import { targets, workloadNames, workloadOf } from '../definitions/names.ts';
import { environments } from '../environments/index.ts';
import { type Canvas, lengthOf, paragraph } from '../report/layout.ts';
import { workloads } from '../workloads/index.ts';

export type Kind = () => readonly CatalogueItem[];

export const kinds: { readonly [name: string]: Kind } = {
  targets: () => Object.values<Target>(targets).map(targetItem),
  environments: () => summaries(environments),
  workloads: () => summaries(workloads),
  nemeses: () => [
    ...nemesisItems({ ...nemeses, stall, ...(targets.raft.trials && { trials: targets.raft.trials() }) }),
    ...nemesesOfTargets(),
  ],
  checkers: () => summaries(checkers),
  models: () =>
    summaries(models).map((item) => {
      const expects = initialStates[item.name]?.expects;
      return expects === undefined ? item : { ...item, shapes: { STATE: `begins with ${expects}` } };
    }),
  bugs: () => Object.values<Target>(targets).flatMap(bugItems),
  claims: () => Object.values<Target>(targets).flatMap(claimItems),
};

/** The checkers that verdicts of runs name, besides those that `harness check --checker` accepts. */
export const RUN_CHECKERS: readonly CatalogueItem[] = Object.entries({
  invariants: 'No step broke an invariant that a node states or a monitor checks. Only the simulation checks them.',
  nodes: 'No node threw an error or ended by itself.',
  logs: 'No node logged a forbidden line or a defect.',
  'log:PATH': 'Unknown: no node had this entry of logs, or it could not be read.',
  assertions: 'No assertion that a node reported was false.',
  terms: 'With the promise risingTerms: no node went back to an earlier term.',
  readiness: 'With trials on real nodes: each node is ready again at the end of each trial.',
  'term-leaders': 'With the promise oneLeaderPerTerm: no two nodes reported that they lead in one term.',
  majority: 'With the promise majorityServes: each connected majority accepted writes, also with a former victim.',
  limits: 'The figures of the run are within those of --at-most.',
  requests: 'Each named request has succeeded.',
  'rule:NAME': 'This rule of the target file holds.',
  serial: 'Without rules: racing requests give the answers and data of some serial order.',
  answers: 'Each answer of a Maelstrom node has the fields of its request.',
  'committed-offsets': 'Committed offsets hide no record, and are not forgotten.',
  durability: 'After the recovery, no acknowledged transaction is missing, and no refused one is there.',
  'final-values': 'In the end all nodes agree, and no acknowledged write is missing.',
  'ok-fraction': 'The share of successes is at least that of --availability.',
  promise: 'Unknown: nothing that was checked could have found a wrong answer.',
  simulation: 'Unknown: a program did something that cannot be simulated, or a part of the simulation failed.',
  'own-parts': 'Unknown: a disk, a proxy or a stand-in of the harness failed.',
  'client-program': 'Unknown: the program of wrapper.command crashed, or did not answer.',
  machines: 'Unknown: a machine was lost during the run.',
  memory: 'Unknown: memory ran out before the end of the run.',
  worker: 'Unknown: the worker that made the run has died.',
  start: 'Replicas can start at the same time. Unknown if a run of a campaign could not start.',
  search: 'Unknown: a search ended without a run that it could judge.',
  results: 'Unknown: harness check found no stored verdicts, for example because the run was killed.',
}).map(([name, summary]) => ({ name, summary }));

const targetItem = (target: Target): CatalogueItem => {
  return { name: target.name, summary: target.summary, workloads: workloadNames(target), settings: target.settings };
};

const nemesisItems = (all: NemesisFamilies): readonly CatalogueItem[] =>
  Object.entries(all).map(([name, { summary, shapes }]) => ({ name, summary, shapes }));

/** The nemeses that only some targets have, with the names of these targets. */
function nemesesOfTargets(): readonly CatalogueItem[] {
  const owners = new Map<string, { readonly item: CatalogueItem; readonly targets: string[] }>();
  for (const target of Object.values<Target>(targets)) {
    for (const item of nemesisItems(target.nemeses)) {
      const known = owners.get(item.name) ?? { item, targets: [] };
      known.targets.push(target.name);
      owners.set(item.name, known);
    }
  }
  return [...owners.values()].map(({ item, targets: names }) => {
    return { ...item, summary: `${item.summary} (${names.join(', ')})` };
  });
}

const bugItems = ({ name: target, bugs }: Target): readonly CatalogueItem[] =>
  bugs.map(({ name, rule }) => ({ name, target, rule }));

const claimItems = ({ name: target, claims }: Target): readonly CatalogueItem[] =>
  claims.map(({ name, claim, expect }) => ({ name, target, claim, expected: expect.verdict }));

function summaries(named: { readonly [name: string]: { readonly summary: string } }): readonly CatalogueItem[] {
  return Object.entries(named).map(([name, { summary }]) => ({ name, summary }));
}

/** The same for one target: its workloads, nemeses, bugs and claims. */
export function kindsOf(target: Target): { readonly [name: string]: Kind } {
  const own = target.workloads.map((one) => workloadOf(target, typeof one === 'string' ? one : one.name));
  return {
    targets: () => [targetItem(target)],
    workloads: () => own.map(({ name, summary }) => ({ name, summary })),
    nemeses: () => nemesisItems(target.nemeses),
    bugs: () => bugItems(target),
    claims: () => claimItems(target),
  };
}

/**
 * One entry of `harness list --json`. A bug has a target and a rule; a claim has a target and an expected verdict; all
 * others have a summary.
 */
export interface CatalogueItem {
  readonly name: string;
  readonly summary?: string;
  readonly target?: string;
  readonly rule?: string;
  readonly claim?: string;
  readonly expected?: string;
  /** The shapes of a nemesis, which follow a colon. */
  readonly shapes?: { readonly [name: string]: string };
  /** The workloads of a target, the default first. */
  readonly workloads?: readonly string[];
  /** The settings of a target by the name of their flag. */
  readonly settings?: { readonly [name: string]: Setting };
}

const NAME_WIDTH = 16;

/** Formats the lists with all details, and a heading for each kind. */
export function catalogue(lists: { readonly [kind: string]: readonly CatalogueItem[] }, canvas: Canvas): string {
  const blocks = Object.entries(lists).map(([kind, items]) => {
    const lines = items.flatMap((item) => itemLines(item, canvas));
    return [canvas.style.bold(kind), ...(lines.length === 0 ? ['  none'] : lines)].join('\n');
  });
  return blocks.join('\n\n');
}

/** One line for each item. Bugs and claims have one line for each target. */
export function briefly(lists: { readonly [kind: string]: readonly CatalogueItem[] }, canvas: Canvas): string {
  const blocks = Object.entries(lists).map(([kind, items]) => {
    const rows = [...new Set(items.map(({ name, target = name }) => target))].map((name) => {
      const group = items.filter(({ target }) => target === name).map((item) => item.name);
      const summary = items.find((item) => item.name === name)?.summary;
      return { name, text: summary ?? `${String(group.length).padStart(2)}: ${group.join(', ')}` };
    });
    const column = Math.max(...rows.map(({ name }) => name.length)) + 2;
    const lines = rows.map(({ name, text }) => {
      return `  ${canvas.style.cyan(name)}${' '.repeat(column - name.length)}${cut(text, canvas.width - column - 2)}`;
    });
    return [canvas.style.bold(kind), ...lines].join('\n');
  });
  return blocks.join('\n\n');
}

const cut = (text: string, width: number): string =>
  lengthOf(text) <= width ? text : `${text.slice(0, Math.max(0, width - 3)).replace(/[,:;]? \S*$/, '')}...`;

/** Longer lists are only counted. */
const MOST_NAMED = 60;

/** All kinds with their names, for those who do not know yet what to look for. */
export function overview(lists: { readonly [kind: string]: readonly CatalogueItem[] }, canvas: Canvas): string {
  const blocks = Object.entries(lists).map(([kind, items]) => {
    const names =
      items.length > MOST_NAMED ? `harness list ${kind} shows them` : items.map(({ name }) => name).join(', ');
    return `${canvas.style.bold(`${items.length} ${kind}`)}\n${paragraph(names, canvas.width, 2)}`;
  });
  return [
    ...blocks,
    paragraph(
      'harness list KIND describes them, harness list NAME shows the details of one, and --target those of a target.',
      canvas.width,
    ),
  ].join('\n\n');
}

function itemLines(item: CatalogueItem, canvas: Canvas): string[] {
  const { name, summary, target, rule, claim, expected, shapes = {}, workloads, settings = {} } = item;
  const text =
    rule !== undefined
      ? `${rule} (${target})`
      : claim !== undefined
        ? `${claim} (${target}: ${expected})`
        : (summary ?? '');
  return [
    entry(name, text, 2, canvas),
    ...Object.entries(shapes).map(([shape, about]) => entry(`${name}:${shape}`, about, 4, canvas)),
    ...(workloads === undefined ? [] : [entry('--workload', workloads.join(', '), 4, canvas)]),
    ...Object.entries(settings).map(([flag, setting]) =>
      entry(`--${flag}`, `${settingText(setting)} (default ${setting.fallback})`, 4, canvas),
    ),
  ];
}

/** The description and the possible values: `Whether holders renew their leases; one of on, off`. */
export function settingText(setting: Setting): string {
  const { describe } = setting;
  const values =
    setting.kind === 'choice'
      ? `one of ${setting.values.join(', ')}`
      : `a number from ${setting.low} to ${setting.high}`;
  return `${describe.charAt(0).toUpperCase()}${describe.slice(1)}; ${values}`;
}

/** Puts the text beside a short name and below a long one. */
function entry(name: string, text: string, indent: number, { style, width }: Canvas): string {
  const margin = ' '.repeat(indent);
  const column = indent + NAME_WIDTH;
  if (name.length >= NAME_WIDTH) return `${margin}${style.cyan(name)}\n${paragraph(text, width, indent + 2)}`;
  const body = paragraph(text, width, column).trimStart();
  return `${margin}${style.cyan(name)}${' '.repeat(NAME_WIDTH - name.length)}${body}`;
}
