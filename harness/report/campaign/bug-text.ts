/** The words for a bug that the terminal, the files for CI and the page share. */

import { dirname } from 'node:path';
import { type Bug, isFailing, type Night, STATES } from '../../campaign/bugs/bug.ts';
import { count, HARNESS, joinNames, number, shellWord } from '../../core/wording.ts';
import { settingTexts } from '../../plan/drawn-settings.ts';
import { exactText } from '../../runner/replay/calls.ts';
import { passedText } from '../reproduction.ts';

/** `still failing, accepted`, `could not be tried` */
export function bugStateText({ state, tries, hitRate, accepted }: Bug): string {
  if (state === 'passed') return passedText(tries, hitRate);
  if (state === 'not tried') return 'could not be tried';
  return accepted === null ? state : `${state}, accepted`;
}

/** `1 new, 2 still failing (1 accepted), 1 passed` */
export function bugCounts(bugs: readonly Bug[]): string {
  return STATES.flatMap((state) => {
    const some = bugs.filter((bug) => bug.state === state);
    const accepted = some.filter((bug) => isFailing(bug) && bug.accepted !== null).length;
    return some.length === 0 ? [] : `${number(some.length)} ${state}${accepted > 0 ? ` (${accepted} accepted)` : ''}`;
  }).join(', ');
}

export const bugTitle = (bug: Bug): string =>
  `${bug.name}: ${bugStateText(bug)}${isFailing(bug) ? `, ${count(bug.times, 'runs')}` : ''}`;

/** From the run of its steps. The `headline` is from before shrinking, and may have other nodes, keys and values. */
export const bugSentence = ({ cause, headline }: Bug): string => cause?.cause ?? headline;

export const shortCommit = (commit: string): string => commit.slice(0, 12);

function nightText({ name, atMs, commit }: Night): string {
  const day = new Date(atMs).toISOString().slice(0, 10);
  return `${name}${name.startsWith(day) ? '' : ` (${day})`}${commit === null ? '' : `, commit ${shortCommit(commit)}`}`;
}

export type Row = readonly [label: string, text: string];

export const present = (rows: readonly (readonly [string, string | null | undefined | false])[]): readonly Row[] =>
  rows.flatMap(([label, text]) => (text ? [[label, text] as const] : []));

export const coversText = (condition: string): string =>
  `${condition}. Another mistake with the same rule and conditions would be covered, too.`;

/** What qualifies the state of a bug. Even its shortest form has these. */
export const bugRemarks = ({ accepted, covers, later = [], notes, calls }: Bug): readonly Row[] =>
  present([
    ['Accepted', accepted],
    ['Covers', covers && coversText(covers)],
    ...later.map(({ rule, times }) => ['Later', `${count(times, 'runs')} then broke ${rule}`] as const),
    ['Exact', calls && exactText(calls)],
    ...notes.map((note) => ['Note', note] as const),
  ]);

const faultsOf = ({ identity: { needs } }: Bug): readonly string[] =>
  needs?.length === 0 ? ['no fault'] : (needs ?? []);

export function bugNeeds(bug: Bug): readonly Row[] {
  const { settings = {}, isShrunk } = bug.identity;
  const needed = [...settingTexts(settings), ...(isShrunk ? faultsOf(bug) : [])];
  return present([
    ['Stall', bug.stalledThread],
    ['Likely stall', bug.lastStall],
    ['Disk', bug.diskLoss?.sentences.join(' ')],
    ['Needs', needed.length > 0 && joinNames(needed)],
  ]);
}

export function bugFacts(bug: Bug): readonly Row[] {
  const { identity, firstNight, nightBefore, shrunk } = bug;
  const [{ site, needs, isShrunk }, faults] = [identity, faultsOf(bug)];
  return present([
    ...bugRemarks(bug),
    ['File', bug.file],
    ['Place', site],
    ...bugNeeds(bug),
    ['Seen with', !isShrunk && needs && (needs.length === 0 && bug.times > 1 ? 'no common fault' : joinNames(faults))],
    ['Found with', bug.classic],
    ['Shrunk', shrunk],
    ['Since', firstNight && nightText(firstNight)],
    ['Unseen in', isFailing(bug) && nightBefore && nightText(nightBefore)],
  ]);
}

const COMMANDS = ['replay', 'later', 'bisect', 'accept', 'narrow'] as const;

export function bugCommands(bug: Bug, wanted: readonly (typeof COMMANDS)[number][] = COMMANDS): readonly Row[] {
  const { replay, bisect, regression, accepted, covers, file } = bug;
  const mayAccept = isFailing(bug) && accepted === null && regression !== null;
  const folder = file && dirname(file) !== 'regressions' ? ` --regressions ${shellWord(dirname(file))}` : '';
  const mark = bug.hasRealPrograms ? "--log 'TEXT'" : "--reached 'SITUATION'";
  const rows = {
    replay: ['Replay', replay],
    later: ['See later', bug.later?.[0]?.replay],
    bisect: ['Bisect', accepted === null && bisect],
    accept: ['Accept', mayAccept && `${HARNESS} accept ${shellWord(regression)} --reason 'WHY'`],
    narrow: ['Narrow', covers && file && `${HARNESS} accept ${shellWord(file)}${folder} ${mark}`],
  } as const;
  return present(wanted.map((name) => rows[name]));
}
