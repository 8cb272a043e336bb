/** Global set-up of Vitest: builds the checker's core, the pages and the threads, which Vitest does not build itself. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { withBuildLock } from './build-files.mjs';
import { buildReportPage, buildServePage } from './build-page.mjs';
import { beginBuild } from './build-state.mjs';
import { buildWasm } from './build-wasm.mjs';

export default async function setup() {
  const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)));
  await withBuildLock(root, async () => {
    // This builds only a part, so it does not call `finish`.
    await beginBuild();
    await buildWasm(root);
    await buildReportPage(root);
    await buildServePage(root);
    // In a process of its own, because the bundler does not work in the modules of Vitest.
    execFileSync(process.execPath, ['scripts/build-bundles.mjs', 'threads'], { cwd: root, stdio: 'inherit' });
  });
}
