/**
 * The rule for all files: a verdict is definite only if it depends on no guess of the reader, and on no part of the file
 * that was not understood. Judges each reading that the doubts of the reader allow (histories/codecs/doubts.ts). If
 * they disagree, the verdict is unknown, and names the flag that decides.
 */

import { type Levels, levelNames } from '../../../checkers/isolation/levels.ts';
import { withOutcomes } from '../../../checkers/observed.ts';
import { nothingToJudge } from '../../../checkers/unknown.ts';
import { accountDoubts } from '../../../histories/bank-reads.ts';
import { type Assumptions, type Doubt, MAPPING_ADVICE } from '../../../histories/codecs/doubts.ts';
import { withNilDoubt } from '../../../histories/nil-reads.ts';
import { excerptOf, UserError } from '../../core/errors.ts';
import { printable, shellWord } from '../../core/wording.ts';
import { blockedOf } from './judge-model.ts';
import type { FileToJudge, Judgement } from './judgement.ts';
import { placeText } from './legend.ts';

type Judge = (file: FileToJudge) => Promise<Judgement>;

/** Whether a violation in a reading with these open doubts is shown. If not, it needs no witness, which takes time. */
type IsShown = (open: readonly Doubt[]) => boolean;

/** `agreed` shows the violation of a laxer reading. */
const hasNoLaxerReading: IsShown = (open) => !open.some((one) => one.isStrictestFirst && one.evidence === undefined);

interface Reading {
  readonly assumed: Assumptions;
  /** The doubts that the assumptions leave open. */
  readonly open: readonly Doubt[];
  readonly judged: Judgement;
}

export async function judgeReadings(file: FileToJudge, judge: Judge): Promise<Judgement> {
  const given = { ...file.assumed, ...(file.nil && { nil: file.nil }) };
  const chosen = readingOf(file, given);
  const agreed = unreadByMapping(chosen) ?? (await judgeAll(file, chosen, judge));
  const { rowKinds, files } = chosen.facts ?? {};
  const counted = countedIn(chosen, { ...agreed, ...(rowKinds && { rowKinds }), ...(files && { files }) });
  const judged = counted.valid === agreed.valid ? counted : withoutPasses(counted);
  const ignored = (chosen.doubts ?? []).flatMap(({ name, ignoredField }) =>
    name in given ? [] : (ignoredField ?? []),
  );
  if (ignored.length === 0) return judged;
  const fields = printable(`other fields mean nothing, as in Jepsen: ${excerptOf(ignored.join(', '))}`);
  return { ...judged, assumed: judged.assumed === undefined ? fields : `${judged.assumed}; ${fields}` };
}

/** No search is begun, because neither of its verdicts would hold. */
function unreadByMapping(file: FileToJudge): Judgement | undefined {
  const { unreadFields = [], files } = file.facts ?? {};
  if (unreadFields.length === 0) return undefined;
  const shown = unreadFields.slice(0, MOST_FIELDS).map(({ name, line }) => `${name} (${placeText(files, line)})`);
  const more = unreadFields.length > MOST_FIELDS ? ', ...' : '';
  return {
    source: file.name,
    valid: 'unknown',
    model: null,
    algorithm: 'none',
    operations: 0,
    elapsedMs: 0,
    because: printable(
      `These fields vary where the mapping does not read them: ${shown.join(', ')}${more}. Let read use each key, value, answer and status. List a field in the export ignore only if it is none of these.`,
    ),
    unreadFields: unreadFields.map(({ name }) => name),
    reading: file,
  };
}

const MOST_FIELDS = 10;

/** Nothing was observed, so no level and no checker has passed either. All fields stay. */
function withoutPasses(judged: Judgement): Judgement {
  const { isolation, checkers, because = '' } = judged;
  const levels = levelNames.map((name) => [name, isolation?.levels[name] === false ? false : 'unknown']);
  const verdicts = Object.entries(checkers ?? {}).map(([name, one]) => [name, { ...one, ...nothingToJudge(because) }]);
  return {
    ...judged,
    ...(isolation && { isolation: { ...isolation, levels: Object.fromEntries(levels) as Levels } }),
    ...(checkers && { checkers: Object.fromEntries(verdicts) }),
  };
}

/** The checker has already asked an own model for evidence. */
const countedIn = ({ history, facts, ownModel }: NonNullable<Judgement['reading']>, judged: Judgement) =>
  withOutcomes(judged, history, ownModel !== undefined || Boolean(facts?.foundValues?.size));

async function judgeAll(file: FileToJudge, chosen: FileToJudge, judge: Judge): Promise<Judgement> {
  const read = async (assumed: Assumptions, isShown: IsShown = () => true): Promise<Reading> => {
    const reading = assumed === chosen.assumed ? chosen : readingOf(file, assumed);
    const open = (reading.doubts ?? []).filter(
      ({ name, ignoredField, isAboutStart }) =>
        (assumed[name] ?? ignoredField) === undefined && !(isAboutStart && file.model?.includes(':')),
    );
    const unused = Object.keys(file.assumed ?? {}).filter(
      (name) => !reading.peeked?.has(name) && !reading.doubts?.some((one) => one.name === name),
    );
    const judged = await judge(isShown(open) ? reading : { ...reading, judging: { ...file.judging, explain: false } });
    if (unused.length === 0) return { assumed, open, judged };
    const note = printable(`--assume ${unused.join(', ')} had no effect, because the file raises no such question.`);
    return { assumed, open, judged: { ...judged, notes: [...(judged.notes ?? []), note] } };
  };
  const first = await read(chosen.assumed ?? {}, hasNoLaxerReading);
  const unread = unreadIn(first);
  if (unread.length > 0) return withUnread(first.judged, unread);
  // A meaning with which the file is malformed is not the one of its author.
  const readOther = (assumed: Assumptions, isShown?: IsShown): Promise<Reading | undefined> =>
    read(assumed, isShown).catch((error: unknown) => {
      if (error instanceof UserError) return undefined;
      throw error;
    });
  if (first.judged.valid === 'unknown') return beforeStartState(first, readOther);
  let judged = await agreed(first, readOther);
  if (judged === first.judged && judged.valid === false && !hasNoLaxerReading(first.open))
    ({ judged } = await read(first.assumed));
  if (judged.valid !== false || file.needsNoNotes) return judged;
  const notes = [...(judged.notes ?? [])];
  for (const doubt of first.open.filter(({ evidence }) => evidence !== undefined)) {
    const meaning = Object.keys(doubt.meanings).at(-1) ?? '';
    const other = await readOther({ ...first.assumed, [doubt.name]: meaning }, () => false);
    if (other?.judged.valid === true) notes.push(`${doubt.evidence} ${sentence(other.judged, doubt, meaning)}`);
  }
  return notes.length === 0 ? judged : { ...judged, notes };
}

/** A queue that answers `<empty>` is also legal if it began with that word, but that advice must not come first. */
async function beforeStartState(
  { assumed, open, judged }: Reading,
  read: (assumed: Assumptions) => Promise<Reading | undefined>,
): Promise<Judgement> {
  if (judged.legalAs === undefined) return judged;
  for (const doubt of open.filter(({ evidence }) => evidence === undefined)) {
    for (const meaning of Object.keys(doubt.meanings).slice(1)) {
      const other = await read({ ...assumed, [doubt.name]: meaning });
      if (other === undefined || (other.judged.valid !== true && !doubt.isAboutAnswers)) continue;
      const sentences = [
        `The verdict depends on ${doubt.subject}.`,
        sentence(other.judged, doubt, meaning),
        ...otherFlags(doubt, [meaning]),
        judged.because,
      ];
      return undecided(judged, sentences.join(' '), [doubt]);
    }
  }
  return judged;
}

const otherFlags = (doubt: Doubt, named: readonly string[]): readonly string[] =>
  Object.entries(doubt.meanings).flatMap(([meaning, clause]) =>
    named.includes(meaning) ? [] : `If ${clause}, use ${flagOf(doubt, meaning)}.`,
  );

function readingOf(file: FileToJudge, assumed: Assumptions): FileToJudge {
  const isOther = Object.entries(assumed).some(([name, meaning]) => {
    if (file.peeked?.has(name)) return true;
    const doubt = file.doubts?.find((one) => one.name === name);
    return doubt === undefined ? name.startsWith('field.') : meaning !== defaultOf(doubt);
  });
  const other = isOther ? file.reread?.(assumed) : undefined;
  // The notes of a table are about its reading. Those of other files may come from their folder.
  const notes = other?.facts?.hasRows ? other.facts.notes : (file.facts?.notes ?? other?.facts?.notes);
  const facts = { ...file.facts, ...other?.facts, notes: notes ?? [] };
  const reading = other === undefined ? file : { ...file, doubts: [], ...other, facts, fitting: undefined };
  const { history, doubts = [] } = withNilDoubt(reading, file.isNilSeen || facts.isNilSeen === true, assumed);
  return { ...reading, assumed, history, doubts: [...doubts, ...accountDoubts(history, assumed)] };
}

const unreadIn = ({ open, judged }: Reading): readonly Doubt[] =>
  open.filter((one) => one.isUnread || (one.mayHideViolations && judged.valid === true));

const defaultOf = ({ meanings }: Doubt): string => Object.keys(meanings)[0] ?? '';

/** Tries all combinations of the open doubts, until one has another verdict. */
async function agreed(
  first: Reading,
  read: (assumed: Assumptions) => Promise<Reading | undefined>,
): Promise<Judgement> {
  const { valid } = first.judged;
  // Those with an order come last: they can be skipped only where all others are decided.
  const doubts = first.open
    .filter(({ evidence, isExcuse }) => evidence === undefined && !(isExcuse && valid === true))
    .sort((a, b) => Number(a.isStrictestFirst ?? false) - Number(b.isStrictestFirst ?? false));
  let { assumed, judged: shown } = first;
  // A disagreement that needs two flags is named only if none needs one.
  let nested: Judgement | undefined;
  for (const doubt of doubts) {
    if (valid === true && doubt.isStrictestFirst) break;
    for (const meaning of Object.keys(doubt.meanings).slice(1)) {
      const other = await read({ ...assumed, [doubt.name]: meaning });
      if (other === undefined) continue;
      if (other.judged.valid !== valid) return withDisagreement(first.judged, other.judged, doubt, meaning);
      const unread = unreadIn(other);
      if (unread.length > 0) return withDisagreement(first.judged, withUnread(other.judged, unread), doubt, meaning);
      if (nested !== undefined) continue;
      const judged = await agreed(other, read);
      if (judged.valid !== valid)
        nested = { ...judged, because: printable(`With ${flagOf(doubt, meaning)}: ${judged.because}`) };
      // A violation that needs no strict meaning holds for the strict ones too.
      // A later violation does not blame an answer that the other reading explains.
      const isLater = doubt.isAboutAnswers && blockedOf(judged) > blockedOf(shown);
      if ((doubt.isStrictestFirst && shown === first.judged) || isLater) shown = judged;
      else shown = withCommonLevels(shown, judged);
    }
    assumed = { ...assumed, [doubt.name]: defaultOf(doubt) };
  }
  return nested ?? shown;
}

/** Two readings with the same verdict may differ at other isolation levels. */
function withCommonLevels(one: Judgement, { isolation: other }: Judgement): Judgement {
  if (one.isolation === undefined || other === undefined) return one;
  const { levels } = one.isolation;
  const common = levelNames.map((name) => [name, levels[name] === other.levels[name] ? levels[name] : 'unknown']);
  return { ...one, isolation: { ...one.isolation, levels: Object.fromEntries(common) as Levels } };
}

function withDisagreement(first: Judgement, other: Judgement, doubt: Doubt, meaning: string): Judgement {
  const sentences = [
    `The verdict depends on ${doubt.subject}.`,
    sentence(first, doubt, defaultOf(doubt)),
    sentence(other, doubt, meaning),
    ...otherFlags(doubt, [defaultOf(doubt), meaning]),
    ...(other.valid === 'unknown' ? [`With ${flagOf(doubt, meaning)}:`, other.because] : []),
  ];
  return undecided(first, sentences.join(' '), [doubt]);
}

const MOST_SUBJECTS = 3;

function withUnread(judged: Judgement, doubts: readonly Doubt[]): Judgement {
  const shown = doubts.slice(0, MOST_SUBJECTS);
  const more = doubts.length > shown.length ? `, and on ${doubts.length - shown.length} more` : '';
  const [only] = doubts;
  const all = shellWord(doubts.map((doubt) => `${doubt.name}=${defaultOf(doubt)}`).join(','));
  const without =
    only !== undefined && doubts.length === 1
      ? sentence(judged, only, defaultOf(only))
      : `Without them, the history is ${wordOf(judged)} (--assume ${all}).`;
  const sentences = [
    `The verdict may depend on ${shown.map(({ subject }) => subject).join(', and on ')}${more}.`,
    ...new Set(shown.flatMap(({ advice }) => advice ?? [])),
    ...(doubts.some(({ isNeeded }) => isNeeded) ? [] : [without]),
    ...shown.flatMap((doubt) => otherFlags(doubt, [defaultOf(doubt)])),
    ...(judged.reading?.facts?.hasRows && !judged.reading.facts.unreadFields ? [`You can ${MAPPING_ADVICE}.`] : []),
  ];
  return undecided(judged, sentences.join(' '), doubts);
}

/** The verdict that the user gets with the flag of this reading. */
function wordOf(judged: Judgement): string {
  const { valid } = judged.reading ? countedIn(judged.reading, judged) : judged;
  return valid === 'unknown' ? 'undecided' : valid ? 'valid' : 'invalid';
}

const flagOf = ({ name }: Doubt, meaning: string): string =>
  name === 'nil' ? `--nil ${meaning}` : `--assume ${shellWord(`${name}=${meaning}`)}`;

const sentence = (judged: Judgement, doubt: Doubt, meaning: string): string =>
  `The history is ${wordOf(judged)} if ${doubt.meanings[meaning]} (${flagOf(doubt, meaning)}).`;

/** Keeps nothing that holds for only one reading. */
function undecided(judged: Judgement, because: string, doubts: readonly Doubt[]): Judgement {
  const { source, model, algorithm, operations, elapsedMs, assumed, promises } = judged;
  return {
    source,
    valid: 'unknown',
    model,
    algorithm,
    operations,
    elapsedMs,
    because: printable(because),
    reading: judged.reading,
    dependsOn: doubts.map(({ name }) => name),
    ...(assumed && { assumed }),
    ...(promises && { promises }),
  };
}
