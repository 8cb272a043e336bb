/**
 * Gives the native layer the sites of the program and of its own libraries, when a process first needs them. All such code
 * that has run while locks were watched either gets its breakpoints, or is listed with the reason why it has none.
 */
import { basename, dirname } from 'node:path';
import type { Breakpoints } from '../../../../../nemesis/stalls/threads.ts';
import { allMappedFiles } from '../memory-map.ts';
import { LIMITS } from '../protocol.ts';
import type { System } from '../system.ts';
import { CannotDisassemble } from './disassembly.ts';
import { RECORD, sitesOf } from './sites.ts';

const SYSTEM_FOLDER = /^(?:\/usr)?\/lib(?:64)?(?:\/x86_64-linux-\w+)?$/;
/** Compilers and runtimes also bring these in folders of their own. */
const RUNTIME = /^(?:ld|lib(?:c|m|pthread|stdc\+\+|c\+\+|gcc_s|atomic|jvm|coreclr|clrjit|python[\d.]*))[.-]/;
/** Many builds of Python have the runtime in the program, and .NET maps its assemblies as code. */
const INTERPRETED = /^python[\d.]*t?$|\.dll$/;
/** The library that the simulation preloads. */
const OWN_LIBRARY = 'randomDevice';
const isRuntime = (name: string): boolean => RUNTIME.test(name) || INTERPRETED.test(name) || name === OWN_LIBRARY;

const BECAUSE = {
  seen: 'the program computes something else with breakpoints, so it seems to read its own code',
  onDisk: 'its code is on the disk of a node',
  writable: 'its code is writable',
  restless: 'it never waited, and breakpoints come after the first wait',
};

export class LoadedSites {
  /** Whether some process has got a site. */
  hasSent = false;
  readonly #areSeen: boolean;
  readonly #files = new Set<string>();
  /** The reason by the name of the file. */
  readonly #missed = new Map<string, string>();
  /** The programs of the processes that had not waited yet. An `exec` replaces the entry, so a shell that starts a server leaves none. */
  readonly #restless = new Map<number, string>();
  /** The programs that have asked for their sites. */
  readonly #programs = new Set<string>();
  readonly #records = new Map<string, Buffer | string>();

  /** `areSeen`: an earlier run has shown that the program sees its breakpoints, so it gets none. */
  constructor(areSeen: boolean) {
    this.#areSeen = areSeen;
  }

  /** Undefined if no process has run while locks were watched. */
  get breakpoints(): Breakpoints | undefined {
    if (this.#programs.size + this.#restless.size === 0) return undefined;
    const restless = [...this.#restless.values()].filter((name) => !this.#programs.has(name) && !isRuntime(name));
    const missed = new Map([...restless.map((name) => [name, BECAUSE.restless] as const), ...this.#missed]);
    return { files: [...this.#files], missed: [...missed].map(([file, because]) => ({ file, because })) };
  }

  noteRestless(system: System, processId: number): void {
    this.#restless.set(processId, programOf(system, processId));
  }

  /** For the process that has made the present call. */
  send(system: System, processId: number): void {
    this.#programs.add(programOf(system, processId));
    for (const { start, end, offset, access, path, isOfNode } of allMappedFiles(system)) {
      const name = basename(path);
      if (!access.endsWith('xp') || SYSTEM_FOLDER.test(dirname(path)) || isRuntime(name)) continue;
      const obstacle = isOfNode ? BECAUSE.onDisk : access === 'r-xp' ? undefined : BECAUSE.writable;
      const all = obstacle ?? this.#recordsOf(path);
      if (typeof all === 'string') {
        this.#missed.set(name, all);
        continue;
      }
      this.#files.add(name);
      const records = all.subarray(firstFrom(all, offset), firstFrom(all, offset + end - start));
      this.hasSent ||= records.length > 0;
      for (let at = 0; at < records.length; at += LIMITS.chunk)
        system.channel.send('addSites', [start, end, offset], records.subarray(at, at + LIMITS.chunk));
    }
  }

  /** Or the reason why the file gets none. */
  #recordsOf(path: string): Buffer | string {
    return this.#records.getOrInsertComputed(path, () => {
      try {
        const records = sitesOf(path);
        return this.#areSeen && records.length > 0 ? BECAUSE.seen : records;
      } catch (error) {
        if (error instanceof CannotDisassemble) return error.message;
        throw error;
      }
    });
  }
}

const programOf = ({ processes }: System, id: number): string => processes.all.get(id)?.program?.name ?? 'a program';

function firstFrom(records: Buffer, offset: number): number {
  let at = 0;
  while (at < records.length && records.readUInt32LE(at) < offset) at += RECORD.size;
  return at;
}
