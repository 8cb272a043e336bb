/**
 * Compiles each TypeScript source to a module in dist, and writes the declarations of the package's entries. It checks
 * no types: `npm run types` does that.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { isNewerThan, replaceFile } from './build-files.mjs';

const FOLDERS = ['harness', 'targets', 'checkers', 'nemesis', 'histories', 'bench'];
/** Tests and sample services, and the sources that other steps of the build compile. */
const NOT_MODULES = [
  /\.(?:test|d)\.ts$/,
  /\/fixtures\//,
  /^harness\/testing\/.*\/services\//,
  /^harness\/(?:report|serve)\/app\//,
  /^checkers\/linearizable\/core\//,
];
const SETTINGS = ['package-lock.json', 'tsconfig.json', 'tsconfig.build.json', 'scripts/build-modules.mjs'];

export async function buildModules(root, changed) {
  const settings = SETTINGS.map((file) => path.join(root, file));
  for (const source of sourcesIn(root)) {
    const output = path.join(root, 'dist', path.relative(root, source).replace(/\.ts$/, '.js'));
    if (!isNewerThan(output, [source, ...settings], changed)) await compile(source, output);
  }
  removeStale(root);
}

/** Runs in a process of its own, so that the other steps of the build can use a second core. */
export async function buildDeclarations(root) {
  const stamp = path.join(root, 'dist/.declared');
  if (isNewerThan(stamp, inputsOf(root))) return;
  const tsc = path.join(createRequire(import.meta.url).resolve('typescript/package.json'), '../bin/tsc');
  // Each further thread would infer the shared types again.
  const words = [tsc, '--checkers', '1', '-p', 'tsconfig.build.json'];
  const compiler = spawn(process.execPath, words, { cwd: root, stdio: 'inherit' });
  const [code, signal] = await once(compiler, 'exit');
  if (code !== 0) throw new Error(`cannot write the type declarations: tsc ended with ${signal ?? code}`);
  removeUnreachable(root);
  replaceFile(stamp, '');
}

/** The compiler declares every module that the entries use. Users can reach only those that other declarations import. */
function removeUnreachable(root) {
  const dist = path.join(root, 'dist');
  const { include } = JSON.parse(readFileSync(path.join(root, 'tsconfig.build.json'), 'utf8'));
  const declaration = (file) => file.replace(/\.[jt]s$/, '.d.ts');
  const reached = new Set(include.map((entry) => path.join(dist, declaration(entry))));
  for (const file of reached) {
    for (const [, imported] of readFileSync(file, 'utf8').matchAll(/(?:from |import\(?) ?['"](\.[^'"]+)['"]/g)) {
      reached.add(path.join(path.dirname(file), declaration(imported)));
    }
  }
  for (const file of filesIn(dist).map((name) => path.join(dist, name))) {
    if (file.endsWith('.d.ts') && !reached.has(file)) rmSync(file, { force: true });
  }
}

async function compile(source, output) {
  const { transformSync } = await import('rolldown/utils');
  const { code, map, errors } = transformSync(source, readFileSync(source, 'utf8'), {
    tsconfig: false,
    target: 'esnext',
    sourcemap: true,
    typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: 'rewrite' },
  });
  if (errors.length > 0) throw new Error(errors.map(({ message }) => message).join('\n'));
  const sources = [path.relative(path.dirname(output), source)];
  replaceFile(`${output}.map`, JSON.stringify({ ...map, sources, sourcesContent: undefined }));
  replaceFile(output, `${code}//# sourceMappingURL=${path.basename(output)}.map\n`);
}

/** Removes outputs without a source, because other modules could still import them. */
function removeStale(root) {
  const ending = /\.(?:js|js\.map|d\.ts)$/;
  const dist = path.join(root, 'dist');
  for (const file of filesIn(dist).filter((name) => ending.test(name))) {
    if (!existsSync(path.join(root, file.replace(ending, '.ts')))) rmSync(path.join(dist, file));
  }
}

/** All that the declarations and the bundles are made from. */
export const inputsOf = (root) => [
  ...sourcesIn(root).filter((file) => path.relative(root, file).split(path.sep)[1] !== 'testing'),
  ...SETTINGS.map((file) => path.join(root, file)),
];

export const isModule = (file) => file.endsWith('.ts') && !NOT_MODULES.some((pattern) => pattern.test(file));

const sourcesIn = (root) =>
  filesIn(root)
    .filter(isModule)
    .map((file) => path.join(root, file));

const filesIn = (parent) =>
  FOLDERS.flatMap((folder) =>
    readdirSync(path.join(parent, folder), { recursive: true }).map(
      (file) => `${folder}/${file.replaceAll(path.sep, '/')}`,
    ),
  );
