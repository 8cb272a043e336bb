/** Gives the native layer the sites of the program and of its own libraries, when a process first needs them. */
import { basename, dirname } from 'node:path';
import { UNTRIED_LOCKS } from '../../../../../nemesis/stalls/threads.ts';
import { mappedFiles } from '../memory-map.ts';
import { LIMITS } from '../protocol.ts';
import type { System } from '../system.ts';
import { CannotDisassemble } from './disassembly.ts';
import { RECORD, sitesOf } from './sites.ts';

const SYSTEM_FOLDER = /^(?:\/usr)?\/lib(?:64)?(?:\/x86_64-linux-\w+)?$/;
/** Compilers and runtimes also bring these in folders of their own. */
const RUNTIME = /^(?:ld|lib(?:c|m|pthread|stdc\+\+|c\+\+|gcc_s|atomic|jvm|coreclr|clrjit|python[\d.]*))[.-]/;
/** Many builds of Python have the runtime in the program, and .NET maps its assemblies as code. */
const INTERPRETED = /^python[\d.]*t?$|\.dll$/;

export class LoadedSites {
  /** The files that got no breakpoints, by the reason. */
  readonly #missed = new Map<string, Set<string>>();
  readonly #records = new Map<string, Buffer>();

  /** Clauses for the summary. */
  get notReached(): readonly string[] {
    return [...this.#missed].map(([reason, names]) => `${UNTRIED_LOCKS} ${[...names].join(', ')}, because ${reason}`);
  }

  /** For the process that has made the present call. */
  send(system: System): void {
    for (const { start, end, offset, access, path } of mappedFiles(system)) {
      const isOfRuntime = [RUNTIME, INTERPRETED].some((names) => names.test(basename(path)));
      if (access !== 'r-xp' || SYSTEM_FOLDER.test(dirname(path)) || isOfRuntime) continue;
      const all = this.#records.getOrInsertComputed(path, () => this.#read(path));
      const records = all.subarray(firstFrom(all, offset), firstFrom(all, offset + end - start));
      for (let at = 0; at < records.length; at += LIMITS.chunk)
        system.channel.send('addSites', [start, end, offset], records.subarray(at, at + LIMITS.chunk));
    }
  }

  #read(path: string): Buffer {
    try {
      return sitesOf(path);
    } catch (error) {
      if (!(error instanceof CannotDisassemble)) throw error;
      this.#missed.getOrInsert(error.message, new Set()).add(basename(path));
      return Buffer.alloc(0);
    }
  }
}

function firstFrom(records: Buffer, offset: number): number {
  let at = 0;
  while (at < records.length && records.readUInt32LE(at) < offset) at += RECORD.size;
  return at;
}
