/** Finds names of source files in comments and documents that do not exist, because the file was renamed or removed. */
import type { Violation } from './imports.ts';
import type { TextFile } from './source.ts';

const FILE_NAME = /(?<![\w./@*{}-])(?:[\w-]+\/)*[\w-]+(?:\.[\w-]+)*\.(?:ts|tsx|mjs)(?![\w-])/g;
const COMMENT = /\/\*[\s\S]*?\*\/|\/\/(?<=^\s*\/\/).*$/gm;
const CODE_SPAN = /(?<!`)`[^`\n]+`(?!`)/g;
const FENCED = /^```[\s\S]*?^```$/gm;
/** Files of users, and of the example target `solo`, which documents and comments name. */
const EXAMPLES =
  /(?:^|\/)(?:my(?:-[\w-]+)?|harness\.config|service(?:\.test)?|solo|kv\/primary)\.(?:ts|mjs)$|^targets\/solo\//;

export function missingFiles(files: readonly TextFile[]): Violation[] {
  // Names may omit leading folders.
  const names = new Set(files.flatMap(({ path }) => path.split('/').map((_, i, parts) => parts.slice(i).join('/'))));
  return files.flatMap((file) =>
    quotesIn(file).flatMap(({ text, line }) =>
      [...text.matchAll(FILE_NAME)]
        .map(([name]) => name)
        .filter((name) => !EXAMPLES.test(name) && !names.has(name))
        .map((name) => ({ path: file.path, line, message: `names a file that does not exist: ${name}` })),
    ),
  );
}

/** The comments of a source, or the code spans of a document, that name a file. */
function quotesIn({ path, text }: TextFile): readonly { readonly text: string; readonly line: number }[] {
  // The tests of the rules have sources in strings.
  if (path.includes('/fixtures/') || path === 'harness/tidy.test.ts') return [];
  const isDocument = path.endsWith('.md');
  if (!isDocument && !/\.(?:tsx?|mjs)$/.test(path)) return [];
  const prose = isDocument ? text.replaceAll(FENCED, (block) => block.replaceAll(/[^\n]/g, '')) : text;
  return [...prose.matchAll(isDocument ? CODE_SPAN : COMMENT)]
    .filter(([quote]) => quote.search(FILE_NAME) !== -1)
    .map((match) => ({
      text: match[0],
      line: prose.slice(0, match.index).split('\n').length,
    }));
}
