/**
 * The replicated log in memory. Indices start at 1, as in the paper. Entries that a snapshot covers are deleted; only
 * the index and the term of the last one stay known (`base`), for the consistency check of the entry after it. Without
 * a snapshot, `base` is an imaginary entry 0 of term 0. The log also knows the members that its entries define.
 */
import { type Members, membersOf } from './members.ts';
import type { Entry } from './messages.ts';
import type { LogEnd } from './rules.ts';

interface MembersFrom {
  /** The entry that defines these members. */
  readonly index: number;
  readonly members: Members;
}

export interface LogStart {
  readonly base: LogEnd;
  /** The members as of `base`. */
  readonly members: Members;
}

const BEGINNING: LogStart = { base: { index: 0, term: 0 }, members: membersOf([]) };

export class Log<C> {
  readonly #entries: Entry<C>[];
  #base: LogEnd;
  /** Oldest first. The first one is as of `base`, so the list is never empty. */
  readonly #members: MembersFrom[];
  /** The members that were appended last, even if their entry was deleted since. Only a planted bug uses them. */
  latestSeenMembers: Members;
  /**
   * How often entries were deleted from the end. For a leader this must never happen (leader append-only, figure 3).
   */
  truncations = 0;

  constructor(entries: readonly Entry<C>[] = [], { base, members }: LogStart = BEGINNING) {
    this.#entries = [];
    this.#base = base;
    this.#members = [{ index: base.index, members }];
    this.latestSeenMembers = members;
    for (const entry of entries) this.append(entry);
  }

  /** The last entry that is no longer in memory. */
  get base(): LogEnd {
    return this.#base;
  }

  get lastIndex(): number {
    return this.#base.index + this.#entries.length;
  }

  /** The index and the term of the last entry. */
  get end(): LogEnd {
    return { index: this.lastIndex, term: this.termAt(this.lastIndex) ?? 0 };
  }

  /** The members of the latest entry that defines any, committed or not. */
  get members(): Members {
    return this.#latestMembers.members;
  }

  /** The index of the entry that defines `members`. */
  get membersIndex(): number {
    return this.#latestMembers.index;
  }

  /** Returns the members as of this index. */
  membersAt(index: number): Members {
    const found = this.#members.findLast((from) => from.index <= index) ?? this.#members[0];
    return (found as MembersFrom).members;
  }

  /** Returns the term at an index, or undefined if the log has no entry there, or no longer has it. */
  termAt(index: number): number | undefined {
    return index === this.#base.index ? this.#base.term : this.#entries[index - this.#base.index - 1]?.term;
  }

  at(index: number): Entry<C> {
    const entry = this.#entries[index - this.#base.index - 1];
    if (entry !== undefined) return entry;
    throw new RangeError(`no log entry ${index}: the log has ${this.#base.index + 1} to ${this.lastIndex}`);
  }

  append(entry: Entry<C>): void {
    this.#entries.push(entry);
    if (entry.members === undefined) return;
    this.#members.push({ index: this.lastIndex, members: entry.members });
    this.latestSeenMembers = entry.members;
  }

  /** Deletes the entry at this index and all entries after it. */
  truncateFrom(index: number): void {
    if (index > this.lastIndex) return;
    this.#entries.length = index - 1 - this.#base.index;
    while (this.membersIndex >= index && this.#members.length > 1) this.#members.pop();
    this.truncations++;
  }

  /** Deletes the entries up to this index, which a snapshot covers. */
  compactTo(index: number): void {
    const start: LogStart = { base: { index, term: this.termAt(index) ?? 0 }, members: this.membersAt(index) };
    this.#entries.splice(0, index - this.#base.index);
    this.#setStart(start);
  }

  /** Deletes all entries, and starts again after a snapshot. */
  restartAt(start: LogStart): void {
    this.#entries.length = 0;
    this.#members.length = 0;
    this.latestSeenMembers = start.members;
    this.#setStart(start);
    this.truncations++;
  }

  /** Returns up to `count` entries, starting at this index. */
  slice(from: number, count: number): Entry<C>[] {
    const start = from - 1 - this.#base.index;
    return this.#entries.slice(start, start + count);
  }

  /** Returns the first index of the consecutive entries that have the same term as the entry at this index. */
  firstIndexOfTermAt(index: number): number {
    const term = this.termAt(index);
    let first = index;
    while (first > this.#base.index + 1 && this.termAt(first - 1) === term) first--;
    return first;
  }

  /** Returns the last index at or below `from` whose entry has this term, or 0. */
  lastIndexOfTerm(term: number, from: number): number {
    for (let index = Math.min(from, this.lastIndex); index > this.#base.index; index--) {
      const found = this.termAt(index) as number;
      if (found === term) return index;
      if (found < term) return 0;
    }
    return 0;
  }

  #setStart({ base, members }: LogStart): void {
    this.#base = base;
    while ((this.#members[0]?.index ?? Number.POSITIVE_INFINITY) <= base.index) this.#members.shift();
    this.#members.unshift({ index: base.index, members });
  }

  get #latestMembers(): MembersFrom {
    return this.#members[this.#members.length - 1] as MembersFrom;
  }
}
