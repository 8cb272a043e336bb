/**
 * Converts the failures of earlier releases, where a file is read. No other code reads the sentence of a failure.
 *
 * - Up to 0.2, `shape` had the name of an invariant, or the beginning of the sentence without its numbers.
 * - Up to 0.4, only the sentence had the error of a node.
 * - Up to 0.5, only the sentence had the names of its functions.
 * - Up to 0.6, only the sentence had the symbols in the name of an invariant or an assertion.
 */
import type { Kind } from '../../checkers/kinds.ts';
import { kindNamed, kindStated, UNNAMED_KIND } from '../../histories/finding.ts';
import { harnessVersions, isMadeWith } from '../core/versions.ts';
import { siteIn } from '../plan/reproduction/printed-error.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';

/** `madeWith` is that of its file. The result stays the same if it is stored and read again. */
export function presentFailure(stored: Failure, madeWith: unknown): Failure {
  const { checker, shape, because, site } = stored;
  const hasKinds = isMadeWith(madeWith) && !/^0\.[12]\./.test(madeWith.package);
  // An old shape can be one word, which looks like a kind.
  const isKind = shape === kindStated(shape) && (hasKinds || !beginsWithShape(stored));
  const output = because.replaceAll(AROUND_OUTPUT, '');
  // A sentence that was edited by hand has no output. Without a site, its replay matches any crash.
  const hasOutput = checker === 'logs' || (checker === 'nodes' && (isKind || output !== because));
  const printed = hasOutput ? siteIn(output) : undefined;
  const fits = site === undefined || site.frames.join() === printed?.frames.join();
  return {
    ...stored,
    shape: withSymbols({ checker, because, shape: isKind ? shape : kindOfOldShape(stored) }),
    ...(printed && fits && { site: { ...printed, ...site } }),
  };
}

/** Each release with a file of failed replays had kinds. Up to 0.5.0, only the sentence and the race told two runs apart. */
export function presentReplay<T extends Failure & { readonly earlier: { readonly name?: string } }>(stored: T): T {
  const { race = '', because, earlier } = stored;
  // Such a run says nothing about the file of that bug.
  const ofMissedRun = 'isOfMissedRun' in stored && { earlier: { ...earlier, name: `${earlier.name}-again` } };
  return { key: `${race} ${because}`, ...stored, ...presentFailure(stored, harnessVersions()), ...ofMissedRun };
}

/** Where the sentence has the name. The values of an assertion follow its name as JSON. */
const BEFORE_NAME = new Map([
  ['invariants', /invariant "/],
  ['assertions', /reported a false assertion: /],
]);
const AFTER_NAME = /"(?: at |, at |: )| (?=[({["\d])|$/g;

function withSymbols({ checker, shape, because }: Failure): string {
  const start = BEFORE_NAME.get(checker)?.exec(because);
  if (!start) return shape;
  const [rest = ''] = because.slice(start.index + start[0].length).split('\n', 1);
  const names = Array.from(rest.matchAll(AFTER_NAME), ({ index }) => rest.slice(0, index));
  const name = names.find((one) => kindNamed(one) === shape);
  return name === undefined ? shape : kindStated(name);
}

/** Words that tell no kind stay, such as "read fits nowhere". */
function kindOfOldShape({ checker, shape }: Failure): string {
  if (NAMED_BY_SHAPE.has(checker)) return kindNamed(shape);
  if (checker === 'limits') return kindNamed(shape.replace(/ is$/, ' too high'));
  const known = SENTENCES.find(([of, pattern]) => of === checker && pattern.test(shape))?.[2];
  return known ?? (shape === kindNamed(shape) ? UNNAMED_KIND : shape);
}

/** What the verdicts `nodes` and `logs` added to the output of a node, up to 0.4.0. */
const AROUND_OUTPUT =
  /^(?:Node \S+ failed|the code of \S+ threw) at [^:]*: |^Also, | \(the first of \d+ such lines\)$/g;

export function beginsWithShape({ shape, because }: Failure): boolean {
  const [clause = ''] = because.replaceAll(/\([^)]*\)/g, '').split(/[,:;]|\.(?!\d)/);
  const words = clause.split(/\s+/).filter((word) => word !== '' && !/\d/.test(word));
  return words.join(' ') === shape;
}

const NAMED_BY_SHAPE: ReadonlySet<string> = new Set(['invariants', 'logs', 'assertions', 'isolation']);

/** Only for checkers with several kinds. The first match counts. */
const SENTENCES: readonly (readonly [checker: string, shape: RegExp, kind: Kind])[] = [
  ['acknowledged-writes', /removed key came back/i, 'deleted-key-came-back'],
  ['acknowledged-writes', /write is lost/i, 'lost-write'],
  ['agreed-leader', /lower node leads/i, 'wrong-leader'],
  ['agreed-leader', /knows no leader|nobody leads/i, 'no-leader'],
  ['agreed-leader', /disagree/i, 'leader-disputed'],
  ['bank', /total changed/i, 'total-changed'],
  ['bank', /overdrawn/i, 'overdrawn'],
  ['exactly-once', /had occurred|\bran\b/i, 'job-repeated'],
  ['exactly-once', /is lost|was told/i, 'job-lost'],
  ['expiry', /did not become free/i, 'lock-not-freed'],
  ['expiry', /ended too early/i, 'lease-ended-early'],
  ['liveness', /did not recover for/i, 'clients-not-served'],
  ['liveness', /did not recover/i, 'no-recovery'],
  ['lost-updates', /counted/i, 'lost-update'],
  ['revisions', /wrong branch/i, 'wrong-branch'],
  ['revisions', /stale read/i, 'stale-read'],
  ['siblings', /write is lost/i, 'lost-write'],
  ['tokens', /same token/i, 'token-repeated'],
  ['tokens', /with token/i, 'token-went-back'],
  ['total-queue', /delivered twice/i, 'duplicate-element'],
  ['total-queue', /(?:is|are) lost/i, 'lost-element'],
  ['watch', /lost change/i, 'lost-change'],
  ['watch', /part of a transaction/i, 'partial-transaction'],
];
