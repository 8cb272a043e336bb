/**
 * Files as people write them for the harness, with the default export that each must give. The first file of a row is
 * loaded. They are texts, because their syntax does not fit the rules of this repository.
 */

interface UserFiles {
  readonly files: { readonly [path: string]: string };
  readonly value: unknown;
}

const TYPES = 'export interface Row { id: number }\nexport type Id = number;\nexport const first = 1;';
const MODULES = { 'package.json': '{ "type": "module" }' };
const COMMON_JS = { 'package.json': '{ "type": "commonjs" }' };
const PACKAGES = {
  'node_modules/computed/index.js': "for (const name of ['one', 'two']) exports[name] = name;",
  'node_modules/computed/deep.js': "module.exports = 'deep';",
  'node_modules/compiled/index.js': "exports.__esModule = true; exports.default = 'main'; exports.other = 'other';",
  'node_modules/modern/package.json': '{ "type": "module", "exports": { "import": "./main.js" } }',
  'node_modules/modern/main.js': 'export let count = await 0; export const add = () => count++;',
};

export const userFiles: { readonly [name: string]: UserFiles } = {
  'types, and await at the top': {
    files: { 'a.ts': 'const n: number = await Promise.resolve(1); export default { n };', ...COMMON_JS },
    value: { n: 1 },
  },
  'enums, namespaces and parameter properties': {
    files: {
      'a.ts': "import { Level, Point, Units } from './b'; export default [Level.High, Units.ms, new Point(3).x];",
      'b.ts': `export const enum Level { High = 2 }
        export namespace Units { export const ms = 1000; }
        export class Point { constructor(readonly x: number) {} }`,
    },
    value: [2, 1000, 3],
  },
  'decorators with metadata': {
    files: {
      'a.ts': `import { Row } from './types';
        const seen: unknown[] = [];
        const Named = (): any => (_: object, name?: string) => void seen.push(name);
        Object.assign(Reflect, { metadata: (key: string, type: any) => () => void seen.push(type?.name ?? key) });
        class Payment { @Named() amount: number = 1; @Named() row?: Row; }
        Reflect.deleteProperty(Reflect, 'metadata');
        export default [seen, new Payment().amount];`,
      'types.ts': TYPES,
    },
    value: [['Number', 'amount', 'Object', 'row'], 1],
  },
  'types that are imported and exported like values': {
    files: {
      'a.ts': `import { defineTarget, Target } from 'consistency-harness';
        import { Row, first, Id } from './all';
        // A Row has an Id.
        const row: Row = { id: first }; let target: Target;
        export default [row, 'Row', typeof defineTarget];`,
      'all/index.ts': "export { Row, first } from '../types'; import { Id } from '../types'; export { Id };",
      'types.ts': TYPES,
    },
    value: [{ id: 1 }, 'Row', 'function'],
  },
  'imports without an extension, with that of the output, of folders and of JSON': {
    files: {
      'a.mts': `import b from './b'; import c from './c.js'; import d from './d'; import e from './e.mjs';
        import f from './f'; import data, { version } from './data.json';
        import again from './data.json' with { type: 'json' };
        export default [b, c, d, e, f, data, version, again, (await import('./g')).default];`,
      'b.ts': "export default 'b';",
      'c.ts': "export default 'c' as string;",
      'd/index.js': "export default 'd';",
      'e.mts': "export default 'e';",
      'f.cjs': "module.exports = 'f';",
      'g.ts': "export default 'g';",
      'data.json': '{ "version": 2 }',
    },
    value: ['b', 'c', 'd', 'e', 'f', { version: 2 }, 2, { version: 2 }, 'g'],
  },
  'packages in CommonJS and ES modules': {
    files: {
      'a.ts': `import { one } from 'computed'; import * as all from 'computed'; import deep from 'computed/deep';
        import main, { other } from 'compiled'; import { add, count } from 'modern';
        add();
        export default [one, all.two, deep, main, other, count];`,
      ...PACKAGES,
    },
    value: ['one', 'two', 'deep', 'main', 'other', 1],
  },
  'the default export of a compiled package, which is all its exports only for Node.js itself': {
    files: {
      'a.ts': "import b from './b.mjs'; import c from './c.js'; import d from './d/d.js'; export default [b, c, d];",
      'b.mjs': "import all from 'compiled'; export default all.default;",
      'c.js': "import main from 'compiled'; export default main;",
      'd/d.js': "import all from 'compiled'; export default all.default;",
      'd/package.json': MODULES['package.json'],
      ...PACKAGES,
    },
    value: ['main', 'main', 'main'],
  },
  'an imported type whose name is also a field, a parameter, or follows a quote in a pattern': {
    files: {
      'a.ts': "import b from './b'; import c from './c'; import d from './d'; export default [b, c, d];",
      'b.ts': "import { Id, first } from './types'; const id: Id = first; export default { Id: id };",
      'c.ts': "import { Id } from './types'; const same = (Id: Id) => Id; export default same(2);",
      'd.ts': `import { Id } from './types'; const quote = /['"]/; const id: Id = 3; export default [id, 'Id'];`,
      'types.ts': TYPES,
    },
    value: [{ Id: 1 }, 2, [3, 'Id']],
  },
  'imports of which each name is marked as a type': {
    files: {
      'a.ts': "import { type Row } from './row'; import { type A, type B } from './server'; export default 1 as A;",
      'row.d.ts': 'export interface Row { id: number }',
      'server.ts': "export type A = 1; export type B = 2; throw new Error('the server has started');",
    },
    value: 1,
  },
  'own variables with the names of those of CommonJS': {
    files: {
      'a.mjs': `const __filename = 'file', __dirname = 'folder'; const [name, module] = 'a:b'.split(':');
        export default [__filename, __dirname, name, module];`,
    },
    value: ['file', 'folder', 'a', 'b'],
  },
  'import beside other changes of module.exports': {
    files: {
      'a.ts': "import { sep } from './b'; import c from './c'; export default [sep, c];",
      'b.ts': "import { sep } from 'node:path'; Object.assign(module.exports, { sep });",
      'c.js': "import { sep } from 'node:path'; if (sep) { module.exports = 'c'; }",
    },
    value: ['/', 'c'],
  },
  'a variable of CommonJS after a block in a template': {
    // biome-ignore lint/suspicious/noTemplateCurlyInString: this is the text of a file
    files: { 'a.ts': 'export default `${[1].map((n) => { return n; }) + typeof __dirname}`;' },
    value: '1string',
  },
  'the order of imports': {
    files: {
      'a.ts': "import './first'; import { seen } from 'second'; export default seen;",
      'first.ts': "Object.assign(globalThis, { order: ['first'] }); export {};",
      'node_modules/second/index.js': 'exports.seen = globalThis.order; delete globalThis.order;',
    },
    value: ['first'],
  },
  'the variables of CommonJS beside import': {
    files: {
      'a.ts': `import { basename } from 'node:path'; import { own } from './b';
        export default [basename(__filename), __dirname === import.meta.dirname, require('./c').c, require.main === module, own];`,
      'b.ts': `import { createRequire } from 'node:module';
        const require = createRequire(import.meta.url);
        export const own = require('computed').one;`,
      'c.ts': "export const c: string = 'c';",
      ...PACKAGES,
      ...MODULES,
    },
    value: ['a.ts', true, 'c', false, 'one'],
  },
  ...Object.fromEntries(
    ['a.cjs', 'a.js', 'a.cts', 'a.ts'].map((name) => [
      `CommonJS in ${name}`,
      {
        files: {
          [name]: `const { defineTarget } = require('consistency-harness');
            module.exports = { all: [typeof defineTarget, require('./b').b, require('./c.json'), typeof require.cache] };`,
          'b.ts': "export const b: string = 'b';",
          'c.json': '[1]',
          ...MODULES,
        },
        value: { all: ['function', 'b', [1], 'object'] },
      },
    ]),
  ),
  ...Object.fromEntries(
    ['a.mjs', 'a.js', 'a.cts', 'a.tsx', 'a'].map((name) => [
      `an ES module in ${name}`,
      {
        files: { [name]: "import { first } from './types'; export default first;", 'types.ts': TYPES, ...COMMON_JS },
        value: 1,
      },
    ]),
  ),
  'import = and export =': {
    files: { 'a.cts': "import path = require('node:path');\nexport = { separator: path.sep };" },
    value: { separator: '/' },
  },
  ...Object.fromEntries(
    ['a.ts', 'a.js'].map((name) => [
      `import beside module.exports in ${name}`,
      { files: { [name]: "import { sep } from 'node:path';\nmodule.exports = { sep };" }, value: { sep: '/' } },
    ]),
  ),
  'TypeScript in node_modules, beside another copy of the harness': {
    files: {
      'node_modules/kit/target.ts': `import { defineTarget } from 'consistency-harness'; import { size } from 'sources';
        import { b } from './b.js';
        export default [typeof defineTarget, size, b] as const;`,
      'node_modules/kit/b.js':
        "import { defineTarget } from 'consistency-harness'; export const b = typeof defineTarget;",
      'node_modules/sources/package.json': '{ "main": "main.ts" }',
      'node_modules/sources/main.ts': 'export const size: number = 4;',
      'node_modules/consistency-harness/index.js': "throw new Error('the other copy');",
    },
    value: ['function', 4, 'function'],
  },
  'a cycle': {
    files: {
      'a.ts': "import { name } from './b'; export const own = () => 'a'; export default name();",
      'b.ts': "import { own } from './a'; export const name = () => own();",
    },
    value: 'a',
  },
  'paths and baseUrl of tsconfig.json': {
    files: {
      'test/a.ts': "import { first } from '@types'; import b from 'src/b'; export default [first, b];",
      'tsconfig.json': '{ "compilerOptions": { "baseUrl": ".", "paths": { "@types": ["src/types"] } } }',
      'src/types.ts': TYPES,
      'src/b.ts': 'export default 2;',
    },
    value: [1, 2],
  },
};

/** The first file of a row must be refused with this message. */
export const wrongUserFiles: readonly (readonly [files: UserFiles['files'], message: RegExp])[] = [
  [{ 'a.ts': 'type A = 1;\n\nthrow new Error("no");' }, /^a.ts:3: no$/],
  [{ 'a.ts': 'interface A {\n}\n\nexport enum B { b }\n\n\nthrow new Error("no");' }, /^a.ts:7: no$/],
  [{ 'a.ts': 'export default {\n  a: 1 as number,\n  b: ,\n};' }, /^a.ts:3: Expression expected$/],
  [{ 'a.mjs': 'export default {\n  a: 1,\n  b: ,\n};' }, /^a.mjs:3: \w/],
  [{ 'a.cjs': 'module.exports = {\n  a: 1,\n  b: ,\n};' }, /^a.cjs:3: \w/],
  [{ 'a.ts': "import './b';", 'b.ts': '\nlet b: = 1;' }, /^a.ts: .*b.ts:2: Type expected$/],
  [{ 'a.mjs': "import './b.mjs';", 'b.mjs': '\nlet b = ;' }, /^a.mjs: .*b.mjs:2: \w/],
  [{ 'a.ts': "\nimport { b } from './b';\nb();" }, /^a.ts:2: Cannot find module '.\/b'$/],
  [{ 'a.ts': "\nimport { b } from 'absent';\nb();" }, /^a.ts:2: Cannot find module 'absent'$/],
  [
    { 'a.ts': "\nimport { absent } from 'consistency-harness';\nabsent();" },
    /^a.ts:2: .*'consistency-harness'.*'absent'$/,
  ],
];
