/** Checks what `read` of a mapping returns, and divides its fields into the input and the output that the model expects. */
import { excerptOf } from '../../../harness/core/errors.ts';
import type { Json } from '../../../harness/core/json.ts';
import type { ShapePair } from '../../shape.ts';
import { shapesOfModel } from '../../shapes.ts';
import type { Facts } from '../decoded.ts';
import { RepeatedValues } from '../repeated-values.ts';
import type { Meaning } from '../row-kinds.ts';
import type { MappedOperation } from './mapping.ts';

/** The mapping has returned something that cannot be used. The reader adds the file and the line. */
export class WrongResult extends Error {}

/** A copy without the proxies that watch the record. Copying reads all fields of an object that is passed on whole. */
export function plain(value: unknown, name: string): Json {
  if (typeof value === 'string' || Number.isFinite(value) || typeof value === 'boolean' || value === null)
    return value as Json;
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (Array.isArray(value)) return Array.from(value, (element) => plain(element, name));
  if (Object.prototype.toString.call(value) !== '[object Object]')
    throw new WrongResult(`the mapping returned ${String(value)} in ${name}, which is no JSON value`);
  const fields = Object.entries(value as object).filter(([, inner]) => inner !== undefined);
  return Object.fromEntries(fields.map(([field, inner]) => [field, plain(inner, name)]));
}

export function operationIn(result: MappedOperation | null | undefined): MappedOperation | null {
  if (result === null) return null;
  if (result === undefined)
    throw new WrongResult('the mapping does not know this record: let read return its operation, or null to skip it');
  if (!(result instanceof Promise)) return result;
  result.catch(() => undefined);
  throw new WrongResult('read returned a promise: remove its async');
}

const OF_EVERY_OPERATION = ['op', 'outcome', 'client', 'start', 'end'];
const isOfEveryOperation = (name: string): boolean => OF_EVERY_OPERATION.includes(name);

const answersOf = ({ input, output }: ShapePair): readonly string[] =>
  Object.keys(output.fields ?? {}).filter((name) => input.fields?.[name] === undefined);

export class Meanings {
  readonly #model: string | undefined;
  readonly #shapes: ReadonlyMap<string, ShapePair & { readonly answers: readonly string[] }>;
  readonly #values = new RepeatedValues();
  #hasWholeInputs = false;
  #hasTextKeys: boolean | undefined;
  /** The built-in model, as long as all operations are known to fit it. */
  fitting: string | undefined;

  /** `model` is the name of a built-in one. Any other gets all fields both as its input and as its output. */
  constructor(model: string | undefined) {
    this.#model = model;
    this.fitting = model;
    this.#shapes = new Map(
      Object.entries((model && shapesOfModel(model)) || {}).map(([f, pair]) => [
        f,
        { answers: answersOf(pair), ...pair },
      ]),
    );
  }

  /** An input that a mapping returns whole may have an optional `start` or `end` of its own, as that of a scan. */
  get facts(): Pick<Facts, 'withheldFields'> {
    return { withheldFields: this.#hasWholeInputs ? ['op', 'client'] : OF_EVERY_OPERATION };
  }

  of(mapped: MappedOperation): Meaning {
    const { op: f, outcome } = mapped;
    if (typeof f !== 'string' || f === '')
      throw new WrongResult(
        `expected read to return an object with the name of an operation as op, got ${excerptOf(mapped)}`,
      );
    if (outcome !== 'ok' && outcome !== 'fail' && outcome !== 'unknown')
      throw new WrongResult(`expected read to return the outcome "ok", "fail" or "unknown", got ${excerptOf(outcome)}`);
    const type = outcome === 'unknown' ? 'info' : outcome;
    if (mapped.input !== undefined || mapped.output !== undefined) {
      this.fitting = undefined;
      this.#hasWholeInputs = true;
      return asWhole(mapped, type);
    }
    const shapes = this.#shapes.get(f);
    if (shapes === undefined && this.#model !== undefined)
      throw new WrongResult(
        `expected read to return an op of model ${this.#model} (${[...this.#shapes.keys()].join(', ')}), got ${excerptOf(f)}`,
      );
    if (shapes !== undefined && shapes.input.fields === undefined)
      throw new WrongResult(`expected read to return the steps of the ${f} as input and output`);
    const asked: Record<string, Json> = {};
    const all: Record<string, Json> = {};
    let hasAnswers = false;
    for (const name in mapped) {
      const given = mapped[name];
      if (given === undefined || isOfEveryOperation(name)) continue;
      if (name === 'key' && shapes !== undefined) {
        if (given === null) continue;
        this.#requireKeyType(given);
      }
      const isAnswer = shapes?.answers.includes(name);
      if (isAnswer && type !== 'ok') continue;
      const value = plain(given, name);
      all[name] = value;
      if (isAnswer) hasAnswers = true;
      else asked[name] = value;
    }
    if (typeof all.found === 'boolean' && shapes?.answers.includes('existed'))
      throw new WrongResult(`found is the value before the ${f}: return true or false as existed`);
    const shape = type === 'ok' ? shapes?.output : shapes?.input;
    if (shape?.(all) === false)
      throw new WrongResult(
        `read returned a ${f} that does not fit model ${this.#model}: ${shape.complaintAbout?.(all)}`,
      );
    const input = this.#values.share(asked);
    return { f, type, input, output: hasAnswers ? this.#values.share(all) : input };
  }

  /** The 1 of a JSON file and the "1" of a table would be two objects, which hides a stale read. */
  #requireKeyType(key: unknown): void {
    const isText = typeof key === 'string';
    this.#hasTextKeys ??= isText;
    if (isText !== this.#hasTextKeys)
      throw new WrongResult('only some keys are texts: let read return each as a text, as in key: String(record.key)');
  }
}

function asWhole(mapped: MappedOperation, type: Meaning['type']): Meaning {
  for (const name in mapped)
    if (!isOfEveryOperation(name) && name !== 'input' && name !== 'output' && mapped[name] !== undefined)
      throw new WrongResult(`read returned ${name} beside input or output: move it into one of them`);
  const input = plain(mapped.input ?? null, 'input');
  return { f: mapped.op, type, input, output: type === 'ok' ? plain(mapped.output ?? null, 'output') : input };
}
