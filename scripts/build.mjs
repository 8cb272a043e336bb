/**
 * `npm run build`, also run by `npm ci`, and by a command whose sources have changed.
 * Compiles TypeScript to dist/ and the checker's core to WebAssembly, builds the
 * pages, and bundles the command line. Each step skips outputs that are up to date, and prints only errors. Outputs are
 * replaced and not deleted first, because tests may be reading them. `--declarations` also writes the types of the
 * package.
 */
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildBundles } from './build-bundles.mjs';
import { withBuildLock } from './build-files.mjs';
import { buildDeclarations, buildModules } from './build-modules.mjs';
import { buildReportPage, buildServePage } from './build-page.mjs';
import { beginBuild } from './build-state.mjs';
import { buildWasm } from './build-wasm.mjs';

const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)));

// The first `npx harness` in a clone also runs the `prepare` script. If the build failed there, for example because
// `npm ci` was not run yet, npx would keep a broken entry in its cache and never run harness again.
if (process.env.npm_command === 'exec') process.exit(0);

// `prepare` asks for declarations, because npm runs it for `npm pack` and for a git URL. The clone itself needs none.
const isOwnInstall = process.env.npm_command === 'ci' && process.env.npm_config_local_prefix === root;
const needsDeclarations = process.argv.includes('--declarations') && !isOwnInstall;

try {
  await withBuildLock(root, () => Promise.all([needsDeclarations && buildDeclarations(root), buildPrograms()]));
} catch (error) {
  console.error(error.message);
  process.exit(1);
}

async function buildPrograms() {
  const { changed, finish } = await beginBuild();
  await buildModules(root, changed);
  await buildWasm(root);
  await buildReportPage(root, changed);
  await buildServePage(root, changed);
  await buildBundles(root, changed);
  await finish();
}
