/**
 * Reads reproductions from JSON files, which may have been edited by hand or written by another version. Errors name
 * the field that is wrong.
 */

import type { Episode, EpisodeKill } from '../../../histories/episodes.ts';
import { excerptOf, UserError } from '../../core/errors.ts';
import { didYouMean } from '../../core/input.ts';
import { isObject, type Json } from '../../core/json.ts';
import { CHOICE_KINDS, type Choice } from '../../environments/choice.ts';
import { presentFailure } from '../../old-formats/failures.ts';
import {
  DURATIONS,
  type ErrorSite,
  FATES,
  type Failure,
  type HitRate,
  type MessageAddress,
  type MessageEvent,
  type Original,
  REPRODUCTION_VERSION,
  type RecordedEnd,
  type Recording,
  type Reproduction,
  type ScriptedFault,
  type ScriptedOperation,
  type Timing,
} from './reproduction.ts';

/** A format gets new fields without a new version. */
const NEWER = '; if a newer harness wrote this file, update yours';

/** Parses the field `reproduction` of a plan. `file` is used in error messages. Throws UserError. */
export function parseReproduction(json: Json, file: string, madeWith?: Json): Reproduction {
  const fields = new JsonReader(json, `${file}: reproduction`);
  const version = fields.number('version');
  if (version !== REPRODUCTION_VERSION) {
    throw new UserError(
      `${file}: expected a reproduction of version ${REPRODUCTION_VERSION}, got ${version}; ` +
        'replay it with the version of the harness that made it, or shrink its run again',
    );
  }
  fields.allowOnly(
    'failure',
    'nodes',
    'timing',
    'operations',
    'faults',
    'messages',
    'choices',
    'episodes',
    'healAtMs',
    'untilMs',
    'version',
    'original',
    'neededSettings',
    'hitRate',
    'recording',
  );
  const healAtMs = fields.optionalTime('healAtMs');
  return {
    version: REPRODUCTION_VERSION,
    failure: presentFailure(failureIn(fields.field('failure')), madeWith),
    nodes: fields.list('nodes').map((node) => node.asText()),
    timing: timingIn(fields.field('timing')),
    operations: fields.list('operations').map(operationIn),
    faults: fields.list('faults').map(faultIn),
    messages: fields.list('messages').map(messageIn),
    ...(fields.has('choices') && { choices: fields.list('choices').map(choiceIn) }),
    ...(fields.has('episodes') && { episodes: episodesIn(fields) }),
    ...(healAtMs === undefined ? {} : { healAtMs }),
    untilMs: fields.time('untilMs'),
    ...(fields.has('original') && { original: originalIn(fields.field('original')) }),
    ...(fields.has('neededSettings') && { neededSettings: fields.list('neededSettings').map((name) => name.asText()) }),
    ...(fields.has('hitRate') && { hitRate: hitRateIn(fields.field('hitRate')) }),
    ...(fields.has('recording') && { recording: recordingIn(fields.field('recording')) }),
  };
}

function recordingIn(fields: JsonReader): Recording {
  fields.allowOnly('instants', 'closed', 'end');
  return {
    instants: fields.list('instants').map((instant) => {
      instant.allowOnly('atMs', 'events');
      return { atMs: instant.time('atMs'), events: instant.list('events').map((event) => event.asText()) };
    }),
    closed: fields.list('closed').map((one) => {
      one.allowOnly('client', 'before');
      return { client: one.wholeNumber('client'), ...(one.has('before') && { before: one.wholeNumber('before') }) };
    }),
    ...(fields.has('end') && { end: recordedEndIn(fields.field('end')) }),
  };
}

function recordedEndIn(fields: JsonReader): RecordedEnd {
  fields.allowOnly('lastFaultMs', 'healingMs', 'healedMs', 'nemeses', 'atMs', 'untilMs');
  return {
    lastFaultMs: fields.time('lastFaultMs'),
    healingMs: fields.time('healingMs'),
    healedMs: fields.time('healedMs'),
    nemeses: fields.list('nemeses').map((name) => name.asText()),
    atMs: fields.time('atMs'),
    untilMs: fields.time('untilMs'),
  };
}

const failureIn = (fields: JsonReader): Failure => {
  fields.allowOnly('checker', 'shape', 'because', 'race', 'site', 'standstill');
  return {
    checker: fields.text('checker'),
    shape: fields.text('shape'),
    because: fields.text('because'),
    ...(fields.has('race') && { race: fields.text('race') }),
    ...(fields.has('standstill') && { standstill: fields.text('standstill') }),
    ...(fields.has('site') && { site: errorSiteIn(fields.field('site')) }),
  };
};

function errorSiteIn(fields: JsonReader): ErrorSite {
  fields.allowOnly('error', 'frames', 'functions', 'callers');
  const texts = (name: string) => fields.list(name).map((one) => one.asText());
  return {
    error: fields.text('error'),
    frames: texts('frames'),
    ...(fields.has('functions') && { functions: texts('functions') }),
    ...(fields.has('callers') && { callers: texts('callers') }),
  };
}

function originalIn(fields: JsonReader): Original {
  fields.allowOnly('seed', 'nemesis', 'nodes', 'concurrency', 'timeLimitSeconds', 'settings');
  return {
    seed: fields.number('seed'),
    nemesis: fields.text('nemesis'),
    nodes: fields.wholeNumber('nodes'),
    concurrency: fields.wholeNumber('concurrency'),
    timeLimitSeconds: fields.number('timeLimitSeconds'),
    ...(fields.has('settings') && { settings: fields.field('settings').mapValues((value) => value.asScalar()) }),
  };
}

function hitRateIn(fields: JsonReader): HitRate {
  fields.allowOnly('of', 'hits', 'runs');
  const [hits, runs] = [fields.wholeNumber('hits'), fields.wholeNumber('runs')];
  return { of: fields.oneOf('of', ['schedule', 'seed'] as const), hits, runs };
}

const timingIn = (fields: JsonReader): Timing => {
  fields.allowOnly('messages', 'syncs');
  return { messages: fields.oneOf('messages', DURATIONS), syncs: fields.oneOf('syncs', DURATIONS) };
};

function operationIn(fields: JsonReader): ScriptedOperation {
  fields.allowOnly('atMs', 'client', 'contact', 'home', 'f', 'value');
  return {
    atMs: fields.time('atMs'),
    client: fields.wholeNumber('client'),
    contact: fields.text('contact'),
    ...(fields.has('home') && { home: fields.text('home') }),
    f: fields.text('f'),
    value: fields.json('value'),
  };
}

/** The requests of each episode follow each other in `operations`, after those of the episode before. */
function episodesIn(reproduction: JsonReader): readonly Episode[] {
  const operations = reproduction.list('operations');
  let free = 0;
  return reproduction.list('episodes').map((fields) => {
    fields.allowOnly('requests', 'order', 'kill', 'fromStart');
    if (fields.has('fromStart') && fields.json('fromStart') !== true) throw fields.field('fromStart').error('true');
    const clients = new Set<number>();
    const requests = fields.list('requests').map((one, at) => {
      const place = one.asPlace(free, at === 0 ? operations.length - 1 : Math.min(free, operations.length - 1));
      free = place + 1;
      clients.add(operations[place]?.wholeNumber('client') ?? 0);
      return place;
    });
    if (requests.length === 0 || clients.size < requests.length) {
      throw fields.field('requests').error('the places of operations of different clients');
    }
    const order = fields.list('order').map((step) => {
      step.allowOnly('request', 'statement', 'withNext');
      const withNext = step.has('withNext') && step.json('withNext');
      if (typeof withNext !== 'boolean') throw step.field('withNext').error('true or false');
      return {
        request: step.field('request').asPlace(0, requests.length - 1),
        statement: step.text('statement'),
        ...(withNext && { withNext }),
      };
    });
    return {
      requests,
      order,
      ...(fields.has('kill') && { kill: killIn(fields.field('kill')) }),
      ...(fields.has('fromStart') && { fromStart: true as const }),
    };
  });
}

function killIn(fields: JsonReader): EpisodeKill {
  fields.allowOnly('service', 'statement', 'isEmpty', 'time');
  const isEmpty = fields.json('isEmpty');
  if (typeof isEmpty !== 'boolean') throw fields.field('isEmpty').error('true or false');
  return {
    service: fields.text('service'),
    statement: fields.text('statement'),
    isEmpty,
    time: fields.wholeNumber('time'),
  };
}

function faultIn(fields: JsonReader): ScriptedFault {
  fields.allowOnly('atMs', 'f', 'value', 'waitedMs');
  const wait = fields.has('waitedMs') && { waitedMs: fields.time('waitedMs') };
  return { atMs: fields.time('atMs'), f: fields.text('f'), value: fields.json('value'), ...wait };
}

function choiceIn(fields: JsonReader): Choice {
  fields.allowOnly('afterMs', 'kind', 'host', 'sources');
  return {
    afterMs: fields.time('afterMs'),
    kind: fields.oneOf('kind', CHOICE_KINDS),
    host: fields.text('host'),
    sources: fields.list('sources').map((source) => source.asText()),
  };
}

function messageIn(fields: JsonReader): MessageEvent {
  if (fields.has('cue')) return cuedCopyIn(fields);
  fields.allowOnly(...ADDRESS, 'fate', 'delayMs', 'againMs', 'holds', 'cue');
  const delayMs = fields.optionalTime('delayMs');
  const againMs = fields.optionalTime('againMs');
  return {
    ...addressIn(fields),
    fate: fields.oneOf('fate', FATES),
    ...(delayMs === undefined ? {} : { delayMs }),
    ...(againMs === undefined ? {} : { againMs }),
    ...(fields.optionalText('holds') === undefined ? {} : { holds: fields.oneOf('holds', ['connection'] as const) }),
  };
}

function cuedCopyIn(fields: JsonReader): MessageEvent {
  const cue = fields.field('cue');
  const lagMs = cue.time('lagMs');
  fields.allowOnly(...ADDRESS, 'skip', 'fate', 'cue');
  cue.allowOnly(...ADDRESS, 'skip', 'lagMs');
  return {
    ...addressIn(fields),
    fate: fields.oneOf('fate', ['duplicate'] as const),
    cue: { ...addressIn(cue), lagMs },
  };
}

const ADDRESS = ['afterMs', 'from', 'to', 'name'];

function addressIn(fields: JsonReader): MessageAddress {
  const name = fields.optionalText('name');
  return {
    afterMs: fields.time('afterMs'),
    from: fields.text('from'),
    to: fields.text('to'),
    ...(name === undefined ? {} : { name }),
    ...(fields.has('skip') && { skip: fields.wholeNumber('skip') }),
  };
}

/** Reads a JSON value and knows its path in the file, for error messages. */
export class JsonReader {
  readonly #json: Json | undefined;
  readonly #path: string;

  constructor(json: Json | undefined, where: string) {
    this.#json = json;
    this.#path = where;
  }

  field(name: string): JsonReader {
    const json = this.#json;
    if (typeof json !== 'object' || json === null || Array.isArray(json)) throw this.error('an object');
    return new JsonReader((json as { readonly [name: string]: Json | undefined })[name], `${this.#path}.${name}`);
  }

  /** Refuses unknown fields, because they are usually misspelt optional ones. */
  allowOnly(...known: readonly string[]): void {
    const unknown = Object.keys(this.#json ?? {}).find((name) => !known.includes(name));
    if (unknown === undefined) return;
    const nearest = didYouMean(unknown, known);
    throw new UserError(`${this.#path}: unknown field ${unknown}${nearest}; available: ${known.join(', ')}${NEWER}`);
  }

  has(name: string): boolean {
    return this.field(name).#json !== undefined;
  }

  list(name: string): readonly JsonReader[] {
    const field = this.field(name);
    if (!Array.isArray(field.#json)) throw field.error('a list');
    return (field.#json as readonly Json[]).map((one, index) => new JsonReader(one, `${field.#path}[${index}]`));
  }

  asText(): string {
    if (typeof this.#json !== 'string') throw this.error('text');
    return this.#json;
  }

  asPlace(low: number, high: number): number {
    const place = this.#json;
    if (typeof place === 'number' && Number.isInteger(place) && place >= low && place <= high) return place;
    throw this.error(
      low > high ? 'nothing more' : low === high ? String(low) : `a whole number from ${low} to ${high}`,
    );
  }

  asScalar(): string | number {
    if (typeof this.#json === 'string' || typeof this.#json === 'number') return this.#json;
    throw this.error('a text or a number');
  }

  /** A single value counts as a list of one. */
  asSome(): readonly JsonReader[] {
    return Array.isArray(this.#json)
      ? this.#json.map((one, at) => new JsonReader(one, `${this.#path}[${at}]`))
      : [this];
  }

  mapValues<T>(read: (value: JsonReader, name: string) => T): { readonly [name: string]: T } {
    if (!isObject(this.#json)) throw this.error('an object');
    return Object.fromEntries(Object.keys(this.#json).map((name) => [name, read(this.field(name), name)]));
  }

  text(name: string): string {
    return this.field(name).asText();
  }

  optionalText(name: string): string | undefined {
    const field = this.field(name);
    return field.#json === undefined ? undefined : field.asText();
  }

  json(name: string): Json {
    const field = this.field(name);
    if (field.#json === undefined) throw field.error('a value');
    return field.#json;
  }

  number(name: string): number {
    const field = this.field(name);
    if (typeof field.#json !== 'number') throw field.error('a number');
    return field.#json;
  }

  /** A time in milliseconds. With larger values, nanoseconds would no longer be exact. */
  time(name: string): number {
    const ms = this.number(name);
    if (ms >= 0 && ms <= 1e9) return ms;
    throw this.field(name).error('milliseconds from 0 to 1e9');
  }

  optionalTime(name: string): number | undefined {
    return this.field(name).#json === undefined ? undefined : this.time(name);
  }

  wholeNumber(name: string): number {
    const number = this.number(name);
    if (Number.isSafeInteger(number) && number >= 0 && number < 1_000_000) return number;
    throw this.field(name).error('a whole number from 0 to 999999');
  }

  oneOf<T extends string>(name: string, known: readonly T[]): T {
    const text = this.text(name);
    const found = known.find((value) => value === text);
    if (found === undefined) throw this.field(name).error(known.join(' or '));
    return found;
  }

  error(expected: string): UserError {
    return new UserError(`${this.#path}: expected ${expected}, got ${excerptOf(this.#json)}`);
  }
}
