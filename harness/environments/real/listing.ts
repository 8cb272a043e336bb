/** Runs `ps` or `lsof`, on systems without /proc. A list that is incomplete would hide processes from a fault. */
import { spawnSync } from 'node:child_process';
import { UserError } from '../../core/errors.ts';

/** Both programs end with 1 if nothing matches. Throws UserError if the program does not run to its end. */
export function listing(program: string, words: readonly string[]): string {
  const { error, signal, stdout } = spawnSync(program, words, {
    encoding: 'latin1',
    env: { LC_ALL: 'C', PATH: `/bin:/usr/bin:/usr/sbin:${process.env.PATH}` },
    // The environments of all processes are often more than the default of 1 MB.
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  if (error === undefined && signal === null) return stdout;
  // Ctrl-C in a terminal also reaches this child, and the run still has to stop its nodes.
  if (signal === 'SIGINT') return listing(program, words);
  throw new UserError(
    `cannot list the processes of nodes, because ${program} failed (${error?.message ?? signal}): install it, or choose --env docker`,
  );
}
