/**
 * Knows from which sources dist was built, so that no command of a checkout runs old code. Contents decide. Times only
 * save the reading, so a copy or a touched file needs no build. Tests and their helpers do not count.
 */

// Each command of a checkout loads this file, and an `import` of these modules takes milliseconds.
const fs = process.getBuiltinModule('node:fs');
const path = process.getBuiltinModule('node:path');

const root = path.dirname(import.meta.dirname);
const FOLDERS = ['harness', 'targets', 'checkers', 'nemesis', 'histories', 'scripts'];
const SETTINGS = ['package-lock.json', 'tsconfig.json'];
const SKIPPED = /^[^/]+\/testing$|\/(?:fixtures|node_modules|\.[^/]*)$|\.test\.tsx?$/;
const SOURCE = /\.(?:tsx?|css|html)$|\/tsconfig\.json$|^scripts\/build[\w-]*\.mjs$/;

/** The hash of each source that dist was built from. It is null while the outputs of a source are uncertain. */
const BUILT = 'dist/.built';
/** The times of all that was compared, when dist was last found current. A folder stands for its list of files. */
const SEEN = 'dist/.seen';
/** Has the hashes of the chunks, so it shows a build by a commit that does not write BUILT. */
const CHUNKS = 'dist/bundles/.npmignore';
/** On some file systems, two changes within this time can have the same stamp. */
const TICK_MS = 2_000;

/** Throws if the sources cannot be built. The standard output belongs to the command. */
export async function buildIfChanged() {
  const seen = readJson(SEEN);
  if (seen?.files.every((file, at) => changedMs(file) === seen.times[at]) || (await isCurrent())) return;
  if (process.stderr.isTTY) process.stderr.write('Building harness, because its sources have changed.\n');
  const { spawnSync } = await import('node:child_process');
  // The build script skips its work under npx. The options of Node.js, such as a debugger, are meant for the command.
  const env = { ...process.env, npm_command: 'run', NODE_OPTIONS: '' };
  const { status, signal } = spawnSync(process.execPath, ['scripts/build.mjs'], {
    cwd: root,
    env,
    stdio: ['ignore', 2, 2],
  });
  if (status !== 0) throw new Error(`the build ended with ${signal ?? `exit code ${status}`}`);
}

async function isCurrent() {
  const startedMs = Date.now();
  const { folders, sources } = listSources();
  if (differing(readJson(BUILT) ?? {}, hashesOf([...sources, CHUNKS])).length > 0) return false;
  const files = [...folders, ...sources, CHUNKS, BUILT];
  const times = files.map(changedMs);
  // A checkout that cannot be written is compared at each start.
  if (times.every((ms) => ms < startedMs - TICK_MS)) await writeJson(SEEN, { files, times }).catch(() => undefined);
  return true;
}

/**
 * Call it before you write to dist. `changed` has the paths of the sources that were edited, added or deleted. They
 * count as changed until `finish`, even if their old text returns after a failed or partial build.
 */
export async function beginBuild() {
  const { sources } = listSources();
  const [times, hashes] = [sources.map(changedMs), hashesOf([...sources, CHUNKS])];
  const uncertain = (files) => Object.fromEntries(files.map((file) => [file, null]));
  const changed = differing(readJson(BUILT) ?? {}, hashes);
  await writeJson(BUILT, { ...hashes, ...uncertain(changed) });
  return {
    changed: new Set(changed.map((file) => path.join(root, file))),
    finish() {
      const savedMeanwhile = sources.filter((file, at) => changedMs(file) !== times[at]);
      return writeJson(BUILT, { ...hashes, ...hashesOf([CHUNKS]), ...uncertain(savedMeanwhile) });
    },
  };
}

const differing = (one, other) => Object.keys({ ...one, ...other }).filter((file) => one[file] !== other[file]);

function listSources() {
  const [folders, sources] = [[...FOLDERS], [...SETTINGS]];
  for (const folder of folders) {
    for (const entry of fs.readdirSync(`${root}/${folder}`, { withFileTypes: true })) {
      const file = `${folder}/${entry.name}`;
      if (SKIPPED.test(file)) continue;
      if (entry.isDirectory()) folders.push(file);
      else if (SOURCE.test(file)) sources.push(file);
    }
  }
  return { folders, sources };
}

function hashesOf(files) {
  const { hash } = process.getBuiltinModule('node:crypto');
  return Object.fromEntries(files.map((file) => [file, hash('sha1', read(file))]));
}

/** Unlike the time of modification, no program can set this time back. */
const changedMs = (file) => fs.statSync(`${root}/${file}`, { throwIfNoEntry: false })?.ctimeMs ?? 0;

function read(file) {
  try {
    return fs.readFileSync(`${root}/${file}`, 'utf8');
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
    return '';
  }
}

/** A damaged record counts as none. */
function readJson(file) {
  try {
    return JSON.parse(read(file));
  } catch {
    return undefined;
  }
}

async function writeJson(file, value) {
  const { replaceFile } = await import('./build-files.mjs');
  const text = JSON.stringify(value);
  if (text !== read(file)) replaceFile(path.join(root, file), text);
}
