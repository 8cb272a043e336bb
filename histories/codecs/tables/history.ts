/**
 * Turns a table with a row for each operation into a history. All such formats end here: CSV, rows in JSON, Porcupine's
 * operations and the intervals of research tools. Objects that have no words in `words.ts` are read as Jepsen writes them.
 */
import { excerptOf } from '../../../harness/core/errors.ts';
import { isObject } from '../../../harness/core/json.ts';
import { type Decoded, type Facts, malformed } from '../decoded.ts';
import { MAPPING_ADVICE, readWithGuesses, unreadField } from '../doubts.ts';
import { withoutColon } from '../edn.ts';
import { withEmptyAnswers } from '../empty-answers.ts';
import { withPossibleKeys } from '../possible-keys.ts';
import { Cells, isEmpty, isZero, type Operation, type Translation } from './cells.ts';
import { EventLog } from './events.ts';
import { asJepsenEvents, isKeyOfRead } from './jepsen-rows.ts';
import { endingChooser, type LastCell } from './last-row.ts';
import { Operations } from './operations.ts';
import { ReadRows } from './read-rows.ts';
import { eventsOf } from './row-events.ts';
import type { Cell, Roles, Table } from './table.ts';
import { spansOf, Timeline } from './timeline.ts';
import { Versions } from './versions.ts';
import { JEPSEN_WORDS, type Kind, kindOf, likelyKindOf, VERBS, type Verb, type VerbOf } from './words.ts';

/** `kind` is the object, if the file names it. `last` is set if the file does not end with a line break. */
export function historyOf(given: Table, kind?: Kind, last?: LastCell): Decoded {
  const { event } = requireColumns(given);
  const chooseEnding = last && endingChooser(given, last);
  return readWithGuesses((guesses) => {
    chooseEnding?.(guesses);
    const log = event && new EventLog(given, event, guesses);
    const table = log?.operations() ?? given;
    requireColumns(given, table);
    const cells = new Cells(table, guesses, []);
    const decoded = withPossibleKeys(read(cells, kind), cells.possibleKeys, guesses, (others, keys) =>
      read(new Cells(table, others, keys), kind),
    );
    return withEmptyAnswers({ ...decoded, warnings: [...(log?.warnings ?? []), ...decoded.warnings] }, guesses);
  });
}

function read(cells: Cells, named: Kind | undefined): Decoded {
  const names = operationNames(cells);
  const timeline = new Timeline(spansOf(cells), cells.guesses);
  const kind = named ?? objectOf(cells, names);
  const decoded =
    kind === undefined
      ? asJepsenEvents(cells, timeline)
      : translated(cells, timeline, translationOf(cells, timeline, kind, names));
  return { ...decoded, facts: { ...decoded.facts, ...timeline.facts } };
}

/** Throws if a column that every table needs, or one that the user named, is missing. A log shows its operations only in `paired`. */
function requireColumns(table: Table, paired = table): Roles {
  const [of, { file, line, named, columns }] = [table.end(), table];
  const got = `got ${excerptOf(columns.map(({ name }) => name).join(', '))}`;
  for (const [role, name] of Object.entries(named))
    if (!(role in of)) throw malformed(file, line, `expected the column ${excerptOf(name)} of --columns, ${got}`);
  const times = of.event ? [] : of.duration ? ['start'] : ['start', 'end'];
  const missing = ['op', ...times].filter((role) => !(role in of));
  if (missing.length === 0 || (of.event && paired === table)) return of;
  const flag = `--columns ${missing.map((role) => `${role}=NAME`)}`;
  const ofLog = of.event || of.start || of.end ? '' : ', or with event=NAME if answers have their own lines';
  throw malformed(
    file,
    line,
    `expected a column for ${missing.join(', ')}, ${got}; name it with ${flag}${ofLog}, or ${MAPPING_ADVICE}`,
  );
}

/** Each cell in the column of operations, with its name and its first row. */
type Names = ReadonlyMap<Cell, { readonly name: string; readonly row: number }>;

function operationNames(cells: Cells): Names {
  const { op, key, value, from, to } = cells.of;
  const names = new Map<Cell, { name: string; row: number }>();
  for (let row = 0; row < cells.table.length; row++) {
    const cell = op?.at(row);
    if (names.has(cell)) continue;
    // The numbers of Porcupine's examples and of MIT 6.5840. Programs that count in another way fill other fields.
    const isAppend = (): boolean => cells.find((at) => op?.at(at) === 2 && !isEmpty(value?.at(at))) !== undefined;
    const third = from !== undefined || to !== undefined ? 'cas' : cell === 2 && isAppend() ? 'append' : undefined;
    const isNumbered = typeof cell === 'number' && (key !== undefined || to !== undefined);
    const name = isNumbered ? ['get', 'put', third][cell] : typeof cell === 'string' ? cell.trim() : undefined;
    if (name === undefined || name === '')
      throw cells.expected('the name of an operation, such as get, put or cas', cell, row, MAPPING_ADVICE);
    names.set(cell, { name, row });
  }
  return names;
}

function objectOf(cells: Cells, names: Names): Kind | undefined {
  const all = [...names.values()].map(({ name }) => name);
  const kind = kindOf(all);
  const { op, value, result = value, applied, found } = cells.of;
  const has = (test: (row: number) => boolean): boolean => cells.find(test) !== undefined;
  const isList = (row: number): boolean =>
    VERBS.register(op?.at(row)) === 'read' && Array.isArray(cells.datum(result?.at(row)));
  const isAdd = (row: number): boolean => VERBS.set(op?.at(row)) === 'add';
  const isAnswered = (row: number): boolean => [cells.of.result, applied, found].some((one) => !isEmpty(one?.at(row)));
  if (cells.table.paired && has((row) => isKeyOfRead(cells, row))) return undefined;
  if (kind === 'set') return has(isAdd) && !has((row) => isAdd(row) && isAnswered(row)) ? undefined : kind;
  if (kind !== undefined)
    return all.some((name) => VERBS.register(name) === 'append') && has(isList) ? undefined : kind;
  const isCount = (row: number): boolean => isAdd(row) && typeof cells.of.result?.at(row) === 'number';
  if (kindOf(all, 'counter') && has(isCount) && !has(isList)) return 'counter';
  const isOwn = has((row) => isObject(cells.datum(value?.at(row))));
  if (isOwn || all.every((name) => JEPSEN_WORDS.includes(withoutColon(name).toLowerCase()))) return undefined;
  // `translationOf` names the word that the likely object lacks.
  const likely = likelyKindOf(all);
  const isLikely = likely !== 'register' || (!has(isAdd) && all.some(VERBS.register));
  return isLikely ? likely : kindOf(all, 'set');
}

function translationOf(cells: Cells, timeline: Timeline, kind: Kind, names: Names): Translation {
  const verbs = new Map<Cell, Verb>();
  for (const [cell, { name, row }] of names) {
    const verb = VERBS[kind](name);
    if (verb === undefined) throw cells.expected(`an operation of a ${kind}`, cell, row, MAPPING_ADVICE);
    verbs.set(cell, verb);
  }
  const { op, version, applied } = cells.of;
  const verbOf: VerbOf = (row) => verbs.get(op?.at(row)) as Verb;
  // Without outcomes, nothing shows that the version is a condition.
  const hasOutcome = (row: number): boolean => cells.outcome(row) !== undefined || !isEmpty(applied?.at(row));
  if (version !== undefined && kind === 'register' && cells.find(hasOutcome) !== undefined)
    return new Versions(cells, verbOf, timeline.isOpen);
  cells.unread(version, 0);
  const isCas = kind === 'register' ? conditionOf(cells, verbOf) : undefined;
  if (isCas === undefined) return new Operations(cells, kind, verbOf, new Set(verbs.values()), timeline.isOpen);
  return new Operations(
    cells,
    kind,
    (row) => (isCas(row) ? 'cas' : verbOf(row)),
    new Set([...verbs.values(), 'cas']),
    timeline.isOpen,
  );
}

/** Tells the writes and deletes whose expected value is a condition. Undefined if none is. */
function conditionOf(cells: Cells, verbOf: VerbOf): ((row: number) => boolean) | undefined {
  const { from, result } = cells.of;
  if (from === undefined) return undefined;
  const isChange = (row: number): boolean => verbOf(row) === 'write' || verbOf(row) === 'delete';
  // Go fills the field with zero in all of them.
  const hasGaps = cells.find((row) => isChange(row) && isEmpty(from.at(row))) !== undefined;
  const hasValue = (row: number): boolean => isChange(row) && !(hasGaps ? isEmpty : isZero)(from.at(row));
  // A null, a dash or a 0 may be a condition or only fill the column. If no row lacks the field, it is a filler.
  const isOmitted = (row: number): boolean => from.at(row) === undefined;
  const omitsField = cells.find(isOmitted) !== undefined;
  const mayBeCas = (row: number): boolean =>
    hasValue(row) || (omitsField && isChange(row) && !isOmitted(row) && String(from.at(row)).trim() !== '');
  const first = cells.find(mayBeCas);
  if (first === undefined) return undefined;
  const condition = 'such a write succeeds only if it finds that value';
  const doubt = unreadField<'condition'>(from.name, cells.table.lineOf(first), { condition });
  // A value may be something else, such as a version. A result of 1 may be the value that the write has found.
  const isPlain = (row: number): boolean => isEmpty(from.at(row)) && typeof result?.at(row) !== 'number';
  const isUnread = cells.find((row) => mayBeCas(row) && !isPlain(row)) !== undefined;
  if (cells.guesses.choose({ ...doubt, isUnread }) === 'ignored') return undefined;
  const blank = cells.find((row) => mayBeCas(row) && !hasValue(row));
  // If the user has said that the values are conditions, that leaves open what the other cells are.
  const name = 'blank-condition';
  const isOpen = cells.find(hasValue) !== undefined || cells.guesses.given(name) !== undefined;
  if (blank === undefined || !isOpen) return mayBeCas;
  const meaning = cells.guesses.choose({
    name,
    subject: `the expected ${excerptOf(String(from.at(blank)))} on line ${cells.table.lineOf(blank)}`,
    meanings: { none: 'such a write has no condition', condition },
  });
  return meaning === 'none' ? hasValue : mayBeCas;
}

function translated(cells: Cells, timeline: Timeline, translation: Translation): Decoded {
  const rows = new ReadRows(cells);
  const operationOf = (row: number, isOpen: boolean): Operation => {
    const operation = translation.operation(row, isOpen);
    rows.add(row, operation.hasFound ? { ...operation, output: { existed: true } } : operation);
    return operation;
  };
  const decoded = eventsOf(timeline, operationOf, (row) => cells.reason(row));
  const { isNilSeen, notes, hasCounts } = translation;
  const facts: Facts = {
    ...(isNilSeen && { isNilSeen }),
    ...(notes && { notes }),
    ...(hasCounts && { hasCounts }),
    ...decoded.facts,
    rowKinds: rows.kinds,
  };
  return { ...decoded, facts };
}
