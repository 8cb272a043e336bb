/**
 * Tells which rows of PostgreSQL and which keys of Redis have changed since it last looked. It keeps a copy of both, and
 * fetches only what is new. It only reads, and decides nothing.
 */
import type { Inspector } from '../../../targets/api-definition.ts';
import type { SerialCheck } from '../../workloads/workload.ts';
import type { Change, Copy } from './copy.ts';
import { type Names, PostgresCopy } from './postgres-copy.ts';
import { RedisCopy } from './redis-copy.ts';

export class Changes implements Names {
  readonly tooLarge = new Set<string>();
  readonly tables = new Set<string>();
  readonly sequenced = new Set<string>();
  readonly databases = new Map<string | undefined, Set<string>>();
  readonly isIgnored: Names['isIgnored'];
  readonly #emptyCopies: () => readonly Copy[];
  #copies: readonly Copy[];
  /** The tables of the first look. */
  #firstTables: ReadonlySet<string> | undefined;

  constructor(inspector: Inspector, databases: SerialCheck['databases'], isIgnored: Names['isIgnored'] = () => false) {
    this.isIgnored = isIgnored;
    this.#emptyCopies = () =>
      databases.map(({ name, kind, service }) =>
        kind === 'sql' ? new PostgresCopy(inspector, { name, service }, this) : new RedisCopy(inspector, name),
      );
    this.#copies = this.#emptyCopies();
  }

  /** For new servers, whose transactions have the old numbers again. The next look finds all that they have. */
  forget(): void {
    this.#copies = this.#emptyCopies();
  }

  get cost(): number {
    return this.#copies.reduce((sum, { cost }) => sum + cost, 0);
  }

  /** Throws `Unreadable`. */
  async look(): Promise<readonly Change[]> {
    const all: (readonly Change[])[] = [];
    for (const copy of this.#copies) all.push(await copy.changes());
    this.#firstTables ??= new Set(this.tables);
    const isCreated = ({ kind, name }: Change): boolean => kind === 'table' && !this.#firstTables?.has(name);
    return all.flat().map((change) => (isCreated(change) ? { ...change, isCreated: true } : change));
  }

  /** Those of `tooLarge` that have changed since a look has found them. It scans each of them, and throws `Unreadable`. */
  async changedLargeTables(): Promise<readonly Change[]> {
    const all: Change[] = [];
    for (const copy of this.#copies) all.push(...((await copy.changedLargeTables?.()) ?? []));
    return all;
  }
}
