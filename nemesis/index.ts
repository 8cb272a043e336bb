/**
 * The built-in nemeses by name, and the parser for lists such as `partition:bridge,kill`. To add a nemesis, write one
 * file in this folder and add it to the map below. The plan checks whether the environment supports a nemesis.
 */

import { UserError } from '../harness/core/errors.ts';
import { didYouMean, parseDecimal } from '../harness/core/input.ts';
import { clock } from './clock.ts';
import { compound } from './compound.ts';
import { crash } from './crash.ts';
import { disk } from './disk.ts';
import { kill } from './kill.ts';
import { late } from './late.ts';
import type { Nemesis, NemesisFamily } from './nemesis.ts';
import { packet } from './packet.ts';
import { partition } from './partition.ts';
import { pause } from './pause.ts';
import { slow } from './slow.ts';

export { namingServices } from './named-families.ts';

/** The built-in nemeses, by name. */
export const nemeses = {
  partition,
  pause,
  kill,
  clock,
  packet,
  disk,
  compound,
  crash,
  slow,
  late,
} as const satisfies Record<string, NemesisFamily>;
/** The name of a built-in nemesis. */
export type NemesisName = keyof typeof nemeses;

/** Nemesis families by name: the built-in ones, and those that a target defines. */
export type NemesisFamilies = { readonly [name: string]: NemesisFamily };

/** The names of the built-in nemeses. */
export function nemesisNames(): readonly NemesisName[] {
  return Object.keys(nemeses) as NemesisName[];
}

/** The shapes that may follow the colon after this name; empty for an unknown name. */
export function shapesOf(name: string, families: NemesisFamilies = nemeses): readonly string[] {
  return Object.keys(familyOf(name, families)?.shapes ?? {});
}

/** Finds a nemesis by its full name, such as `kill` or `kill:primaries`. Returns undefined for an unknown name. */
export function resolveNemesis(text: string, families: NemesisFamilies = nemeses): Nemesis | undefined {
  const [name = '', ...shape] = text.split(':');
  return familyOf(name, families)?.of(shape.length === 0 ? undefined : shape.join(':'));
}

/**
 * Parses a list such as `partition,kill:primaries@0.5`. `none` means no nemesis; `all` means every family once, with
 * random shapes, except combinations and those that must be named. The number after @ is the mean time between two decisions of that
 * nemesis, in seconds. Throws a UserError.
 */
export function parseNemeses(text: string, families: NemesisFamilies = nemeses): readonly Nemesis[] {
  const names = text.split(',').map((name) => name.trim());
  if (names.includes(''))
    throw new UserError(`the list of nemeses "${text}" has an empty entry: remove the extra comma, or name a nemesis`);
  for (const keyword of ['none', 'all']) {
    if (names.includes(keyword) && names.length > 1) {
      throw new UserError(`nemesis "${keyword}" cannot be combined with others, got "${text}"`);
    }
  }
  if (names[0] === 'none') return [];
  const all = Object.keys(families).filter((name) => {
    const { mustBeNamed = false, isCombination = false } = families[name] ?? {};
    return !mustBeNamed && !isCombination;
  });
  const parsed = (names[0] === 'all' ? all : names).map((name) => parseWithInterval(name, families));
  const duplicate = parsed.find(({ name }, index) => parsed.findIndex((other) => other.name === name) !== index);
  if (duplicate !== undefined)
    throw new UserError(`nemesis "${duplicate.name}" is listed twice in "${text}": remove one of them`);
  return parsed;
}

function parseWithInterval(text: string, families: NemesisFamilies): Nemesis {
  const at = text.indexOf('@');
  const name = at < 0 ? text : text.slice(0, at);
  const nemesis = resolveNemesis(name, families) ?? throwUnknown(name, families);
  if (at < 0) return nemesis;
  const everySeconds = parseDecimal(text.slice(at + 1));
  if (everySeconds !== undefined && everySeconds >= MIN_INTERVAL_SECONDS && everySeconds <= MAX_INTERVAL_SECONDS)
    return { ...nemesis, everySeconds };
  throw new UserError(
    `nemesis "${text}": write the mean number of seconds between two decisions after the @, as in ${name}@0.5`,
  );
}

/** Limits of an interval in seconds, the same as for the interval in a plan. */
const MIN_INTERVAL_SECONDS = 0.001;
const MAX_INTERVAL_SECONDS = 1_000_000;

function throwUnknown(text: string, families: NemesisFamilies): never {
  const [name = ''] = text.split(':');
  if (name === 'all' || name === 'none')
    throw new UserError(
      `nemesis "${name}" takes no shape and no @: write it alone, and set the interval with --nemesis-interval`,
    );
  if (familyOf(name, families) === undefined) {
    const known = [...Object.keys(families), 'none', 'all'];
    throw new UserError(`unknown nemesis "${name}"${didYouMean(name, known)}; available: ${known.join(', ')}`);
  }
  const shapes = shapesOf(name, families);
  const nearest = didYouMean(text.slice(name.length + 1), shapes);
  throw new UserError(
    `unknown nemesis "${text}"${nearest}; use ${name} alone or with one of these shapes: ${shapes.join(', ')}`,
  );
}

const familyOf = (name: string, families: NemesisFamilies): NemesisFamily | undefined =>
  Object.hasOwn(families, name) ? families[name] : undefined;
