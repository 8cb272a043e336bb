/** The few fields of a message that a step shows. It knows no protocol, and compares the messages of the run instead. */
import { type Field, fieldsOf, isOpaque, isSerial, nameOf, namesOf, textOfValue } from './content.ts';

interface Decoded {
  readonly name: string | undefined;
  readonly content: unknown;
}

export interface Showing {
  readonly most?: number;
  /** The first such field is shown, whatever the others are. */
  isWanted?(field: Field): boolean;
  /** What the step has said already, such as `term 2`. The shown fields are added. */
  readonly said?: Set<string>;
}

/** `term 2, voteGranted true`, in the order of the message. Undefined if no field is shown. */
export type FieldsText = (content: unknown, showing?: Showing) => string | undefined;

/**
 * A field that has one value in the whole run comes last. Fields that few types of message have come before a header that
 * all have, and outer fields before inner ones. `run` has some messages of each type.
 */
export function fieldsTextIn(run: readonly Decoded[]): FieldsText {
  const all = run.flatMap(({ name, content }) => fieldsOf(content).map((field) => ({ ...field, type: name })));
  const byName = Map.groupBy(all, nameOf);
  const types = new Map([...byName].map(([name, own]) => [name, new Set(own.map(({ type }) => type)).size]));
  const typesWith = (field: Field): number => types.get(nameOf(field)) ?? 1;
  const byPath = Map.groupBy(all, (field) => namesOf(field).join());
  const constant = new Set([...byPath].filter(([, own]) => isConstant(own)).map(([path]) => path));
  // It is empty in the whole run, or a number in the header that never changes.
  const isUnused = (field: Field): boolean =>
    (byPath.get(namesOf(field).join()) ?? [field]).every(
      (one) => isEmpty(one) || (typesWith(field) > 2 && typeof one.value === 'number' && one.value === field.value),
    );
  return (content, { most = 2, isWanted, said = new Set() } = {}) => {
    const fields = fieldsOf(content);
    const textOf = (field: Field): string => `${labelOf(field, fields)} ${textOfValue(field.value)}`;
    const wanted = fields.find((field) => isWanted?.(field) && !said.has(textOf(field)));
    const ranked = fields
      .filter((field) => !isSerial(field) && !isOpaque(field.value) && !isUnused(field))
      .sort((a, b) => typesWith(a) - typesWith(b) || a.path.length - b.path.length);
    // A boolean keeps its place, because it is a decision: `voteGranted true` matters even if no node ever refuses.
    const preferred = ranked.filter(
      (field, at) => !constant.has(namesOf(field).join()) || (at < most && typeof field.value === 'boolean'),
    );
    const others = [...new Set([...preferred, ...ranked])].slice(0, most);
    const shown = fields.filter((field) => field === wanted || others.includes(field)).map(textOf);
    return shown.filter((text) => !said.has(text) && said.add(text)).join(', ') || undefined;
  };
}

const isEmpty = ({ value }: Field): boolean => value === null || ['[]', '{}'].includes(textOfValue(value));

/** A single message does not show whether its field can differ. */
const isConstant = (own: readonly Field[]): boolean =>
  own.length > 1 && new Set(own.map(({ value }) => textOfValue(value))).size === 1;

/** Its last name, and an earlier one if the message has that name twice: `accepted.ballot` beside `ballot`. */
function labelOf(field: Field, fields: readonly Field[]): string {
  const namesakes = fields.filter((other) => nameOf(other) === nameOf(field)).map(namesOf);
  const own = namesOf(field).find((name) => namesakes.some((names) => !names.includes(name)));
  return own === undefined ? nameOf(field) : `${own}.${nameOf(field)}`;
}
