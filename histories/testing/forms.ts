/** Writes a history in all formats of Jepsen and related tools, for tests that decode them. */

import { type RawEvent, toJson, toRawEvent } from '../codecs/edn.ts';
import { encodeEdn } from '../codecs/edn-encode.ts';
import { ednMaps } from '../codecs/edn-maps.ts';
import type { Op } from '../op.ts';

/** Log headers that different versions and tools print before an operation. */
const HEADERS = [
  '',
  'INFO  jepsen.util - ',
  '2024-11-05 15:17:58,885{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ',
  '2024-11-05 15:17:58,885{GMT}\tINFO\t[jepsen worker 0] jepsen.print: ',
  'INFO [2018-06-07 13:14:12,057] jepsen worker 0 - jepsen.util ',
  '[ 123456789 ] ',
  'control | ',
];

/** Removes the field `:observed`, which Jepsen does not have. */
const jepsenEdn = (history: readonly Op[]): string => encodeEdn(history).replaceAll(/, :observed (?:true|false)/g, '');

export const forms: { readonly [name: string]: (history: readonly Op[]) => string } = {
  'history.edn': jepsenEdn,
  'one vector': (history) => `[${jepsenEdn(history)}]`,
  ...Object.fromEntries(HEADERS.map((header) => [`log with "${header}"`, (ops) => logOf(ops, header, '\t')])),
  'log with blanks': (history) => logOf(history, '', '  '),
  'log with Windows line ends': (history) => logOf(history, '', '\t').replaceAll('\n', '\r\n'),
  'JSON lines': (history) =>
    jsonOf(history)
      .map((event) => `${JSON.stringify(event)}\n`)
      .join(''),
  'JSON array': (history) => JSON.stringify(jsonOf(history)),
  'JSON, pretty-printed, in an object': (history) =>
    JSON.stringify({ name: 'test', history: jsonOf(history) }, undefined, 2),
};

function logOf(history: readonly Op[], header: string, between: string): string {
  const field = /^\{:process (\S+), :type (\S+), :f (\S+), :value (.*), :time \d+, :index \d+.*\}$/s;
  return encodeEdn(history)
    .trimEnd()
    .split('\n')
    .map((line) => `${header}${(field.exec(line) ?? []).slice(1).join(between)}\n`)
    .join('');
}

function jsonOf(history: readonly Op[]): readonly object[] {
  const events: RawEvent[] = [];
  const maps = ednMaps('x', (fields, line) => events.push(toRawEvent(fields, 'x', line)));
  maps.push(encodeEdn(history));
  maps.end();
  return events.map(({ process, type, f, value }) => ({
    type: type.toUpperCase(),
    f: `:${f}`,
    value: toJson(value),
    process,
  }));
}
