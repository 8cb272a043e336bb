/** What a nemesis learns of a command that it runs on a node, in real and in virtual time. */
export const COMMAND_TIMEOUT_MS = 30_000;
export const NO_END = `no end within ${COMMAND_TIMEOUT_MS / 1000} s`;

/** `how` it has ended, such as `exit code 1`. Throws with its last lines if it has failed. */
export function outputAfter(how: string, lines: readonly string[]): string {
  if (how === 'exit code 0') return lines.join('\n');
  throw new Error(`${how}${lines.length === 0 ? '' : `: ${lines.slice(-3).join('; ')}`}`);
}
