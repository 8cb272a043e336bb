/** Reads from a Dockerfile how its image starts: command, directory, variables, ports. It builds nothing. */
import { posix } from 'node:path';
import { refusal } from './entry.ts';
import type { Variable } from './variables.ts';

export interface Words {
  readonly place: string;
  readonly words: readonly string[];
}

export interface Stage {
  /** The image that the first of its stages is built on. */
  readonly base: string;
  readonly directory: string;
  readonly environment: ReadonlyMap<string, Variable>;
  readonly ports: readonly string[];
  /** From the context of the build, to an absolute path in the image. */
  readonly copies: readonly { readonly place: string; readonly from: string; readonly to: string }[];
  readonly entrypoint?: Words | undefined;
  readonly command?: Words | undefined;
  readonly healthcheck?: Words | undefined;
}

interface Build {
  readonly target: string | undefined;
  readonly args: ReadonlyMap<string, string>;
}

/** Returns the stage `target`, or the last one. */
export function stageOf(file: string, text: string, { target, args }: Build): Stage {
  const stages = new Map<string, Stage>();
  const values = new Map<string, string>();
  let name = '';
  let stage: Stage | undefined;
  let inherited: Words | undefined;
  const expanded = (text: string): string =>
    text.replaceAll(
      /\\([$"'\\ ])|\$(?:(\w+)|\{(\w+)(?::?([-+])([^}]*))?\})/g,
      (_, escaped?: string, plain?: string, braced?: string, operator?: string, other = '') => {
        const variable = plain ?? braced ?? '';
        const value = stage?.environment.get(variable)?.value ?? values.get(variable);
        return escaped ?? (operator === '+' ? (value ? other : '') : value || other);
      },
    );
  const unquoted = (word: string): string =>
    word
      .replaceAll(
        /'([^']*)'|"((?:\\.|[^"\\])*)"|(?:\\.|[^'"\\])+/g,
        (all, single?: string, double?: string) => single ?? expanded(double ?? all),
      )
      .slice(0, MAX_LENGTH);
  for (const { place, keyword, rest } of instructionsOf(file, text)) {
    const words = (rest.match(/(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|\S)+/g) ?? []).map(unquoted);
    if (keyword === 'ARG') {
      for (const [variable = '', value] of words.map((word) => word.split(/=(.*)/s))) {
        values.set(variable, args.get(variable) ?? value ?? values.get(variable) ?? '');
      }
    } else if (keyword === 'FROM') {
      const [base = '', , alias = `#${stages.size}`] = words.filter((word) => !word.startsWith('--'));
      name = alias.toLowerCase();
      stage = stages.get(base.toLowerCase()) ?? { base, directory: '/', environment: new Map(), ports: [], copies: [] };
      inherited = stage.command;
    } else if (stage !== undefined) {
      const change: Partial<Stage> = changeOf(stage, { place, keyword, rest }, words, stages);
      stage = Object.assign({}, stage, change);
      // A new entry point resets the command of the base image.
      if (keyword === 'ENTRYPOINT' && stage.command === inherited) stage = { ...stage, command: undefined };
    }
    if (stage !== undefined) stages.set(name, stage);
  }
  const found = target === undefined ? stage : stages.get(target.toLowerCase());
  if (found !== undefined) return found;
  throw refusal(
    { place: `${file}:1` },
    target === undefined ? 'there is no FROM: add it' : `there is no stage ${target}: correct build.target`,
  );
}

const MAX_LENGTH = 32_768;
const MAX_COPIES = 1000;

interface Instruction {
  readonly place: string;
  readonly keyword: string;
  readonly rest: string;
}

function changeOf(
  stage: Stage,
  { place, keyword, rest }: Instruction,
  words: readonly string[],
  stages: ReadonlyMap<string, Stage>,
): Partial<Stage> {
  const commandIn = (text: string): Words => ({ place, words: jsonWords(text) ?? ['/bin/sh', '-c', text] });
  switch (keyword) {
    case 'WORKDIR':
      return { directory: posix.resolve(stage.directory, words.join(' ')) };
    case 'EXPOSE':
      return { ports: [...stage.ports, ...words] };
    case 'CMD':
      return { command: commandIn(rest) };
    case 'ENTRYPOINT':
      return { entrypoint: commandIn(rest) };
    case 'HEALTHCHECK': {
      const [, test] = /(?:^|\s)CMD\s+(.*)/is.exec(rest) ?? [];
      return { healthcheck: test === undefined ? undefined : commandIn(test) };
    }
    case 'ENV': {
      const [first = '', ...others] = words;
      const pairs = first.includes('=') ? words.map((word) => word.split(/=(.*)/s)) : [[first, others.join(' ')]];
      const added = pairs.map(([name = '', value = '']) => [name, { place, value }] as const);
      return { environment: new Map([...stage.environment, ...added]) };
    }
    case 'ADD':
    case 'COPY': {
      const paths = jsonWords(rest.replace(/^(?:--\S+\s+)*/, '')) ?? words.filter((word) => !word.startsWith('--'));
      const to = posix.resolve(stage.directory, paths.at(-1) ?? '');
      const other = words
        .find((word) => word.startsWith('--from='))
        ?.slice('--from='.length)
        .toLowerCase();
      const earlier = other === undefined ? undefined : ((stages.get(other) ?? stages.get(`#${other}`))?.copies ?? []);
      const added = paths.slice(0, -1).flatMap((from) => {
        if (earlier === undefined) return [{ place, from, to }];
        // What an earlier stage has from the context, this one has from there, too.
        return earlier.flatMap((copy) => {
          const below = posix.relative(copy.to, posix.resolve('/', from));
          return below.startsWith('..') ? [] : [{ place, from: posix.join(copy.from, below), to }];
        });
      });
      return { copies: [...stage.copies, ...added].slice(-MAX_COPIES) };
    }
    default:
      return {};
  }
}

function jsonWords(text: string): readonly string[] | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return Array.isArray(value) ? value.map(String) : undefined;
  } catch {
    // Docker gives it to a shell, too.
    return undefined;
  }
}

function* instructionsOf(file: string, text: string): Generator<Instruction> {
  let [joined, first] = ['', 0];
  let heredoc: string | undefined;
  for (const [index, line] of [...text.split(/\r\n?|\n/), ''].entries()) {
    if (heredoc !== undefined) {
      if (line.trim() === heredoc) heredoc = undefined;
      continue;
    }
    if (/^\s*(?:#|$)/.test(line)) continue;
    if (joined === '') first = index + 1;
    const trimmed = line.trimEnd();
    joined += trimmed.endsWith('\\') ? trimmed.slice(0, -1) : trimmed;
    if (trimmed.endsWith('\\')) continue;
    const [, keyword = '', rest = ''] = /^\s*(\S+)\s*(.*)$/s.exec(joined) ?? [];
    if (/^(?:RUN|COPY|ADD)$/i.test(keyword)) heredoc = /(?:^|\s)<<-?["']?([A-Za-z_]\w*)/.exec(rest)?.[1];
    yield { place: `${file}:${first}`, keyword: keyword.toUpperCase(), rest };
    joined = '';
  }
}
