/**
 * Patterns that aim a fault at files, such as `*.wal`. A pattern is only compared with the paths that an environment
 * has listed in the folder of a node. It never becomes a path or a part of a command.
 */

const MAX_LENGTH = 200;

/** What is wrong with a pattern, and what to do. Undefined if it is correct. */
export function patternProblem(pattern: string): string | undefined {
  if (pattern === '' || pattern.length > MAX_LENGTH)
    return `files needs a pattern of 1 to ${MAX_LENGTH} characters, such as files=*.log`;
  const [special] = /[\s\p{C},@:\\[\]{}]/u.exec(pattern) ?? [];
  if (special !== undefined)
    return `a pattern of files has only the wildcards *, ** and ?: write ? in place of ${JSON.stringify(special)}`;
  if (pattern.split('/').some((name) => ['', '.', '..'].includes(name)))
    return 'a pattern names files below the folder of the node: write it like data/*.log, without . or .. and without a / at either end';
  return undefined;
}

/** `path` begins in the folder of the node. As in .gitignore, a pattern without a slash matches in every folder. */
export function matchesPattern(pattern: string, path: string): boolean {
  const names = pattern.includes('/') ? pattern.split('/') : ['**', pattern];
  return matches(names, path.split('/'), '**', (wanted, name) =>
    matches([...wanted], [...name], '*', (one, character) => one === '?' || one === character),
  );
}

/** `any` stands for any number of items. Unlike a regular expression, this takes no longer with many wildcards. */
function matches(
  pattern: readonly string[],
  items: readonly string[],
  any: string,
  fits: (wanted: string, item: string) => boolean,
): boolean {
  // For each number of items, whether the pattern so far matches that many.
  let reached = [true, ...items.map(() => false)];
  for (const wanted of pattern) {
    const [before, first] = [reached, reached.indexOf(true)];
    if (first < 0) return false;
    reached =
      wanted === any
        ? before.map((_, count) => count >= first)
        : [false, ...items.map((item, at) => before[at] === true && fits(wanted, item))];
  }
  return reached.at(-1) === true;
}
