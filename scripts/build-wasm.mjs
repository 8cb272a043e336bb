/**
 * Compiles checkers/linearizable/core to dist/checkers/linearizable/core.wasm. Does nothing if the sources and the
 * compiler have not changed. Replaces the file atomically, because tests may be reading it.
 */
import { createHash } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { replaceFile } from './build-files.mjs';

const FLAGS = ['-O3', '--converge', '--runtime', 'stub', '--noAssert', '--use', 'abort='];

/** Returns true if it compiled the module, and false if the module was up to date. */
export async function buildWasm(root) {
  const sources = path.join(root, 'checkers/linearizable/core');
  const target = path.join(root, 'dist/checkers/linearizable/core.wasm');
  const hashFile = `${target}.sha256`;
  const currentHash = await digest(sources);
  const [builtHash, built] = await Promise.all([readFile(hashFile, 'utf8').catch(() => ''), exists(target)]);
  if (built && builtHash === currentHash) return false;

  // The compiler is itself a large WebAssembly module, and is done before V8's optimized code for it pays off.
  setFlagsFromString('--no-wasm-dynamic-tiering');
  setFlagsFromString('--no-wasm-tier-up');
  const { default: asc } = await import('assemblyscript/asc');
  const output = path.basename(target);
  const args = [path.join('checkers/linearizable/core/index.ts'), '--baseDir', root, '-o', output, ...FLAGS];
  let binary;
  const { error, stderr } = await asc.main(args, {
    writeFile: (name, contents) => {
      if (name === output) binary = contents;
    },
  });
  if (error) throw new Error(`cannot compile the checker's core: ${error.message}\n${stderr.toString()}`);
  if (!binary) throw new Error('the AssemblyScript compiler wrote no module');

  replaceFile(target, binary);
  await writeFile(hashFile, currentHash);
  return true;
}

async function digest(folder) {
  const hash = createHash('sha256');
  const { version } = createRequire(import.meta.url)('assemblyscript/package.json');
  hash.update(JSON.stringify([version, FLAGS]));
  for (const name of (await readdir(folder)).sort()) {
    hash.update(`\0${name}\0`).update(await readFile(path.join(folder, name)));
  }
  return hash.digest('hex');
}

const exists = (file) =>
  readFile(file).then(
    () => true,
    () => false,
  );

if (process.argv[1] && import.meta.url === pathToFileURL(process.argv[1]).href) {
  const root = path.dirname(path.dirname(fileURLToPath(import.meta.url)));
  const compiled = await buildWasm(root);
  console.log(compiled ? 'compiled dist/checkers/linearizable/core.wasm' : 'core.wasm is up to date');
}
