/** The columns of the table of equal verdicts: ways to test a system. Each list has a suite, so that shards can divide the table. */
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installedCopy, type Outcome, Project, type Setting, type Verdict } from './project.ts';
import { COMMON_WORD, type System } from './systems.ts';

export interface Way {
  readonly name: string;
  /** Default: it fits every system. */
  fits?(system: System): boolean;
  /** `parent` is a temporary folder. */
  verdictOf(system: System, parent: string): Promise<Verdict>;
}

const JAVASCRIPT = { file: 'target.mjs' };

const flagsOf = ({ file, system }: Project) => ['--target', file, '--seed', '1', '--time-limit', `${system.seconds}`];
const test = (project: Project, ...flags: string[]) =>
  project.harness(['test', ...flagsOf(project), '--no-shrink', ...(project.system.flags ?? []), ...flags]);

/** The systems promise nothing about faults. */
const campaign = (project: Project, ...flags: string[]) =>
  project.harness([
    ...['campaign', ...flagsOf(project), '--runs', '2', '--jobs', '2', '--effort', '1', '--most-kept', '1'],
    ...['--nemesis', 'none', '--rate', '100', '--concurrency', '4', '--op-timeout', '5'],
    ...['--key-count', '5', '--ops-per-key', '200', ...flags],
  ]);

const takesPauses = ({ hasMessages, isUnknown }: System): boolean => (hasMessages ?? isUnknown) === true;

/** The system is one entry, beside a correct Raft. */
function night(project: Project, ...flags: string[]): Promise<Outcome> {
  const load = { nemesis: ['pause'], 'time-limit': project.system.seconds, 'nemesis-interval': 0.5, rate: 50 };
  const entries = ['raft', `./${project.file}`].map((target) => ({ target, ...load }));
  writeFileSync(project.path('night.yaml'), JSON.stringify({ entries }));
  return project.harness([
    'campaign',
    'night.yaml',
    '--runs',
    '12',
    '--seed',
    '1',
    '--jobs',
    '1',
    '--most-kept',
    '0',
    ...flags,
  ]);
}

/** `call` is an expression that calls the library, with `options` for the time limit. */
const library = (call: string) => (project: Project) =>
  project.node([
    '--input-type=module',
    '--eval',
    `import { run, search } from 'consistency-harness';
    const options = { timeLimitSeconds: ${project.system.seconds} };
    const { valid } = await ${call};
    console.log(valid);
    process.exitCode = [true, false, 'unknown'].indexOf(valid);`,
  ]);

/** Makes a run, lets `change` alter the project, and checks the run in a folder that has another target.ts. */
const checkElsewhere =
  (make: (project: Project) => Promise<Outcome>, change?: (project: Project, run: string) => void) =>
  async (project: Project): Promise<Outcome> => {
    const made = await make(project);
    const [run] = project.storedRuns();
    if (run === undefined) return { ...made, verdict: `no stored run after the verdict ${made.verdict}` };
    change?.(project, run);
    const elsewhere = mkdtempSync(`${project.folder}-elsewhere-`);
    mkdirSync(join(elsewhere, 'store'));
    writeFileSync(
      join(elsewhere, 'target.ts'),
      "export default { name: 'other', workloads: ['register'], start() {}, open() {} };",
    );
    return project.harness(['check', run], elsewhere);
  };

const removeTarget = (project: Project): void => rmSync(project.path(project.file));

/** Leaves what release 0.2.0 stored. */
function makeOld(_project: Project, run: string): void {
  const { promise: _, targetFile, ...plan } = JSON.parse(readFileSync(join(run, 'plan.json'), 'utf8'));
  const { path, sha256 } = targetFile;
  writeFileSync(join(run, 'plan.json'), JSON.stringify({ ...plan, targetFile: { path, sha256 } }));
}

interface Parts extends Pick<Way, 'fits'> {
  readonly setting?: Setting | ((parent: string) => Setting);
  /** Default: one run of `harness test`. */
  run?(project: Project): Promise<Outcome>;
}

const way = (name: string, { setting = {}, run = test, fits }: Parts): Way => ({
  name,
  fits: (system) => (system.flags === undefined || run === test || run === testWithReason) && (fits?.(system) ?? true),
  async verdictOf(system, parent) {
    const project = new Project(parent, system, typeof setting === 'function' ? setting(parent) : setting);
    return (await run(project)).verdict;
  },
});

const isServer = ({ data }: System): boolean => data.local !== undefined;
const keepsRegisters = ({ data }: System): boolean =>
  data.operations !== undefined && String(Object(data.local).command).endsWith('registers.mjs');
/** It has the same flaws as registers.mjs. */
const IN_PYTHON = {
  fields: { local: { command: ['python3', '-IS', join(import.meta.dirname, '../unchanged/registers.py')] } },
};
const hasPostgres = ({ postgres }: System): boolean => postgres !== undefined;

/** Also makes sure that a faulty system fails for its own reason. */
async function testWithReason(project: Project, ...flags: string[]): Promise<Outcome> {
  const outcome = await test(project, '--json', ...flags);
  if (outcome.verdict !== 'invalid') return outcome;
  const checkers = Object.entries<{ valid: unknown }>(JSON.parse(outcome.out).checkers);
  const refusing = checkers.filter(([, { valid }]) => valid === false).map(([name]) => name);
  const { fails } = project.system;
  return fails && refusing.some((name) => name.includes(fails))
    ? outcome
    : { ...outcome, verdict: `refused by ${refusing}` };
}

/** Judges only the history of a run, as a file. `words` get its name, and `verdictIn` reads what they have written. */
const ofFile = (name: string, words: readonly string[], verdictIn: (out: string, project: Project) => unknown): Way =>
  way(name, {
    // A file does not say what its system promises, so it must be linearizable.
    fits: ({ name }) => /^(?:register|protocol|lockstep)(?:-that-forgets)?$|^refused-but-stored$/.test(name),
    async run(project) {
      await test(project);
      copyFileSync(join(project.storedRuns()[0] ?? '', 'history.jsonl'), project.path('recorded.jsonl'));
      for (const [file, text] of Object.entries(MODULES)) writeFileSync(project.path(file), text);
      const { out, verdict } = await (words[0]?.startsWith('--')
        ? project.node([...words, 'recorded.jsonl'])
        : project.harness([...words, 'recorded.jsonl']));
      return { out, verdict: out === '' ? verdict : String(verdictIn(out, project)) };
    },
  });

const MODULES = {
  'mapping.mjs': `export const ignore = ['index', 'node', 'closes'];
    export const pair = ({ process }) => (process === 'nemesis' ? null : process);
    export const read = ({ call, answer }) => ({
      op: call.f, client: call.process, start: call.time, end: answer?.time, ...call.value, ...answer?.value,
      key: String(call.value.key), outcome: { ok: 'ok', fail: 'fail' }[answer?.type] ?? 'unknown',
    });`,
  'model.ts': `import { models } from 'consistency-harness/checkers';
    export default { ...models['cas-register'], name: 'own' as string };`,
};

const firstWord = (text: string) => /\b(?:VALID|INVALID|UNKNOWN)\b/.exec(text)?.[0].toLowerCase();
const inJunit = (xml: string) => (xml.includes('<failure') ? 'invalid' : xml.includes('<error') ? 'unknown' : 'valid');

const VISUALIZE = `import { readFileSync } from 'node:fs';
  import { visualize } from 'consistency-harness';
  import { models } from 'consistency-harness/checkers';
  const history = readFileSync(process.argv[1], 'utf8').trim().split('\\n').map((line) => JSON.parse(line));
  const { valid } = await visualize(history, { ...models['cas-register'], name: 'own' });
  console.log({ true: 'VALID', false: 'INVALID' }[valid]);`;

export const LOADING: readonly Way[] = [
  way('TypeScript', { run: testWithReason }),
  way('YAML', { setting: { file: 'target.yaml' }, fits: ({ code }) => code === undefined }),
  way('.mjs', { setting: JAVASCRIPT }),
  way('.js', { setting: { file: 'target.js' } }),
  way('.cjs', { setting: { file: 'target.cjs' } }),
  way('TypeScript that imports JavaScript', { setting: { file: 'importer.ts' } }),
  way('installed package', {
    setting: (parent) => ({ ...JAVASCRIPT, imported: installedCopy(parent), running: installedCopy(parent) }),
  }),
  way('second installed copy', { setting: (parent) => ({ ...JAVASCRIPT, imported: installedCopy(parent) }) }),
];

export const LIBRARY: readonly Way[] = [
  way('library with a file', { run: library("run('./target.ts', options)") }),
  way('library with an object', {
    // The simulation loads the functions of a service only from a file.
    fits: ({ code, data }) => code === undefined || (data.local ?? data.services) === undefined,
    setting: JAVASCRIPT,
    run: library("run((await import('./target.mjs')).default, options)"),
  }),
  way('search of the library', {
    run: library(
      "search('./target.ts', { ...options, runs: 2, nemesis: 'none', rate: 100, concurrency: '4', opTimeoutSeconds: 5, keyCount: 5, opsPerKey: 200 })",
    ),
  }),
];

export const MANY_RUNS: readonly Way[] = [
  way('series', { setting: JAVASCRIPT, run: (project) => test(project, '--test-count', '2', '--jobs', '2') }),
  way('short runs', {
    // Without a time limit, the first run lasts a minute, which takes too long with a database.
    fits: (system) => !hasPostgres(system),
    run: (project) => project.harness(['test', '--target', project.file, '--seed', '1', '--no-shrink']),
  }),
  way('--fail-fast', { run: (project) => test(project, '--fail-fast') }),
];

export const CAMPAIGNS: readonly Way[] = [
  way('campaign', { setting: JAVASCRIPT, run: campaign }),
  way('campaign with faults and two entries', { fits: takesPauses, setting: JAVASCRIPT, run: night }),
  way('merged shards with faults and two entries', {
    fits: takesPauses,
    setting: JAVASCRIPT,
    async run(project) {
      for (const index of [1, 2]) await night(project, '--shard', `${index}/2`, '--store', `shard-${index}`);
      return project.harness(['campaign', 'merge', 'shard-1', 'shard-2', '--most-kept', '0']);
    },
  }),
  way('folder of regressions', {
    setting: JAVASCRIPT,
    fits: ({ fails }) => fails !== undefined,
    async run(project) {
      await campaign(project, '--regressions', 'regressions');
      return project.harness(['replay', 'regressions']);
    },
  }),
];

export const PROGRAMS: readonly Way[] = [
  way('real runs side by side', {
    fits: isServer,
    setting: JAVASCRIPT,
    run: (project) => campaign(project, '--env', 'local'),
  }),
  way('search of the library in real time', {
    fits: isServer,
    run: library(
      "search('./target.ts', { ...options, env: 'local', runs: 2, jobs: 2, nemesis: 'none', rate: 100, concurrency: '4', opTimeoutSeconds: 5, keyCount: 5, opsPerKey: 200 })",
    ),
  }),
  way('unchanged program in the simulation', {
    fits: keepsRegisters,
    setting: IN_PYTHON,
    run: (project) => testWithReason(project, '--env', 'sim'),
  }),
  way('campaign of an unchanged program in the simulation', {
    fits: keepsRegisters,
    setting: IN_PYTHON,
    run: (project) => campaign(project, '--env', 'sim'),
  }),
  way('check of an unchanged program without the target file', {
    fits: keepsRegisters,
    setting: IN_PYTHON,
    run: checkElsewhere((project) => test(project, '--env', 'sim'), removeTarget),
  }),
];

export const CONDITIONS: readonly Way[] = [
  way('episodes', {
    fits: (system) => hasPostgres(system) && system.data.requests !== undefined,
    // Only rules can judge a kill.
    run: (project) =>
      testWithReason(project, '--episodes', '100', '--nemesis', project.system.data.rules ? 'kill' : 'none'),
  }),
  way('adversary', {
    fits: ({ hasMessages }) => hasMessages === true,
    run: (project) => testWithReason(project, '--nemesis', 'adversary'),
  }),
  way('scenario', {
    fits: isServer,
    setting: { fields: { scenarios: { hiccup: ['pause:n1', 'wait 0.1', 'heal all'] } } },
    run: (project) => test(project, '--nemesis', 'hiccup@0.1'),
  }),
  way('scenario that waits', {
    fits: isServer,
    setting: { fields: { scenarios: { hiccup: ['pause:n1', 'wait 0.1', 'heal all', 'wait for 1 write'] } } },
    run: (project) => test(project, '--nemesis', 'hiccup@0.1'),
  }),
  way('secret that is a common word', { setting: { secret: COMMON_WORD }, fits: hasPostgres }),
  way('without fsync', { setting: { postgres: { fsync: 'off' } }, fits: hasPostgres }),
];

export const STORED_RUNS: readonly Way[] = [
  way('check', { run: checkElsewhere(test) }),
  way('check without the target file', { run: checkElsewhere(test, removeTarget), fits: (one) => !one.hasOwnCheckers }),
  way('check of an old plan', { run: checkElsewhere(test, makeOld) }),
  // A campaign stores only runs that fail.
  way("check of a campaign's run", { run: checkElsewhere(campaign), fits: ({ fails }) => fails !== undefined }),
];

export const FILES: readonly Way[] = [
  ofFile('check of a file', ['check'], firstWord),
  ofFile('check --junit', ['check', '--junit', 'a.xml'], (_, project) =>
    inJunit(readFileSync(project.path('a.xml'), 'utf8')),
  ),
  ofFile('check --mapping', ['check', '--mapping', 'mapping.mjs'], firstWord),
  ofFile('check with an own model', ['check', '--model', './model.ts'], firstWord),
  ofFile('inspect of a file', ['inspect'], firstWord),
  ofFile('report of a file', ['report', '--out', 'a.html'], firstWord),
  ofFile('Markdown of a file', ['export', '--format', 'github'], firstWord),
  ofFile('JUnit of a file', ['export', '--format', 'junit'], inJunit),
  ofFile('visualize', ['--input-type=module', '--eval', VISUALIZE], firstWord),
];
