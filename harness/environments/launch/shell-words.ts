/**
 * Reads the part of the shell's language that start scripts in package.json use: words, quotes, `$NAME`, `${NAME:-default}`
 * and `&&`. It runs nothing, and throws NeedsShell for all else.
 */

/** The message is the text that only a shell understands. */
export class NeedsShell extends Error {
  override readonly name = 'NeedsShell';
}

type Variables = { readonly [name: string]: string };

const PART = /'[^']*'|"(?:\\.|[^"\\])*"|\\.|\$\{[^}]*\}|&&|\s+|[^\s'"\\&$]+|\$\w*|./gs;
const VARIABLE = /\\([$"\\`])|\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?:(:?)-([^}$'"`]*))?\})|(\$[({\d$@*#?!]|`)/g;
const OPERATOR = /\|\||[|;&<>()`*]|^[~#]/;

/** Splits a script at `&&`. */
export function commandsIn(script: string): readonly string[] {
  const commands = [''];
  for (const [part] of script.matchAll(PART)) commands.push(part === '&&' ? '' : `${commands.pop()}${part}`);
  return commands.map((command) => command.trim()).filter((command) => command !== '');
}

const KEYWORDS = /^(?:(?:then|else|do|\{)\s+)+/;

/** Each command that a script may run, whatever joins them. The file of a redirection counts as one, and patterns stay text. */
export function possibleCommandsIn(script: string): readonly string[] {
  const joined = script.replaceAll(PART, (part) =>
    /^['"\\]|^\$\{/.test(part) ? part : part.replaceAll(/[|;&<>()`\n]+/g, ' && ').replaceAll(/[*~#]/g, '\\$&'),
  );
  return commandsIn(joined).map((command) => command.replace(KEYWORDS, ''));
}

/** The words of one command, with the values of its variables. */
export function shellWords(command: string, variables: Variables): readonly string[] {
  const words: string[] = [];
  let word: string | undefined;
  const end = (): void => {
    if (word !== undefined) words.push(word);
    word = undefined;
  };
  const add = (text: string): void => {
    word = (word ?? '') + text;
  };
  for (const [part] of command.matchAll(PART)) {
    if (/^\s/.test(part)) {
      if (part.includes('\n')) throw new NeedsShell('a line break');
      end();
    } else if (/^['"]$/.test(part)) throw new NeedsShell(`a ${part} that is not closed`);
    else if (part.startsWith("'")) add(part.slice(1, -1));
    else if (part.startsWith('"')) add(expanded(part.slice(1, -1), variables));
    else if (part.startsWith('\\')) add(part.slice(1));
    else if (part.startsWith('$')) {
      // Without quotes, the spaces in a value separate words, except in an assignment.
      const value = expanded(part, variables);
      const isAssignment = [...words, word ?? ''].every((one) => ASSIGNMENT.test(one));
      for (const [i, piece] of (isAssignment ? [value] : value.split(/\s+/)).entries()) {
        if (i > 0) end();
        if (piece !== '') add(piece);
      }
    } else {
      const [operator] = OPERATOR.exec(word === undefined ? part : `_${part}`) ?? [];
      if (operator !== undefined) throw new NeedsShell(operator);
      add(part);
    }
  }
  end();
  return words;
}

export const ASSIGNMENT = /^([A-Za-z_]\w*)=(.*)$/s;

function expanded(text: string, variables: Variables): string {
  return text.replaceAll(VARIABLE, (_all, ...groups: (string | undefined)[]) => {
    const [escaped, plain, braced, colon, fallback, other] = groups;
    if (other !== undefined) throw new NeedsShell(other);
    if (escaped !== undefined) return escaped;
    const value = variables[plain ?? braced ?? ''];
    return value === undefined || (value === '' && colon === ':') ? (fallback ?? '') : value;
  });
}
