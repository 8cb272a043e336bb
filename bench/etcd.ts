/**
 * `npm run bench etcd -- [OPERATIONS]`: measures the whole command `harness check` on reports in the form of etcd's
 * robustness tests, with 5 % unknown outcomes. Prints processor time and peak memory. The exit code is 1 if a verdict is
 * wrong.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { availableParallelism, cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type ReportOptions, writeReport } from './etcd/report.ts';

const CASES: readonly Pick<ReportOptions, 'hasWatches' | 'fault'>[] = [
  { hasWatches: true },
  { hasWatches: false },
  { hasWatches: true, fault: 'lost write' },
  { hasWatches: false, fault: 'applied twice' },
];
const VERDICTS = ['valid', 'invalid', 'unknown'];
const COMMAND = fileURLToPath(new URL('../../bin/harness.js', import.meta.url));
const PRINT_USAGE = `data:text/javascript,process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())))`;

const operations = Number(process.argv[2] ?? 100_000);
if (!Number.isSafeInteger(operations) || operations < 1_000) {
  console.error('npm run bench etcd -- [OPERATIONS: at least 1000; default 100000]');
  process.exit(254);
}

console.log(`${cpus()[0]?.model ?? 'unknown'}, ${availableParallelism()} cores, Node ${process.version}`);
console.log(`${operations.toLocaleString('en-US')} operations\n`);
console.log('| watches | fault | files (MB) | verdict | processor time (s) | peak memory (MB) |');
console.log('| --- | --- | ---: | --- | ---: | ---: |');
for (const one of CASES) {
  const folder = mkdtempSync(join(tmpdir(), 'bench-etcd-'));
  try {
    writeReport(folder, { ...one, operations, unknownShare: 0.05 });
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    const bytes = files.reduce((sum, file) => sum + statSync(join(folder, file)).size, 0);
    const { status, stderr } = spawnSync(process.execPath, ['--import', PRINT_USAGE, COMMAND, 'check', folder], {
      encoding: 'utf8',
    });
    const verdict = VERDICTS[status ?? -1];
    if (verdict === undefined) throw new Error(`harness check ended with ${status}: ${stderr}`);
    if (verdict !== (one.fault === undefined ? 'valid' : 'invalid')) process.exitCode = 1;
    const usage: NodeJS.ResourceUsage = JSON.parse(stderr.trim().split('\n').at(-1) ?? '');
    const seconds = ((usage.userCPUTime + usage.systemCPUTime) / 1e6).toFixed(1);
    const row = [one.hasWatches ? 'yes' : 'no', one.fault ?? 'none', Math.round(bytes / 1e6), verdict, seconds];
    console.log(`| ${[...row, Math.round(usage.maxRSS / 1_024)].join(' | ')} |`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
