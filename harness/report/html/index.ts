/**
 * Writes `report.html`, a single file that opens from the disk and needs no network. The page itself is built from
 * `../app`; this module puts the compressed data of a run into it.
 */

import { join } from 'node:path';
import { deflateRawSync } from 'node:zlib';
import { type OpenedRun, reportFile } from '../../../histories/index.ts';
import { writeFileAtomically } from '../../../histories/runs/json-file.ts';
import { stringifyJson } from '../../core/json.ts';
import { packActivity } from './activity.ts';
import { BLOCKS, type Block, placeOf, type Report } from './data.ts';
import { gatherReport, packMessages } from './gather.ts';
import { type PackedOperations, packOperations } from './operations.ts';
import { template } from './template.ts';

/** Writes the report into the run directory, or to the given path, and returns the path. */
export function writeReport(run: OpenedRun, path = join(run.path, reportFile)): string {
  writeFileAtomically(path, reportHtml(run));
  return path;
}

/** The maximum size of the compressed data. With the page itself and base64 the file stays below 2 MB. */
const ROOM_BYTES = 1_200_000;
/** Resolutions of times, in the order in which they are tried until the operations fit. */
const UNITS_NS = [1_000, 10_000, 100_000];
const LEVEL = 6;

export function reportHtml(run: OpenedRun): string {
  const { report, history, states, messages } = gatherReport(run);
  const activity = packActivity(run, { story: report.story, history, states, messages, missing: [] });
  const concurrency = typeof report.plan.concurrency === 'number' ? report.plan.concurrency : 64;
  const packed = history.length === 0 ? undefined : smallEnough(history, concurrency);
  const taken = packed === undefined ? 0 : packed.operations.length + packed.values.length;
  const { window } = report.story;
  const middleNs = window === undefined ? 0 : (window.fromNs + window.toNs) / 2;
  const ofLog = compressed(new TextEncoder().encode(JSON.stringify(report.log))).length;
  const room = Math.max(ROOM_BYTES - taken - ofLog - activity.length, ROOM_BYTES / 16);
  const packedMessages = messages && packMessages(messages, middleNs, room);
  const blocks: { readonly [block in Block]: Uint8Array } = {
    report: compressed(
      new TextEncoder().encode(
        stringifyJson({ ...report, operations: packed?.head, messages: packedMessages?.head } satisfies typeof report),
      ),
    ),
    operations: packed?.operations ?? NOTHING,
    values: packed?.values ?? NOTHING,
    messages: packedMessages?.bytes ?? NOTHING,
    activity,
  };
  return pageWith(blocks);
}

/** A page without messages. It keeps the resolution of its operations, however many they are. */
export function pageOf(
  report: Report,
  { operations = NOTHING, values = NOTHING }: Partial<PackedOperations> = {},
): string {
  // The fastest level, because a file can have millions of operations.
  const packed = (bytes: Uint8Array): Uint8Array => deflateRawSync(bytes, { level: 1 });
  return pageWith({
    report: packed(Buffer.from(stringifyJson(report))),
    operations: packed(operations),
    values: packed(values),
    messages: NOTHING,
    activity: NOTHING,
  });
}

const NOTHING = new Uint8Array();

/** Packs the operations with the finest resolution that fits, or else with the coarsest one. */
function smallEnough(history: Parameters<typeof packOperations>[0], concurrency: number) {
  const [finest, ...coarser] = UNITS_NS.map((unitNs) => () => {
    const { head, operations, values } = packOperations(history, unitNs, concurrency);
    return { head, operations: compressed(operations), values: compressed(values) };
  });
  if (finest === undefined) throw new Error('no unit of time');
  let packed = finest();
  for (const pack of coarser) {
    if (packed.operations.length + packed.values.length <= ROOM_BYTES) break;
    packed = pack();
  }
  return packed;
}

const compressed = (bytes: Uint8Array): Uint8Array => deflateRawSync(bytes, { level: LEVEL });

/** Fills the placeholders of the template. Base64 cannot contain markup or end a script element. */
function pageWith(blocks: { readonly [block in Block]: Uint8Array }): string {
  const [head = '', ...rest] = template('page.html').split(new RegExp(BLOCKS.map(placeOf).join('|')));
  if (rest.length !== BLOCKS.length) throw new Error('the template of the report lacks a placeholder for data');
  return head + rest.map((text, at) => `${base64(blocks[BLOCKS[at] ?? 'report'])}${text}`).join('');
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
