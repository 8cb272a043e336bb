/** Asks the symbolizers of this machine for the functions and lines of addresses. A missing one costs only the names. */
import { spawnSync } from 'node:child_process';
import { basename } from 'node:path';
import { codeOf } from '../../../../../histories/runs/json-file.ts';
import type { Frame } from '../../../../../histories/runs/stalls.ts';
import type { CodeAddress } from '../../../environment.ts';
import { CodeFile } from '../sites/code-file.ts';
import { GoTable, type Source } from './go-table.ts';

/** For each address: its function, after those that were inlined there. */
type Sources = readonly (readonly Source[])[];

const TIME_LIMIT_MS = 60_000;
/** The tools would download files otherwise. */
const OFFLINE = { DEBUGINFOD_URLS: '' };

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
  if (sources.flat().some(({ line }) => line)) return sources;
  return sourcesOfGo(file, all)?.map((own, at) => (own.length > 0 ? own : (sources[at] ?? []))) ?? sources;
}

/** A stripped Go program still has the table for its own stack traces. */
function sourcesOfGo(file: string, addresses: readonly string[]): Sources | undefined {
  try {
    const table = GoTable.of(new CodeFile(file));
    return table && addresses.map((address) => table.sourcesAt(Number(address)));
  } catch (error) {
    // The file is damaged, or gone.
    if (error instanceof RangeError || codeOf(error) !== undefined) return undefined;
    throw error;
  }
}

/** Both tools print a line with the function, and one with `FILE:LINE`. Question marks stand for what is unknown. */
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
