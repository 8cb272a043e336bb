/**
 * Translates stack traces of compiled code to places in the TypeScript sources, by means of the source maps next to the
 * compiled files. The maps are large, so they are read only when a stack is printed.
 */
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** A place in a stack trace: `(file:///a/b.js:1:2)`, also without parentheses or as a plain path, which may have spaces. */
const PLACE = /((?:file:\/\/)?\/[^\n():]+\.js|[A-Za-z]:\\[^():]+\.js):(\d+):(\d+)/g;

/** Returns the stack of an error, or any other thrown value as text. Places without a source map stay as they are. */
export function stackOf(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  const maps = new Map<string, SourceMap | undefined>();
  return (thrown.stack ?? thrown.message).replaceAll(PLACE, (place, at: string, line: string, column: string) => {
    const file = at.startsWith('file://') ? fileURLToPath(at) : at;
    if (!maps.has(file)) maps.set(file, mapOf(file));
    // Stack traces count lines and columns from 1, source maps from 0.
    const found = maps.get(file)?.findEntry(Number(line) - 1, Number(column) - 1);
    if (found === undefined || !('originalSource' in found)) return place;
    const source = fileURLToPath(new URL(found.originalSource, pathToFileURL(file)));
    return `${source}:${found.originalLine + 1}:${found.originalColumn + 1}`;
  });
}

function mapOf(file: string): SourceMap | undefined {
  try {
    return new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')));
  } catch {
    return undefined;
  }
}
