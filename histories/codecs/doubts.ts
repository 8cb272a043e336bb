/**
 * How a reader reports what it has to guess, and what it does not understand. It never decides such a question alone:
 * it asks `Guesses.choose`, and `harness check` reads the file again with each other answer. A verdict is definite only
 * if all readings agree (harness/actions/check/judge-readings.ts).
 */
import { UserError } from '../../harness/core/errors.ts';

/** A part of a file that has several meanings, or that was not understood. */
export interface Doubt<Meaning extends string = string> {
  /** The name in `--assume NAME=MEANING`. */
  readonly name: string;
  /** Completes "The verdict depends on": `the failed cas on line 4`. */
  readonly subject: string;
  /** Each meaning with a clause that follows "if". The first one is the default. */
  readonly meanings: { readonly [Name in Meaning]: string };
  /** Each meaning allows all that those before it allow, so a history that is valid with the first needs no other. */
  readonly isStrictestFirst?: boolean;
  /** The part may also mean something that is not listed, so no verdict is definite until the user chooses. */
  readonly isUnread?: boolean;
  /** The other meanings can only explain a violation away. A valid history needs none, and a violation is shown as it is. */
  readonly isExcuse?: boolean;
  /** Like `isUnread`, but only for a valid history: another meaning may show a violation. */
  readonly mayHideViolations?: boolean;
  /** It is about what answers mean, so a message names all its meanings, also in place of another start state. */
  readonly isAboutAnswers?: boolean;
  /** A model with an initial state settles it. */
  readonly isAboutStart?: boolean;
  /** The field that Jepsen would ignore. The other meanings apply only on request. */
  readonly ignoredField?: string;
  /** For a part that is unread: a sentence about a meaning that another flag gives to it. */
  readonly advice?: string;
  /** The part is a value or a result. Ignoring it can hide a violation, so no message offers that. */
  readonly isNeeded?: boolean;
  /** How the file shows that the first meaning is right, as a sentence. The others then change no verdict. */
  readonly evidence?: string | undefined;
}

export const MAPPING_ADVICE =
  'say what the file means with --mapping (harness check FILE --skeleton prints one to fill in)';

/** The chosen meanings, by the names of their doubts. */
export type Assumptions = { readonly [name: string]: string | undefined };

/** Answers the questions of one reading of a file, and records them. */
export class Guesses {
  takesRequests = false;
  /** The names that `peek` was called with. */
  readonly peeked = new Set<string>();
  readonly #assumed: Assumptions;
  readonly #asked = new Map<string, { readonly doubt: Doubt; readonly meaning: string }>();

  constructor(assumed: Assumptions = {}) {
    this.#assumed = assumed;
  }

  get doubts(): readonly Doubt[] {
    return [...this.#asked.values()].map(({ doubt }) => doubt);
  }

  /** For a reading on trial: it gives the same answers, and its questions are not reported. */
  copy(): Guesses {
    return new Guesses(this.#assumed);
  }

  /** Whether the user chose a meaning that the file does not suggest. */
  requested(doubt: Doubt): boolean {
    this.takesRequests = true;
    return Object.hasOwn(doubt.meanings, this.given(doubt.name) ?? '') && this.choose(doubt) !== undefined;
  }

  /** What the user chose. */
  given(name: string): string | undefined {
    return Object.hasOwn(this.#assumed, name) ? this.#assumed[name] : undefined;
  }

  /** Whether the user chose a meaning that changes the reading even if it is the default, or if nobody asks for it. */
  peek(name: string, meaning: string): boolean {
    const given = this.given(name);
    this.takesRequests = true;
    if (given === undefined || given === meaning) this.peeked.add(name);
    return given === meaning;
  }

  /** The meaning with which to read on. Of several doubts with one name, the first that matters is reported. */
  choose<Meaning extends string>(doubt: Doubt<Meaning>): Meaning {
    const { name, meanings } = doubt;
    const known = this.#asked.get(name);
    if (known !== undefined) {
      if (known.doubt.ignoredField !== undefined) this.#asked.set(name, { ...known, doubt });
      else if (doubt.isUnread && !known.doubt.isUnread)
        this.#asked.set(name, { ...known, doubt: { ...known.doubt, isUnread: true } });
      return known.meaning as Meaning;
    }
    const names = Object.keys(meanings);
    const meaning = this.given(name) ?? names[0] ?? '';
    if (!names.includes(meaning))
      throw new UserError(`--assume ${name}: expected ${names.join(' or ')}, got ${JSON.stringify(meaning)}`);
    this.#asked.set(name, { doubt, meaning });
    return meaning as Meaning;
  }
}

/**
 * Reads with the default meanings. `read` is called again for other meanings, so it must not use up its input. That
 * input stays in memory only if there is a doubt, or a meaning on request.
 */
export function readWithGuesses<Read extends object>(
  read: (guesses: Guesses) => Read,
  assumed: Assumptions = {},
): Read {
  const guesses = new Guesses(assumed);
  const decoded = read(guesses);
  const { doubts } = guesses;
  return doubts.length === 0 && !guesses.takesRequests
    ? decoded
    : { ...decoded, doubts, peeked: guesses.peeked, reread: (others: Assumptions) => readWithGuesses(read, others) };
}

/** A field or column that the reader does not know. `others` are the meanings that it can give to it on request. */
export function unreadField<Meaning extends string = never>(
  field: string,
  line: number,
  others?: Partial<Doubt<Meaning>['meanings']>,
): Doubt<'ignored' | Meaning> {
  return {
    // The flag separates its parts with commas and equals signs.
    name: `field.${field.replace(/[\s,=]+/g, '_')}`,
    subject: `the field ${JSON.stringify(field)} on line ${line}, which is not understood`,
    meanings: { ignored: 'that field means nothing', ...others } as Doubt<'ignored' | Meaning>['meanings'],
    isUnread: true,
  };
}

/** The words of a name in lower case: `requestID`, `request_id` and `Request-Id` have the same. */
export const wordsOf = (name: string): readonly string[] =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .match(/[\p{L}\d]+/gu) ?? [];

/** Who sent an operation, and where to. */
const PLACE =
  'node|host|hostname|server|replica|peer|leader|coordinator|endpoint|addr|address|ip|port|dc|datacenter|region|zone|rack|site|machine|pod|client|thread|goroutine|worker|process|proc|pid|tid|session|conn|connection|via';
/** What has an identifier that is no key. */
const NUMBERED =
  'op|operation|request|req|rpc|call|event|msg|message|trace|span|correlation|txn|tx|transaction|run|test';
const MEASURE = 'latency|duration|elapsed|took|rtt|retries|retry|attempts?|tries';
const REMARK =
  'index|idx|line|lineno|seq|seqno|sequence|uuid|debug|trace|stack|stacktrace|comments?|notes?|remarks?|description|log|logger|phase|test|run|seed|workload|sql|query';
const HARMLESS = new RegExp(
  `^(?:(?:(?:target|source|src|dest|dst|remote|local|to|from|at) )?(?:${PLACE})s?(?: (?:${PLACE}|id|name|no|num|number|index|idx|seq))?` +
    `|(?:${NUMBERED}) ?(?:id|uuid|no|num|number|index|idx|seq)|(?:${PLACE})id` +
    `|(?:${MEASURE})(?: \\p{L}+)?|(?:${REMARK})(?: (?:info|no|num|number|name|level))?)$`,
  'u',
);

/** Some of those may also tell objects apart, such as `region`, or the runs of several tests. */
const POSSIBLE_KEY =
  /^(?:target )?(?:endpoint|addr|address|port|dc|datacenter|region|zone|rack|site|session|index|idx|uuid|log)s? ?(?:id|name|no|num|number)?$/;
const RUN = /^(?:test|run|seed|workload) ?(?:id|uuid|name|no|num|number|index|idx)?$/;

export type SharedKind = 'transaction' | 'request';

/**
 * What the name of a field shows. `harmless`: it only says where, how fast or under which number an operation ran, like
 * `node` or `latency_ms`. `possible-key`: see possible-keys.ts. `run`: harmless if it has only one value. For
 * the others, see shared-ids.ts.
 */
export function kindOfField(name: string): 'harmless' | 'possible-key' | 'run' | SharedKind | undefined {
  const words = wordsOf(name).join(' ');
  if (!HARMLESS.test(words)) return undefined;
  if (/^(?:txn?|transaction) ?[a-z]+$/.test(words)) return 'transaction';
  if (/^(?:op|operation|request|req|rpc|call) ?(?:id|uuid)$/.test(words)) return 'request';
  return POSSIBLE_KEY.test(words) ? 'possible-key' : RUN.test(words) ? 'run' : 'harmless';
}
