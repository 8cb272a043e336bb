/**
 * Corrects a released example that fails by chance with every version of the harness, through a mistake of its own.
 * The fixtures stay as they were released. A correction wraps the released code, so all of that code still runs.
 */

/** NATS is healthy before all its routes are up, and may lose an answer until then. Up to 0.5.0, `setup` asks only once. */
const ASKS_NATS_ONCE = 'await connection.jetstreamManager({ timeout: timeoutMs });\n    await manager.streams.add(';

/** A shorter timeout leaves time for further tries. A refused connection would be a mistake of the harness. */
const REPEATING_SETUP = `
function withRepeatedSetup(target) {
  async function setup(cluster, tries = 10) {
    try {
      await target.setup({ ...cluster, timeoutMs: cluster.timeoutMs / 5 });
    } catch (error) {
      if (tries === 1 || error.code === 'CONNECTION_REFUSED') throw error;
      await new Promise((resolve) => setTimeout(resolve, 500));
      await setup(cluster, tries - 1);
    }
  }
  return { ...target, setup: (cluster) => setup(cluster) };
}
`;

/** The corrected text of an example, or undefined if it needs no correction. */
export function withErrata(text: string): string | undefined {
  if (!text.includes(ASKS_NATS_ONCE)) return undefined;
  return text.replace(/defineTarget\((\{.*\})\);/s, 'defineTarget(withRepeatedSetup($1));') + REPEATING_SETUP;
}
