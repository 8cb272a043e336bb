/** Keeps the log files of a system that a fresh start replaces, because the next one writes files of the same names. */
import { existsSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import type { DeployRequest } from '../environment.ts';

const PREFIX = 'before-fresh-start-';

export const pathBeforeSetAside = (path: string): string => path.replace(new RegExp(`^${PREFIX}\\d+/`), '');

/** Moves the files that were just copied to the stored run into a numbered folder of their node. */
export function setLogsAside({ logFolder, nodes }: DeployRequest, number: number): void {
  if (logFolder === undefined) return;
  for (const folder of nodes.map((node) => join(logFolder, node)).filter((one) => existsSync(one))) {
    const aside = join(folder, `${PREFIX}${number}`);
    for (const name of readdirSync(folder).filter((one) => !one.startsWith(PREFIX))) {
      mkdirSync(aside, { recursive: true });
      renameSync(join(folder, name), join(aside, name));
    }
  }
}
