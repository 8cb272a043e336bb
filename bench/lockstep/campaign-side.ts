/**
 * The default campaign of one built version, in a process of its own. Before each run it reports its totals and waits for
 * a message, so that two versions can take turns.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

export interface Totals {
  readonly runs: number;
  readonly steps: number;
  /** The processor time of the harness and the programs, and that of the harness alone. */
  readonly ms: number;
  readonly harnessMs: number;
}

interface Modules {
  'campaign/blind/search': typeof import('../../harness/campaign/blind/search.ts');
  'campaign/drive': typeof import('../../harness/campaign/drive.ts');
  'campaign/journal': typeof import('../../harness/campaign/journal.ts');
  'core/compiler': typeof import('../../harness/core/compiler.ts');
  'definitions/loading/loaded': typeof import('../../harness/definitions/loading/loaded.ts');
  'environments/lockstep/transcripts': typeof import('../../harness/environments/lockstep/transcripts.ts');
  'environments/sim/process/thread-time': typeof import('../../harness/environments/sim/process/thread-time.ts');
  'search/run-pool': typeof import('../../harness/search/run-pool.ts');
}

const [root = '', target = '', seed] = process.argv.slice(2);
const load = <Name extends keyof Modules>(name: Name): Promise<Modules[Name]> =>
  import(pathToFileURL(join(root, 'dist/harness', `${name}.js`)).href);

const { blindCampaign } = await load('campaign/blind/search');
const { driveCampaign } = await load('campaign/drive');
const { Journal } = await load('campaign/journal');
const { Transcript } = await load('environments/lockstep/transcripts');
const { totalProcessorMs } = await load('environments/sim/process/thread-time');
const { sameThreadPool } = await load('search/run-pool');
(await load('core/compiler')).compileForRuns();
await (await load('definitions/loading/loaded')).findTarget(target, process.cwd());

// Results do not count the steps of nodes, but a campaign records each one. Its comparisons only cost time.
let [runs, steps] = [0, 0];
const { addEvent } = Transcript.prototype;
Transcript.prototype.addEvent = function (line) {
  steps++;
  addEvent.call(this, line);
};

const store = mkdtempSync(join(tmpdir(), 'harness-bench-'));
process.on('exit', () => rmSync(store, { recursive: true })).on('disconnect', () => process.exit());
const [startMs, start] = [totalProcessorMs(), process.cpuUsage()];

await driveCampaign({
  journal: Journal.create(store, blindCampaign({ target, bug: null, seed: Number(seed), maxRuns: null })),
  pool: {
    ...sameThreadPool,
    async run(...task) {
      const { user, system } = process.cpuUsage(start);
      const totals: Totals = {
        runs: runs++,
        steps,
        ms: totalProcessorMs() - startMs,
        harnessMs: (user + system) / 1e3,
      };
      process.send?.(totals);
      await once(process, 'message');
      return sameThreadPool.run(...task);
    },
  },
  store,
  signal: new AbortController().signal,
  refused: new Set(),
  now: () => performance.now(),
});
