/**
 * Checks the architecture: which folder may import which, which files may access the machine, and which code must not
 * depend on it. Each rule is also tested with small sources that violate it.
 */
import { describe, expect, test } from 'vitest';
import { PACKAGE_VERSION } from './core/versions.ts';
import { determinism } from './testing/tidy/determinism.ts';
import {
  importCycles,
  importsAcrossPrograms,
  importsOfTests,
  outsideAccess,
  upwardImports,
  type Violation,
  wrongDirections,
} from './testing/tidy/imports.ts';
import { nemesisMatches } from './testing/tidy/nemesis-names.ts';
import { machinePaths } from './testing/tidy/places.ts';
import { missingFiles } from './testing/tidy/references.ts';
import { releaseMatches } from './testing/tidy/releases.ts';
import { environmentMatches } from './testing/tidy/run-kinds.ts';
import { isSource, parse, repository } from './testing/tidy/source.ts';

type Files = { readonly [path: string]: string };

interface Rule {
  readonly says: string;
  find(files: Files): readonly Violation[];
  /** Sources that violate the rule, with the expected message. */
  readonly breaks: readonly (readonly [files: Files, expected: string])[];
  /** Sources that look like a violation but are allowed. */
  readonly allows: readonly Files[];
}

const textFiles = (files: Files) => Object.entries(files).map(([path, text]) => ({ path, text }));
const sources = (files: Files) => textFiles(files).filter(isSource).map(parse);

const rules: readonly Rule[] = [
  {
    says: 'imports point one way',
    find: (files) => wrongDirections(sources(files)),
    breaks: [
      [{ 'harness/core/a.ts': `import '../../histories/op.ts';` }, 'core must not import histories'],
      [{ 'histories/a.ts': `import type { A } from '../checkers/a.ts';` }, 'histories must not import checkers'],
      [{ 'checkers/a.ts': `export * from '../targets/a.ts';` }, 'checkers must not import targets'],
      [{ 'checkers/a.ts': `export * from '../nemesis/a.ts';` }, 'checkers must not import nemesis'],
      [{ 'targets/a/b.ts': `const a = await import('../../nemesis/a.ts');` }, 'targets must not import nemesis'],
      [{ 'targets/a/b.ts': `type A = import('../../checkers/a.ts').A;` }, 'targets must not import checkers'],
      [{ 'targets/a/b.ts': `import { a } from '../../harness/plan.ts';` }, 'targets must not import harness'],
      [{ 'nemesis/a.ts': `import { a } from '../targets/runtime.ts';` }, 'nemesis must not import targets'],
      [{ 'nemesis/a.ts': `import type { A } from '../targets/target.ts';` }, 'nemesis must not import targets'],
      [{ 'harness/a.ts': `import { a } from '../bench/a.ts';` }, 'harness must not import bench'],
      [{ 'checkers/a.ts': `import { a } from './linearizable/core/wgl.ts';` }, 'checkers must not import wasm'],
      [
        { 'targets/a.ts': `import './b.ts';\nf(() => {\n  import(\n// why\n'../nemesis/a.ts'\n);\n});` },
        'import nemesis',
      ],
      [{ 'stray/a.ts': '' }, 'belongs to no layer'],
    ],
    allows: [
      { 'nemesis/a.ts': `import type { NodeId } from '../targets/runtime.ts';` },
      { 'harness/cli/a.ts': `import { a } from '../../checkers/a.ts'; import { b } from '../plan.ts';` },
      { 'histories/a.ts': `// import '../checkers/a.ts';\nconst a = "import '../checkers/a.ts'";` },
    ],
  },
  {
    says: 'each part of harness, and of its environments, imports only those below it',
    find: (files) => upwardImports(sources(files)),
    breaks: [
      [{ 'harness/runner/a.ts': `await import('../report/a.ts');` }, 'runner must not import report'],
      [{ 'harness/explain/a.ts': `import type { A } from '../report/a.ts';` }, 'explain must not import report'],
      [{ 'harness/plan/a.ts': `import a = require('../cli/main.ts');` }, 'plan must not import cli'],
      [{ 'harness/definitions/a.ts': `await import('../index.ts');` }, 'definitions must not import index.ts'],
      [{ 'harness/environments/sim/a.ts': `import '../../definitions/a.ts';` }, 'environments must not import defin'],
      [{ 'harness/environments/real/a.ts': `import '../local/a.ts';` }, 'real must not import local'],
      [{ 'harness/environments/a.ts': `import './sim/a.ts';` }, '*.ts must not import sim'],
      [
        {
          'harness/plan/a.ts': `import '../old-formats/a.ts';`,
          'harness/old-formats/a.ts': `import '../runner/a.ts';`,
        },
        'plan must not import runner',
      ],
      [{ 'harness/a.ts': '' }, 'belongs to no part of harness/'],
      [{ 'harness/environments/new/a.ts': '' }, 'belongs to no part of harness/environments/'],
    ],
    allows: [
      { 'harness/report/a.ts': `import '../campaign/a.ts'; import '../explain/a.ts'; import '../core/a.ts';` },
      { 'harness/runner/a.test.ts': `import '../report/a.ts';` },
      { 'harness/runner/a.ts': `import '../old-formats/a.ts';`, 'harness/old-formats/a.ts': `import '../plan/a.ts';` },
      { 'harness/environments/index.ts': `import './sim/a.ts'; import './options.ts';` },
    ],
  },
  {
    says: 'the kinds of simulated program share only their host',
    find: (files) => importsAcrossPrograms(sources(files)),
    breaks: [
      [{ 'harness/environments/sim/process/a.ts': `import '../binaries/a.ts';` }, 'process must not import binaries'],
      [{ 'harness/environments/sim/binaries/a.ts': `import '../process/a.ts';` }, 'binaries must not import process'],
      [{ 'harness/environments/sim/os/a.ts': `import '../services/a.ts';` }, 'os must not import services'],
    ],
    allows: [{ 'harness/environments/sim/services/a.ts': `import '../process/a.ts'; import '../os/a.ts';` }],
  },
  {
    says: 'the product imports no test code',
    find: (files) => importsOfTests(sources(files)),
    breaks: [
      [{ 'harness/cli/a.ts': `import '../testing/a.ts';` }, 'must not import test code'],
      [{ 'checkers/a.ts': `import type { A } from './testing/oracles/a.ts';` }, 'must not import test code'],
      [{ 'histories/a.ts': `import './fixtures/a.ts';` }, 'must not import test code'],
    ],
    allows: [
      { 'checkers/a.test.ts': `import './testing/a.ts';` },
      { 'bench/a.ts': `import '../checkers/testing/a.ts';` },
    ],
  },
  {
    says: 'no import cycles',
    find: (files) => importCycles(sources(files)),
    breaks: [
      [
        {
          'histories/a.ts': `import './b.ts';`,
          'histories/b.ts': `import './c.ts';`,
          'histories/c.ts': `import './a.ts';`,
        },
        'histories/a.ts, histories/b.ts, histories/c.ts',
      ],
      [{ 'histories/a.ts': `import './a.ts';` }, 'through histories/a.ts'],
      [
        {
          'checkers/a.ts': `import type { B } from './models/b.ts';`,
          'checkers/models/b.ts': `import { a } from '../a.ts';`,
        },
        'checkers/a.ts, checkers/models/b.ts',
      ],
    ],
    allows: [
      {
        'histories/a.ts': `import './b.ts'; import './c.ts';`,
        'histories/b.ts': `import './c.ts';`,
        'histories/c.ts': '',
      },
      { 'histories/a.ts': `import { b } from './b.ts';`, 'histories/b.ts': `const { a } = await import('./a.ts');` },
    ],
  },
  {
    says: 'only named files touch files, processes and the network',
    find: (files) => outsideAccess(sources(files)),
    breaks: [
      [{ 'targets/raft/node.ts': `import { connect } from 'node:net';` }, 'must not import node:net'],
      [{ 'harness/environments/sim/disk.ts': `import { open } from 'node:fs/promises';` }, 'node:fs/promises'],
      [{ 'harness/runner/run.ts': `import * as fs from 'fs';` }, 'must not import fs'],
      [{ 'harness/report/a.ts': `const { spawn } = await import('node:child_process');` }, 'node:child_process'],
      [{ 'nemesis/a.ts': `import { execa } from 'execa';` }, 'must not import execa'],
      [{ 'targets/redis/client.ts': `import { Redis } from 'ioredis';` }, 'must not import ioredis'],
    ],
    allows: [
      { 'harness/environments/local/a.ts': `import { spawn } from 'node:child_process';` },
      { 'histories/runs/a.ts': `import { openSync } from 'node:fs';` },
      { 'targets/redis/connection.ts': `import { Redis } from 'ioredis';` },
      { 'targets/raft/node.test.ts': `import { readFileSync } from 'node:fs';` },
      { 'harness/runner/run.ts': `import { join } from 'node:path';` },
    ],
  },
  {
    says: 'code that must replay from a seed does not use the clock or random numbers of the machine',
    find: (files) => determinism(sources(files)),
    breaks: [
      [{ 'targets/raft/a.ts': `const a = Date.now();` }, 'must not use Date.now'],
      [{ 'targets/raft/a.ts': `const a = new Date();` }, 'must not use new Date()'],
      [{ 'targets/raft/a.ts': `const { now } = { now: () => globalThis.Date.now() };` }, 'must not use Date.now'],
      [{ 'nemesis/a.ts': `const a = performance.now();` }, 'must not use performance.now'],
      [{ 'checkers/models/a.ts': `const a = [1, 2].sort(() => Math.random() - 0.5);` }, 'must not use Math.random'],
      [{ 'harness/environments/sim/a.ts': `setTimeout(() => {}, 1);` }, 'must not use setTimeout'],
      [{ 'harness/environments/sim/a.ts': `const later = globalThis.setInterval;` }, 'must not use setInterval'],
      [{ 'targets/raft/a.ts': `import { scheduler } from 'node:timers/promises';` }, 'node:timers/promises'],
    ],
    allows: [
      {
        'targets/raft/a.ts': `// not Date.now()\nruntime.timers.setTimeout(1); const a = { setTimeout: 1 }; new Date(0);`,
      },
      { 'harness/runner/run.ts': `const startedAt = performance.now();` },
    ],
  },
  {
    says: "no paths of a developer's machine",
    find: (files) => machinePaths(textFiles(files)),
    breaks: ['home', 'Users', 'root', 'work'].map(
      (folder) =>
        [{ 'README.md': `see /${folder}/somebody/notes` }, "contains a path of a developer's machine"] as const,
    ),
    allows: [
      { 'README.md': 'see https://example.org/home/page, ~/work/it, ./work/it and store/latest' },
      { 'histories/fixtures/good/a.log': `at /${'home'}/somebody` },
    ],
  },
  {
    says: 'only nemeses know the names of nemeses',
    find: (files) => nemesisMatches(textFiles(files)),
    breaks: [
      `f === 'start-kill'`,
      `f.startsWith('stop-')`,
      `/^(?:start|stop)-/.test(f)`,
      `family !== 'crash'`,
      `name.startsWith('partition')`,
      `/^(?:kill|disk)/.test(name)`,
      `const RESTARTING = ['kill', 'disk'];`,
    ].map((text) => [{ 'harness/a.ts': text }, 'matches a nemesis by its name']),
    allows: [{ 'harness/a.ts': `run({ nemesis: 'partition' });`, 'nemesis/a.ts': `f === 'start-kill'` }],
  },
  {
    says: 'only the table of kinds knows what an environment can do',
    find: (files) => environmentMatches(textFiles(files)),
    breaks: [
      `plan.env === 'sim'`,
      `environment.name !== DEFAULTS.env`,
      `['local', 'ssh'].includes(env)`,
      `case 'docker':`,
      `if (run.plan.runsBinaries) return;`,
      `const { runsBinaries, seed } = this.#plan;`,
    ].map((text) => [{ 'harness/a.ts': text }, 'asks which environment a run has']),
    allows: [{ 'harness/a.ts': `const env = given ?? DEFAULTS.env; plan.env === entry.env; target.runsBinaries;` }],
  },
  {
    says: 'only the readers of old formats know about older releases',
    find: (files) => releaseMatches(textFiles(files)),
    breaks: [
      '/** Missing up to 0.4.0. */',
      `const isOld = writtenFor === '0.2.0';`,
      '// 85fa564 had another name for it.',
      '// Older releases did not store it.',
      '// Old plans sync the whole file.',
      '/** @deprecated Use `open`. */',
    ].map((text) => [{ 'targets/a.ts': text }, 'knows about an older release']),
    allows: [
      { 'harness/old-formats/a.ts': '// Up to 0.4.0.', 'harness/a.test.ts': '// As 0.4.0 wrote it.' },
      { 'harness/a.ts': `const a = ['${PACKAGE_VERSION}', '10.0.1.0', '127.0.0.1', 0.25]; // The holder releases it.` },
    ],
  },
  {
    says: 'comments and documents name existing files',
    find: (files) => missingFiles(textFiles(files)),
    breaks: [
      [{ 'targets/a.ts': `/** See targets/b.ts. */\nconst a = 1;` }, 'does not exist: targets/b.ts'],
      [{ 'targets/a.ts': `const a = 1;\n// b.ts does the rest.` }, 'does not exist: b.ts'],
      [{ 'README.md': 'Begin with `a/b.ts`.' }, 'does not exist: a/b.ts'],
    ],
    allows: [
      { 'targets/a.ts': `/** See b.ts and my-target.ts. */\nconst c = 'c.ts';`, 'targets/b.ts': '' },
      { 'README.md': '`b.ts`\n```ts check=c.ts\n// d.ts\n```\n', 'targets/b.ts': '' },
    ],
  },
];

const here: Files = Object.fromEntries(repository().map(({ path, text }) => [path, text]));

describe.each(rules)('$says', ({ find, breaks, allows }) => {
  test('is kept in this repository', () => {
    expect(find(here).map(({ path, line, message }) => `${path}:${line}: ${message}`)).toEqual([]);
  });

  test.each(breaks)('reports %j', (files, expected) => {
    expect(find(files).map(({ message }) => message)).toEqual([expect.stringContaining(expected)]);
  });

  test.each(allows.map((files) => [files]))('allows %j', (files) => {
    expect(find(files)).toEqual([]);
  });
});

/** Without any files, all rules would pass. */
test('reads the files of the repository', () => {
  expect(Object.keys(here)).toEqual(
    expect.arrayContaining([
      'README.md',
      '.ci/run',
      'harness/core/random.ts',
      'targets/raft/core.ts',
      'nemesis/faults.ts',
    ]),
  );
  expect(parse({ path: 'harness/plan/test.ts', text: here['harness/plan/test.ts'] ?? '' }).imports).toContainEqual(
    expect.objectContaining({ to: 'nemesis/index.ts', isTypeOnly: false }),
  );
});
