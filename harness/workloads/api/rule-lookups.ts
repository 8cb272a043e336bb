/**
 * Remembers what the function of a rule has asked in all its checks, and finds the paths and Redis keys at which there
 * never was anything. `/users/7` and `/users/8` count as one path, so one user that exists is enough.
 */
import type { Inspector, Question, SentRequest } from '../../../targets/api-definition.ts';
import { at } from '../../../targets/exchange.ts';
import { type Json, stringifyJson } from '../../core/json.ts';
import { type Asked, groupBy } from './evaluation.ts';

export interface Patterns {
  /** Whether the text is an id or an input, and no name. `v1` and `line2` are names. */
  isData(text: string): boolean;
  /** `/users/*` for `/users/7`. */
  of(text: string): string;
}

export function patternsOf(requests: readonly SentRequest[]): Patterns {
  const values = requests.flatMap(({ inputs }) => Object.values(inputs)).filter((value) => typeof value === 'string');
  const inputs = new Set(values.flatMap((value) => [value, encodeURIComponent(value.replaceAll(/\p{Cs}/gu, ''))]));
  const isData = (text: string) => inputs.has(text) || (/\d/.test(text) && !/^[a-z_]+\d$/i.test(text));
  return { isData, of: (text) => text.replaceAll(/[^\s:/?&='{}]+/g, (part) => (isData(part) ? '*' : part)) };
}

interface Command {
  readonly question: Extract<Question, { kind: 'redis' }>;
  readonly hasFound: boolean;
}

const MAX_COMMANDS = 20;

export class Lookups {
  readonly #statuses = new Map<string, Set<number>>();
  readonly #commands = new Map<string, Command>();

  add(asked: readonly Asked[]): void {
    for (const { question, reply } of asked) {
      if (!('value' in reply)) continue;
      if (question.kind === 'get') {
        const statuses = this.#statuses.get(question.path) ?? new Set();
        this.#statuses.set(question.path, statuses.add(Number(at(reply.value, 'status'))));
      } else if (question.kind === 'redis') {
        const text = stringifyJson(question.words);
        const hasFound = this.#commands.get(text)?.hasFound || !isNothing(question.words, reply.value);
        this.#commands.set(text, { question, hasFound });
      }
    }
  }

  /** Such as `GET /user/*, which was always answered 404`. */
  paths({ of }: Patterns): readonly string[] {
    return groupBy([...this.#statuses], ([path]) => of(path)).flatMap((group) => {
      const statuses = [...new Set(group.flatMap(([, some]) => [...some]))].sort();
      if (statuses.some((status) => status < 300)) return [];
      return [`GET ${of(group[0]?.[0] ?? '')}, which was always answered ${statuses.join(' or ')}`];
    });
  }

  /** Redis keeps no trace of a key, so a queue that was empty at each check is named too. */
  async keys({ of }: Patterns, inspector: Inspector): Promise<readonly string[]> {
    const commands = [...this.#commands.values()];
    const database = commands[0]?.question.database;
    const ask = async (words: readonly (string | number)[]) => {
      const reply = await inspector.ask({ kind: 'redis', database, words });
      return 'value' in reply ? reply.value : undefined;
    };
    const clauses: string[] = [];
    const keys: { readonly key: string; readonly hasExisted: boolean }[] = [];
    const groups = groupBy(commands, ({ question }) => question.words.map((word) => of(String(word))));
    for (const group of groups.slice(0, MAX_COMMANDS)) {
      const words = group[0]?.question.words.map(String) ?? [];
      if (/^(?:keys|hget)$/i.test(words[0] ?? '') && !group.some(({ hasFound }) => hasFound)) {
        clauses.push(`${of(words.join(' '))}, which found nothing at any check`);
        continue;
      }
      const names = await ask(['command', 'getkeys', ...words]);
      const places = Array.isArray(names) ? names.map((name) => words.indexOf(name, 1)) : [];
      for (const { question, hasFound } of group) {
        // The reply to `sdiff a b` does not show which of the two exists.
        const hasExisted = hasFound && places.length === 1;
        keys.push(...places.map((place) => ({ key: String(question.words[place]), hasExisted })));
      }
    }
    for (const group of groupBy(keys, ({ key }) => of(key))) {
      const names = [...new Set(group.map(({ key }) => key))];
      if (group.some(({ hasExisted }) => hasExisted) || (await ask(['exists', ...names])) !== 0) continue;
      clauses.push(`the Redis key ${of(names[0] ?? '')}, which did not exist at any check`);
    }
    return clauses;
  }
}

/** Whether Redis gives this reply for a key that does not exist. */
function isNothing([command]: readonly (string | number)[], reply: Json | undefined): boolean {
  if (typeof reply === 'number') return reply <= 0;
  if (typeof reply !== 'object' || reply === null) return !reply || (reply === 'none' && /^type$/i.test(`${command}`));
  // The first element of a scan is its cursor.
  const parts = Object.values(reply).slice(/scan$/i.test(`${command}`) ? 1 : 0);
  return parts.every((part) => isNothing([], part));
}
