/** Runs services with and without their records, and checks explanations against the files that they name. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { defineTarget } from '../../../targets/definition.ts';
import { stringifyJson } from '../../core/json.ts';
import { checkedTarget } from '../../definitions/loading/load.ts';
import type { ServiceRecord } from '../../environments/service-records.ts';
import { Attribution, isClient } from '../../explain/cause/services/attribution.ts';
import { exchangesOf } from '../../explain/cause/services/exchanges.ts';
import type { SourceLine } from '../../explain/cause/services/source-lines.ts';
import { DEFAULTS } from '../../plan/plan.ts';
import { planOf } from '../../plan/plan-of.ts';
import { runTest } from '../../runner/run.ts';

const SENDERS = fileURLToPath(new URL('fixtures/senders.mjs', import.meta.url));

/** Runs senders.mjs under load. `hash` covers the history, and the times and bytes of all packets. */
export async function runSenders(way: string, { isRecorded = true } = {}) {
  const value = defineTarget({
    name: 'senders',
    ports: { http: 8080, lines: 9000 },
    local: { command: ['node', SENDERS, way] },
    environment: { ADDRESS: '{{address}}', FIRST: '{{first}}' },
    contacts: ['n2'],
    operations: { read: { request: 'GET /{{key}}', absent: 404 }, write: { request: 'PUT /{{key}}/{{value}}' } },
  });
  const target = await checkedTarget({ file: 'senders', value, lineOf: () => undefined }, process.cwd());
  const load = { nodes: 2, concurrency: '6', rate: 600, timeLimitSeconds: 0.12, nemesis: 'none', seed: 1 };
  const records: ServiceRecord[] = [];
  const hash = createHash('sha256');
  const note = (...values: unknown[]): void => void hash.update(stringifyJson(values));
  const serviceRecord = (record: ServiceRecord): void => void records.push(record);
  await runTest(planOf({ ...DEFAULTS, ...load, target }), {
    store: null,
    target,
    onHistory: note,
    observer: {
      sent: (timeNs, _number, from, to, bytes) => note(timeNs, from, to, [...bytes]),
      delivered: note,
      dropped: note,
      state: note,
      ...(isRecorded && { serviceRecord }),
    },
  });
  return { records, hash: hash.digest('hex') };
}

/** Each message of senders.mjs to its first node, with the value in it, and the value of the request that it is given to. */
export function attributedIn(records: readonly ServiceRecord[]) {
  const exchanges = exchangesOf(records);
  const attribution = new Attribution(exchanges, records);
  const isFrame = ({ text }: { text: string }): boolean => /^\(\d+ bytes\)$/.test(text);
  return exchanges
    .filter((one) => one.from === 'n2' && one.to === 'n1' && (one.text.includes('/for/') || isFrame(one)))
    .map((exchange) => {
      const root = attribution.rootOf(exchange);
      const order = exchange.sent?.order ?? 0;
      const { record } = records[order] ?? {};
      const text = record?.kind === 'write' && isFrame(exchange) ? Buffer.from(record.bytes).toString() : exchange.text;
      return {
        value: /\/for\/(\d+)/.exec(text)?.[1],
        givenTo: root !== undefined && isClient(root.from) ? root.text.split('/').at(-1) : undefined,
        code: (exchange.sent?.frames ?? []).map(codeAt),
      };
    });
}

export const codeAt = ({ file, line }: Pick<SourceLine, 'file' | 'line'>): string =>
  readFileSync(file, 'utf8').split('\n')[line - 1]?.trim() ?? '';

/** Returns the share of the messages that are given to a request. */
export function expectNoneWrong(messages: ReturnType<typeof attributedIn>): number {
  expect(messages.length).toBeGreaterThan(5);
  const known = messages.filter(({ givenTo }) => givenTo !== undefined);
  expect(known.filter(({ value, givenTo }) => value !== givenTo)).toEqual([]);
  expect(messages.filter(({ code: [first = '// sends'] }) => !first.endsWith('// sends'))).toEqual([]);
  return known.length / messages.length;
}
