/** The results that differ from those of the last release, because that release was wrong. The changelog has each reason, too. */
import type { Correction } from './compare.ts';

export const LAST_RELEASE = '33039851';

export const CORRECTED: readonly Correction[] = [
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
];
