/** Converts the commands in results and summaries. Up to 0.6.0, they allowed npx to download a package. */
import { isObject, type Json } from '../core/json.ts';
import { HARNESS } from '../core/wording.ts';

/** The line for `git bisect` has the command twice. */
const OLD_COMMAND = /(?<=^|&& |git bisect run )npx harness(?= )/g;
const FIELDS = new Set(['replay', 'bisect']);

export const presentCommand = (line: string): string => line.replaceAll(OLD_COMMAND, HARNESS);

export function withPresentCommands(data: Json, field = ''): Json {
  if (typeof data === 'string') return FIELDS.has(field) ? presentCommand(data) : data;
  if (Array.isArray(data)) return data.map((one) => withPresentCommands(one));
  if (!isObject(data)) return data;
  return Object.fromEntries(Object.entries(data).map(([name, one = null]) => [name, withPresentCommands(one, name)]));
}
