/** `@` is the place that the stack names, and `// here` the line that an explanation must show. */
import { expect, test } from 'vitest';
import { returningLine } from './returned-query.ts';

test.each([
  'async function add@(a: number) {\n if (!a) return null;\n run(() => { return 1 + a; });\n return db.insert(a); // here\n}',
  'const add = @async (a) =>\n db.insert(a); // here',
  'class A { async add@(a) {\n return db.insert(a); // here\n} }',
  'db.@transaction(async (tx) => { // here\n return tx.insert(a);\n});',
  'run(async () => { @await db.insert(a); // here\n return f(); });',
  'async function add@(a) {\n if (a) return db.update(a);\n return db.insert(a);\n}',
])('%j', (marked) => {
  const text = marked.replace('@', '');
  const line = text.split('\n').findIndex((one) => one.endsWith('// here')) + 1 || undefined;
  expect(returningLine(text, { file: 'a.ts', line: 1, column: marked.indexOf('@') + 1 })).toBe(line);
});
