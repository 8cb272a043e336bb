/** The results that differ from those of the last release, because that release was wrong. The changelog has each reason, too. */
import { type Correction, NO_EFFECT } from './compare.ts';

export const LAST_RELEASE = '33039851';

export const CORRECTED: readonly Correction[] = [
  {
    because: 'No thread was ever late in the release. Runs with stalls take this place among the first four.',
    differences: ['lost totals.ways.classic: paused and isolated'],
    rows: ['new threads: mutexes', 'new threads: spinlock'],
  },
  {
    because: 'The release passed a run without results, although only they show whether a node crashed.',
    differences: ['exit 0 -> 2'],
    rows: ['killed run: etcd-register'],
  },
  {
    because: 'The release passed an own model that could refuse no answer, or that read a field which it never got.',
    differences: ['exit 0 -> 2'],
    rows: ['register, no-read', 'input-op, stale', 'three-arguments, stale', 'lock-client, two-holders'].map(
      (name) => `new own model: ${name}`,
    ),
  },
  {
    because: 'The release checked an operation without a partition against an empty object.',
    differences: ['exit 0 -> 2'],
    rows: ['new own model: folder-by-key, list-misses'],
  },
  {
    because: 'The release blamed the system for a mistake in `partition`.',
    differences: ['exit 1 -> 2', 'lost finding', 'lost witness'],
    rows: ['new own model: folder-by-key, list-sees', 'new own model: partition-undefined, fine'],
  },
  {
    because: 'The faults of the release always had the one outcome in which these mistakes do no harm.',
    differences: ['exit 0 -> 1'],
    rows: [
      'lease-by-timer',
      'answer-by-timer',
      'disk-watchdog',
      'client-timeout',
      'failure-by-timer',
      'stopwatch',
      'check-then-send',
    ].map((design) => `new choice: ${design}, faulty`),
  },
  {
    because: 'The release synced the whole file at a write of Node.js with O_DSYNC.',
    differences: ['exit 0 -> 1'],
    rows: ['new disk error: range, faulty'],
  },
  {
    because: 'The release let a program with files keep `survivesFailedSync` by repeating the sync.',
    differences: ['exit 0 -> 1'],
    rows: ['new disk error: retry, faulty'],
  },
  {
    because: 'The release made no node read its files after a full disk.',
    differences: ['exit 2 -> 1', ...NO_EFFECT],
    rows: ['new disk error: no-space, faulty'],
  },
  {
    because: 'The release did not count the refused writes of Node.js as effects of a full disk.',
    differences: ['exit 2 -> 0', ...NO_EFFECT],
    rows: ['new disk error: no-space, correct'],
  },
  {
    because: 'The release neither read nor wrote old keys at the end of a run.',
    differences: ['exit 0 -> 1'],
    rows: ['new system: key-that-stays-locked, test', 'new system: register-that-drops-old-keys, test'],
  },
  {
    because: 'The release called a cluster recovered without a successful write to an old key.',
    differences: ['exit 0 -> 2'],
    rows: ['new system: key-that-stays-refused, test'],
  },
  {
    because: 'The release held a file for 0.4.0 to `nodesReturn`, which it has never promised.',
    differences: ['exit 1 -> 0', 'lost checkers.readiness', 'lost cause', 'lost steps'],
    rows: ['readiness: one unready, written for 0.4.0'],
  },
  {
    because: 'The release listed that promise as held, although no node was ready.',
    differences: ['lost checkers.readiness'],
    rows: ['readiness: all unready, written for 0.4.0'],
  },
  {
    because: 'The release called one unready node a violation, and only warned if all were unready.',
    differences: ['exit 0 -> 1'],
    rows: ['readiness: all unready, written for 0.5.0'],
  },
  {
    because: 'An acceptance covered each kind of a checker whose sentences begin with their kind.',
    differences: ['exit 0 -> 1', 'lost bugs[].covers', 'lost bugs[].later'],
    rows: ['new identity: another kind'],
  },
  {
    because: 'Shrinking replaced a crash by another one with the same assertion, whose repair let the replay pass.',
    differences: ['exit 0 -> 1'],
    rows: ['new identity: the other crash repaired'],
  },
  {
    because: 'The release read log files only at the end, when they had lost a false assertion.',
    differences: ['exit 0 -> 1'],
    rows: ['real processes, emptied', 'a binary, emptied', 'Node.js, deleted', 'Node.js, power failure'].map(
      (log) => `new hidden: log of ${log}, faulty`,
    ),
  },
  {
    because: 'The release did not read a simulated log whose entry is a link, or has a part `.` or `..`.',
    differences: ['exit 0 -> 1'],
    rows: ['Node.js, two dots', 'Node.js, linked', 'a binary, linked'].map(
      (log) => `new hidden: log of ${log}, faulty`,
    ),
  },
  {
    because: 'The release let a call that a server did without from its start excuse a lost write.',
    differences: [
      'exit 2 -> 1',
      'lost checkers.simulation',
      'lost checklist[].because',
      'lost checklist[].isOptional',
      'lost checklist[].attempts',
    ],
    rows: ['new hidden: refusal at each start, faulty'],
  },
  {
    because: 'The release blamed programs that had never worked in the simulation.',
    differences: ['exit 1 -> 2', 'lost checkers.liveness', 'lost nodes', 'lost calls.isExact', 'lost standstill'],
    rows: ['new hidden: never served, faulty'],
  },
  {
    because: 'The release blamed a server for monotonic clocks that its own drift had made differ.',
    differences: [
      'exit 1 -> 2',
      'lost checkers.liveness',
      ...['because', 'finding', 'witness'].map((field) => `lost checkers.assertions.${field}`),
    ],
    rows: ['new hidden: new program during a drift, faulty'],
  },
  {
    because: 'The release said that a cluster did not recover if a replay ended 10 ms after the healing.',
    differences: ['exit 1 -> 0', 'lost checkers.liveness', 'lost nodes', 'lost standstill'],
    rows: ['new short recovery: starts slowly'],
  },
  {
    because:
      'The release blamed these clusters after 10 ms, too. What only later requests show leaves a replay unknown.',
    differences: ['exit 1 -> 2', 'lost checkers.liveness', 'lost nodes', 'lost standstill'],
    rows: ['new short recovery: never answers', 'new short recovery: starts slowly, and keeps the bug'],
  },
  {
    because: 'The release took requests without an answer for a repair, although later ones show the bug.',
    differences: ['exit 0 -> 2'],
    rows: ['new short recovery: starts slowly, and keeps the bug, without a healing'],
  },
  {
    because: 'The release took a cluster that hangs for a repaired one.',
    differences: ['exit 0 -> 2'],
    rows: ['new short recovery: never answers, without a healing'],
  },
];
