/**
 * Removes what editors, web pages and chats add to a file in YAML or JSON: a Markdown fence around it, no-break spaces
 * in its layout, old line ends, and comments in JSON. Every line keeps its number, and text in quotes or in a block
 * stays as it is.
 */
import { CST, Lexer } from 'yaml';

export function withoutDecoration(file: string, saved: string): string {
  const text = withoutFence(saved.replaceAll(/\r(?!\n)/g, '\n'));
  return withPlainSpaces(/\.jsonc?$/i.test(file) ? withoutComments(text) : text);
}

function withoutFence(text: string): string {
  const lines = text.split('\n');
  const isWritten = (line: string): boolean => line.trim() !== '';
  const [first, last] = [lines.findIndex(isWritten), lines.findLastIndex(isWritten)];
  const [, fence] = /^(`{3,}|~{3,}) ?\w*$/.exec(lines[first]?.trim() ?? '') ?? [];
  if (fence === undefined || first === last || lines[last]?.trim() !== fence) return text;
  return lines.map((line, at) => (at === first || at === last ? '' : line)).join('\n');
}

/** Matches a string, or a comment. The slashes of `http://` begin none, because a .json file may contain YAML. */
const STRING_OR_COMMENT =
  /"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'|(?<![:/]|[a-z](?<!true|false|null))\/(?:\/.*|\*[\s\S]*?(?:\*\/|$))/g;

function withoutComments(text: string): string {
  if (!/^\s*[[{/]/.test(text)) return text;
  return text.replace(STRING_OR_COMMENT, (found) =>
    found.startsWith('//') || (found.startsWith('/*') && found.endsWith('*/')) ? found.replace(/[^\n]/g, ' ') : found,
  );
}

/** Spaces that look like the plain one, which YAML takes for letters. */
const OTHER_SPACE = /[\u00a0\u2000-\u200a\u202f\u3000]/g;

function withPlainSpaces(text: string): string {
  const plain = text.replace(OTHER_SPACE, ' ');
  if (plain === text) return text;
  // Both texts have the same length. The plain one shows where the scalars are, and their insides are kept.
  let [result, isInBlock] = ['', false];
  let isScalarNext = false;
  for (const lexeme of new Lexer().lex(plain)) {
    if (lexeme === CST.SCALAR) isScalarNext = true;
    if (lexeme === CST.SCALAR || lexeme === CST.DOCUMENT || lexeme === CST.FLOW_END) continue;
    const type = isScalarNext ? 'scalar' : CST.tokenType(lexeme);
    const original = text.slice(result.length, result.length + lexeme.length);
    if (type === 'scalar' && isInBlock) result += withPlainIndentation(original);
    else result += type === 'scalar' || type?.endsWith('quoted-scalar') ? original : lexeme;
    if (type === 'scalar' || type === 'block-scalar-header') isInBlock = type !== 'scalar';
    isScalarNext = false;
  }
  return result;
}

const withPlainIndentation = (block: string): string =>
  block.replace(/^[^\S\n]+/gm, (indentation) => indentation.replace(OTHER_SPACE, ' '));
