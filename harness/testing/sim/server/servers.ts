/** The servers that tests use: those that are installed, or those in the folders that HARNESS_SERVERS lists like a PATH. */
import { readdirSync, readlinkSync } from 'node:fs';
import { delimiter } from 'node:path';
import { machineObstacle, serverOf } from '../../../environments/launch/server-command.ts';
import { reasonToSkip } from '../../optional.ts';
import { SEED } from '../../seed.ts';

const { HARNESS_SERVERS, HARNESS_SEEDS = 2 } = process.env;
if (HARNESS_SERVERS) process.env.PATH = [HARNESS_SERVERS, process.env.PATH].join(delimiter);

export const SEEDS = Array.from({ length: Number(HARNESS_SEEDS) }, (_, index) => SEED + index);

/** Debian 12 has no Valkey, so it is never required. */
export function reasonWithout(...programs: readonly string[]): string | undefined {
  const [missing] = programs.flatMap((program) => {
    const obstacle = machineObstacle({ server: serverOf(program) ?? 'redis', program });
    return obstacle === undefined ? [] : [`the test runs ${program}, which ${obstacle}`];
  });
  return programs.includes('valkey-server') ? missing : reasonToSkip('servers', missing);
}

/** The ids of the processes whose working directory is in the folder. */
export function processesIn(folder: string): readonly string[] {
  return readdirSync('/proc').filter((id) => {
    try {
      return /^\d+$/.test(id) && readlinkSync(`/proc/${id}/cwd`).startsWith(folder);
    } catch {
      return false;
    }
  });
}
