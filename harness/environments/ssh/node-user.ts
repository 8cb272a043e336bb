/**
 * The user of a node's processes on a machine where the harness is root. Built-in servers run as `nobody`, and commands
 * of a target file as their `local.user`. Other commands stay root, because they may need it.
 */
import { posix } from 'node:path';
import { UserError } from '../../core/errors.ts';
import { userOf } from '../launch/as-user.ts';
import { quoted } from './agent.ts';
import type { RemoteMachine } from './machines.ts';

/** The id of `nobody`. A user such as `postgres` may own real data on that machine. */
const NOBODY = '65534';

export interface NodeUser {
  /** The command without the wrapper of `asUser`. */
  readonly command: readonly string[];
  /** The words that run a command as this user. */
  readonly prefix: readonly string[];
  /** Scripts that give the user its files. The folder of the run stays root's, because root runs the scripts in it. */
  readonly handOver: readonly string[];
}

interface Node {
  readonly machine: RemoteMachine;
  readonly isBuiltIn: boolean;
  readonly directory: string;
  /** The PATH of its processes. */
  readonly path: string;
  /** Called with the reason, a clause, if a process runs as root. */
  onRoot(reason: string): void;
}

export class NodeUsers {
  readonly #node: Node;
  /** The answers of the machine by their script, because a node starts again after each kill. */
  readonly #answers = new Map<string, string>();

  constructor(node: Node) {
    this.#node = node;
  }

  async of(words: readonly string[]): Promise<NodeUser> {
    const { machine, isBuiltIn, directory, path, onRoot } = this.#node;
    const unchanged = { command: words, prefix: [], handOver: [] };
    if (!machine.isRoot) return unchanged;
    const { user: named, command } = userOf(words);
    const user = isBuiltIn ? NOBODY : named;
    if (user === undefined) {
      onRoot('the target file names no user: set user, for example to nobody');
      return unchanged;
    }
    const [program = ''] = command;
    // A program of the project is in the copy, which becomes the user's.
    const probe = program.startsWith(machine.channel.folder) || /^[^/]+\//.test(program) ? 'sh' : program;
    const answer = await this.#ask(`setpriv=$(command -v setpriv) || { echo 'setpriv is not installed there'; exit; }
      user=${quoted(user)} program=${quoted(probe)}
      case $user in *[!0-9]*) uid=$(id -u -- "$user") && gid=$(id -g -- "$user") ;; *) uid=$user gid=$user ;; esac 2>/dev/null ||
        { echo "the user $user does not exist there"; exit; }
      "$setpriv" --reuid $uid --regid $gid --clear-groups env PATH=${quoted(path)} /bin/sh -c '[ -x "$(command -v -- "$0")" ]' "$program" 2>/dev/null ||
        { echo "the user $user cannot run $program"; exit; }
      echo "$uid $gid $setpriv"`);
    const [, uid, gid, setpriv] = /^(\d+) (\d+) (\/.*)$/.exec(answer) ?? [];
    if (uid === undefined || gid === undefined || setpriv === undefined) {
      throw new UserError(
        `a node would run as root on ${machine.channel.name}, because ${answer}: correct that on the host`,
      );
    }
    const handOver = [
      `chgrp ${gid} "$folder" && chmod 710 "$folder" && chmod 711 ${quoted(posix.dirname(directory))}`,
      `chown -h ${uid}:${gid} ${quoted(directory)}`,
      ...(isBuiltIn ? [] : [`{ [ ! -O "$folder/copy" ] || chown -hR ${uid}:${gid} "$folder/copy"; }`]),
      // Some servers open /dev/stdout, which is a pipe of root.
      `{ chown ${uid} /proc/self/fd/1 2>/dev/null || true; }`,
    ];
    return { command, prefix: [setpriv, '--reuid', uid, '--regid', gid, '--clear-groups', '--'], handOver };
  }

  async #ask(script: string): Promise<string> {
    const answer = this.#answers.get(script) ?? (await this.#node.machine.channel.run(script));
    this.#answers.set(script, answer);
    return answer;
  }
}
