/** How a command says that it must not run as root: `local.user` of a definition puts `unshare` before it. */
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

/** Undoes `asUser`. */
export function userOf(words: readonly string[]): { readonly user?: string; readonly command: readonly string[] } {
  const [program, namespace, mapping = '', , end, ...command] = words;
  const [, user] = /^--map-user=(.+)$/.exec(mapping) ?? [];
  const isWrapped = program === 'unshare' && namespace === '--user' && end === '--';
  return isWrapped && user !== undefined ? { user, command } : { command: words };
}
