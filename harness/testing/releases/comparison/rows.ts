/**
 * Turns the examples and the tables of test targets of a checkout into commands. The targets are those of that checkout,
 * and the commands are always today's.
 */

import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { ChoicePair } from '../../choices/table.ts';
import { FOUND_BY, STORE_FOLDER, storeWith } from '../../disk-errors/target.ts';
import { backendTarget, type Case } from '../../episodes/backend-target.ts';
import { targetFiles } from '../../equal-verdicts/project.ts';
import type { System } from '../../equal-verdicts/systems.ts';
import { HIDDEN_FAILURES, REGISTERS } from '../../hidden-failures.ts';
import { programFor } from '../../optional.ts';
import { filesOfCase, OWN_MODEL_CASES, OWN_MODEL_FLAGS, OWN_MODELS } from '../../own-models/cases.ts';
import { definitionOf, optionsOf, type Pair } from '../../pairs/pairs.ts';
import { reasonWithout } from '../../sim/server/servers.ts';
import { UNREADY_SYSTEMS } from '../../unready-nodes.ts';
import { EXAMPLE_LINES, fileIn, missingFor, wordsOf } from './example-lines.ts';
import { filesIn, inputsOf, type Row } from './side.ts';

type Rows = readonly Omit<Row, 'tree'>[];

const THREADED_SERVER = 'examples/threaded-server';
const LOCKSTEP_NODE = 'harness/testing/lockstep-node.py';

/** Each kind reads its rows from a path, which an old commit may lack. */
const KINDS: readonly (readonly [kind: string, path: string, (tree: string, path: string) => Rows | Promise<Rows>])[] =
  [
    ['history', 'histories/fixtures/answers', knownAnswers],
    ['format', 'histories/fixtures/good', formats],
    ['killed run', 'harness/testing/releases/fixtures/8b5718e9/project/store', killedRuns],
    ['own model', OWN_MODELS, ownModels],
    ['system', 'harness/testing/equal-verdicts', systems],
    ['readiness', 'harness/runner/trials', readiness],
    ['backend', 'harness/testing/episodes/backends', backends],
    ['lockstep', LOCKSTEP_NODE, lockstep],
    ['built-in', 'targets', builtIn],
    ['planted', 'histories/regressions', plantedBugs],
    ['identity', 'harness/testing/releases/comparison/two-bugs.mjs', identities],
    ['locked key', 'harness/testing/releases/comparison/locked-key.mjs', lockedKeys],
    ['short recovery', 'harness/testing/search/short-recovery', shortRecoveries],
    ['pair', 'harness/testing/pairs', pairs],
    ['choice', 'harness/testing/choices', choices],
    ['disk error', STORE_FOLDER, diskErrors],
    ['hidden', 'harness/testing/hidden-failures.ts', hiddenFailures],
    ['threads', THREADED_SERVER, threads],
    ['example', 'examples', examples],
  ];

/** The rows of the other version, and those that today's checkout has added or changed. */
export async function rowsOfBoth(other: string, today: string): Promise<readonly Row[]> {
  const identityOf = (row: Row): string => row.definition ?? inputsOf(row);
  const old = await rowsOf(other);
  const known = new Map(old.map((row) => [row.name, identityOf(row)]));
  const added = (await rowsOf(today)).filter((row) => known.get(row.name) !== identityOf(row));
  return [...old, ...added.map((row) => ({ ...row, name: `new ${row.name}`, isNew: true }))];
}

async function rowsOf(tree: string): Promise<readonly Row[]> {
  const all: Row[] = [];
  for (const [kind, path, read] of KINDS) {
    const absent = [{ name: 'all', words: [], obstacle: `the version has no ${path}` }];
    const rows = existsSync(join(tree, path)) ? await read(tree, path) : absent;
    all.push(...rows.map((row) => ({ ...row, name: `${kind}: ${row.name}`, tree })));
  }
  return all;
}

const TEST = 'test --json --seed 1 --no-shrink';
const test = (target: string, flags: string) => wordsOf(`${TEST} --target ${target} ${flags}`);
const campaign = (target: string, flags: string) =>
  wordsOf(`campaign --json --seed 1 --jobs 1 --most-kept 0 --target ${target} ${flags}`);
const withoutPython = () => (programFor('local', ['python3']) ? undefined : 'python3 is not installed');

function knownAnswers(tree: string, folder: string): Rows {
  const [, ...lines] = readFileSync(join(tree, folder, 'EXPECTED.tsv'), 'utf8')
    .trim()
    .split('\n');
  return lines.map((line) => {
    const [file = '', , given = '-'] = line.split('\t');
    const [path, flags] = [join(folder, file), given === '-' ? [] : given.split(' ')];
    return {
      name: [file, ...flags].join(' '),
      words: ['check', path, '--json', ...flags],
      copies: [path],
      mayBeRefused: true,
      mayBeUnknown: true,
    };
  });
}

function formats(tree: string, folder: string): Rows {
  return filesIn(tree, folder).map((path) => ({
    name: basename(path),
    words: ['check', path, '--json'],
    copies: [path],
    mayBeRefused: true,
    mayBeUnknown: true,
  }));
}

/** A valid and an invalid stored run, without their results. */
function killedRuns(_tree: string, store: string): Rows {
  return ['etcd-register/2026-12-31T06-15-40.856Z-1', 'raft-register/2026-12-31T06-17-00.714Z-4'].map((run) => ({
    name: dirname(run),
    words: ['check', join(store, run), '--json'],
    copies: ['plan.json', 'history.jsonl'].map((file) => join(store, run, file)),
    mayBeUnknown: true,
  }));
}

function ownModels(_tree: string, path: string): Rows {
  return OWN_MODEL_CASES.map((one) => ({
    name: `${one[0]}, ${one[1]}`,
    words: ['check', 'history.jsonl', '--json', ...OWN_MODEL_FLAGS],
    files: filesOfCase(one, `./${path}`),
    copies: [path],
  }));
}

async function systems(tree: string, path: string): Promise<Rows> {
  const { SYSTEMS, FILES }: { SYSTEMS: readonly System[]; FILES: Row['files'] } = await import(
    join(tree, 'dist', path, 'systems.js')
  );
  return SYSTEMS.flatMap((system) => {
    const text = String(targetFiles(system, 'target.mjs', {})['target.mjs']);
    const definition = text.replaceAll(`${join(tree, 'dist', path)}/..`, '{{folder}}/harness/testing');
    const usesPython = definition.includes(LOCKSTEP_NODE);
    const programs = Object.entries(FILES ?? {}).filter(([name]) => definition.includes(name));
    return Object.entries(commandsFor(system)).map(([way, words]) => ({
      name: `${system.name}, ${way}`,
      words,
      definition: JSON.stringify([definition, programs, words]),
      files: { ...FILES, 'target.mjs': definition },
      mayBeUnknown: system.isUnknown === true,
      copies: usesPython ? [LOCKSTEP_NODE] : [],
      obstacle: usesPython ? withoutPython() : system.postgres && reasonWithout('postgres'),
    }));
  });
}

/** Nights, episodes and real runs with a fault have defaults and probes that a plain test lacks. */
function commandsFor({
  seconds,
  data,
  postgres,
  hasMessages,
  isUnknown,
  fails,
  flags,
}: System): Record<string, readonly string[]> {
  const [file, time] = ['target.mjs', `--time-limit ${seconds}`];
  if (flags !== undefined) return { test: [...test(file, time), ...flags] };
  const pauses = `${time} --nemesis pause --nemesis-interval 0.5 --rate 50`;
  // A node that crashes after some requests has to live through a few pauses, or the timing decides if they have an effect.
  const [realSeconds, realRate] = fails === 'nodes' ? [8, 15] : [3, 100];
  return {
    test: test(file, time),
    ...((hasMessages ?? isUnknown) && { campaign: campaign(file, `${pauses} --runs 6`) }),
    ...(data.local !== undefined && {
      real: test(
        file,
        `--time-limit ${Math.max(seconds, realSeconds)} --env local --rate ${realRate} --nemesis pause:n1@0.2`,
      ),
    }),
    ...(postgres && data.requests !== undefined && { episodes: test(file, '--episodes 20') }),
  };
}

function readiness(): Rows {
  return UNREADY_SYSTEMS.map(({ name, files, flags }) => ({ name, files, words: test('target.json', flags) }));
}

function hiddenFailures(): Rows {
  return HIDDEN_FAILURES.map(({ name, files, flags, code, needsPython }) => ({
    name,
    files,
    words: test('target.json', flags),
    copies: [REGISTERS],
    mayBeUnknown: code !== 0,
    obstacle: needsPython ? withoutPython() : undefined,
  }));
}

/** Default campaigns have stalls, which must leave a correct server valid. */
function threads(_tree: string, folder: string): Rows {
  const locks = { mutexes: [], spinlock: ['harness/testing/unchanged/threads/spinning-clock.c'] };
  return Object.entries(locks).map(([name, sources]) => ({
    name,
    words: campaign(`${folder}/target.yaml`, '--env sim --runs 5'),
    copies: [folder, ...sources],
    build: ['cc', '-O1', '-pthread', '-o', `${folder}/server`, `${folder}/server.c`, ...sources],
  }));
}

async function backends(tree: string, folder: string): Promise<Rows> {
  const { CASES }: { CASES: Record<string, Case> } = await import(join(tree, folder, 'cases.mjs'));
  const tables = readFileSync(join(tree, folder, 'schema.sql'), 'utf8');
  return Object.entries(CASES).flatMap(([name, one]) =>
    [...new Set(['read committed', one.safeAt ?? 'read committed'])].map((level) => {
      const target = backendTarget(name, one, { folder, schema: 'schema.sql', level });
      const text = JSON.stringify({ ...target, ...(one.needs && { ignore: one.needs }) });
      return {
        name: one.safeAt ? `${name}, ${level}` : name,
        words: test('target.json', `--episodes ${'rules' in target ? 80 : 30}`),
        definition: [text, one.schema, ...Object.values(one.routes)].join(),
        files: { 'target.json': text, 'schema.sql': tables + (one.schema ?? '') },
        copies: [folder],
        obstacle: reasonWithout('postgres', ...(one.hasRedis ? ['redis-server'] : [])),
      };
    }),
  );
}

function lockstep(_tree: string, path: string): Rows {
  const target = {
    name: 'notebook',
    nodes: [1, 1],
    workloads: ['rw-register'],
    lockstep: { command: ['python3', '-X', 'utf8', path] },
  };
  const flaws = ['none', 'bytes', 'no-disk', 'leak', 'random', 'panic', 'raise', 'exit', 'forgets-and-prints'];
  const faults = ['pause', 'clock', 'disk:lose-unsynced', 'disk:fail-sync'];
  return [...flaws.map((flaw) => [flaw, 'kill']), ...faults.map((fault) => ['none', fault])].map(([flaw, fault]) => ({
    name: `${flaw}, ${fault}`,
    words: test('target.json', `--time-limit 3 --rate 20 --key-count 1 --op-timeout 0.2 --nemesis ${fault}@0.2`),
    files: { 'target.json': JSON.stringify({ ...target, environment: { FLAW: flaw } }) },
    copies: [path],
    obstacle: withoutPython(),
    mayBeRefused: flaw === 'exit' || flaw === 'raise',
  }));
}

/** The simulated protocols without their planted bugs. */
function builtIn(tree: string, folder: string): Rows {
  const names = filesIn(tree, folder).flatMap((path) => /^targets\/([^/]+)\/monitor\.ts$/.exec(path)?.[1] ?? []);
  return names.map((name) => ({ name, words: campaign(name, '--runs 5 --time-limit 5') }));
}

function plantedBugs(tree: string, folder: string): Rows {
  const files = filesIn(tree, folder).filter((path) => path.endsWith('.json'));
  return files.map((path) => ({
    name: basename(path, '.json'),
    words: ['replay', path, '--json', '--no-shrink'],
    copies: [path],
  }));
}

/** The target changes between the earlier commands and the compared one. */
function identities(_tree: string, path: string): Rows {
  const load = '--nemesis none --time-limit 1 --rate 50';
  const file = 'store/latest/reproduction.json';
  const shrink = wordsOf(`test --seed 1 --target ${path} ${load} --recovery 1`);
  const night = {
    earlier: [shrink, wordsOf(`accept ${file} --reason later`)],
    words: campaign(path, `${load} --runs 3`),
  };
  const replay = { earlier: [shrink], words: wordsOf(`replay ${file} --json --exact --no-shrink`) };
  const bugs = (earlier: readonly string[], now: readonly string[]) => ({
    copies: [path],
    files: { 'bugs.json': JSON.stringify({ earlier, now }) },
  });
  return [
    { name: 'the accepted kind', ...night, ...bugs(['duplicate'], ['duplicate']) },
    { name: 'another kind', ...night, ...bugs(['duplicate'], ['lost']) },
    { name: 'a kind with another symbol', ...night, ...bugs(['paid < due'], ['paid > due']) },
    { name: 'both crashes repaired', ...replay, ...bugs(['full', 'empty'], []) },
    { name: 'the other crash repaired', ...replay, ...bugs(['full', 'empty'], ['full']) },
  ];
}

function lockedKeys(_tree: string, path: string): Rows {
  const flags = '-w lin-kv --node-count 1 --time-limit 3 --rate 200 --recovery 4';
  return Object.entries({ correct: '', faulty: ' -- locks' }).map(([name, argument]) => ({
    name,
    words: wordsOf(`maelstrom ${TEST} --bin ${path} ${flags}${argument}`),
    copies: [path],
    mayBeUnknown: argument !== '',
  }));
}

function shortRecoveries(tree: string, folder: string): Rows {
  const files = Object.fromEntries(
    filesIn(tree, folder).map((path) => [basename(path), readFileSync(join(tree, path), 'utf8')]),
  );
  const rowOf = (behaviour: string, file: string, name = behaviour) => ({
    name,
    words: wordsOf(`replay ${file} --json --no-shrink`),
    files: { ...files, 'recovery.json': JSON.stringify(behaviour) },
    mayBeUnknown: behaviour === 'never answers' || behaviour === 'starts slowly, and keeps the bug',
  });
  const behaviours = ['starts slowly', 'starts slowly, and keeps the bug', 'never answers'];
  return [
    ...[...behaviours, 'has a short lease'].map((one) => rowOf(one, 'short.json')),
    ...behaviours.map((one) => rowOf(one, 'unhealed.json', `${one}, without a healing`)),
  ];
}

async function pairs(tree: string, folder: string): Promise<Rows> {
  const load = (name: string) => import(join(tree, 'dist', folder, name));
  const all: readonly Pair[] = [...(await load('pairs.js')).pairs, ...(await load('reported.js')).reportedPairs];
  const flagOf = (option: string) =>
    option
      .replace(/Seconds$/, '')
      .replaceAll(/[A-Z]/g, '-$&')
      .toLowerCase();
  const services = `${folder}/services`;
  return all.flatMap((pair) =>
    (['correct', 'faulty'] as const).map((version) => {
      const flags = Object.entries(optionsOf(pair)).map(([option, value]) => `--${flagOf(option)} ${value}`);
      return {
        name: `${pair.mistake}, ${version}`,
        words: test(
          'target.json',
          `${flags.join(' ')} ${version === 'faulty' ? '--test-count 30 --fail-fast --jobs 1' : ''}`,
        ),
        files: { 'target.json': JSON.stringify(definitionOf(pair, version, `{{folder}}/${services}`)) },
        copies: ['kit.mjs', pair.service.split(' ')[0]].map((file) => `${services}/${file}`),
      };
    }),
  );
}

async function choices(tree: string, folder: string): Promise<Rows> {
  const { CHOICE_PAIRS }: { CHOICE_PAIRS: readonly ChoicePair[] } = await import(
    join(tree, 'dist', folder, 'table.js')
  );
  const load = '--time-limit 60 --key-count 1';
  return CHOICE_PAIRS.filter(({ needsDraw }) => needsDraw).flatMap(({ file, design, nemesis, rate = 15 }) =>
    ['correct', 'faulty'].map((twin) => ({
      name: `${design}, ${twin}`,
      words: test(`${folder}/${file}`, `--design ${design} --twin ${twin} --nemesis ${nemesis} --rate ${rate} ${load}`),
      copies: [`${folder}/${file}`],
    })),
  );
}

function diskErrors(_tree: string, folder: string): Rows {
  const commands = [
    ...Object.entries(FOUND_BY).map(([subject, nemesis]) => ({
      subject,
      words: test('target.json', `--nemesis ${nemesis}@0.4 --time-limit 3 --rate 60`),
    })),
    { subject: 'retry', words: campaign('target.json', '--nemesis disk --runs 4') },
  ];
  return commands.flatMap(({ subject, words }) =>
    (['correct', 'faulty'] as const).map((version) => {
      const target = { ...storeWith(subject, version, `{{folder}}/${folder}`), promises: { survivesFailedSync: true } };
      return {
        name: `${subject}, ${version}`,
        words,
        files: { 'target.json': JSON.stringify(target) },
        copies: [`${folder}/store.mjs`, 'harness/testing/pairs/services/kit.mjs'],
      };
    }),
  );
}

function examples(tree: string, folder: string): Rows {
  const files = filesIn(tree, folder);
  const isGo = (line: string) => files.includes(`${fileIn(line)}.go`);
  const rows: Rows = EXAMPLE_LINES.filter((line) => files.includes(fileIn(line)) || isGo(line)).map((line) => {
    const [file, missing] = [fileIn(line), missingFor(line, tree)];
    return {
      name: line.slice(line.indexOf(file) + folder.length + 1),
      words: wordsOf(line.replace('test', TEST)),
      copies: [/^examples\/(?:lockstep\/)?[^/]+/.exec(file)?.[0] ?? file],
      ...(isGo(line) && { build: ['go', 'build', '-o', file, `${file}.go`] as const }),
      obstacle: missing && `${missing} is not installed`,
    };
  });
  const others = files.filter(
    (path) =>
      /^examples\/(?!field\/|threaded-server\/).*\/target\.\w+$/.test(path) &&
      !EXAMPLE_LINES.map(fileIn).includes(path),
  );
  return [...rows, ...others.map((name) => ({ name, words: [], obstacle: 'example-lines.ts has no line for it' }))];
}
