/**
 * Turns the answers and the changes of an episode into an outcome that does not depend on its objects, so that two episodes
 * can be compared. It leaves out what the target file ignores.
 */
import type { Ignored, SentRequest } from '../../../targets/api-definition.ts';
import { isOutage, TOO_MANY_REQUESTS } from '../../core/answer-errors.ts';
import type { JsonObject } from '../../core/json.ts';
import { patternsOf as listedIn, meaningOf } from '../../definitions/services/questions.ts';
import { type RequestShape, shapeNamed } from '../../workloads/api/shapes.ts';
import type { RacedStep } from '../race.ts';
import type { Change } from './copy.ts';
import { type Fact, factsOf } from './facts.ts';
import { Interleaving } from './interleaving.ts';
import { patternOf, patternsOf, Reader, textOf } from './values.ts';

export interface Answer {
  /** The name of its request. */
  readonly name: string;
  readonly outcome: SentRequest['outcome'];
  /** Undefined if no answer came. */
  readonly status: number | undefined;
  /** It is no success, and the target file does not list it. */
  readonly isError: boolean;
  /** The target file leaves out its status, and thus all of it. */
  readonly isIgnored: boolean;
  /** By their paths, such as `body.total`. */
  readonly fields: ReadonlyMap<string, string>;
}

export interface Outcome {
  /** By the place of the request in its group. */
  readonly answers: ReadonlyMap<number, Answer>;
  readonly facts: ReadonlyMap<string, Fact>;
  /** Empty for a serial order. */
  readonly interleaving: Interleaving;
}

type Drawn = { readonly name: string; readonly inputs: JsonObject };

/** `isUnlisted`: the client has found its answer in no list of the target file. */
export type Sent = Pick<SentRequest, 'name' | 'outcome' | 'status' | 'body'> & { readonly isUnlisted?: boolean };

export interface Observation {
  /** The requests of the episode, also those that made its objects. */
  readonly all: readonly Drawn[];
  readonly sent: ReadonlyMap<number, Sent>;
  readonly changes: readonly Change[];
  readonly steps?: readonly RacedStep[];
}

/** The names under `ignore.tables` that fit none of these tables. */
export const unknownTables = ({ tables = [] }: Ignored, known: readonly string[]): readonly string[] =>
  tables.filter((name) => !patternsOf(name).some((pattern) => known.some((table) => pattern.test(table))));

/** The second half of such an id only tells whether another entry came in the same millisecond. */
const generatedIds = (changes: readonly Change[]): readonly (readonly [string, string])[] =>
  changes.flatMap(({ generatedId }) => (generatedId === undefined ? [] : [[generatedId, '{{time}}-0'] as const]));

export class Outcomes {
  /** The patterns of the keys that were at the end of their lifetime. */
  readonly expiring = new Set<string>();
  /** What has changed and was not read, each with a clause about it. */
  readonly unread = new Map<string, string>();
  readonly #shapes: readonly RequestShape[];
  readonly #tables: ReadonlySet<string>;
  readonly #fields: readonly string[];
  readonly #ignored: { readonly [kind in Change['kind'] | 'field']: readonly RegExp[] };

  /** `known` has the names of all tables, and may grow. */
  constructor(shapes: readonly RequestShape[], ignored: Ignored, known: ReadonlySet<string>) {
    const { tables = [], keys = [], fields = [], calls = [] } = ignored;
    this.#shapes = shapes;
    this.#tables = known;
    this.#fields = fields;
    this.#ignored = {
      table: tables.flatMap(patternsOf),
      key: keys.map(patternOf),
      call: calls.map(patternOf),
      field: fields.flatMap(patternsOf),
    };
  }

  of({ all, sent, changes, steps = [] }: Observation): Outcome {
    const reader = new Reader(new Map([...this.#freshInputs(all), ...generatedIds(changes)]), this.#ignored.field);
    const answers = [...sent].map(([place, one]): [number, Answer] => {
      const { name, outcome, status, body } = one;
      const leaves = [...reader.leavesOf(body ?? null, `${name}.body`)];
      const fields = new Map(leaves.map(([path, values]) => [path.slice(name.length + 1), textOf(values)]));
      const isIgnored = this.#fields.includes(`${name}.status`);
      return [place, { name, outcome, status, fields, isIgnored, isError: this.#isError(one) }];
    });
    const things = new Map<string, { readonly name: string; readonly own: Change[] }>();
    for (const change of changes) {
      if (this.ignores(change)) continue;
      const name = this.#nameOf(change, reader);
      const { kind, unread, part, database } = change;
      if (unread !== undefined) {
        this.unread.set(name, `the ${kind} ${name} has changed, and ${unread}, or name it under ignore.${kind}s`);
        continue;
      }
      if (change.endsSoon) this.expiring.add(name);
      // It may have expired.
      if (change.expires && change.after === undefined && !change.isDeleted) continue;
      things.getOrInsert(`${database ?? 0} ${part} ${name}`, { name, own: [] }).own.push(change);
    }
    const facts = [...things.values()].flatMap(({ name, own }) => factsOf(name, own, reader));
    const interleaving = new Interleaving(steps, (name) => (this.#tables.has(name) ? name : reader.nameOf(name)));
    return { answers: new Map(answers), facts: new Map(facts), interleaving };
  }

  ignores({ kind, name, partition = name }: Change): boolean {
    return this.#ignored[kind].some((pattern) => pattern.test(name) || pattern.test(partition));
  }

  #nameOf({ kind, name, isCreated }: Change, reader: Reader): string {
    if (kind === 'key' || isCreated) return reader.nameOf(name);
    return kind === 'call' && this.#tables.has(name) ? `outside.${name}` : name;
  }

  /** HTTP defines 429 as a refusal. The history does not have the whole body of an error, so only a status can list a 5xx. */
  #isError({ name, outcome, status, isUnlisted }: Sent): boolean {
    if (outcome !== 'unknown' || status === TOO_MANY_REQUESTS) return false;
    if (status === undefined || isUnlisted) return true;
    const { unknown, fail } = shapeNamed(name, this.#shapes).definition;
    if (meaningOf(status, { unknown, fail }) !== undefined) return false;
    return isOutage(status) || !listedIn(unknown).some((test) => typeof test === 'object');
  }

  /** A placeholder for each value that is new in each episode. */
  #freshInputs(all: readonly Drawn[]): ReadonlyMap<string, string> {
    const placeholders = new Map<string, string>();
    const times = new Map<string, number>();
    for (const { name: f, inputs } of all) {
      for (const [name, kind] of this.#shapes.find((one) => one.name === f)?.inputs ?? []) {
        const input = String(inputs[name]);
        if ((kind !== 'pool' && kind !== 'unique' && kind !== 'uuid') || placeholders.has(input)) continue;
        const time = (times.get(name) ?? 0) + 1;
        times.set(name, time);
        placeholders.set(input, `{{${name}${time === 1 ? '' : ` ${time}`}}}`);
      }
    }
    return placeholders;
  }
}
