/** Tests one service with the command line, as a user does: as real processes, and in the simulation. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestResult } from '../../harness/runner/result.ts';
import { harness, type Place } from '../field/campaign.ts';

export interface Outcome {
  readonly verdict: 'valid' | 'invalid' | 'unknown' | 'refused';
  /** Why it is not valid. */
  readonly because: string;
}

export interface Outcomes {
  readonly real: Outcome;
  readonly simulated: Outcome;
  /** If the simulation has refused the service, and has offered to run it as an unchanged server. */
  readonly unchanged?: Outcome;
}

export const TARGET = 'target.yaml';
const HANG_MS = 5 * 60_000;
const OFFERED_LINE = /add "(.+?)" to the target/;

export async function outcomesOf(flags: readonly string[], place: Place): Promise<Outcomes> {
  const real = await test([...flags, '--target', TARGET, '--env', 'local'], place);
  const simulated = await test([...flags, '--target', TARGET, '--env', 'sim'], place);
  const line = OFFERED_LINE.exec(simulated.because)?.[1];
  if (line === undefined) return { real, simulated };
  writeFileSync(join(place.project, 'unchanged.yaml'), `${readFileSync(join(place.project, TARGET))}${line}\n`);
  const unchanged = await test([...flags, '--target', 'unchanged.yaml', '--env', 'sim'], place);
  return { real, simulated: { ...simulated, verdict: 'refused' }, unchanged };
}

async function test(flags: readonly string[], place: Place): Promise<Outcome> {
  // Real processes leave their files there, and the next run would read them.
  rmSync(join(place.project, 'shared'), { recursive: true, force: true });
  const { stdout, stderr } = await harness(['test', ...flags, '--no-shrink'], place, HANG_MS);
  const { valid, checkers } = JSON.parse(stdout || '{}') as Partial<TestResult>;
  if (checkers === undefined) return { verdict: 'unknown', because: stderr.trim() };
  const reasons = Object.values(checkers).flatMap((one) =>
    one.valid !== true && one.valid === valid ? one.because : [],
  );
  return { verdict: valid === true ? 'valid' : valid === false ? 'invalid' : 'unknown', because: reasons.join(' ') };
}
