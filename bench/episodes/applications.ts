/**
 * Measures how long released applications take from their first request to a failure that is shown with its colliding
 * statements. The field suite installs them.
 */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { readBugs } from '../field/bugs.ts';
import { CACHE, install } from '../field/install.ts';
import { measured } from './processor-time.ts';

interface Application {
  /** Its row of the field suite. */
  readonly bug: string;
  /** In place of the target of that row. */
  readonly target?: string;
  /** The statement that collides. */
  readonly statement: RegExp;
}

export const APPLICATIONS: { readonly [name: string]: Application } = {
  unleash: { bug: 'unleash-migration', target: 'unleash.yaml', statement: /insert into "?segments/i },
  'better-auth': { bug: 'better-auth-magic-link', statement: /"identifier" = .{0,600}<- stale read/i },
  vendure: { bug: 'vendure-coupon', statement: /update "?order"? set/i },
};

const LIMIT_MS = 20 * 60_000;

/** In seconds of processor time: `START + AFTER`. `root` has the sources, and `bin` is the version to measure. */
export async function secondsToExplain(
  { bug: name, target, statement }: Application,
  { root, bin, seed }: { readonly root: string; readonly bin: string; readonly seed: string },
): Promise<string> {
  const bug = readBugs(join(root, 'examples/field')).find((one) => one.name === name);
  if (bug === undefined) throw new Error(`the field suite has no row ${name}`);
  const { project } = await install(bug, 'affected', CACHE);
  if (target !== undefined) cpSync(join(root, 'bench/episodes', target), join(project, target));
  const store = mkdtempSync(join(tmpdir(), 'bench-store-'));
  const flags = ['--target', target ?? bug.target, '--seed', seed, '--episodes', '500', '--store', store];
  const command = execa(process.execPath, [bin, 'test', ...flags, '--no-config'], {
    cwd: project,
    env: { NO_COLOR: '1', DO_NOT_TRACK: '1' },
    reject: false,
    timeout: LIMIT_MS,
  });
  const history = join(store, 'latest/history.jsonl');
  let start: number | undefined;
  const seconds = await measured(command, (sofar) => {
    if (start === undefined && existsSync(history) && readFileSync(history, 'utf8').includes('"invoke"')) start = sofar;
    return false;
  });
  rmSync(store, { recursive: true, force: true });
  const { exitCode, stdout } = await command;
  if (exitCode !== 1 || start === undefined || !statement.test(stdout.replaceAll(/\s+/g, ' '))) return 'none';
  return `${start.toFixed(0)} + ${(seconds - start).toFixed(0)}`;
}
