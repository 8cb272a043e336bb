/**
 * Isolates a program that talks only through pipes, as in lockstep and in Maelstrom's protocol: it gets a network
 * namespace with nothing but a loopback device. The process keeps its id and its user, so signals and files work as usual.
 */
import { spawnSync } from 'node:child_process';
import { candidatePaths, isExecutable, systemPath } from './executables.ts';

export const variableOpensNetwork = (): boolean => process.env.HARNESS_ALLOW_OPEN_NETWORK === '1';

/** The trap runs only if `exec` fails. The shell's own message blames the program for a missing interpreter. */
const SCRIPT = `"$0" link set lo up || exit
trap 'echo "cannot start $1: if it is a script, correct its first line, which must not end in a carriage return" >&2' EXIT
exec "$@"`;

/** For root, and for other users. These keep their capabilities in the new namespace, because `ip` needs them. */
const OPTIONS = [['--net'], ['--net', '--map-current-user', '--keep-caps']];

/** Empty if this machine allows no namespaces. */
let wrapper: readonly string[] | undefined;

/** Returns the command as it is if the user has allowed real calls, or if this machine cannot isolate it. */
export function inOwnNetwork(command: readonly string[]): readonly string[] {
  if (variableOpensNetwork()) return command;
  wrapper ??= workingWrapper();
  return [...wrapper, ...command];
}

function workingWrapper(): readonly string[] {
  // The program may have another PATH.
  const [unshare, ip] = ['unshare', 'ip'].map((name) => candidatePaths(name, systemPath()).find(isExecutable));
  if (unshare === undefined || ip === undefined) return [];
  const words = OPTIONS.map((options) => [...options, '/bin/sh', '-c', SCRIPT, ip]).find(
    (tried) => spawnSync(unshare, [...tried, '/bin/sh', '-c', ':'], { stdio: 'ignore' }).status === 0,
  );
  return words === undefined ? [] : [unshare, ...words];
}
