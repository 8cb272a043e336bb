/**
 * `npm run bench reading`: measures the whole command `harness check` on a million reads and writes of 10 clients on
 * 5,000 keys, as JSON Lines, as EDN, and as CSV with numbers and with dates as times. The yardstick is `JSON.parse` of the
 * same lines, which are already in memory and whose results are dropped. That of CSV is the check of JSON Lines.
 * Times are processor time of all threads, and the median of the rounds.
 *
 * `-- --operations N` and `--rounds N` change the size. `--other FOLDER` also measures another built checkout, and
 * `--keep FOLDER` leaves the files there. `--report` compares `harness report` with `harness check` of the same files.
 * `--mapped` compares home-made records in JSON and CSV, read with a mapping, with the same history in our own format.
 * The mapping of the row `spread` returns `{ ...row, op }`, to each of which V8 gives a new shape.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { randomOf } from '../harness/core/random.ts';

const { values } = parseArgs({
  options: {
    operations: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '3' },
    other: { type: 'string' },
    keep: { type: 'string' },
    report: { type: 'boolean' },
    mapped: { type: 'boolean' },
  },
});
const [CLIENTS, KEYS] = [10, 5_000];
const MAX_RATIO = { jsonl: 3, edn: 4 };
const MAX_MEGABYTES = 500;
/** Of both time and memory. */
const MAX_CSV_RATIO = 1.5;
const MAX_REPORT_RATIO = 2;
const MAX_MAPPED_RATIO = 2;
const MAPPINGS = {
  records: `export function read({ client, input, output, call: start, return: end }) {
    const row = { client, key: input.key, start, end, outcome: 'ok' };
    if (input.op === 0) return { op: 'write', value: input.value, ...row };
    if (input.op === 1) return { op: 'read', value: output.value, ...row };
  }`,
  csv: `export const read = ({ client, op, key, value, start, end, status }) =>
    ({ client, op, key, value: value === '' ? null : value, start, end, outcome: status });`,
};
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const EPOCH_MS = Date.UTC(2026, 2, 1);

interface Usage {
  readonly seconds: number;
  readonly megabytes: number;
}

const folder = values.keep ?? mkdtempSync(join(tmpdir(), 'harness-bench-reading-'));
const files = {
  jsonl: join(folder, 'history.jsonl'),
  edn: join(folder, 'history.edn'),
  csv: join(folder, 'history.csv'),
  dates: join(folder, 'dates.csv'),
  records: join(folder, 'records.jsonl'),
  spread: join(folder, 'records.jsonl'),
};
try {
  writeHistories(Number(values.operations));
  if (values.report) compareReports();
  else if (values.mapped) compareMappings();
  else compareReaders();
} finally {
  if (values.keep === undefined) rmSync(folder, { recursive: true, force: true });
}

function compareReports(): void {
  console.log(
    `${Number(values.operations).toLocaleString('en')} operations; goal: ${MAX_REPORT_RATIO} times the check`,
  );
  for (const format of ['jsonl', 'edn', 'csv'] as const) {
    const page = join(folder, `${format}.html`);
    const rounds = Array.from({ length: Number(values.rounds) }, () => ({
      check: measureCheck(ROOT, files[format]),
      report: measureCheck(ROOT, files[format], ['report', '--out', page]),
    }));
    const [check, report] = [usageOf(rounds.map((one) => one.check)), usageOf(rounds.map((one) => one.report))];
    const compared = (field: keyof Usage, unit: string): string => {
      const ratio = report[field] / check[field];
      return `check ${check[field].toFixed(1)} ${unit}, report ${report[field].toFixed(1)} ${unit}, ${ratio.toFixed(2)} times: ${verdict(ratio <= MAX_REPORT_RATIO)}`;
    };
    const size = `page ${(statSync(page).size / 1e6).toFixed(1)} MB`;
    console.log([format.padEnd(5), compared('seconds', 's'), compared('megabytes', 'MB'), size].join('  '));
  }
}

function compareMappings(): void {
  const cases = (['jsonl', 'records', 'spread', 'csv'] as const).map((format) => {
    const mapping = join(folder, `${format}.mjs`);
    const text = format === 'jsonl' ? '' : MAPPINGS[format === 'spread' ? 'records' : format];
    writeFileSync(mapping, format === 'spread' ? text.replaceAll(/\{ (op.*), \.\.\.row/g, '{ ...row, $1') : text);
    return { format, command: format === 'jsonl' ? ['check'] : ['check', '--mapping', mapping], used: [] as Usage[] };
  });
  for (let round = 0; round < Number(values.rounds); round++)
    for (const { format, command, used } of cases) used.push(measureCheck(ROOT, files[format], command));
  console.log(`${Number(values.operations).toLocaleString('en')} operations; goal: ${MAX_MAPPED_RATIO} times jsonl`);
  for (const { format, used } of cases) {
    const { seconds, megabytes } = usageOf(used);
    const ratio = seconds / usageOf(cases[0]?.used ?? []).seconds;
    console.log(
      `${format.padEnd(7)}  ${seconds.toFixed(2)} s  ${megabytes.toFixed(0)} MB  ${ratio.toFixed(2)} times: ${verdict(ratio <= MAX_MAPPED_RATIO)}`,
    );
  }
}

function compareReaders(): void {
  const roots = [ROOT, ...(values.other ? [resolve(values.other)] : [])];
  const cases = roots.flatMap((root) =>
    (root === roots[0] ? (['jsonl', 'edn', 'csv', 'dates'] as const) : (['jsonl', 'edn'] as const)).map((format) => ({
      root,
      format,
      used: [] as Usage[],
    })),
  );
  const parseSeconds: number[] = [];
  for (let round = 0; round < Number(values.rounds); round++) {
    parseSeconds.push(measureParse());
    for (const { root, format, used } of cases) used.push(measureCheck(root, files[format]));
  }
  const yardstick = median(parseSeconds);
  console.log(
    `${Number(values.operations).toLocaleString('en')} operations; JSON.parse takes ${yardstick.toFixed(2)} s`,
  );
  const ofJsonl = usageOf(cases[0]?.used ?? []);
  for (const { root, format, used } of cases) {
    const { seconds, megabytes } = usageOf(used);
    const isCsv = format === 'csv' || format === 'dates';
    const ratio = seconds / (isCsv ? ofJsonl.seconds : yardstick);
    const maxRatio = isCsv ? MAX_CSV_RATIO : MAX_RATIO[format];
    const maxMegabytes = isCsv ? Math.round(MAX_CSV_RATIO * ofJsonl.megabytes) : MAX_MEGABYTES;
    const columns = [
      `${root === roots[0] ? 'this ' : 'other'}  ${format.padEnd(5)}`,
      `file ${(statSync(files[format]).size / 1e6).toFixed(0)} MB`,
      `${seconds.toFixed(2).padStart(6)} s`,
      `${ratio.toFixed(1).padStart(5)} times ${isCsv ? 'jsonl,     ' : 'JSON.parse,'} goal ${String(maxRatio).padEnd(3)}: ${verdict(ratio <= maxRatio)}`,
      `${megabytes.toFixed(0).padStart(5)} MB, goal ${maxMegabytes}: ${verdict(megabytes <= maxMegabytes)}`,
    ];
    console.log(columns.join('  '));
  }
}

/** Writes a linearizable history with unique values: each operation takes effect when it completes. */
function writeHistories(operations: number): void {
  const random = randomOf(1).fork('bench/reading');
  const registers = new Map<number, number>();
  const open = new Map<
    number,
    { readonly key: number; readonly start: number; readonly written: number | undefined }
  >();
  const header = 'client,op,key,value,start,end,status\n';
  let [jsonl, edn, csv, dates, records] = ['', '', header, header, ''];
  let [calls, index, time] = [0, 0, 0];
  for (const file of Object.values(files)) writeFileSync(file, '');
  while (index < 2 * operations) {
    const process = random.int(CLIENTS);
    const call = open.get(process);
    if (call === undefined && calls === operations) continue;
    const { key, written } = call ?? { key: random.int(KEYS), written: random.int(2) === 0 ? calls : undefined };
    time += 1 + random.int(100_000);
    if (call === undefined) {
      open.set(process, { key, start: time, written });
      calls++;
    } else {
      open.delete(process);
      if (written !== undefined) registers.set(key, written);
    }
    const [type, f] = [call === undefined ? 'invoke' : 'ok', written === undefined ? 'read' : 'write'];
    const value = call === undefined ? written : (registers.get(key) ?? null);
    if (call !== undefined) {
      csv += `${process},${f},${key},${value ?? ''},${call.start},${time},ok\n`;
      const sides =
        written === undefined
          ? { input: { op: 1, key }, output: { value } }
          : { input: { op: 0, key, value }, output: {} };
      records += `${JSON.stringify({ client: process, ...sides, call: call.start, return: time })}\n`;
      dates += `${process},${f},${key},${value ?? ''},${dateOf(call.start)},${dateOf(time)},ok\n`;
    }
    jsonl += `${JSON.stringify({ index, time, process, type, f, value: { key, value } })}\n`;
    edn += `{:index ${index}, :time ${time}, :type :${type}, :process ${process}, :f :${f}, :value [${key} ${value ?? 'nil'}]}\n`;
    if (++index % 10_000 !== 0 && index < 2 * operations) continue;
    appendFileSync(files.jsonl, jsonl);
    appendFileSync(files.edn, edn);
    appendFileSync(files.csv, csv);
    appendFileSync(files.dates, dates);
    appendFileSync(files.records, records);
    [jsonl, edn, csv, dates, records] = ['', '', '', '', ''];
  }
}

function dateOf(timeNs: number): string {
  const date = new Date(EPOCH_MS + Math.floor(timeNs / 1e6)).toISOString();
  return date.replace('Z', `${String(timeNs % 1e6).padStart(6, '0')}Z`);
}

function usageOf(rounds: readonly Usage[]): Usage {
  return {
    seconds: median(rounds.map((one) => one.seconds)),
    megabytes: Math.max(...rounds.map((one) => one.megabytes)),
  };
}

/** In a process of its own, because a child would inherit the peak memory of this one. */
function measureParse(): number {
  const program = `
    const lines = require('node:fs').readFileSync(process.argv[1], 'utf8').trimEnd().split('\\n');
    gc();
    const before = process.cpuUsage();
    for (const line of lines) JSON.parse(line);
    const { user, system } = process.cpuUsage(before);
    console.log((user + system) / 1e6);`;
  return Number(spawnSync(process.execPath, ['--expose-gc', '-e', program, files.jsonl], { encoding: 'utf8' }).stdout);
}

function measureCheck(root: string, file: string, command = ['check']): Usage {
  const measure = new URL('reading/measure.js', import.meta.url).href;
  const words = ['--import', measure, join(root, 'bin', 'harness.js'), ...command, file];
  const { status, stdout, output } = spawnSync(process.execPath, words, {
    cwd: folder,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit', 'pipe'],
  });
  if (status !== 0) throw new Error(`${file} is valid, but the check ended with ${status}: ${stdout}`);
  return JSON.parse(output[3] ?? '') as Usage;
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? Number.NaN;
}

function verdict(isMet: boolean): string {
  return isMet ? 'ok    ' : 'MISSED';
}
