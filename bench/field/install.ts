/**
 * Installs one side of a bug into a cache outside the repository. Each installation has a folder that is named after
 * its content, so rows share it, and a changed version gets a new one. Packages of Debian are only checked, because
 * installing them needs root and starts their servers.
 */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import { execa } from 'execa';
import { type Release, releaseOf, type Side, type Subject } from './bugs.ts';

export interface Installed {
  /** A copy of the bug's folder, with its node_modules, and with the libraries and the built wrapper in `lib`. */
  readonly project: string;
  /** Folders to put in front of the PATH. */
  readonly programs: readonly string[];
}

export const CACHE = join(homedir(), '.cache', 'consistency-harness-field');
const INSTALL_LIMIT_MS = 30 * 60_000;
const COMPLETE = '.installed';

export async function install(bug: Subject, side: Side, cache: string): Promise<Installed> {
  const { npm, conda, debian, go, patch, settings: _, ...libraries } = releaseOf(bug, side);
  for (const [name, version] of Object.entries(debian)) await requireDebian(name, version);
  const programs: string[] = [];
  for (const [name, path] of Object.entries(go)) {
    // `go install` refuses modules with replace directives, such as etcd.
    const folder = await once(folderFor(cache, name, path), async (cwd) => {
      await run(cwd, 'go', 'mod', 'init', 'field');
      await run(cwd, 'go', 'get', path);
      await run(cwd, 'go', 'build', '-mod=mod', '-o', join('bin', name), path.replace(/@.*/, ''));
    });
    programs.push(join(folder, 'bin'));
  }
  for (const [name, version] of Object.entries(conda)) {
    const folder = await once(folderFor(cache, name, version), (cwd) =>
      run(cwd, 'micromamba', 'create', '-y', '-p', join(cwd, 'env'), ...CONDA_FORGE_ONLY, `${name}==${version}`),
    );
    programs.push(join(folder, 'env', 'bin'));
  }
  const { installScripts, build } = bug;
  const dependencies = { ...bug.dependencies, ...npm };
  const isCompiled = build !== undefined || Object.values(libraries).some(hasAny);
  const folders = bug.base === undefined ? [bug.folder] : [join(bug.folder, bug.base), bug.folder];
  const wrapper = isCompiled ? [libraries, folders.flatMap(compiledSources), ...[patch ?? [], build ?? []].flat()] : [];
  const content = [dependencies, installScripts, ...wrapper];
  const project = await once(folderFor(cache, basename(bug.folder), content), async (cwd) => {
    for (const folder of folders) copy(folder, cwd);
    if (patch !== undefined) await run(cwd, 'patch', '-p1', '-i', patch);
    await buildWrapper(cwd, libraries, cache);
    if (build !== undefined) await run(cwd, 'sh', '-c', build);
    if (!hasAny(dependencies)) return;
    writeFileSync(join(cwd, 'package.json'), JSON.stringify({ private: true, dependencies }));
    await run(cwd, 'npm', 'install', '--ignore-scripts', '--no-audit', '--no-fund', '--no-update-notifier');
    if (installScripts.length > 0) await run(cwd, 'npm', 'rebuild', ...installScripts);
  });
  copy(bug.folder, project);
  return { project, programs };
}

type Libraries = Pick<Release, 'pip' | 'maven' | 'cargo' | 'goModules'>;

const copy = (from: string, to: string): void =>
  cpSync(from, to, { recursive: true, filter: (path) => !['node_modules', 'target', 'lib'].includes(basename(path)) });
const hasAny = (packages: object): boolean => Object.keys(packages).length > 0;
const pinned = (packages: Release['pip'], sign: string): string[] =>
  Object.entries(packages).map((one) => one.join(sign));
const filesIn = (folder: string, pattern: RegExp): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => pattern.test(path))
    .sort();
const compiledSources = (folder: string): string[] =>
  filesIn(folder, /^(?!target\/).*\.(?:c|h|go|java|rs|toml|patch)$/).map((path) =>
    readFileSync(join(folder, path), 'utf8'),
  );

async function buildWrapper(cwd: string, { pip, maven, cargo, goModules }: Libraries, cache: string): Promise<void> {
  if (hasAny(pip))
    await run(cwd, 'pip', 'install', '--disable-pip-version-check', '--target', 'lib', ...pinned(pip, '=='));
  if (hasAny(maven)) {
    writeFileSync(join(cwd, 'pom.xml'), pomOf(maven));
    writeFileSync(join(cwd, 'central.xml'), CENTRAL_ONLY);
    await run(cwd, 'mvn', 'dependency:copy-dependencies', '-B', '-q', '-gs', 'central.xml', '-DoutputDirectory=lib');
    const sources = filesIn(cwd, /\.java$/);
    if (sources.length > 0) await run(cwd, 'javac', '-proc:none', '-cp', 'lib/*', '-d', 'lib', ...sources);
  }
  if (hasAny(cargo)) {
    await run(cwd, 'cargo', 'add', '--quiet', ...pinned(cargo, '@='));
    await run(cwd, 'cargo', 'install', '--quiet', '--path', '.', '--root', 'lib', '--target-dir', join(cache, 'cargo'));
  }
  if (hasAny(goModules)) {
    if (!existsSync(join(cwd, 'go.mod'))) await run(cwd, 'go', 'mod', 'init', 'wrapper');
    await run(cwd, 'go', 'get', ...pinned(goModules, '@'), '.');
    await run(cwd, 'go', 'build', '-o', join('lib', 'bin', 'wrapper'), '.');
  }
}

function pomOf(artifacts: Release['maven']): string {
  const xmlOf = (coordinates: string): string =>
    coordinates.replace(/(.*):(.*):(.*)/, '<groupId>$1</groupId><artifactId>$2</artifactId><version>$3</version>');
  const dependencies = pinned(artifacts, ':').map((one) => `<dependency>${xmlOf(one)}</dependency>`);
  return `<project><modelVersion>4.0.0</modelVersion>${xmlOf('field:wrapper:1')}<dependencies>${dependencies.join('')}</dependencies></project>`;
}

/** Otherwise Maven also asks each repository that the POM of a library names. */
const CENTRAL_ONLY =
  '<settings><mirrors><mirror><id>central</id><mirrorOf>*</mirrorOf><url>https://repo.maven.apache.org/maven2</url></mirror></mirrors></settings>';
const CONDA_FORGE_ONLY = ['--override-channels', '-c', 'conda-forge'];

async function requireDebian(name: string, version: string): Promise<void> {
  const { stdout = '' } = await execa('dpkg-query', ['--status', name], { reject: false });
  const found = /^Status: .* installed$/m.test(stdout) ? /^Version: (?:\d+:)?(.+)$/m.exec(stdout)?.[1] : undefined;
  if (found === undefined) throw new Error(`needs ${name} ${version} of Debian: sudo apt-get install ${name}`);
  if (!found.startsWith(version) || /\d/.test(found.charAt(version.length))) {
    throw new Error(`needs ${name} ${version} of Debian, but this machine has ${found}`);
  }
}

function folderFor(cache: string, name: string, content: unknown): string {
  return join(cache, `${name}-${createHash('sha256').update(JSON.stringify(content)).digest('hex').slice(0, 8)}`);
}

/** Fills a folder, unless that was done before. An interrupted installation begins again. */
async function once(folder: string, fill: (folder: string) => Promise<void>): Promise<string> {
  if (existsSync(join(folder, COMPLETE))) return folder;
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  await fill(folder);
  writeFileSync(join(folder, COMPLETE), '');
  return folder;
}

async function run(cwd: string, program: string, ...words: string[]): Promise<void> {
  const env = { CGO_ENABLED: '0', DO_NOT_TRACK: '1' };
  const result = await execa(program, words, { cwd, env, reject: false, timeout: INSTALL_LIMIT_MS });
  if (!result.failed) return;
  if (result.code === 'ENOENT') throw new Error(`needs ${program} in the PATH`);
  // Maven writes its errors to stdout.
  const lines = `${result.stderr}\n${result.stdout}`
    .split('\n')
    .filter((line) => !/^(?:npm warn|go: downloading|$)/.test(line));
  throw new Error(`${program} ${words[0]} failed: ${lines.slice(0, 2).join(' ') || result.shortMessage}`);
}
