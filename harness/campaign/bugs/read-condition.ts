import { classesOfFamilies } from '../../../nemesis/decisions/fault-class.ts';
import type { Target } from '../../../targets/target.ts';
import { isObject, type Json, objectOf } from '../../core/json.ts';
import { nemesesOf } from '../../definitions/names.ts';
import { settingsOf } from '../../definitions/settings.ts';
import { JsonReader } from '../../plan/reproduction/read.ts';
import { type Condition, type Covered, type Named, ruleOf } from './condition.ts';
import { faultsAmong, type Identity } from './identity.ts';

/** Throws UserError. */
export function readCondition(json: Json, identity: Identity, target: Target): Condition {
  const fields = new JsonReader(json, 'when');
  if (!isObject(json)) throw fields.error(`a condition such as ${JSON.stringify({ rule: ruleOf(identity) })}`);
  fields.allowOnly('rule', 'place', 'also', 'callers', 'requests', 'settings', 'faults', 'reached', 'log');
  const some = (name: string): readonly JsonReader[] => (fields.has(name) ? fields.field(name).asSome() : []);
  const namedIn = (named: JsonReader): Named => {
    const rule = named.text('rule');
    if (!rule.includes(': ')) throw named.field('rule').error(`a checker and a kind, such as "${ruleOf(identity)}"`);
    return { rule, ...(named.has('place') && { place: named.text('place') }) };
  };
  const first = namedIn(fields);
  for (const named of some('also')) named.allowOnly('rule', 'place');
  const classes = new Set([...classesOfFamilies(Object.keys(nemesesOf(target))), ...faultsAmong(identity.needs ?? [])]);
  const faults = some('faults').map((fault) => {
    if (classes.has(fault.asText())) return fault.asText();
    throw fault.error(`one of ${[...classes].map((name) => `"${name}"`).join(', ')}`);
  });
  const valuesOf = (values: JsonReader, name: string): Covered => {
    const checked = (value: JsonReader): string | number =>
      settingsOf(target, { [name]: value.asScalar() })[name] ?? value.asScalar();
    if (isObject(objectOf(json.settings)[name])) {
      values.allowOnly('not');
      return { not: checked(values.field('not')) };
    }
    if (values.asSome().length === 0) throw values.error('at least one value');
    return values.asSome().map(checked);
  };
  return {
    ...first,
    ...(some('also').length > 0 && { also: some('also').map(namedIn) }),
    ...(some('callers').length > 0 && { callers: some('callers').map(lineIn) }),
    ...(some('requests').length > 0 && { requests: some('requests').map(lineIn) }),
    settings: fields.has('settings') ? fields.field('settings').mapValues(valuesOf) : {},
    faults,
    reached: some('reached').map(lineIn),
    log: some('log').map(lineIn),
  };
}

export const isOneLine = (text: string): boolean => text.trim() !== '' && !/[\r\n]/.test(text);

function lineIn(field: JsonReader): string {
  if (isOneLine(field.asText())) return field.asText();
  throw field.error('a text of one line that is not empty');
}
