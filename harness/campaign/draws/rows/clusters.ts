/**
 * The rows of real processes and unchanged servers that have several kinds of fault. Such a cluster needs seconds to start,
 * and few runs fit into a campaign. So each run gets as many faults as it can take.
 */
import { choices, range } from '../../entry.ts';
import type { Profile, Subject } from '../profile.ts';
import { LONG, type Row } from './row.ts';

const playsTrials = (subject: Subject): boolean => subject.playsTrials;

const REAL = { ...LONG, failoverSeconds: [0.2, 0.5, 0.5, 1] };

/** Writes end most waits of trials, so a high rate makes them short. Some runs have many writes open at each fault. */
export const TRIALS = {
  name: 'trials',
  trials: 'shuffled',
  amounts: {
    nodes: choices(3, 3, 3, 5),
    clients: choices(10, 10, 40),
    rate: choices(120),
    timeLimitSeconds: choices(180),
    keyCount: choices(2, 3, 5),
    opsPerKey: choices(50, 100),
    opTimeoutSeconds: choices(5),
  },
  failoverSeconds: [0.3],
  readBack: 1,
} satisfies Profile;

/**
 * In virtual time, the trials are divided among short runs. A new cluster costs about as much as one trial, each replay costs
 * the whole run, and a run that the end of the campaign cuts short could not be repeated from its seed.
 */
export const SHORT_TRIALS = {
  ...TRIALS,
  someTrials: { from: 0, count: 4 },
  // A trial waits for writes, and in virtual time their processor time is all that it costs.
  cheapWorkloads: 0.5,
  amounts: { ...TRIALS.amounts, timeLimitSeconds: choices(60) },
} satisfies Profile;

/** Its faults begin at the same instant, which the steps of a trial cannot. Only visitors read from a leader as it resumes. */
export const OVERLAPPING = {
  name: 'overlapping',
  amounts: {
    nodes: choices(3),
    clients: choices(8),
    rate: choices(60),
    timeLimitSeconds: choices(40),
    keyCount: choices(2),
    opsPerKey: choices(200),
    opTimeoutSeconds: choices(5),
  },
  onlyFault: { name: 'compound', decisions: 80 },
  failoverSeconds: [0.5],
  extremes: 0,
  readBack: 1,
} satisfies Profile;

export const CLUSTER_ROWS: readonly Row[] = [
  { ...TRIALS, shares: { real: 350 }, when: playsTrials },
  { ...SHORT_TRIALS, shares: { binaries: 550 }, when: playsTrials },
  // Its bugs need the right milliseconds, so many runs have nothing else.
  {
    ...OVERLAPPING,
    summary: 'with a paused and isolated node',
    shares: { real: 200, binaries: 300 },
    when: playsTrials,
  },
  {
    ...REAL,
    name: 'combined',
    summary: 'with combined faults',
    shares: { real: 50, binaries: 50 },
    amounts: {
      nodes: choices(3),
      clients: range(6, 12),
      rate: range(60, 150),
      timeLimitSeconds: choices(40),
      nemesisIntervalSeconds: range(0.5, 1),
      keyCount: choices(1, 2, 3, 5),
      opsPerKey: choices(100, 200, 400),
      opTimeoutSeconds: choices(5),
    },
    nemesisCounts: [1],
    zones: 0,
    faults: 'combined',
  },
  {
    ...REAL,
    name: 'stormy',
    summary: 'with many faults at once',
    shares: { real: 25, binaries: 25 },
    amounts: { nodes: choices(3, 3, 5), nemesisIntervalSeconds: range(0.7, 2), keyCount: choices(1, 2, 3, 5, 10) },
    nemesisCounts: [1, 2, 2, 3],
    faults: 'aimed',
  },
  { ...LONG, shares: { real: 25, binaries: 25 } },
];
