/** Asks the symbolizers of this machine for the functions and lines of addresses. A missing one costs only the names. */
import { spawnSync } from 'node:child_process';
import { basename } from 'node:path';
import type { Frame } from '../../../../../histories/runs/stalls.ts';
import type { CodeAddress } from '../../../environment.ts';

type Source = Pick<Frame, 'function' | 'file' | 'line'>;
/** For each address: its function, after those that were inlined there. */
type Sources = readonly (readonly Source[])[];

/** `go tool` compiles its symbolizer at the first use. */
const TIME_LIMIT_MS = 60_000;
/** Both would download files otherwise. */
const OFFLINE = { DEBUGINFOD_URLS: '', GOTOOLCHAIN: 'local' };

export function symbolized(stacks: readonly (readonly CodeAddress[])[]): readonly (readonly Frame[])[] {
  const known = new Map<string, readonly Source[] | undefined>();
  for (const [file, all] of Map.groupBy(stacks.flat(), (one) => one.file)) {
    const addresses = [...new Set(all.map(hexOf))];
    const sources = sourcesIn(file, addresses);
    for (const [at, address] of addresses.entries()) known.set(file + address, sources[at]);
  }
  const framesOf = (code: CodeAddress): readonly Frame[] => {
    const frame = { program: basename(code.file), address: hexOf(code) };
    const sources = known.get(code.file + frame.address) ?? [];
    return sources.length === 0 ? [frame] : sources.map((source) => ({ ...frame, ...source }));
  };
  return stacks.map((stack) => stack.flatMap(framesOf));
}

const hexOf = ({ address }: CodeAddress): string => `0x${address.toString(16)}`;

function sourcesIn(file: string, all: readonly string[]): Sources {
  const addresses = `${all.join('\n')}\n`;
  const sections = (outputOf(['readelf', '--sections', '--wide', file]) ?? '').split(/\s+/);
  const flags = ['--addresses', '--functions', '--inlines', '--demangle', `--exe=${file}`];
  const ofLlvm = outputOf(['llvm-symbolizer', '--output-style=GNU', ...flags], addresses);
  // In a stripped file, addr2line names the nearest exported function, even if the address is behind its end.
  const trustsNames = ofLlvm !== undefined || sections.includes('.symtab');
  const sources = (ofLlvm ?? outputOf(['addr2line', ...flags], addresses) ?? '')
    .split(/^0x[\da-f]+\n/m)
    .slice(1)
    .map((text) => pairsIn(text).filter((one) => one.function !== undefined && (trustsNames || one.line)));
  if (sources.flat().some(({ line }) => line) || !sections.some((name) => name.endsWith('.gopclntab'))) return sources;
  return sourcesOfGo(file, all) ?? sources;
}

const INLINED_BY_GO = /(?:^|\/src\/)(?:internal\/)?(?:sync|time)\/(?:atomic\/)?\w+\.go$/;
const LONGEST_INLINED_BYTES = 64;

/**
 * A stripped Go program still has the table for its own stack traces. For inlined code, the tool names the outer function and
 * the inner line, such as `main.get (mutex.go:63)`. An instruction with the line of the call precedes such code.
 */
function sourcesOfGo(file: string, addresses: readonly string[]): Sources | undefined {
  const ask = (some: readonly string[]) =>
    pairsIn(outputOf(['go', 'tool', 'addr2line', file], `${some.join('\n')}\n`) ?? '');
  const sources = ask(addresses);
  if (sources.length === 0) return undefined;
  const isInlined = ({ file: source = '' }: Source): boolean => INLINED_BY_GO.test(source);
  const before = (address: string): readonly string[] =>
    Array.from({ length: LONGEST_INLINED_BYTES }, (_, back) => (Number(address) - back - 1).toString(16));
  const inlined = addresses.filter((_, at) => isInlined(sources[at] ?? {}));
  const earlier = inlined.length === 0 ? [] : [...ask(inlined.flatMap(before))];
  return sources.map((source) => {
    const near = isInlined(source) ? earlier.splice(0, LONGEST_INLINED_BYTES) : [];
    return [near.find((one) => one.function === source.function && !isInlined(one)) ?? source];
  });
}

/** All three print a line with the function, and one with `FILE:LINE`. Question marks stand for what is unknown. */
const pairsIn = (text: string): readonly Source[] =>
  [...text.matchAll(/^(.*)\n(.*):(\d+|\?).*\n/gm)].map(([, name = '?', file = '?', line]) => ({
    ...(!name.startsWith('?') && { function: name }),
    ...(Number(line) > 0 && { file, line: Number(line) }),
  }));

function outputOf([program, ...words]: readonly [string, ...string[]], input = ''): string | undefined {
  const options = { input, cwd: '/', env: { ...process.env, ...OFFLINE }, timeout: TIME_LIMIT_MS, maxBuffer: 2 ** 26 };
  const { status, stdout } = spawnSync(program, words, options);
  return status === 0 ? String(stdout) : undefined;
}
