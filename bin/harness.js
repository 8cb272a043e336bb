#!/usr/bin/env node
// Uses only syntax that old versions of Node can parse, so that they can print the message below.
const [major, minor] = process.versions.node.split('.').map(Number);
if (major < 20 || (major === 20 && minor < 19) || major === 21 || (major === 22 && minor < 12)) {
  process.stderr.write(
    `harness needs Node 20.19 or newer (of Node 22, at least 22.12; not Node 21), but this is Node ${process.versions.node}. Please update Node.\n`,
  );
  process.exit(254);
}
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
