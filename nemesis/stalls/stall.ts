/**
 * Stalls one thread of an unchanged program at a place of its code, while the others keep running. Linux may do that to any thread
 * at any time. Example: a leader has checked its role and stalls, and another thread learns of a new term meanwhile.
 * stall-rounds.ts chooses and times the stalls. The kill or pause that comes with one is recorded as a fault of its own.
 */
import { type FaultEvent, fieldsIn } from '../../histories/faults.ts';
import { familyOf, isStop, nodesOf, textOf } from '../decisions/decision.ts';
import { namedOrAll, parseShape } from '../decisions/parameters.ts';
import { offered } from '../faults.ts';
import type { FaultOutcome, Nemesis } from '../nemesis.ts';
import { KILL, killNemesis } from '../processes/kill.ts';
import { pauseNemesis } from '../processes/pause.ts';
import type { BuiltInFamily } from '../traits.ts';
import { FORMS, type RoundOptions, type StallForm, StallRounds } from './stall-rounds.ts';
import { LOCK_PLACES } from './threads.ts';

export const STALL = 'stall';

const NEEDS = ['event', 'process', 'pause'] as const;
type Needs = (typeof NEEDS)[number];
const NUMBERS = {
  ms: [0, 600_000, 'milliseconds'],
  place: [1, LOCK_PLACES.last, 'the number of a place'],
  turn: [0, 1_000_000_000, 'the number of a run'],
} as const;
/** As in `place=12/345`. */
const FURTHER_PLACES = /(?<=place=\d+)(?:\/[1-9]\d*)+/;
/** The thread resumes at once, so only the kills and pauses remain. */
const NO_TIME = 'ms=0';
const ORDINARY = { late: ['pause'], kill: ['pause', KILL], freeze: ['pause'], brief: ['pause'] };

export const stall: BuiltInFamily<Needs> = {
  summary: 'stalls one thread at a lock, a call or a look at the clock (unchanged programs in the simulation)',
  needs: NEEDS,
  mustBeNamed: true,
  shapes: {
    late: 'the thread resumes after 0.1 to 3 s',
    kill: 'the node is killed just before the thread would resume, and restarted',
    freeze: 'the whole leader is paused until another one is elected, and the thread resumes last',
    brief: 'the thread resumes after a few operations, and the next stall follows at once',
    'late+kill+ms=500': 'several of these, and the thread is 500 ms late',
  },
  describe(op) {
    const thread = `thread of ${nodesOf(op).join()}`;
    return {
      text: `a ${thread} stalls ${textOf(op, 'where')}`,
      short: `a ${thread} stalls`,
      over: `the stall of the ${thread} ends`,
    };
  },
  takesService: true,
  ordinaryFaults(words) {
    // Without a form, it may be a nemesis of the target.
    const named = FORMS.filter((form) => words.includes(form));
    return named.length === 0 ? undefined : named.flatMap((form) => ORDINARY[form]);
  },
  of(text) {
    const shape = parseShape(text?.replace(FURTHER_PLACES, ''), { family: STALL, words: FORMS, numbers: NUMBERS });
    const name = text === undefined ? STALL : `${STALL}:${text}`;
    const { ms, turn } = shape?.numbers ?? {};
    return shape && stallNemesis(name, { forms: shape.words, places: placesIn(name), ms, turn });
  },
};

function stallNemesis(name: string, options: RoundOptions): Nemesis<Needs> {
  const has = (form: StallForm): boolean => namedOrAll(options.forms, FORMS).includes(form);
  return {
    name,
    summary: stall.summary,
    needs: NEEDS,
    needsThreads: true,
    ...(options.forms.join() === 'freeze' && { fewestNodes: 2 }),
    bites: 'threads stalled',
    noEffectAdvice:
      options.places.length === 0
        ? 'Stalls begin after a second of load: raise --time-limit.'
        : 'The number of a place holds only for one build: leave out place.',
    points: {
      nemeses: [
        ...(has('kill') ? [killNemesis(KILL, undefined)] : []),
        ...(has('freeze') ? [pauseNemesis('pause', undefined)] : []),
      ],
      isOptional: false,
      begin: (context) => void new StallRounds(options, context, offered(context.threads)).run(),
    },
    next: () => undefined,
    async invoke({ process }, op): Promise<FaultOutcome> {
      if (isStop(op)) offered(process.threads).release();
      return { bites: isStop(op) ? 0 : 1 };
    },
    async heal({ process }) {
      process.threads?.watch(undefined);
      process.threads?.release();
      return { bites: 0, ...(process.threads && { detail: { places: process.threads.places } }) };
    },
  };
}

export interface RecordedStall {
  readonly number: number;
  readonly node: string;
  readonly where: string;
  readonly place: number;
  readonly form: StallForm;
  /** The nemesis that makes only such stalls. */
  readonly alone: string;
  /** The one with the same kills or pauses but no stall, if the form has any. */
  readonly control: readonly string[];
}

/**
 * Names the forms of a built-in stall that names none. Variants and campaigns know a nemesis only by its name, and a stall
 * without a form may be the target's own.
 */
export function withForms({ name, needsThreads }: Nemesis, { mayKill }: { readonly mayKill: boolean }): string {
  if (!needsThreads || formsIn(name).length > 0) return name;
  return nameWith(...FORMS.filter((form) => mayKill || form !== 'kill'), ...wordsOf(name));
}

/** Whether `name` makes only stalls that `listed` makes, too, or their control. Shrinking leaves such names. */
export function includesStalls(listed: string, name: string): boolean {
  const forms = formsIn(name);
  const isControl = wordsOf(name).includes(NO_TIME);
  const rest = (one: string): string => otherWords(one, isControl).join();
  return forms.length > 0 && forms.every((form) => formsIn(listed).includes(form)) && rest(name) === rest(listed);
}

/** Undefined for any other fault. */
export function stallIn({ family, nemesis, decision }: FaultEvent): RecordedStall | undefined {
  const { stall: number, nodes, where, place, form: word } = fieldsIn(decision) ?? {};
  const form = FORMS.find((one) => one === word);
  if (family !== STALL || form === undefined || typeof number !== 'number' || typeof place !== 'number')
    return undefined;
  const alone = nameWith(form, ...otherWords(nemesis, false), `place=${place}`);
  const hasOtherFaults = form === 'kill' || form === 'freeze';
  const control = hasOtherFaults ? [nameWith(form, ...otherWords(nemesis, true), NO_TIME, `place=${place}`)] : [];
  return { number, node: String(nodes), where: String(where), place, form, alone, control };
}

/** For its start and its end. */
export const isBriefStall = ({ family, decision }: FaultEvent): boolean =>
  family === STALL && fieldsIn(decision)?.form === 'brief';

/** Leaves out the stalls of a control, which can be no cause. */
export const lastingStallIn = (event: FaultEvent): RecordedStall | undefined =>
  wordsOf(event.nemesis).includes(NO_TIME) ? undefined : stallIn(event);

const wordsOf = (name: string): readonly string[] => name.split(/[:+]/).slice(1);
const nameWith = (...words: readonly string[]): string => `${STALL}:${words.join('+')}`;
const formsIn = (name: string): readonly string[] =>
  FORMS.filter((form) => isStall(name) && wordsOf(name).includes(form));

/** Without forms, place and turn. */
const otherWords = (name: string, dropsTime: boolean): readonly string[] =>
  wordsOf(withAnyPlace(name)).filter(
    (word) => !formsIn(name).includes(word) && !word.startsWith('turn=') && !(dropsTime && word.startsWith('ms=')),
  );

/** Takes an entry of `--nemesis`. */
export const isStall = (entry: string): boolean => familyOf(entry.replace(/@.*/, '')) === STALL;

/** The same, but false for a control. */
export const isLastingStall = (entry: string): boolean =>
  isStall(entry) && !wordsOf(entry.replace(/@.*/, '')).includes(NO_TIME);

/** These functions take the value of `--nemesis`. */
export const placesIn = (nemeses: string): readonly number[] =>
  nemeses
    .split(',')
    .filter(isStall)
    .flatMap((entry) => /[:+]place=([^+@]+)/.exec(entry)?.[1]?.split('/').map(Number) ?? []);

/** The result also tests another build, whose places have other numbers. */
export const withAnyPlace = (nemeses: string): string =>
  changed(nemeses, (entry) => entry.replace(/place=[\d/]+\+|[:+]place=[\d/]+(?=@|$)/, ''));

export const withPlaces = (nemeses: string, places: readonly number[]): string =>
  changed(withAnyPlace(nemeses), (entry) =>
    entry.replace(/^[^@]+/, (name) => nameWith(...wordsOf(name), `place=${places.join('/')}`)),
  );

/** Only brief stalls watch all places all the time. */
export const surveyOf = (nemeses: string): string =>
  changed(nemeses, (entry) => nameWith('brief', ...otherWords(entry.replace(/@.*/, ''), true)));

const changed = (nemeses: string, change: (stall: string) => string): string =>
  nemeses
    .split(',')
    .map((entry) => (isStall(entry) ? change(entry) : entry))
    .join(',');
