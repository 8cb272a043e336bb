/**
 * Compiles the sources to dist for tests that start processes, because processes run the compiled code. Takes a second
 * if nothing has changed.
 */
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';

export const root = fileURLToPath(new URL('../../', import.meta.url));

/** The global set-up of Vitest has built already. */
export async function build(): Promise<void> {
  if (process.env.HARNESS_IS_BUILT === '1') return;
  // The build script skips its work if it is started through npx; this variable makes it run.
  const options = { cwd: root, env: { npm_command: 'test' }, reject: false, all: true } as const;
  const { exitCode, all } = await execa('node', ['scripts/build.mjs'], options);
  if (exitCode !== 0) throw new Error(`the sources do not compile:\n${all}`);
}
