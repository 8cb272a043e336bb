/** A made-up row of the history of campaigns. */
import type { StoredCampaign } from '../campaign/database.ts';

export function storedCampaign(night: number, over: Partial<StoredCampaign> = {}): StoredCampaign {
  return {
    id: `night-${night}/1of1`,
    name: `night-${night}`,
    endedAtMs: night * 86_400_000,
    plan: 'p',
    machine: 'm',
    jobs: 2,
    runs: 500,
    failures: night % 2,
    crashes: 0,
    faults: 900,
    virtualMs: 3_600_000,
    elapsedMs: 60_000,
    reached: 30,
    situations: 60,
    pairs: 90,
    causes: night % 2,
    targets: [{ target: 'raft', runs: 500, virtualMs: 3_600_000, wallMs: 36_000 }],
    failing: [],
    samples: [
      { atMs: 30_000, runs: 250, failures: 0, reached: 28 },
      { atMs: 60_000, runs: 500, failures: night % 2, reached: 30 },
    ],
    ...over,
  };
}
