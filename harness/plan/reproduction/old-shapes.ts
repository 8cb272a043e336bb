/**
 * Reads the `shape` of a failure in a reproduction or a campaign. Today it is the kind of the finding. Versions up to
 * 0.2 stored the name of an invariant, or the beginning of the checker's sentence without its numbers. Versions up to
 * 0.4 had the error of a node only in that sentence.
 */
import type { Kind } from '../../../checkers/kinds.ts';
import { kindNamed } from '../../../histories/finding.ts';
import type { Failure } from './reproduction.ts';

/** The kind. Undefined if an old shape does not tell it, as for "read fits nowhere" and for the checkers of users. */
export function kindOfStored({ checker, shape, because }: Failure): string | undefined {
  // An old shape can be one word, which looks like a kind.
  if (shape === kindNamed(shape) && shape !== oldShapeOf(because)) return shape;
  if (NAMED_BY_SHAPE.has(checker)) return kindNamed(shape);
  if (checker === 'limits') return kindNamed(shape.replace(/ is$/, ' too high'));
  return SENTENCES.find(([of, pattern]) => of === checker && pattern.test(shape))?.[2];
}

/** What the verdicts `nodes` and `logs` added to the output of a node, up to 0.4.0. */
const AROUND_OUTPUT = /^Node \S+ failed at [^:]*: |^Also, | \(the first of \d+ such lines\)$/g;

/** The output of a node, for a failure that was stored without `site`. Undefined for other checkers. */
export const outputOfStored = ({ checker, because }: Failure): string | undefined =>
  checker === 'nodes' || checker === 'logs' ? because.replaceAll(AROUND_OUTPUT, '') : undefined;

function oldShapeOf(because: string): string {
  const [clause = ''] = because.replaceAll(/\([^)]*\)/g, '').split(/[,:;]|\.(?!\d)/);
  return clause
    .split(/\s+/)
    .filter((word) => word !== '' && !/\d/.test(word))
    .join(' ');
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
