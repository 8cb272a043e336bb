/** Turns the frames of a service into lines of the files that the user has written, through the source maps of its build. */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { isAbsolute, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { withoutPasswords } from '../../../core/passwords.ts';
import type { Frame } from '../../../environments/service-records.ts';
import { returningLine } from './returned-query.ts';

export interface SourceLine {
  /** Relative to the folder in which the harness ran, if it is in there. */
  readonly file: string;
  readonly line: number;
  /** The text of the line. Missing if the file cannot be read. */
  readonly code?: string | undefined;
  /** The name of the package, if the line is not of the user. */
  readonly package?: string | undefined;
}

interface LoadedMap {
  readonly map: SourceMap;
  /** The address against which its sources are resolved. */
  readonly base: URL;
}

const MAX_LINES = 5;
const MAX_CODE_LENGTH = 120;

export class SourceLines {
  readonly #texts = new Map<string, string | undefined>();
  readonly #maps = new Map<string, LoadedMap | undefined>();

  /** The line that has made the call, and then its callers. */
  of(frames: readonly Frame[], { isStatement = false } = {}): readonly SourceLine[] {
    const lines = frames.flatMap((frame, at) => {
      const place = this.#placeOf(frame);
      if (frame.isOfPackage) {
        const name = /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(frame.file)?.[1];
        return [{ ...lineIn(frame.file, frame.line, place?.text), package: name }];
      }
      const line = isStatement && at === 0 && place?.text ? returningLine(place.text, place) : place?.line;
      return place === undefined || line === undefined ? [] : [lineIn(place.file, line, place.text)];
    });
    return lines
      .filter(({ file, line }, at) => lines.findIndex((one) => one.file === file && one.line === line) === at)
      .slice(0, MAX_LINES);
  }

  #placeOf({
    file,
    line,
    column,
    isMapped,
  }: Frame): (Omit<Frame, 'isMapped'> & { readonly text: string | undefined }) | undefined {
    const loaded = isMapped ? undefined : this.#mapOf(file);
    if (loaded === undefined) return { file, line, column, text: this.#textOf(file) };
    const entry = loaded.map.findEntry(line - 1, column - 1);
    // Without an entry for this line, the search finds the last one of an earlier line.
    if (!('originalSource' in entry) || entry.generatedLine !== line - 1 || !entry.originalSource) return undefined;
    const { sources, sourcesContent, sourceRoot } = loaded.map.payload;
    // A bundle contains the packages, too.
    if (/(?:^|\/)node_modules\//.test(entry.originalSource)) return undefined;
    const source = pathOf(`${sourceRoot ? sourceRoot.replace(/\/?$/, '/') : ''}${entry.originalSource}`, loaded.base);
    const text = sourcesContent?.[sources.indexOf(entry.originalSource)] ?? this.#textOf(source);
    return { file: source, line: entry.originalLine + 1, column: entry.originalColumn + 1, text };
  }

  #textOf(file: string): string | undefined {
    if (!this.#texts.has(file))
      this.#texts.set(
        file,
        attempt(() => readFileSync(file, 'utf8')),
      );
    return this.#texts.get(file);
  }

  /** Undefined without a map that can be read. The lines of the compiled file are true, too. */
  #mapOf(file: string): LoadedMap | undefined {
    if (!this.#maps.has(file))
      this.#maps.set(
        file,
        attempt(() => this.#loadMap(file)),
      );
    return this.#maps.get(file);
  }

  #loadMap(file: string): LoadedMap | undefined {
    const address = [...(this.#textOf(file) ?? '').matchAll(/^\/\/[#@] sourceMappingURL=(\S+)\s*$/gm)].at(-1)?.[1];
    if (address === undefined) return undefined;
    const inline = /^data:[^,]*;base64,(.*)$/.exec(address)?.[1];
    const base = new URL(inline === undefined ? address : '', pathToFileURL(file));
    const text = inline === undefined ? readFileSync(base, 'utf8') : Buffer.from(inline, 'base64').toString();
    return { map: new SourceMap(JSON.parse(text) as SourceMapPayload), base };
  }
}

/** Bundlers give their sources addresses such as `webpack://shop/./src/api.ts`. */
const pathOf = (source: string, base: URL): string =>
  attempt(() => fileURLToPath(new URL(source, base))) ?? source.replace(/^[\w-]+:\/\/[^/]*\/(?:\.\/)?/, '');

function lineIn(file: string, line: number, text: string | undefined): SourceLine {
  const near = isAbsolute(file) ? relative(process.cwd(), file) : file;
  const written = text
    ?.split(/\r\n|[\r\n\u2028\u2029]/)
    [line - 1]?.replaceAll(/\p{C}/gu, ' ')
    .trim();
  const code = written && withoutPasswords(written);
  const shown = code !== undefined && code.length > MAX_CODE_LENGTH ? `${code.slice(0, MAX_CODE_LENGTH)}…` : code;
  return { file: near.startsWith('../') ? file : near, line, code: shown };
}

function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
