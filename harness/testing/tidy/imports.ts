/**
 * Checks the imports of the repository. They point in one direction, `harness/core <- histories <- {checkers | targets
 * | nemesis} <- the other parts of harness`, and never form a cycle. Only a few named files may use files,
 * processes and the network.
 */
import { readFileSync } from 'node:fs';
import { type Import, isTest, ROOT, type Source } from './source.ts';

export interface Violation {
  readonly path: string;
  readonly line: number;
  readonly message: string;
}

type Layer = 'core' | 'histories' | 'checkers' | 'targets' | 'nemesis' | 'harness' | 'wasm' | 'bench' | 'examples';

/** The layers that each layer may import, including itself. */
const MAY_IMPORT: { readonly [layer in Layer]: readonly Layer[] } = {
  core: ['core'],
  histories: ['core', 'histories'],
  checkers: ['core', 'histories', 'checkers'],
  targets: ['core', 'histories', 'targets'],
  nemesis: ['core', 'histories', 'nemesis'],
  harness: ['core', 'histories', 'checkers', 'targets', 'nemesis', 'harness'],
  // AssemblyScript, which TypeScript cannot import.
  wasm: ['wasm'],
  // Examples import the package by its name, as users do.
  examples: ['examples'],
  bench: ['core', 'histories', 'checkers', 'targets', 'nemesis', 'harness', 'bench'],
};

/** The first matching prefix decides. */
const LAYERS: readonly (readonly [prefix: string, layer: Layer])[] = [
  ['harness/core/', 'core'],
  ['harness/', 'harness'],
  ['histories/', 'histories'],
  ['checkers/linearizable/core/', 'wasm'],
  ['checkers/', 'checkers'],
  ['targets/', 'targets'],
  ['nemesis/', 'nemesis'],
  ['bench/', 'bench'],
  ['examples/', 'examples'],
];

function layerOf(path: string): Layer | undefined {
  return LAYERS.find(([prefix]) => path.startsWith(prefix))?.[1];
}

/** Stands for the files of a folder that the order does not name. */
const OTHER_FILES = '*.ts';

/** The parts that the table on the page of a folder names, from its first row. */
function partsIn(folder: string): readonly string[] {
  const rows = readFileSync(`${ROOT}${folder}README.md`, 'utf8').match(/(?<=its job.*\n.*\n)(?:\|.*\n)+/)?.[0] ?? '';
  return [...rows.matchAll(/^\| (.*?) \|/gm)].flatMap(([, cell = '']) =>
    cell.includes('`') ? (cell.match(/(?<=`)\w[\w.]*(?=\/?`)/g) ?? []) : [OTHER_FILES],
  );
}

/** From the bottom. Each part imports only itself and those before it. */
const ORDERS = {
  'harness/': partsIn('harness/').toReversed(),
  'harness/environments/': partsIn('harness/environments/'),
};

/** The readers of what older releases have stored. */
export const OLD_FORMATS = 'harness/old-formats/';

/** Tests may use every part to arrange their case. A reader of an old format is as high as all that it imports. */
export function upwardImports(sources: readonly Source[]): Violation[] {
  const readers = sources.filter(({ path }) => path.startsWith(OLD_FORMATS));
  const ofReaders = new Map(readers.map(({ path, imports }) => [path, imports.map(({ to }) => to)]));
  return Object.entries(ORDERS).flatMap(([folder, order]) => {
    const partOf = (path: string): string => {
      const [name = '', ...below] = path.slice(folder.length).split('/');
      return below.length === 0 && !order.includes(name) ? OTHER_FILES : name;
    };
    const isPart = (path: string): boolean => path.startsWith(folder) && !isTest(path) && !path.startsWith(OLD_FORMATS);
    return sources
      .filter(({ path }) => isPart(path))
      .flatMap(({ path, imports }) => {
        const height = order.indexOf(partOf(path));
        if (height === -1)
          return [{ path, line: 1, message: `belongs to no part of ${folder}: add it to the table on its page` }];
        return imports
          .flatMap(({ to, line }) => [to, ...reachable(to, ofReaders)].map((one) => ({ to: one, line })))
          .filter(({ to }) => isPart(to) && order.indexOf(partOf(to)) > height)
          .map(({ to, line }) => ({ path, line, message: `${partOf(path)} must not import ${partOf(to)} (${to})` }));
      });
  });
}

const SIM = 'harness/environments/sim/';
/** What each part of the simulation may import beside itself, `os` and the files that are in no folder. */
const ABOVE_OS: { readonly [part: string]: readonly string[] } = {
  server: [],
  binaries: ['server'],
  process: [],
  services: ['server', 'binaries', 'process'],
  'index.ts': ['services'],
};

export function importsAcrossPrograms(sources: readonly Source[]): Violation[] {
  const partOf = (path: string): string => path.slice(SIM.length).split('/')[0] ?? '';
  return sources
    .filter(({ path }) => path.startsWith(SIM) && !isTest(path))
    .flatMap(({ path, imports }) => {
      const allowed = [partOf(path), ...(ABOVE_OS[partOf(path)] ?? [])];
      return imports
        .filter(({ to }) => to.startsWith(SIM) && partOf(to) in ABOVE_OS && !allowed.includes(partOf(to)))
        .map(({ to, line }) => ({ path, line, message: `${partOf(path)} must not import ${partOf(to)} (${to})` }));
    });
}

/** The package has no test code, so the product would fail where it imports some. */
export function importsOfTests(sources: readonly Source[]): Violation[] {
  return sources
    .filter(({ path }) => !isTest(path) && !path.startsWith('bench/'))
    .flatMap(({ path, imports }) =>
      imports
        .filter(({ to }) => isTest(to))
        .map(({ to, line }) => ({ path, line, message: `must not import test code (${to})` })),
    );
}

/**
 * Modules that a layer may import only for their types, although they belong to another layer: a nemesis names the
 * nodes of a runtime, and a target can define workloads and nemeses.
 */
const SHARED_TYPES: { readonly [layer in Layer]?: readonly string[] } = {
  nemesis: ['targets/runtime.ts', 'targets/named-service.ts'],
  targets: [
    'harness/old-formats/target-files.ts',
    'harness/workloads/index.ts',
    'harness/workloads/workload.ts',
    'nemesis/nemesis.ts',
  ],
};

function isException(from: string, { to, isTypeOnly }: Import): boolean {
  const layer = layerOf(from);
  if (isTest(from) && to.startsWith('harness/testing/')) return true;
  return isTypeOnly && layer !== undefined && SHARED_TYPES[layer]?.includes(to) === true;
}

export function wrongDirections(sources: readonly Source[]): Violation[] {
  return sources.flatMap(({ path, imports }) => {
    const layer = layerOf(path);
    if (layer === undefined) return [{ path, line: 1, message: 'belongs to no layer: add its folder to LAYERS' }];
    return imports.flatMap((imported) => {
      const other = layerOf(imported.to);
      if (other === undefined || MAY_IMPORT[layer].includes(other) || isException(path, imported)) return [];
      return [{ path, line: imported.line, message: `${layer} must not import ${other} (${imported.to})` }];
    });
  });
}

/**
 * Finds import cycles, including imports of types. A module that is loaded by `import()` does not count, because it is
 * loaded later, when the order no longer matters. So a target file can import the harness that loads it.
 */
export function importCycles(sources: readonly Source[]): Violation[] {
  const members = new Set(cycleSets(sources, ({ isLazy }) => !isLazy).map((cycle) => cycle.join(', ')));
  return [...members].map((cycle) => ({
    path: cycle.split(', ')[0] ?? '',
    line: 1,
    message: `import cycle through ${cycle}`,
  }));
}

/** Returns, for each file in a cycle, the set of files that import each other in this cycle. */
function cycleSets(sources: readonly Source[], counts: (imported: Import) => boolean): string[][] {
  const next = new Map(sources.map(({ path, imports }) => [path, imports.filter(counts).map(({ to }) => to)]));
  const suspects = leadingToCycles(next);
  const reach = new Map(suspects.map((path) => [path, reachable(path, next)]));
  const inCircle = suspects.filter((path) => reach.get(path)?.has(path));
  return inCircle.map((path) => inCircle.filter((other) => reach.get(path)?.has(other) && reach.get(other)?.has(path)));
}

/** The files that are in a cycle or import one. This visits each file once. */
function leadingToCycles(next: ReadonlyMap<string, readonly string[]>): string[] {
  const known = new Map<string, boolean>();
  const leads = (path: string): boolean => {
    if (!known.has(path)) {
      // The answer for an import that returns to this file.
      known.set(path, true);
      known.set(path, (next.get(path) ?? []).some(leads));
    }
    return known.get(path) === true;
  };
  return [...next.keys()].filter(leads);
}

function reachable(from: string, next: ReadonlyMap<string, readonly string[]>): Set<string> {
  const found = new Set<string>();
  const open = [from];
  for (let path = open.pop(); path !== undefined; path = open.pop()) {
    const fresh = (next.get(path) ?? []).filter((to) => !found.has(to));
    for (const to of fresh) found.add(to);
    open.push(...fresh);
  }
  return found;
}

/** Modules that access files, processes or the network. */
const OUTSIDE_MODULES = new Set(
  ['fs', 'fs/promises', 'child_process', 'net', 'dgram', 'tls', 'http', 'https', 'http2', 'cluster', 'worker_threads']
    .flatMap((name) => [name, `node:${name}`])
    .concat('execa', 'ioredis', 'pg', 'testcontainers', '@hono/node-server'),
);

/** The files that may use these modules, with the reason. Discuss every new line in review. */
const ALLOWED_FILES: readonly RegExp[] = [
  // Environments run nodes as processes. Protocols in the simulation must not depend on the machine; the threads of
  // simulated processes replace these modules, and other programs take turns.
  /^harness\/environments\/(?!sim\/(?!process\/|server\/|binaries\/|services\/service-cluster|os\/file-stamp))/,
  // Clients of services. The client of etcd uses the global fetch, and imports of types are always allowed.
  /^targets\/(?:postgres|redis|zookeeper)\/connection\.ts$/,
  // The HTTP client of services.
  /^targets\/exchange\.ts$/,
  // The store of recorded runs.
  /^histories\/store\.ts$/,
  /^histories\/runs\//,
  // The journal and the database of campaigns, their stored findings, and the folders of shards.
  /^harness\/campaign\/(?:journal|drive|findings|database|merge|tested-code|bugs\/bug-file)\.ts$/,
  // Blind searches run in processes of their own, and keep their results in a file.
  /^harness\/campaign\/blind\/(?:measure|search-main|results)\.ts$/,
  // Starts a run of the library in a separate process.
  /^harness\/runner\/namespaces\/namespaced-run\.ts$/,
  // Runs in a thread that a debugger can stop.
  /^harness\/search\/(?:debugged-run|debug-worker)\.ts$/,
  // The worker processes of the engine.
  /^harness\/search\/(?:workers|run-worker)\.ts$/,
  // Reads the sources of a service and their maps, to name its lines.
  /^harness\/explain\/cause\/services\/source-lines\.ts$/,
  // Lists the files of a node or a package.
  /^harness\/core\/files-below\.ts$/,
  // Reads the log files of the nodes.
  /^harness\/runner\/watchers\/node-logs\.ts$/,
  // The compiled checker, also in worker threads.
  /^checkers\/linearizable\/(?:platform|worker-pool)\.ts$/,
  // Reads target files and scripts, asks a user's service whether it is ready, and runs the thread that detects endless loops in
  // user code.
  /^harness\/definitions\/(?:loading\/(?:load|code-hash|evaluation|user-modules)|user-code\/user-code|services\/questions)\.ts$/,
  // Reads the schema file of the built-in service postgres.
  /^harness\/definitions\/databases\/schema-files\.ts$/,
  // Looks at the project of a service: its scripts, tools, packages and working directory.
  /^harness\/definitions\/(?:services\/blind-spots|maelstrom\/maelstrom-file|target)\.ts$/,
  // Checks the program of `harness maelstrom test`, and writes its target file.
  /^harness\/definitions\/maelstrom\/maelstrom-program\.ts$/,
  // Reads the file of `--nodes-file`.
  /^harness\/cli\/maelstrom-nodes\.ts$/,
  // Examples find the programs of their service themselves, as users do.
  /^examples\//,
  // Runs `harness check` in a thread, whose full heap does not abort the process.
  /^harness\/cli\/(?:start|own-thread)\.ts$/,
  // Loads the bundle that checks files, and looks at their size.
  /^harness\/cli\/check-bundle\.ts$/,
  // Files that a user names on the command line.
  /^harness\/cli\/(?:campaign-flags|config|etcd-report|history-source|jepsen-run|output-file|snapshot-folder)\.ts$/,
  // Writes the example files of `harness init` and starts the test runner.
  /^harness\/cli\/commands\/init\.ts$/,
  // Looks at the folders that a Compose file mounts.
  /^harness\/definitions\/compose\/(?:built-in|command|migrations|own-service|project|proxies)\.ts$/,
  // Reads the WebAssembly module and the fonts that draw PNGs from their packages.
  /^harness\/report\/formats\/png\.ts$/,
  // Reads the built page of the report.
  /^harness\/report\/html\/template\.ts$/,
  // Looks for a stored campaign, and for the files that its page links to.
  /^harness\/report\/campaign\/(?:stored|folder|page)\.ts$/,
  // The local web server of `harness serve`, and the runs that it starts.
  /^harness\/serve\/(?:server|jobs|routes|run-place|runs|store-index|page-files)\.ts$/,
];

export function outsideAccess(sources: readonly Source[]): Violation[] {
  return sources
    .filter(
      ({ path }) => !isTest(path) && !path.startsWith('bench/') && !ALLOWED_FILES.some((allowed) => allowed.test(path)),
    )
    .flatMap(({ path, imports }) =>
      imports
        .filter(({ to, isTypeOnly }) => OUTSIDE_MODULES.has(to) && !isTypeOnly)
        .map(({ to, line }) => ({
          path,
          line,
          message: `must not import ${to}: only the files in ALLOWED_FILES may use it`,
        })),
    );
}
