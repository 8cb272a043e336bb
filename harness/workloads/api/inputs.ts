/** Draws the inputs of a request. New values contain the number of the request, so no two requests get the same one. */
import type { ApiInput } from '../../../targets/api-definition.ts';
import type { Json } from '../../core/json.ts';
import { type Random, randomOf, uuidOf } from '../../core/random.ts';
import { type RequestShape, rangeOf } from './shapes.ts';

/** Far above counts and most amounts, so that a row with such a number leads to its request. */
const FIRST_UNIQUE = 100_000;
/** Unique numbers fit into a column of 32 bits, also after millions of requests. */
const HIGHEST_FIRST_UNIQUE = 2_000_000_000;

interface Draw {
  readonly request: number;
  readonly random: Random;
  /** The number of the key that this pool gives. */
  keyOf(pool: string): number;
}

export class Inputs {
  readonly #keyPrefix: string;
  readonly #firstUnique: number;
  /** The most unique numbers that one request needs. */
  readonly #stride: number;

  /** With `keyPrefix`, the system has data of earlier runs, whose values must not come again. */
  constructor(shapes: readonly RequestShape[], keyPrefix = '') {
    this.#keyPrefix = keyPrefix;
    this.#firstUnique =
      keyPrefix === '' ? FIRST_UNIQUE : randomOf(0).fork(keyPrefix).between(FIRST_UNIQUE, HIGHEST_FIRST_UNIQUE);
    this.#stride = Math.max(...shapes.map((shape) => uniqueInputs(shape).length));
  }

  draw(shape: RequestShape, draw: Draw): { readonly [name: string]: Json } {
    const inputs: { [name: string]: Json } = {};
    for (const [name, input] of shape.inputs) inputs[name] = this.#value(shape, name, input, draw);
    return inputs;
  }

  #value(shape: RequestShape, name: string, input: ApiInput, { request, random, keyOf }: Draw): Json {
    if (typeof input !== 'string') return random.pick(input);
    if (input === 'pool') return `${this.#keyPrefix}${name}-${keyOf(name)}`;
    if (input === 'uuid') return uuidOf(request, random.fork(`${this.#keyPrefix}${request}/${name}`));
    if (input === 'unique') return this.#firstUnique + request * this.#stride + uniqueInputs(shape).indexOf(name);
    const range = rangeOf(input);
    if (range === undefined) throw new Error(`the checks did not refuse the input ${input}`);
    return random.between(...range);
  }
}

const uniqueInputs = ({ inputs }: RequestShape): readonly string[] =>
  [...inputs.keys()].filter((name) => inputs.get(name) === 'unique');
