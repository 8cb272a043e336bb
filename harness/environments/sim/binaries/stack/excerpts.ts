/** Adds lines of source to the frames that a report shows. They are stored with the run, because a repair will change them. */
import { readFileSync, statSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { ownFrames, SHOWN_FRAMES } from '../../../../../histories/runs/frames.ts';
import type { Frame, Stacks } from '../../../../../histories/runs/stalls.ts';
import { hideSecrets } from '../../../../core/secrets.ts';
import type { CodeAddress } from '../../../environment.ts';
import { symbolized } from './symbols.ts';

/** Before and after the line of a stall. */
const LINES_AROUND = 4;
const LONGEST_LINE = 200;
const LARGEST_FILE = 2 ** 24;

export function withExcerpts(stacks: readonly (readonly CodeAddress[])[]): Stacks {
  const programs = new Set(stacks.flat().map(({ file }) => file));
  const builtMs = new Map([...programs].map((path) => [path.split('/').at(-1), statOf(path)?.mtimeMs ?? 0]));
  const sources = new Map<string, readonly string[]>();
  const quoted = (frame: Frame, around: number): Frame => {
    const { program, file, line } = frame;
    if (file === undefined || line === undefined) return frame;
    const all = sources.getOrInsertComputed(program + file, () => linesOf(file, builtMs.get(program) ?? 0));
    if (line > all.length) return frame;
    const firstLine = Math.max(1, line - around);
    const lines = all.slice(firstLine - 1, line + around).map((text) => hideSecrets(text).slice(0, LONGEST_LINE));
    return { ...frame, excerpt: { firstLine, lines } };
  };
  return symbolized(stacks).map((stack) => {
    const shown = ownFrames(stack).slice(0, SHOWN_FRAMES);
    return stack.map((frame) => (shown.includes(frame) ? quoted(frame, frame === shown[0] ? LINES_AROUND : 0) : frame));
  });
}

/** Empty if the file is missing, or was edited after the build, because its lines may have moved. */
function linesOf(file: string, builtMs: number): readonly string[] {
  const stat = isAbsolute(file) ? statOf(file) : undefined;
  if (!stat?.isFile() || stat.mtimeMs > builtMs || stat.size > LARGEST_FILE) return [];
  try {
    return readFileSync(file, 'utf8').trimEnd().split(/\r?\n/);
  } catch {
    return [];
  }
}

/** The paths are those of the machine that built the program, so any error is expected. */
function statOf(path: string) {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}
