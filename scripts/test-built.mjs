/**
 * Builds the product, and lets tests import it from dist. Node.js loads and runs the built modules faster than Vitest does the
 * sources, and only once in each worker. Tests and their helpers still come from the sources.
 */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { isModule } from './build-modules.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const PRODUCT = /^(?:harness|targets|checkers|nemesis|histories)\/(?!testing\/)/;
/** These modules call `require`, which only the bundler and Vitest provide. */
const ONLY_BUNDLED = 'harness/environments/sim/process/thread/';

/**
 * A plugin of Vite. With `followsEdits`, the sources stay in the modes in which Vitest must know who imports them, such as
 * the watch mode.
 */
export function builtProduct({ followsEdits = false } = {}) {
  let keepsSources = false;
  return {
    name: 'built-product',
    enforce: 'pre',
    configureVitest({ vitest: { config } }) {
      keepsSources = followsEdits && Boolean(config.watch || config.changed || config.related);
    },
    resolveId(id, importer) {
      if (keepsSources || importer === undefined || !/^[./]/.test(id)) return undefined;
      const file = path.relative(root, path.resolve(path.dirname(importer), id));
      if (!PRODUCT.test(file) || !isModule(file) || file.startsWith(ONLY_BUNDLED)) return undefined;
      return path.join(root, 'dist', file.replace(/\.ts$/, '.js'));
    },
  };
}

/** Global set-up of Vitest. Each project inherits it, and one build is enough. */
export function setup(project) {
  if (!project.isRootProject()) return;
  // The build script skips its work if it is started through npx; this variable makes it run.
  const env = { ...process.env, npm_command: 'test' };
  execFileSync(process.execPath, ['scripts/build.mjs'], { cwd: root, env, stdio: 'inherit' });
}
