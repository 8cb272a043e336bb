/**
 * Loads the bundle of check-files.ts. It is a script and not a module, because only a script can run in a context of
 * its own.
 */
import { accessSync, constants, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cachedDataVersionTag } from 'node:v8';
import { type Context, Script } from 'node:vm';
import type { Io } from './io.ts';

export interface CheckBundle {
  checkFiles(words: readonly string[], io: Io, maxSeconds?: number): Promise<number | undefined>;
  /** Stores the code that was compiled so far for the next command, unless there is such a file. */
  keepCompiled(): void;
}

/** Undefined for anything else, such as a pipe. On systems without symbolic links, `latest` is a file that names a run. */
export function sizeOfPlainFile(path: string): number | undefined {
  const stats = attempt(() => statSync(path));
  return stats?.isFile() && basename(path) !== 'latest' ? stats.size : undefined;
}

const GZIP_START = 0x1f;

/** Reads the whole file, so it must be small. */
export const isGzipFile = (path: string): boolean =>
  Boolean(sizeOfPlainFile(path)) && readFileSync(path)[0] === GZIP_START;

/** `importModule` stands for `import()`. Without a context, the bundle runs in that of the caller. */
export function loadCheckBundle(importModule: (name: string) => Promise<unknown>, context?: Context): CheckBundle {
  const url = new URL('../../bundles/check-files.js', import.meta.url);
  const filename = fileURLToPath(url);
  const source = readFileSync(filename, 'latin1');
  // V8 compares only the length of the source, so the name has the hash that ends the bundle.
  const name = [source.slice(-16), process.version, cachedDataVersionTag()];
  const cache = join(dirname(filename), 'compiled', name.join('-'));
  const cachedData = attempt(() => verified(readFileSync(cache)));
  const script = new Script(source, { filename, ...(cachedData && { cachedData }) });
  const define = context === undefined ? script.runInThisContext() : script.runInContext(context);
  const exported = {} as Pick<CheckBundle, 'checkFiles'>;
  define(exported, createRequire(url), { url: url.href }, importModule);
  return {
    ...exported,
    keepCompiled() {
      if (script.cachedDataRejected === false) return;
      const temporary = `${cache}.${process.pid}`;
      attempt(() => {
        mkdirSync(dirname(cache), { recursive: true });
        accessSync(dirname(cache), constants.W_OK);
        const data = script.createCachedData();
        writeFileSync(temporary, Buffer.concat([data, checksumOf(data)]));
        renameSync(temporary, cache);
      });
      attempt(() => rmSync(temporary, { force: true }));
    },
  };
}

const CHECKSUM_BYTES = 4;

/** V8 does not notice damaged data: it runs the wrong code, or aborts the process. */
function checksumOf(data: Buffer): Buffer {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  // Loaded here, because every command loads this module.
  checksum.writeUInt32LE(process.getBuiltinModule('node:zlib').crc32(data));
  return checksum;
}

/** The data before the checksum, or undefined if it is damaged. */
function verified(file: Buffer): Buffer | undefined {
  const data = file.subarray(0, -CHECKSUM_BYTES);
  return checksumOf(data).equals(file.subarray(-CHECKSUM_BYTES)) ? data : undefined;
}

function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
