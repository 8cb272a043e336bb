/** Draws how a file is damaged: as a bad disk would do it, without telling anybody. Changes nothing itself. */
import type { FileDamage } from '../../nemesis/faults.ts';
import { matchesPattern } from '../../nemesis/storage/file-pattern.ts';
import type { Random } from '../core/random.ts';

export interface Damage {
  readonly description: string;
  /** Where the file changes. */
  readonly position: number;
  /** The new bytes. Undefined if the file ends at `position` now. */
  readonly bytes: Uint8Array | undefined;
}

/** `path` is relative to the directory of its node. */
export interface WrittenFile {
  readonly path: string;
  readonly size: number;
  readonly modifiedMs: number;
}

export interface FileChoice {
  /** Paths of files and folders that stay as they are, such as the configuration. */
  readonly except: readonly string[];
  readonly pattern: string | undefined;
}

/** Without a pattern, the damaged file is one of so many that were written last. The others are often never read again. */
const RECENT_FILES = 5;
/** Larger files are not damaged, because they are read into memory. */
const MAX_SIZE = 2 ** 28;

/** The files of a service that may be damaged, in the order in which to try them. */
export function drawFiles<File extends WrittenFile>(
  all: readonly File[],
  { except, pattern }: FileChoice,
  random: Random,
): readonly File[] {
  const possible = all
    .filter(({ size }) => size > 0 && size <= MAX_SIZE)
    .filter(({ path }) => !except.some((kept) => path === kept || path.startsWith(`${kept}/`)))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
  return random.shuffle(
    pattern === undefined
      ? possible.sort((a, b) => b.modifiedMs - a.modifiedMs).slice(0, RECENT_FILES)
      : possible.filter(({ path }) => matchesPattern(pattern, path)),
  );
}

const SECTOR = 512;
/** Half of the time, one of so many last sectors is damaged, because systems append to their logs. */
const LAST_SECTORS = 32;
/** A truncated file loses up to this many bytes of its data, and at most a quarter. */
const MOST_LOST = 4096;

/** Returns undefined if the content has no place for such damage. */
export function drawDamage(content: Uint8Array, damage: FileDamage, random: Random): Damage | undefined {
  const sectors = sectorsWithData(content);
  const last = sectors.at(-1);
  if (last === undefined) return undefined;
  if (damage === 'truncated') {
    const dataEnd = Math.min((last + 1) * SECTOR, content.length);
    const position = dataEnd - random.between(1, Math.min(MOST_LOST, Math.ceil(dataEnd / 4)));
    return { description: `everything after byte ${position} is missing`, position, bytes: undefined };
  }
  // The first sector has none before it.
  const possible = damage === 'repeated-sector' ? sectors.filter((sector) => sector > 0) : sectors;
  if (possible.length === 0) return undefined;
  const sector = random.pick(random.chance(0.5) ? possible.slice(-LAST_SECTORS) : possible);
  const position = sector * SECTOR;
  const before = content.subarray(position, position + SECTOR);
  if (damage === 'zeroed-sector') {
    return { description: `sector ${sector} is zero`, position, bytes: new Uint8Array(before.length) };
  }
  if (damage === 'repeated-sector') {
    const bytes = content.slice(position - SECTOR, position - SECTOR + before.length);
    if (Buffer.compare(before, bytes) === 0) return undefined;
    return { description: `sector ${sector} has the content of the one before it`, position, bytes };
  }
  const [at, bit] = [position + random.int(before.length), random.int(8)];
  const bytes = content.slice(at, at + 1).map((byte) => byte ^ (1 << bit));
  return { description: `bit ${bit} of byte ${at} is flipped`, position: at, bytes };
}

/** Numbers of the sectors that are not zero. Many systems reserve space, and nobody would notice a change there. */
function sectorsWithData(content: Uint8Array): readonly number[] {
  const found: number[] = [];
  for (let start = 0; start < content.length; start += SECTOR) {
    const end = Math.min(start + SECTOR, content.length);
    for (let at = start; at < end; at++) {
      if (content[at] === 0) continue;
      found.push(start / SECTOR);
      break;
    }
  }
  return found;
}
