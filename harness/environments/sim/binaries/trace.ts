/** Keeps the calls of all programs of a run, to compare them with those of its replay. */
import { createHash } from 'node:crypto';
import type { NodeId } from '../../../../targets/runtime.ts';
import { NS_PER_S } from '../../../core/time.ts';
import type { CallTrace, Traps } from '../../environment.ts';
import { callName } from './call-names.ts';
import type { LoadedSites } from './sites/loaded-sites.ts';

/** The number of a call, its thread, and a hash of all calls of the node so far: their times, results and written bytes. */
const ENTRY_SIZE = 8;
/** Of later calls, only the hash is kept. */
const MAX_SIZE = 2 ** 27;

export class RecordedCalls implements CallTrace {
  count = 0;
  #entries = Buffer.allocUnsafe(2 ** 20);
  #size = 0;
  readonly #later = createHash('sha256');
  /** One value for each turn. */
  readonly #turns = { ends: [] as number[], timesNs: [] as number[], nodes: [] as NodeId[] };
  readonly #sites: LoadedSites;
  readonly #traps: Traps['ofBoots'];

  constructor(sites: LoadedSites, traps: Traps['ofBoots']) {
    this.#sites = sites;
    this.#traps = traps;
  }

  get breakpoints(): CallTrace['breakpoints'] {
    return this.#sites.breakpoints;
  }

  get traps(): CallTrace['traps'] {
    return this.#sites.hasSent ? { ofBoots: this.#traps } : undefined;
  }

  add(node: NodeId, timeNs: number, entries: Buffer): void {
    this.count += entries.length / ENTRY_SIZE;
    const end = this.count * ENTRY_SIZE;
    if (end > MAX_SIZE) {
      this.#later.update(entries);
      return;
    }
    if (end > this.#entries.length) this.#entries = Buffer.concat([this.#entries], 2 * this.#entries.length);
    this.#entries.set(entries, this.#size);
    this.#size = end;
    this.#turns.ends.push(end);
    this.#turns.timesNs.push(timeNs);
    this.#turns.nodes.push(node);
  }

  get hash(): string {
    return this.#later.copy().update(this.#entries.subarray(0, this.#size)).digest('hex').slice(0, 16);
  }

  firstDifference(replay: CallTrace): string | undefined {
    if (replay.hash === this.hash) return undefined;
    if (!(replay instanceof RecordedCalls)) return 'the calls have another hash';
    let at = 0;
    while (at < Math.min(this.#size, replay.#size) && this.#entries[at] === replay.#entries[at]) at++;
    const [own, other] = [this.#callAt(at), replay.#callAt(at)];
    if (own === undefined || other === undefined)
      return `the first ${at / ENTRY_SIZE} calls are the same, of ${this.count} in the run and ${replay.count} in the replay`;
    const how = own.what === other.what ? 'had other data, another result or another time' : `became ${other.what}`;
    return `at ${own.seconds.toFixed(3)} s, ${own.what} ${how}`;
  }

  #callAt(position: number): { readonly what: string; readonly seconds: number } | undefined {
    const { ends, timesNs, nodes } = this.#turns;
    const [turn, start] = [ends.findIndex((end) => end > position), position - (position % ENTRY_SIZE)];
    const timeNs = timesNs[turn];
    if (timeNs === undefined) return undefined;
    const [call, thread] = [this.#entries.readUInt16LE(start), this.#entries.readUInt16LE(start + 2)];
    return { what: `${callName(call)} of thread ${thread} on ${nodes[turn]}`, seconds: timeNs / NS_PER_S };
  }
}
