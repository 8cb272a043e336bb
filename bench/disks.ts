/**
 * `npm run bench disks [-- SET...]`: searches stores and storage engines for data that a crash loses.
 * bench/README.md has the method and the options.
 */
import { SETS, SOURCES } from './disks/rows.ts';
import { runBenchmark } from './disks/run.ts';
import { DISK_COLUMNS } from './disks/table.ts';

await runBenchmark({ name: 'disks', sets: SETS, sources: SOURCES, columns: DISK_COLUMNS, readsLosses: true });
