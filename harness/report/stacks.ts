/** Groups the identical stacks of a snapshot, and words them: in full for a file, and in one line each for the screen. */
import { frameText, functionOf, isOwnFrame, ownFrames } from '../../histories/runs/frames.ts';
import type { Frame } from '../../histories/runs/stalls.ts';
import { hideSecrets } from '../core/secrets.ts';
import { count, printable } from '../core/wording.ts';
import { symbolized } from '../environments/sim/binaries/stack/symbols.ts';
import type { NodeSnapshot, Stack } from '../environments/snapshot.ts';
import { cutTo } from './episode-fit.ts';

export interface StackGroup extends Pick<Stack, 'kind' | 'state'> {
  readonly program: string;
  readonly processes: readonly number[];
  readonly ids: readonly number[];
  /** Those that the program has given to the threads. */
  readonly names: readonly string[];
  readonly frames: readonly Frame[];
  readonly createdBy?: Frame;
}

/** Where threads of C, C++, Rust and Go wait for a mutex or a read-write lock. */
const WAITS_FOR_LOCK =
  /^sync\.\(\*\w*Mutex\)\.(?:R?Lock|lockSlow)$|pthread_(?:mutex|rwlock)_\w*lock|lll_lock_wait|(?:lock|read|write)_contended|Raw(?:Mutex|RwLock)::lock\w*_slow/;
/** An idle server waits for input, for a timer or for work, and never in one of these states. */
const UNUSUAL_STATE = /^(?:chan send|.*\(nil chan\)|leaked|in (?:f(?:data)?sync|flock|fcntl|p?write|send))/;
const RANK = { stalled: 0, atLock: 1, unusual: 2, idle: 3, ofRuntime: 4 } as const;
const [SHOWN_IDS, SHOWN_CALLERS] = [12, 2];

type Member = Stack & { readonly process: number; readonly program: string };

/** The groups of each node. Those that can explain a standstill come first. */
export function groupedStacks(nodes: readonly NodeSnapshot[]): readonly (readonly StackGroup[])[] {
  const keyOf = ({ program, kind, state, callers, creator }: Member): string =>
    JSON.stringify([program, kind, state, callers, creator]);
  const groups = nodes.map(({ processes }) => {
    const members = processes.flatMap(({ id, program, stacks }) =>
      stacks.map((one) => ({ ...one, process: id, program })),
    );
    return [...Map.groupBy(members, keyOf).values()];
  });
  // One call for all nodes, because a symbolizer takes its time to open a program.
  const addresses = groups.flat().flatMap(([one]) => [one?.callers ?? [], one?.creator ? [one.creator] : []]);
  const named = symbolized(addresses).values();
  return groups.map((own) =>
    own.flatMap((same) => groupOf(same, named.next().value ?? [], named.next().value?.[0])).sort(byInterest),
  );
}

const groupOf = (same: readonly Member[], frames: readonly Frame[], createdBy: Frame | undefined): StackGroup[] =>
  same.slice(0, 1).map(({ program, kind, state }) => ({
    program,
    processes: [...new Set(same.map(({ process }) => process))],
    kind,
    state: hideSecrets(state),
    ids: same.map(({ id }) => id).sort((one, other) => one - other),
    names: [...new Set(same.flatMap(({ name }) => (name === undefined ? [] : hideSecrets(name))))],
    frames,
    ...(createdBy && { createdBy }),
  }));

const waitsForLock = ({ state, frames }: StackGroup): boolean =>
  state !== 'running' && frames.some((frame) => WAITS_FOR_LOCK.test(functionOf(frame) ?? ''));

function rankOf(group: StackGroup): number {
  const { state, frames, kind } = group;
  // A thread of Go that runs a goroutine only repeats the stack of that one.
  if (kind === 'thread' && frames.some(({ file }) => file?.endsWith('.go'))) return RANK.ofRuntime;
  if (state === 'stalled') return RANK.stalled;
  if (!frames.some(isOwnFrame)) return RANK.ofRuntime;
  return waitsForLock(group) ? RANK.atLock : UNUSUAL_STATE.test(state) ? RANK.unusual : RANK.idle;
}

/** At locks, the few that deadlock come before the many that queue behind them. Otherwise large groups come first. */
export function byInterest(one: StackGroup, other: StackGroup): number {
  const smallFirst = one.ids.length - other.ids.length;
  return rankOf(one) - rankOf(other) || (rankOf(one) === RANK.atLock ? smallFirst : -smallFirst);
}

const sizeOf = ({ ids, kind }: StackGroup): string => count(ids.length, `${kind}s`);

/** The lines for the screen. They leave out the groups that only run a standard library, unless there are no others. */
export function extractOf(groups: readonly StackGroup[], width: number): readonly string[] {
  const own = groups.filter((group) => rankOf(group) < RANK.ofRuntime);
  return (own.length > 0 ? own : groups).flatMap((group) => groupLines(group, width));
}

/** `3 goroutines [sync.Mutex.Lock] main.get (store.go:12)`, and some callers unless the group is idle. */
function groupLines(group: StackGroup, width: number): readonly string[] {
  const state = group.kind === 'thread' && group.state === 'in futex' && waitsForLock(group) ? 'lock' : group.state;
  const [innermost = '', ...callers] = ownFrames(group.frames).map(frameText);
  const shown = rankOf(group) < RANK.idle ? callers.slice(0, SHOWN_CALLERS) : [];
  const head = `${sizeOf(group)} [${state}]`;
  const first = head.length + innermost.length < width ? [`${head} ${innermost}`] : [head, `    in ${innermost}`];
  return [...first, ...shown.map((caller) => `    from ${caller}`)].map((line) => cutTo(width, printable(line)));
}

/** As Go prints a stack: each function, with its whole path below it. */
export function groupText(group: StackGroup): string {
  const { ids, names, state, program, processes, frames, createdBy } = group;
  const listed = (all: readonly (number | string)[]): string =>
    [...all.slice(0, SHOWN_IDS), ...(all.length > SHOWN_IDS ? ['...'] : [])].join(', ');
  const named = names.length === 0 ? '' : ` (${listed(names)})`;
  const linesOf = (frame: Frame, prefix = ''): readonly string[] => [
    `  ${prefix}${functionOf(frame) ?? '?'}`,
    `      ${frame.file === undefined ? `${frame.program}+${frame.address}` : `${frame.file}:${frame.line}`}`,
  ];
  return [
    `${sizeOf(group)} [${state}] in ${program} (PID ${listed(processes)}): ${listed(ids)}${named}`,
    ...frames.flatMap((frame) => linesOf(frame)),
    ...(createdBy ? linesOf(createdBy, 'created by ') : []),
  ]
    .map(printable)
    .join('\n');
}
