/** Names the violations of objects that hold one value: registers, counters, decisions, and generators of ids. */

import type { Json } from '../../../harness/core/json.ts';
import type { Operation } from '../../../histories/op.ts';
import { precedes } from '../../../histories/operations.ts';
import { type RegisterOps, tellsPrevious } from '../../../histories/vocabularies.ts';
import { GENERAL_KIND } from '../../kinds.ts';
import { exactSum } from '../../models/counter.ts';
import { valueSeenBy } from '../../models/registers.ts';
import { valueText } from '../../models/texts.ts';
import {
  type Classified,
  type Classifier,
  earlierThan,
  gapText,
  inputOf,
  isSame,
  lastOf,
  onKey,
  onlyLate,
  outputOf,
  type Suspect,
  withoutSource,
} from './suspect.ts';

const hasApplied = (one: Operation): boolean => one.f === 'cas' && outputOf(one).applied === true;
const wasRefused = (one: Operation): boolean => one.f === 'cas' && one.outcome === 'ok' && !hasApplied(one);

/** The value that the register held according to this operation. */
function seenBy(one: Operation): Json | undefined {
  if (tellsPrevious({ f: one.f, value: outputOf(one) })) return valueSeenBy(one as Operation<RegisterOps>);
  if (hasApplied(one)) return inputOf(one).from;
  return one.f === 'read' || one.f === 'get' ? outputOf(one).value : undefined;
}

function writtenBy(one: Operation): Json | undefined {
  if (one.f === 'cas') return wasRefused(one) ? undefined : inputOf(one).to;
  return one.f === 'delete' ? '' : one.f === 'write' || one.f === 'put' ? inputOf(one).value : undefined;
}

/** A value that the culprit saw, and the writes from which it can come. */
interface Sighting extends Suspect {
  readonly value: Json;
  /** `read 220 from key 1` */
  readonly saw: string;
  readonly sources: readonly Operation[];
  /** Whether the register began with this value. */
  readonly isInitial: boolean;
}

export const register =
  (initial: Json): Classifier =>
  (suspect) => {
    const { culprit, all } = suspect;
    // After an append, no single write is the source of a value.
    if (all.some(({ f }) => f === 'append')) return undefined;
    const value = seenBy(culprit);
    if (value === undefined) return wasRefused(culprit) ? wrongRefusal(suspect, initial) : undefined;
    const saw = sawText(culprit, value);
    const sources = earlierThan(suspect).filter((one) => isSame(writtenBy(one), value));
    const sighting = { ...suspect, value, saw, sources, isInitial: value === initial };
    if (sources.length === 0 && !sighting.isInitial)
      return withoutSource(suspect, value, {
        saw: `Client ${culprit.process} ${saw}`,
        verb: 'written',
        sent: writtenBy,
      });
    return replacedTwice(sighting) ?? overwritten(sighting) ?? seenReplaced(sighting) ?? setTooLate(sighting);
  };

function sawText(culprit: Operation, value: Json): string {
  if (culprit.f === 'cas' || culprit.f === 'write')
    return `${hasApplied(culprit) ? 'replaced' : 'found'} ${valueText(value)}${onKey(culprit, 'in key')}`;
  // A node of Maelstrom says with an error that a key does not exist.
  const { error } = outputOf(culprit);
  if (value === null && typeof error === 'number')
    return `got error ${error} (no such key)${onKey(culprit, 'for key')}`;
  return `read ${valueText(value)}${onKey(culprit)}`;
}

/**
 * The newest value that a client wrote or saw before the culprit began, if that was after `known`. The smallest witness may
 * have a write that was replaced long ago, while the newest value is the clue: a node may take 0 for a missing key.
 */
function newestAfter(known: Operation, { culprit, all, value }: Sighting): Operation | undefined {
  const heldBy = (one: Operation): Json | undefined =>
    one.outcome === 'ok' ? (writtenBy(one) ?? seenBy(one)) : undefined;
  const newer = all.filter(
    (one) => precedes(known, one) && precedes(one, culprit) && heldBy(one) !== undefined && !isSame(heldBy(one), value),
  );
  const write = newer.findLast((one) => writtenBy(one) !== undefined);
  // A read shows a write of unknown outcome. Other reads may be stale themselves.
  const isOpen = (seen: Json | undefined): boolean =>
    all.some((one) => one.outcome === 'info' && isSame(writtenBy(one), seen));
  const last = newer.at(-1);
  const isNews = last !== undefined && !isSame(heldBy(last), heldBy(write ?? known)) && precedes(write ?? known, last);
  return isNews && isOpen(heldBy(last)) ? last : write;
}

function newestText(newest: Operation, culprit: Operation): string {
  const written = writtenBy(newest);
  const what =
    written === undefined ? `${valueText(seenBy(newest))} had been read` : `${valueText(written)} had been written`;
  return `${what} ${gapText(newest, culprit)}`;
}

/** Returns a test of whether an operation began after all of these had returned. */
function afterAll(operations: readonly Operation[]): (one: Operation) => boolean {
  // Most operations fail at the one that returned last, so a long list is rarely read.
  const latestFirst = operations.toSorted((a, b) => (a.return < b.return ? 1 : a.return > b.return ? -1 : 0));
  return (one) => latestFirst.every((other) => precedes(other, one));
}

/** The answer that saw the value first. A value that was written once is there from then on, even if its write is open. */
function firstSight({ all, value, sources, isInitial }: Sighting): Operation | undefined {
  if (isInitial || sources.length !== 1) return undefined;
  return all.filter((one) => isSame(seenBy(one), value)).toSorted((a, b) => a.return - b.return)[0];
}

/** Another write had replaced the value, and had returned before the culprit began. */
function overwritten(sighting: Sighting): Classified | undefined {
  const { culprit, value, saw, sources } = sighting;
  const isAfterSources = afterAll(sources);
  const isWrite = (one: Operation): boolean =>
    one.outcome === 'ok' && writtenBy(one) !== undefined && !isSame(writtenBy(one), value);
  const first = firstSight(sighting);
  const isLater = (one: Operation): boolean => isAfterSources(one) || (first !== undefined && precedes(first, one));
  const newer = lastOf(sighting, (one) => isWrite(one) && precedes(one, culprit) && isLater(one));
  if (newer === undefined) return undefined;
  const [kind, title] = hasApplied(culprit)
    ? (['lost-update', 'Lost update'] as const)
    : (['stale-read', 'Stale read'] as const);
  const newest = newestAfter(newer, sighting);
  const headline = `${title}: client ${culprit.process} ${saw}, but ${newestText(newest ?? newer, culprit)}.`;
  const roles = {
    source: sources.at(-1),
    'first-read': isAfterSources(newer) ? undefined : first,
    'newer-write': newer,
    newest,
  };
  return { kind, headline, roles, value };
}

/** Another client had seen the value replaced, by a write that need not have returned. */
function seenReplaced(sighting: Sighting): Classified | undefined {
  const { culprit, all, value, saw, sources } = sighting;
  const isAfterSources = afterAll(sources);
  const first = firstSight(sighting);
  const isNewer = (one: Operation): boolean =>
    seenBy(one) !== undefined &&
    !isSame(seenBy(one), value) &&
    precedes(one, culprit) &&
    (isAfterSources(one) || (first !== undefined && precedes(first, one)));
  const reader = lastOf(sighting, isNewer);
  if (reader === undefined) return undefined;
  const writes = all.filter((one) => isSame(writtenBy(one), seenBy(reader)) && !precedes(reader, one));
  // Otherwise the other client saw an older value, and its answer is the wrong one.
  const write = writes.findLast((one) => !sources.some((source) => precedes(one, source)));
  if (write === undefined) return undefined;
  const isCas = hasApplied(culprit);
  const newest = newestAfter(reader, sighting);
  return {
    kind: isCas ? 'lost-update' : 'non-monotonic-read',
    headline: `${isCas ? 'Lost update' : 'Stale read'}: client ${culprit.process} ${saw}, but client ${reader.process} had already seen the newer ${valueText(seenBy(reader))}.`,
    details: newest === undefined ? [] : [`The newest value before it: ${newestText(newest, culprit)}.`],
    roles: {
      source: sources.at(-1),
      'first-read': isAfterSources(reader) ? undefined : first,
      'newer-write': write,
      'newer-read': reader,
      newest,
    },
    value,
  };
}

/** Two clients have replaced a value that was there only once, as if the system reads, compares and then writes. */
function replacedTwice({ culprit, all, shown, value, isInitial }: Sighting): Classified | undefined {
  const hasReplaced = (one: Operation): boolean =>
    hasApplied(one) && isSame(seenBy(one), value) && !isSame(writtenBy(one), value);
  const other = shown.find((one) => one !== culprit && hasReplaced(one));
  if (other === undefined || !hasReplaced(culprit)) return undefined;
  const sources = all.filter((one) => isSame(writtenBy(one), value));
  if (sources.length !== (isInitial ? 0 : 1)) return undefined;
  const who =
    culprit.process === other.process
      ? `client ${other.process} twice`
      : `clients ${culprit.process} and ${other.process} both`;
  return {
    kind: 'lost-update',
    headline: `Lost update: ${who} replaced ${valueText(value)}${onKey(culprit, 'in key')}, by ${valueText(writtenBy(culprit))} and by ${valueText(writtenBy(other))}.`,
    details: [`The register held ${valueText(value)} only once, so one of them had to be refused.`],
    roles: { source: sources[0], 'other-update': other },
    value,
  };
}

/**
 * The value comes from a compare-and-set, and a write has replaced the value that it compared. Either the write is lost or the
 * read is stale, so the kind stays the general one.
 */
function setTooLate(sighting: Sighting): Classified | undefined {
  const { culprit, all, value, saw, sources, isInitial } = sighting;
  const [cas, ...others] = sources;
  if (cas?.f !== 'cas' || others.length > 0 || isInitial) return undefined;
  const { from = null } = inputOf(cas);
  const isAfterCompared = afterAll(all.filter((one) => isSame(writtenBy(one), from) && !precedes(cas, one)));
  const isOther = (written: Json | undefined): boolean =>
    written !== undefined && !isSame(written, from) && !isSame(written, value);
  const write = lastOf(
    sighting,
    (one) => one.outcome === 'ok' && isOther(writtenBy(one)) && precedes(one, culprit) && isAfterCompared(one),
  );
  if (write === undefined) return undefined;
  const what = `the compare-and-set from ${valueText(from)} to ${valueText(value)}`;
  return {
    kind: GENERAL_KIND,
    headline: `Client ${culprit.process} ${saw}, but ${newestText(write, culprit)}, and ${what} could only succeed before that write.`,
    roles: { source: cas, 'newer-write': write },
    value,
  };
}

function wrongRefusal(suspect: Suspect, initial: Json): Classified | undefined {
  const { culprit } = suspect;
  const { from = null, to } = inputOf(culprit);
  const others = earlierThan(suspect).filter((one) => writtenBy(one) !== undefined && !isSame(writtenBy(one), from));
  const isAfterOthers = afterAll(others);
  const isSource = (one: Operation): boolean => one.outcome === 'ok' && isSame(writtenBy(one), from);
  const source = lastOf(suspect, (one) => isSource(one) && precedes(one, culprit) && isAfterOthers(one));
  if (source === undefined && (from !== initial || others.length > 0)) return undefined;
  const what = `compare-and-set from ${valueText(from)} to ${valueText(to)}${onKey(culprit, 'in key')}`;
  const headline = `Client ${culprit.process}'s ${what} was refused, but the value was ${valueText(from)} all the time.`;
  return { kind: 'wrong-refusal', headline, roles: { source }, value: from };
}

/** Counters with `add`, and those whose `increment` returns the new value. */
export const counter: Classifier = (suspect) => {
  const { culprit, all } = suspect;
  const { value } = outputOf(culprit);
  const { resource, key } = inputOf(culprit);
  const name =
    typeof resource === 'string' ? resource : key === undefined ? 'the counter' : `counter ${valueText(key)}`;
  if (culprit.f === 'increment') {
    const twin = all.find((one) => one !== culprit && one.f === 'increment' && outputOf(one).value === value);
    const headline = `Lost update: clients ${twin?.process} and ${culprit.process} both incremented ${name} to ${value}.`;
    return twin && { kind: 'lost-update', headline, roles: { 'other-update': twin } };
  }
  const amountOf = (one: Operation): number => (inputOf(one).delta ?? 1) as number;
  const adds = earlierThan(suspect).filter(({ f }) => f !== 'read');
  // With adds in both directions, a lost one looks like another one that counted twice.
  if (culprit.f !== 'read' || typeof value !== 'number' || adds.some((one) => amountOf(one) < 0)) return undefined;
  const sum = (some: readonly Operation[]): number => some.reduce((total, one) => exactSum(total, amountOf(one)), 0);
  const [least, most] = [sum(adds.filter((one) => one.outcome === 'ok' && precedes(one, culprit))), sum(adds)];
  const read = `${culprit.process} read ${value} from ${name}, but it was`;
  if (value < least) {
    const text = `client ${read} at least ${least} by the acknowledged adds.`;
    const last = all.findLast((one) => one.f === 'read' && one.outcome === 'ok' && precedes(culprit, one));
    const begun = last === undefined ? [] : all.filter((one) => one.f !== 'read' && !precedes(last, one));
    const later = last && (outputOf(last).value as number);
    if (later === undefined || later < sum(begun.filter(({ outcome }) => outcome === 'ok')))
      return { kind: 'lost-update', headline: `Lost update: ${text}` };
    // An add of unknown outcome can make up for a lost one, and so can a subtraction that the read missed.
    const isProved = later >= sum(begun.filter((one) => amountOf(one) > 0));
    const end = isProved ? 'had them all' : 'was high enough, but other adds may hide a loss';
    return onlyLate('lost-update', `${text} A later read ${end}.`);
  }
  const headline = `Client ${read} at most ${most} by all adds that had begun.`;
  return value > most ? { kind: 'counted-twice', headline } : undefined;
};

export const decision: Classifier = (suspect) => {
  const { culprit } = suspect;
  const decidedIn = (one: Operation): Json => outputOf(one).decided ?? null;
  const [value, key] = [decidedIn(culprit), onKey(culprit, 'for key')];
  if (value === null) {
    const known = lastOf(suspect, (one) => decidedIn(one) !== null && precedes(one, culprit));
    if (known === undefined) return undefined;
    const headline = `Client ${culprit.process} found no decision${key}, but client ${known.process} had got ${valueText(decidedIn(known))} before.`;
    return { kind: 'lost-decision', headline, roles: { decision: known } };
  }
  const saw = `Client ${culprit.process} got the decision ${valueText(value)}${key}`;
  const unproposed = withoutSource(suspect, value, { saw, verb: 'proposed', sent: (one) => inputOf(one).value });
  const other = lastOf(suspect, (one) => decidedIn(one) !== null && !isSame(decidedIn(one), value));
  if (unproposed !== undefined || other === undefined) return unproposed;
  const headline = `Two decisions${key}: client ${other.process} got ${valueText(decidedIn(other))}, and client ${culprit.process} got ${valueText(value)}.`;
  return { kind: 'two-decisions', headline, roles: { decision: other }, value };
};

export const uniqueIds: Classifier = ({ culprit, all }) => {
  const { id = null } = outputOf(culprit);
  const first = all.find((one) => one !== culprit && isSame(outputOf(one).id, id));
  const headline = `${valueText(id)} was handed out twice: to client ${first?.process} and to client ${culprit.process}.`;
  return first && { kind: 'duplicate-id', headline, roles: { first }, value: id };
};
