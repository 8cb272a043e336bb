/**
 * Finds the executables of services on the PATH, checks their versions, and explains how to install what is missing.
 * The caller decides whether a problem is an error.
 */
import { accessSync, constants, existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import type { Binary, Service } from '../../targets/target.ts';
import { UserError } from '../core/errors.ts';

/** An absolute path stands for itself. */
export function candidatePaths(program: string, searchPath: string): readonly string[] {
  if (path.isAbsolute(program)) return [program];
  return searchPath.split(path.delimiter).map((folder) => path.join(folder, program));
}

export function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return isFile(file);
  } catch {
    return false;
  }
}

/** `X_OK` also holds for folders. */
export const isFile = (file: string): boolean => existsSync(file) && statSync(file).isFile();

export type BinaryCheck =
  | { readonly status: 'found'; readonly path: string; readonly version: string }
  | { readonly status: 'missing' }
  | { readonly status: 'not-executable'; readonly path: string }
  | { readonly status: 'too-old'; readonly path: string; readonly version: string }
  /** The program did not run, or did not print a version. */
  | { readonly status: 'unclear'; readonly path: string; readonly output: string };

/** Time limit for printing the version. */
const VERSION_TIMEOUT_MS = 10_000;
const MAX_OUTPUT_LENGTH = 120;

/** The folders of the PATH, and those in which the binary is installed beside them. */
export function searchPathOf({ folders }: Binary): string {
  const given = process.env.PATH ?? '';
  const [above, below] = folders?.split('/*') ?? [];
  if (above === undefined || below === undefined) return given;
  const versions = existingNames(above).toSorted((a, b) => Number(b) - Number(a));
  return [given, ...versions.map((version) => `${above}/${version}${below}`)].join(path.delimiter);
}

/** The PATH for a node that runs this program and its tools. A link on the PATH may lead to one of several versions. */
export function pathWith(binary: Binary): string {
  const given = process.env.PATH ?? '';
  const found = candidatePaths(binary.name, searchPathOf(binary)).find(isExecutable);
  return found === undefined ? given : `${path.dirname(realpathSync(found))}${path.delimiter}${given}`;
}

function existingNames(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

export async function findBinary(binary: Binary, searchPath = searchPathOf(binary)): Promise<BinaryCheck> {
  const files = candidatePaths(binary.name, searchPath);
  const executable = files.find(isExecutable);
  if (executable === undefined) {
    const there = files.find(isFile);
    return there === undefined ? { status: 'missing' } : { status: 'not-executable', path: there };
  }
  // Imported on demand, because simulated runs start no program.
  const { execa } = await import('execa');
  const { all, shortMessage } = await execa(executable, binary.versionArguments, {
    all: true,
    reject: false,
    stdin: 'ignore',
    timeout: VERSION_TIMEOUT_MS,
  });
  return checkVersion(binary, executable, all, shortMessage);
}

/** Throws if an executable of the service is missing or too old, before anything is started. */
export async function requireBinaries(
  service: Service,
  onFound?: (name: string, version: string) => void,
): Promise<void> {
  for (const binary of service.binaries) {
    const found = await findBinary(binary);
    const problem = problemWith(binary, found);
    if (problem !== undefined) throw new UserError(problem);
    if (found.status === 'found') onFound?.(binary.name, found.version);
  }
}

/** `output` is what the executable has printed for the `versionArguments` of the binary. */
export function checkVersion(binary: Binary, executable: string, output: string, failure = 'nothing'): BinaryCheck {
  const version = binary.version.exec(output)?.[1];
  if (version === undefined) {
    const [line = failure] = output.split('\n').filter((one) => one.trim() !== '');
    return { status: 'unclear', path: executable, output: line.slice(0, MAX_OUTPUT_LENGTH) };
  }
  return { status: isOlder(version, binary.least) ? 'too-old' : 'found', path: executable, version };
}

/** Whether a path, or a name on the PATH, can be executed. For programs whose version does not matter. */
export function canExecute(program: string): boolean {
  return (program.includes('/') ? [program] : candidatePaths(program, process.env.PATH ?? '')).some(isExecutable);
}

/** The PATH of ordinary users often lacks the folders of system programs. */
export const systemPath = (): string => [process.env.PATH ?? '', '/usr/sbin', '/sbin'].join(path.delimiter);

export const isInstalled = (program: string): boolean => candidatePaths(program, systemPath()).some(isExecutable);

/**
 * Describes the problem and its solution in one sentence without a full stop. Returns undefined if there is no problem.
 */
export function problemWith(binary: Binary, found: BinaryCheck): string | undefined {
  const { name, least, install } = binary;
  const how = `apt-get install ${install.debian}, or brew install ${install.brew}`;
  switch (found.status) {
    case 'found':
      return undefined;
    case 'missing':
      return `${name} ${path.isAbsolute(name) ? 'does not exist' : 'is not on the PATH'}: ${how}`;
    case 'not-executable':
      return `${found.path} is not executable: run chmod +x on it, or ${how}`;
    case 'too-old':
      return `${found.path} is version ${found.version}, but version ${least} or newer is required: ${how}`;
    case 'unclear':
      return `${found.path} did not print its version (output: ${found.output}): ${how}`;
  }
}

/** Compares the parts of two versions as numbers. Missing parts count as 0. */
function isOlder(version: string, least: string): boolean {
  const [actual, required] = [version, least].map((text) => text.split('.').map(Number));
  for (const [index, number] of (required ?? []).entries()) {
    const difference = (actual?.[index] ?? 0) - number;
    if (difference !== 0) return difference < 0;
  }
  return false;
}

/** The complaint about a node that listens on a loopback address in place of that of its host. */
export const loopbackComplaint = (node: string, address: string, port: number): string =>
  `${node} listens on ${address.includes(':') ? `[${address}]` : address}:${port}, which other hosts cannot reach: let it listen on {{host}} or on 0.0.0.0`;
