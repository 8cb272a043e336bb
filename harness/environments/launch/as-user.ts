/** How a command says that it must not run as root: `local.user` of a definition puts `unshare` before it. */
import { spawnSync } from 'node:child_process';
import { UserError } from '../../core/errors.ts';
import type { Launch } from './project.ts';

type Command = Launch['command'];

/**
 * Some systems refuse to run as root. They run in a user namespace, in which root has another name. So they can still
 * use the directory of the node, which only root may enter. On other machines they get the real user (ssh/node-user.ts).
 */
export function asUser(user: string | undefined, command: Command): Command {
  if (user === undefined) return command;
  return ['unshare', '--user', `--map-user=${user}`, `--map-group=${user}`, '--', ...command];
}

/** Completes a command of `asUser` for this machine. The group of `nobody` is `nogroup` on Debian. */
export function withPrimaryGroup(words: readonly string[]): readonly string[] {
  const { user } = userOf(words);
  const at = words.indexOf(`--map-group=${user}`);
  // A target may call `unshare` itself, with a group of its own.
  if (user === undefined || at < 0) return words;
  const group = primaryGroupOf(user);
  if (group === undefined) throw new UserError(unknownUser(user));
  return words.with(at, `--map-group=${group}`);
}

/** Why processes on this machine cannot run as this user. Undefined if they can, or if the field has no effect. */
export const userProblem = (user: string | undefined): string | undefined =>
  user !== undefined && process.getuid?.() === 0 && primaryGroupOf(user) === undefined ? unknownUser(user) : undefined;

const unknownUser = (user: string): string =>
  `the user ${user} does not exist on this machine: create it, or name another one, such as nobody`;

/** A number needs no account. */
function primaryGroupOf(user: string): string | undefined {
  const { status, stdout, error } = spawnSync('id', ['-g', '--', user], { encoding: 'utf8' });
  if (status === 0) return stdout.trim();
  return error !== undefined || /^\d+$/.test(user) ? user : undefined;
}

/** Undoes `asUser`. */
export function userOf(words: readonly string[]): { readonly user?: string; readonly command: readonly string[] } {
  const [program, namespace, mapping = '', , end, ...command] = words;
  const [, user] = /^--map-user=(.+)$/.exec(mapping) ?? [];
  const isWrapped = program === 'unshare' && namespace === '--user' && end === '--';
  return isWrapped && user !== undefined ? { user, command } : { command: words };
}
