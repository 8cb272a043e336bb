/**
 * The registry of running runs, and the removal of what killed runs left behind. Each user has a folder below the
 * system's temporary folder. It contains one file per run, with its owner and its processes, and one folder with the
 * files of the run. A run removes its own entry when it ends normally.
 */
import { createHash } from 'node:crypto';
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { UserError } from '../../core/errors.ts';
import { identityOf, isAlive, type ProcessIdentity } from './identity.ts';
import { currentNamespaces } from './inside.ts';
import { unmountBelow } from './mounts.ts';
import { MARK_VARIABLE, NodeProcesses } from './processes.ts';

export interface RegistryEntry {
  readonly run: string;
  /** The process that removes the entry in a normal run. */
  readonly owner: ProcessIdentity;
  readonly processes: readonly NamedProcess[];
}

interface NamedProcess extends ProcessIdentity {
  readonly name: string;
}

/** Run names are file names: no path separators, and no leading dot. */
const RUN_ID = /^[A-Za-z0-9][\w.-]{0,120}$/;

/**
 * Returns the registry folder of the user, and creates it if necessary. Temporary folders are writable by everybody, so
 * a folder of another user is refused: the processes that it lists would be killed.
 */
export function registryFolder(): string {
  // In user namespaces an ordinary user appears as root.
  const folder = join(tmpdir(), `harness-${currentNamespaces()?.uid ?? process.getuid?.() ?? 'user'}`);
  return inRegistry(folder, () => folder);
}

/** A link to a missing folder fails in every attempt. */
const MAX_ATTEMPTS = 100;

/** Creates the registry and uses it. Another run may remove it whenever it is empty, and then both are repeated. */
function inRegistry<T>(registry: string, use: () => T): T {
  for (let attempt = 1; ; attempt++) {
    try {
      createPrivateFolder(registry);
      return use();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}

function createPrivateFolder(folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const stat = lstatSync(folder);
  if (!stat.isDirectory() || (process.getuid !== undefined && stat.uid !== process.getuid())) {
    throw new UserError(
      `${folder} is not a folder that belongs to you: remove it, or set TMPDIR to a folder of your own`,
    );
  }
  chmodSync(folder, 0o700);
}

/** The entry of the present run. */
export class RunEntry {
  readonly run: string;
  readonly folder: string;
  readonly #registry: string;
  readonly #file: string;
  readonly #entry: RegistryEntry;
  readonly #processes = new Map<number, NamedProcess>();
  #temporaryFolders = 0;

  /** Must be created before anything else of the run. Creates the folder of the run. */
  constructor(run: string, registry = registryFolder()) {
    if (!RUN_ID.test(run)) throw new Error(`invalid run name: ${run}`);
    const owner = currentNamespaces()?.owner ?? identityOf(process.pid);
    if (owner === undefined) throw new Error('cannot identify this process');
    this.run = run;
    this.#registry = registry;
    this.#file = join(registry, `${run}.json`);
    this.folder = join(registry, run);
    this.#entry = { run, owner, processes: [] };
    this.#write();
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
  }

  /** Adds processes of the run, and forgets those that have ended. */
  addProcesses(processes: readonly { readonly name: string; readonly pid: number }[]): void {
    for (const [pid, process] of this.#processes) if (isAlive(process) === false) this.#processes.delete(pid);
    for (const { name, pid } of processes) {
      const identity = identityOf(pid);
      if (identity !== undefined) this.#processes.set(pid, { name, ...identity });
    }
    this.#write();
  }

  /** Creates a folder for the variable TMPDIR. As in /tmp, all users may write, because a server may change its user. */
  createTemporaryFolder(): string {
    const parent = temporaryFolderOf(this.folder);
    if (this.#temporaryFolders === 0) {
      mkdirSync(parent);
      chmodSync(parent, 0o711);
    }
    const folder = join(parent, String(++this.#temporaryFolders));
    mkdirSync(folder);
    chmodSync(folder, 0o1777);
    return folder;
  }

  /** Where the copies of the node's log files wait for the end of the run. */
  logFolderOf(node: string): string {
    return join(this.folder, '.logs', node);
  }

  /** Removes the folder and then the entry. Call it after everything else has been removed. */
  close(): void {
    unmountBelow(this.folder);
    removeTemporaryFolder(this.folder);
    rmSync(this.folder, { recursive: true, force: true });
    rmSync(this.#file, { force: true });
    removeIfEmpty(this.#registry);
  }

  #write(): void {
    // Written to a temporary file and renamed, so that other processes never read an incomplete entry.
    const entry: RegistryEntry = { ...this.#entry, processes: [...this.#processes.values()] };
    inRegistry(this.#registry, () => writeFileSync(`${this.#file}.new`, JSON.stringify(entry), { mode: 0o600 }));
    renameSync(`${this.#file}.new`, this.#file);
  }
}

/** The path of a Unix socket has at most 103 bytes on macOS. This leaves more than 50 for a node's own part. */
const MAX_TEMPORARY_ROOT_BYTES = 20;

/** The parent of the nodes' TMPDIRs. It is outside the folder of the run, whose path is too long for sockets. */
function temporaryFolderOf(runFolder: string): string {
  const root = dirname(dirname(runFolder));
  const isTooLong = Buffer.byteLength(root) > MAX_TEMPORARY_ROOT_BYTES && isWritable('/tmp');
  const hash = createHash('sha256').update(runFolder).digest('hex').slice(0, 12);
  return join(isTooLong ? '/tmp' : root, `harness-tmp-${hash}`);
}

function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function removeTemporaryFolder(runFolder: string): void {
  const folder = temporaryFolderOf(runFolder);
  // Another user may have created it, if the run has not.
  if (statOf(folder)?.uid === (process.getuid?.() ?? 0))
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}

/** Removes the registry folder when it is empty. */
function removeIfEmpty(registry: string): void {
  try {
    rmdirSync(registry);
  } catch {
    // Other runs have entries, or the folder does not exist.
  }
}

/** All entries by run; undefined for an entry that cannot be read. */
function entries(registry: string): ReadonlyMap<string, RegistryEntry | undefined> {
  const files = filesIn(registry).filter((file) => file.endsWith('.json'));
  const runs = files.map((file) => file.slice(0, -'.json'.length)).filter((run) => RUN_ID.test(run));
  return new Map(runs.map((run) => [run, readEntry(join(registry, `${run}.json`))]));
}

const filesIn = (registry: string): readonly string[] => inRegistry(registry, () => readdirSync(registry));

/** Returns undefined if the file is incomplete or was written by a newer version. */
function readEntry(file: string): RegistryEntry | undefined {
  try {
    const entry: unknown = JSON.parse(readFileSync(file, 'utf8'));
    return isEntry(entry) ? entry : undefined;
  } catch {
    return undefined;
  }
}

function isEntry(value: unknown): value is RegistryEntry {
  const { run, owner, processes } = (value ?? {}) as { readonly [key: string]: unknown };
  // The owner may have the id 1, in a container. A process to kill may not: 1 is the first process of the system, and 0
  // or less means several processes.
  return (
    typeof run === 'string' &&
    isIdentity(owner, 1) &&
    Array.isArray(processes) &&
    processes.every((process) => isIdentity(process, 2))
  );
}

function isIdentity(value: unknown, least: number): value is ProcessIdentity {
  const { pid, started, space } = (value ?? {}) as { readonly [key: string]: unknown };
  return Number.isSafeInteger(pid) && Number(pid) >= least && typeof started === 'string' && typeof space === 'string';
}

export interface Leftover {
  readonly run: string;
  readonly kind: 'process' | 'folder' | 'container' | 'network' | 'volume';
  /** Name to show to the user. */
  readonly what: string;
}

const UNREADABLE_ENTRY_MAX_AGE_MS = 24 * 3_600_000;

/**
 * Kills processes and removes files of runs whose owner has ended, for example because it was killed. A process is
 * killed only if its recorded identity matches, if it carries the mark of the run, or if it descends from such a
 * process. Outside the registry folder, only the TMPDIRs of its nodes are removed. Resolves with the removed items.
 * Several processes can do this at the same time.
 */
export async function removeLeftovers(registry = registryFolder()): Promise<readonly Leftover[]> {
  const removed: Leftover[] = [];
  for (const [run, entry] of entries(registry)) {
    if (!isAbandoned(entry, join(registry, `${run}.json`))) continue;
    removed.push(...(await killProcesses(entry)));
    const folder = join(registry, run);
    unmountBelow(folder);
    removeTemporaryFolder(folder);
    if (isFolder(folder)) removed.push({ run, kind: 'folder', what: folder });
    // The entry is removed last, so that the next call continues if this one is interrupted.
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    for (const file of [`${folder}.json.new`, `${folder}.json`]) rmSync(file, { force: true });
  }
  removeIncompleteEntries(registry);
  removeIfEmpty(registry);
  return removed;
}

/** An unreadable entry may belong to a newer version, so it is removed only after a day. */
function isAbandoned(entry: RegistryEntry | undefined, file: string): boolean {
  return entry === undefined ? isOld(file) : isAlive(entry.owner) === false;
}

async function killProcesses(entry: RegistryEntry | undefined): Promise<readonly Leftover[]> {
  if (entry === undefined) return [];
  const { run, processes } = entry;
  const names = new Map(processes.map(({ pid, name }) => [pid, name]));
  const runProcesses = new NodeProcesses({ mark: `${MARK_VARIABLE}=${run}/` });
  for (const process of processes) if (isAlive(process) === true) runProcesses.add(process.pid);
  const left = runProcesses.find();
  // Kill first: a folder cannot be removed while a process writes to it.
  await runProcesses.kill();
  return left.map(({ pid, name }) => ({ run, kind: 'process', what: `${names.get(pid) ?? name} (process ${pid})` }));
}

/**
 * Removes temporary files of runs that were killed while they wrote their first entry. Such runs had not created
 * anything else.
 */
function removeIncompleteEntries(registry: string): void {
  for (const file of filesIn(registry).filter((name) => name.endsWith('.json.new'))) {
    const path = join(registry, file);
    // If the entry exists, its owner is responsible for the temporary file.
    if (!existsSync(path.slice(0, -'.new'.length)) && isAbandoned(readEntry(path), path)) rmSync(path, { force: true });
  }
}

const isFolder = (path: string): boolean => statOf(path)?.isDirectory() === true;
const isOld = (path: string): boolean =>
  Date.now() - (statOf(path)?.mtimeMs ?? Date.now()) > UNREADABLE_ENTRY_MAX_AGE_MS;
const statOf = (path: string) => lstatSync(path, { throwIfNoEntry: false });
