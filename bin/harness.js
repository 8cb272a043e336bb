#!/usr/bin/env node
// Uses only syntax that old versions of Node can parse, so that they can print the message below.
const [major, minor] = process.versions.node.split('.').map(Number);
if (major < 26 || (major === 26 && minor < 15)) {
  process.stderr.write(
    `harness needs Node.js 26.15 or newer, but this is Node.js ${process.versions.node}. Please update Node.js.\n`,
  );
  process.exit(254);
}

const buildState = new URL('../scripts/build-state.mjs', import.meta.url);
// Only a checkout has that file. A command that starts itself again, in namespaces or in a thread, keeps its build.
const mayBeOutdated =
  process.getBuiltinModule('node:fs').existsSync(buildState) &&
  process.env.HARNESS_IS_BUILT !== '1' &&
  process.env.HARNESS_INSIDE === undefined &&
  process.getBuiltinModule('node:worker_threads').isMainThread;

if (mayBeOutdated) import(buildState).then(({ buildIfChanged }) => buildIfChanged()).then(run, refuse);
else run();

function refuse(error) {
  process.stderr.write(
    `harness cannot be built from the sources of this checkout (${error.message}): correct them, or run \`npm ci\`.\n`,
  );
  // At 125, `git bisect run` skips the commit.
  process.exit(process.argv.includes('--bisect') ? 125 : 254);
}

function run() {
  import('../dist/bundles/harness.js').then(
    ({ start }) => start(),
    (error) => {
      const isUnbuilt =
        error.code === 'ERR_MODULE_NOT_FOUND' && /[\\/]dist[\\/]bundles[\\/]harness\.js/.test(error.message);
      process.stderr.write(
        isUnbuilt ? 'harness is not built yet. Run `npm ci` or `npm run build` first.\n' : `${error.stack}\n`,
      );
      process.exit(isUnbuilt ? 254 : 255);
    },
  );
}
