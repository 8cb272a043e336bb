/**
 * Reads a start script for a shell as a list of commands. It knows what such scripts usually have: loops that wait for a
 * database, `export`, `if` with a comparison, and `exec "$@"`. It runs nothing, and throws NeedsShell for all else.
 */
import { ASSIGNMENT, commandsIn, NeedsShell, shellWords } from '../../environments/launch/shell-words.ts';

type Variables = { readonly [name: string]: string };

export interface Script {
  readonly commands: readonly (readonly string[])[];
  readonly exported: Variables;
  /** Whether a loop that only waits was left out. */
  readonly waits: boolean;
  /** The variables that its commands use without a value or a default. */
  readonly unset: ReadonlySet<string>;
}

const PART = /'[^']*'|"(?:\\.|[^"\\])*"|\\.|(?<=^|\s)#[^\n]*|./gs;
const WAITER = /\b(?:pg_isready|nc|ncat|netcat|psql|redis-cli|curl|wget)\b|\/dev\/tcp\//;
const QUIET = /\s*(?:[12&]?>\s*\/dev\/null|[12]?>&[12])/g;
const MAX_STATEMENTS = 500;

export function scriptOf(text: string, parameters: readonly string[], environment: Variables): Script {
  const statements = statementsIn(text);
  const variables: { [name: string]: string } = { ...environment };
  for (const [i, word] of parameters.entries()) variables[`_${i + 1}`] = word;
  const wordsIn = (command: string): readonly string[] =>
    command
      .replaceAll(/('[^']*')|\$(?:\{(\d)\}|(\d))/g, (all, quoted, a, b) =>
        quoted || (a ?? b) === '0' ? all : `\${_${a ?? b}}`,
      )
      .split(/(?<=^|\s)("?\$(?:@|\{@\})"?)(?=\s|$)/)
      .flatMap((piece, i) => (i % 2 === 1 ? parameters : shellWords(piece, variables)));
  const script = {
    commands: [] as (readonly string[])[],
    exported: {} as { [name: string]: string },
    waits: false,
    unset: new Set<string>(),
  };
  const branches: ('taken' | 'open' | 'over')[] = [];
  for (let statement = statements.shift(); statement !== undefined; statement = statements.shift()) {
    const [, keyword = '', rest = ''] = /^(\S+)\s*(.*)/s.exec(statement) ?? [];
    const isActive = branches.every((state) => state === 'taken');
    if (keyword === 'if') branches.push(isActive ? (holds(rest, wordsIn) ? 'taken' : 'open') : 'over');
    else if (keyword === 'elif' || keyword === 'else') {
      const isOpen = branches.pop() === 'open';
      branches.push(isOpen ? (keyword === 'else' || holds(rest, wordsIn) ? 'taken' : 'open') : 'over');
    } else if (keyword === 'fi') branches.pop();
    else if (!isActive) continue;
    else if (/^(?:until|while|for)$/.test(keyword)) {
      const body = statements.splice(0, statements.indexOf('done') + 1);
      if (!onlyWaits(statement, body)) throw new NeedsShell(`a loop with ${keyword}`);
      script.waits = true;
    } else {
      for (const command of commandsIn(statement)) {
        if (/^(?:echo|printf|set [-+])/.test(command) && !/[>|]/.test(command.replaceAll(/"[^"]*"|'[^']*'/g, '')))
          continue;
        const words = wordsIn(command);
        const [first = '', second = '0'] = words;
        const pairs = (first === 'export' ? words.slice(1) : words).map((word) => ASSIGNMENT.exec(word));
        if (first === 'exit' && second === '0') return script;
        if (pairs.every((pair) => pair !== null)) {
          for (const [, name = '', value = ''] of pairs) {
            variables[name] = value;
            if (first === 'export' || name in environment || name in script.exported) script.exported[name] = value;
          }
        } else if (/^(?:export|exit|set|shift|source|\.|:|case|trap|eval|function|unset|\[\[?|test|\{)$/.test(first)) {
          throw new NeedsShell(first);
        } else {
          script.commands.push(words);
          for (const name of variablesIn(command)) if (!(name in variables)) script.unset.add(name);
        }
        if (first === 'exec') return script;
      }
    }
  }
  return script;
}

const variablesIn = (command: string): readonly string[] =>
  [...command.matchAll(/'[^']*'|\\.|\$([a-z_]\w*)|\$\{([a-z_]\w*)\}/gi)].flatMap(
    ([, plain, braced]) => plain ?? braced ?? [],
  );

/** Without comments, and with `then`, `do` and `else` apart from what follows them. */
function statementsIn(text: string): string[] {
  const statements = [''];
  for (const [part] of text.replaceAll(/\r\n?/g, '\n').replaceAll('\\\n', '').matchAll(PART)) {
    if (part.startsWith('#')) continue;
    const last = statements.pop() ?? '';
    if (part === ';' || (part === '\n' && !/&&\s*$/.test(last))) statements.push(last, '');
    else statements.push(last + (part === '\n' ? ' ' : part));
    if (statements.length > MAX_STATEMENTS) throw new NeedsShell(`more than ${MAX_STATEMENTS} lines`);
  }
  return statements
    .map((statement) =>
      statement
        .replaceAll(QUIET, '')
        .trim()
        .replace(/^(?:then|do)(?:\s+|$)/, ''),
    )
    .flatMap((statement) => statement.split(/(?<=^else)\s+/))
    .filter((statement) => statement !== '');
}

function onlyWaits(head: string, body: readonly string[]): boolean {
  const isIdle = (statement: string) =>
    /^(?:(?:echo|printf|sleep|break|exit|if|else|fi|done)\b|\w+=|\(\()/.test(statement) || WAITER.test(statement);
  return WAITER.test([head, ...body].join(' ')) && body.some((one) => /\bsleep\b/.test(one)) && body.every(isIdle);
}

/** A test of texts, such as `[ "$MIGRATE" = true ]`. */
function holds(condition: string, wordsIn: (command: string) => readonly string[]): boolean {
  const [, inside] = /^\[\[?\s(.*?)\s\]\]?$/s.exec(condition) ?? [];
  const words = inside === undefined ? [] : wordsIn(inside);
  const [a = '', b = '', c = ''] = words;
  if (words.length === 1) return a !== '';
  if (words.length === 2 && /^-[zn]$/.test(a)) return (b === '') === (a === '-z');
  // The value of a placeholder is not known yet.
  if (words.length === 3 && /^(?:==?|!=)$/.test(b) && !`${a}${c}`.includes('{{')) return (a === c) === (b !== '!=');
  throw new NeedsShell(`if ${condition}`);
}
