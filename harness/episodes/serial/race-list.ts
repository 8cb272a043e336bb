/** Decides which differences are one race, and keeps each race once, with the entries of `ignore` that allow it. */
import type { OfferedEntry, RaceKind, SerialDifference, SerialRace } from '../../../histories/episodes.ts';
import { entriesFor, isSameEntry } from './ignore.ts';
import { type Difference, KINDS, kindOf, type Nearest } from './model.ts';
import type { Observed } from './player.ts';
import { EXACT } from './values.ts';

interface Identity {
  readonly kind: RaceKind;
  readonly size: number;
  /** The names of its requests, and of those among them that were interrupted. */
  readonly names: readonly string[];
  readonly victims: readonly string[];
  /** Where the differences of its kind are, and its errors. */
  readonly places: readonly string[];
}

const MAX_DIFFERENCES = 20;
const MAX_TEXT = 120;

const distinct = (texts: readonly string[]): readonly string[] => [...new Set(texts)].sort();
const includesAll = (list: readonly string[], some: readonly string[]): boolean =>
  some.every((one) => list.includes(one));
const byKind = (a: { kind: RaceKind }, b: { kind: RaceKind }): number => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind);

export class RaceList {
  #entries: readonly (Identity & { readonly race: SerialRace })[] = [];
  /** Also of the races that another one stands for, because these would show as soon as that one is ignored. */
  readonly #differences: (Difference & { readonly group: string })[] = [];

  get races(): readonly SerialRace[] {
    return this.#entries.map(({ race }) => race);
  }

  get offers(): readonly OfferedEntry[] {
    return entriesFor(this.#differences).map(([entry, one]) => ({
      ...entry,
      group: one.group,
      difference: shown(one),
    }));
  }

  hasOffersFor(differences: readonly Difference[]): boolean {
    const { offers } = this;
    return differences.every(({ allowedBy }) =>
      allowedBy.some((one) => offers.some((offer) => isSameEntry(one, offer))),
    );
  }

  has(observed: Observed, differences: readonly Difference[]): boolean {
    const identity = identityOf(observed, differences);
    const related = this.#entries.filter((known) => isRelated(known, identity));
    return isCovered(identity, related);
  }

  /** It replaces the races that show only a part of it. */
  add(observed: Observed, { order, differences }: Nearest, times: number): void {
    const { group, episode, errors } = observed;
    this.#differences.push(...differences.map((one) => ({ ...one, group: group.name })));
    if (this.has(observed, differences)) return;
    const identity = identityOf(observed, differences);
    const { kind, names, places } = identity;
    const race: SerialRace = {
      group: group.name,
      requests: episode.requests,
      nearest: order,
      differences: telling(differences).slice(0, MAX_DIFFERENCES).map(shown),
      allowedBy: entriesFor(differences).map(([entry]) => entry),
      times,
      kind,
      key: `${kind} of ${names.join(', ')}: ${places.join(', ')}`,
      episode,
      ...(errors.length > 0 && { errors }),
    };
    const isPart = (known: Identity): boolean =>
      known.size >= identity.size && isRelated(identity, known) && isCovered(known, [identity]);
    this.#entries = [...this.#entries.filter((known) => !isPart(known)), { ...identity, race }].sort(byKind);
  }
}

/**
 * Whether the race with the key `now` may contain the one with the key `earlier`. A key changes when a further place differs,
 * and a difference in the data hides those in the answers.
 */
export function mayContain(now: string, earlier: string): boolean {
  const [outer, inner] = [partsOfKey(now), partsOfKey(earlier)];
  const isHidden = (inner.kind === 'answer' || inner.kind === 'intermediate') && byKind(outer, inner) < 0;
  return includesAll(inner.names, outer.names) && (isHidden || inner.places.some((one) => outer.places.includes(one)));
}

/** Reproductions store only the key. */
function partsOfKey(key: string): Pick<Identity, 'kind' | 'names' | 'places'> {
  const [, kind, names = '', places = key] = /^(\w+) of (.*?): (.*)$/s.exec(key) ?? [];
  return { kind: kind as RaceKind, names: names.split(', '), places: places.split(', ') };
}

function shown({ request, place, raced, serial }: Difference): SerialDifference {
  const short = (text: string): string => (text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT)}...` : text);
  return { ...(request !== undefined && { request }), place, raced: short(raced), serial: short(serial) };
}

/**
 * Three requests also show the races of any two of them. A request that loses updates loses those of each rival; its race with
 * itself stands for all of these, so that the key does not depend on which pair came first.
 */
function isRelated(known: Identity, found: Identity): boolean {
  if (`${known.names}` === `${found.names}`) return true;
  const [victim = '', ...others] = known.victims;
  if (known.size < found.size && includesAll(found.names, known.names)) return true;
  return (
    found.names.length > 1 &&
    others.length === 0 &&
    found.victims.includes(victim) &&
    includesAll(known.places, found.places)
  );
}

/** An accepted race must not hide another one, so a violation of two requests is only covered by its own kind and places. */
function isCovered(found: Identity, related: readonly Identity[]): boolean {
  const worse = related.filter((known) => byKind(known, found) <= 0);
  const follows = ({ size, places }: Identity): boolean =>
    size < found.size &&
    (found.kind === 'answer' || found.kind === 'intermediate' || places.some((place) => found.places.includes(place)));
  if (worse.some(follows)) return true;
  return includesAll(
    worse.flatMap(({ places }) => places),
    found.places,
  );
}

/** A count or a change says more than the values of new rows, which often only mirror the answers. */
const isDetail = ({ fact }: Difference): boolean => fact?.about === 'new' || fact?.about === 'duplicate';

const telling = (differences: readonly Difference[]): readonly Difference[] =>
  differences
    .filter(({ fact }) => !differences.some(({ id }) => id !== undefined && id === fact?.followsFrom))
    .sort((a, b) => byKind(a, b) || Number(isDetail(a)) - Number(isDetail(b)));

function identityOf({ outcome: { answers, interleaving } }: Observed, differences: readonly Difference[]): Identity {
  const kind = kindOf(differences);
  if (kind === undefined) throw new RangeError('a race has no difference');
  const nameOf = (request: number): string => answers.get(request)?.name ?? '';
  const placeOf = ({ kind, request, place, raced, fact }: Difference): string => {
    // Which of the requests shows it depends on the order.
    if (kind === 'error') return [raced, interleaving.errorOf(request ?? -1) ?? []].flat().join(' after ');
    if (fact === undefined) return place === 'status' ? 'status' : 'body';
    if (fact.about !== 'changed' && fact.about !== 'delta') return fact.of;
    const [column = ''] = /^\.[^.[]*/.exec(fact.path.replace(EXACT, '').slice(fact.of.length)) ?? [];
    return `${fact.of}${column === '.length' ? '' : column}`;
  };
  const requests = [...answers.keys()];
  return {
    kind,
    size: requests.length,
    names: distinct(requests.map(nameOf)),
    victims: distinct(requests.filter((request) => interleaving.isInterrupted(request)).map(nameOf)),
    places: distinct(differences.filter((one) => one.kind === kind || one.kind === 'error').map(placeOf)),
  };
}
