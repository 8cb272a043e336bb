/**
 * `npm run bench connections [-- SET...]`: searches small systems for mistakes of reconnecting and retrying.
 * bench/README.md has the method and the options.
 */
import { PROGRAMS, SETS } from './connections/rows.ts';
import { runBenchmark } from './disks/run.ts';

await runBenchmark({
  name: 'connections',
  sets: SETS,
  sources: [PROGRAMS],
  packages: ['pg'],
  columns: {
    'failing run': ({ result }) => result.way ?? '',
    violation: ({ result }) => (result.verdict === 'invalid' && result.because?.split('\n', 1)[0]) || '',
  },
});
