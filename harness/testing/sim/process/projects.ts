/**
 * Small projects as people write them. Each prints what it sees, and a simulated node must print the same as a real one.
 * They are texts, because their tsconfig.json and their decorators do not fit those of the harness.
 */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { findTarget } from '../../../definitions/loading/loaded.ts';
import { DEFAULTS } from '../../../plan/plan.ts';
import { planOf } from '../../../plan/plan-of.ts';
import { runTest } from '../../../runner/run.ts';
import { fileOf } from './services.ts';

export interface Project {
  readonly local: { readonly command: string; readonly workingDirectory?: string };
  readonly files: { readonly [path: string]: string | object };
  /** The lines that the node prints after `seen:`. */
  readonly seen: readonly string[];
}

const allIn = (directory: string): string => [directory, '*'].join('/');

const SERVER = `
const values = new Map();
globalThis.see = (...values) => console.log('seen:', ...values);
require('node:http').createServer((request, response) => {
  const [, key, value] = request.url.split('/');
  if (request.method === 'PUT') values.set(key, value);
  response.writeHead(values.has(key) ? 200 : 404).end(values.get(key));
}).listen(Number(process.env.PORT), process.env.HOST);`;

const DECORATED = `
import '../serve.cjs';
import { Store } from './store';
Object.assign(Reflect, { metadata: (key: string, types: any) => () => see(key, [types].flat().map((type) => type.name)) });
const Named = (): any => (_owner: object, name?: string, index?: unknown) => see('decorated', name, typeof index);
class Payment { @Named() amount!: number; }
@Named() class Controller { constructor(@Named() readonly store: Store) {} }
see(Object.keys(new Payment()), Object.keys(new Controller(new Store())));`;

const decoratedFiles = {
  'tsconfig.json': `\uFEFF{ // as NestJS writes it
    "compilerOptions": { "target": "ES2021", "experimentalDecorators": true, "emitDecoratorMetadata": true, }, }`,
  'src/store/index.ts': 'export class Store {}',
  'src/main.ts': DECORATED,
};

/** The harness does not install ts-node, so only the simulation runs it. ts-node 10.9 prints these lines. */
export const withTsNode: Project = {
  local: { command: 'ts-node -T {{folder}}/src/main.ts' },
  files: decoratedFiles,
  seen: [
    "design:type [ 'Number' ]",
    'decorated amount undefined',
    "design:paramtypes [ 'Store' ]",
    'decorated undefined number',
    'decorated undefined undefined',
    "[] [ 'store' ]",
  ],
};

/** With values that TypeScript 7 has removed. */
export const withOldTsconfig: Project = {
  local: { command: 'ts-node -T src/main.ts', workingDirectory: '.' },
  files: {
    'tsconfig.json': {
      compilerOptions: {
        target: 'ES5',
        moduleResolution: 'node',
        importsNotUsedAsValues: 'remove',
        experimentalDecorators: true,
        emitDecoratorMetadata: true,
      },
    },
    'src/parser.js': "module.exports = () => 'called';",
    'src/main.ts': `import '../serve.cjs';
      import * as parser from './parser';
      Object.assign(Reflect, { metadata: (_key: string, type: any) => () => see(type.name) });
      const Column = (): any => () => {};
      class User { @Column() name: string | null; }
      see(parser(), Object.keys(new User()));`,
  },
  seen: ['String', 'called []'],
};

const MAIN_MODULE = `import './serve.cjs';
import { fileURLToPath } from 'node:url';
import isCommonMain from './other.cjs';
import isMain from './other.mjs';
see(import.meta.main, isMain, isCommonMain, fileURLToPath(import.meta.url).startsWith(process.argv[1]));`;

const mainModule = (command: string, type: string | undefined): Project => ({
  local: { command, workingDirectory: '.' },
  files: {
    'package.json': { type, main: 'main.mjs' },
    'other.cjs': 'module.exports = require.main !== undefined;',
    'other.mjs': 'export default import.meta.main;',
    ...Object.fromEntries(['mjs', 'mts', 'ts'].map((ending) => [`main.${ending}`, MAIN_MODULE])),
  },
  seen: ['true false false true'],
});

export const projects: { readonly [name: string]: Project } = {
  'legacy decorators, for which tsx writes no metadata': {
    local: { command: 'tsx --tsconfig {{folder}}/tsconfig.json "{{folder}}/src/main.ts"' },
    files: decoratedFiles,
    seen: withTsNode.seen.filter((line) => !line.startsWith('design:')),
  },
  'a monorepo with extends, paths, standard decorators and both kinds of modules': {
    local: { command: 'node --import tsx {{folder}}/api/main.ts' },
    files: {
      'tsconfig.base.json': {
        compilerOptions: { target: 'ES2022', paths: { [allIn('@')]: ['./none', './lib'].map(allIn) } },
      },
      'api/tsconfig.json': { extends: '../tsconfig.base.json' },
      'api/package.json': { type: 'module', version: '1.2.3' },
      'api/limit.ts': 'export enum Limit { High = 21 }',
      'lib/twice/index.ts': 'export const twice = (n: number) => 2 * n; export const cache = typeof require.cache;',
      'api/main.ts': `import '../serve.cjs';
        import { cache, twice } from '@/twice';
        import { Limit } from './limit.js';
        import { version } from './package.json';
        const named = (method: () => number, { name }: ClassMethodDecoratorContext) => () => [name, method()];
        class Api { @named limit() { return twice(Limit.High); } }
        see(await new Api().limit(), version, cache, typeof require, process.env.HARNESS_NODE);
        see(/main.ts:\\d+/.exec(new Error().stack)[0]);`,
    },
    seen: ["[ 'limit', 42 ] 1.2.3 object undefined n1", 'main.ts:8'],
  },
  'baseUrl, a namespace, and import.meta in CommonJS': {
    local: { command: 'tsx src/main.ts', workingDirectory: '.' },
    files: {
      'tsconfig.json': { compilerOptions: { baseUrl: 'src', moduleResolution: 'node10', esModuleInterop: false } },
      'src/limits.ts': 'export namespace Limits { export const high = 3; }',
      'src/main.ts': `import '../serve.cjs';
        import { Limits } from 'limits';
        see('é import.meta', Limits.high, import.meta.url.endsWith('/src/main.ts'), typeof module);`,
    },
    seen: ['é import.meta 3 true object'],
  },
  'npm start with a script before it, variables and compiled code': {
    local: { command: 'npm start --prefix {{folder}}/app -- "last word"' },
    files: {
      'app/package.json': {
        name: 'app',
        scripts: {
          prestart: 'node step.js first && npm run -s second',
          second: 'node step.js "$npm_package_name"',
          start: `MODE=\${MODE:-production} node dist/main`,
        },
      },
      'app/step.js': "setTimeout(() => console.log('seen:', process.argv[2], process.env.npm_lifecycle_event), 5);",
      'app/dist/main.js': `require('../../serve.cjs');
        see(process.env.MODE, process.argv.slice(2), require('node:path').basename(process.cwd()), require.main === module);`,
    },
    seen: ['first prestart', 'app second', "production [ 'last word' ] app true"],
  },
  'a working directory, conditions, and pino with transports': {
    local: { command: 'node -C development --env-file=.env main.mjs', workingDirectory: 'app' },
    files: {
      'app/.env': 'GREETING=hello',
      'app/package.json': { imports: { '#kind': { development: './development.mjs', default: './none.mjs' } } },
      'app/development.mjs': "export default 'development';",
      'app/transport.mjs': `import build from 'pino-abstract-transport';
        import { writeSync } from 'node:fs';
        export default ({ prefix }) => build(async (lines) => {
          for await (const line of lines) writeSync(1, \`seen: \${prefix} \${line[lines.messageKey]}\\n\`);
        }, { expectPinoConfig: true });`,
      'app/main.mjs': `import pino from 'pino';
        import kind from '#kind';
        setInterval(() => {}, 1000);
        const log = pino({ messageKey: 'text', transport: { target: './transport.mjs', options: { prefix: kind } } });
        log.info(process.env.GREETING);
        await new Promise((resolve) => log.flush(resolve));
        const file = pino.transport({ target: 'pino/file' });
        await new Promise((resolve) => file.on('ready', resolve));
        file.write('seen: pino/file\\n');
        await new Promise((resolve) => file.on('close', resolve).end());
        await import('../serve.cjs');`,
    },
    seen: ['development hello', 'pino/file'],
  },
  ...Object.fromEntries(
    [
      { command: 'node main.mjs', type: undefined },
      { command: 'node -r ./other.cjs --import ./other.mjs .', type: 'module' },
      { command: 'tsx main.mts', type: undefined },
      { command: 'node --import tsx main.ts', type: 'module' },
      ...['module', undefined].map((type) => ({
        command: 'node main.ts',
        type,
      })),
    ].map(({ command, type }) => [
      `the main ES module of \`${command}\` in a package of the type ${type}`,
      mainModule(command, type),
    ]),
  ),
  'the rules of Node.js for TypeScript without a tool': {
    local: { command: 'node main.ts', workingDirectory: '.' },
    files: {
      'tsconfig.json': { compilerOptions: { paths: { plugin: ['./plugin.ts'] } } },
      'plugin.ts': "export const name: string = 'plugin'; Reflect.set(globalThis, 'plugin', true);",
      'common.cts':
        "const size: number = 2; module.exports = [size, typeof require.cache, require('./plugin.ts').name];",
      'enum.ts': 'export enum Level { High }',
      'types.ts': 'export type Id = string;',
      'user.ts': "import { Id } from './types.ts';",
      'data.json': {},
      'main.ts': `import { name } from './plugin.ts';
        import common from './common.cts';
        import './serve.cjs';
        see(Reflect.get(globalThis, 'plugin'), ...common);
        for (const other of ['./enum.ts', './plugin', './plugin.js', 'plugin', './data.json', './user.ts'])
          see(await import(other).then(() => 'loaded', (error: any) => error.code ?? error.name));`,
    },
    seen: [
      'true 2 object plugin',
      'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX',
      ...Array.from({ length: 3 }, () => 'ERR_MODULE_NOT_FOUND'),
      'ERR_IMPORT_ATTRIBUTE_MISSING',
      'SyntaxError',
    ],
  },
  'options of Node.js that change what a program does': {
    local: { command: 'node --unhandled-rejections=none --max-http-header-size 999 main.cjs', workingDirectory: '.' },
    files: {
      'main.cjs': `require('./serve.cjs');
        Promise.reject(new Error('ignored'));
        setTimeout(() => see(require('node:http').maxHeaderSize), 1);`,
    },
    seen: ['999'],
  },
  'the main module in CommonJS and TypeScript': {
    local: { command: 'tsx main.ts', workingDirectory: '.' },
    files: {
      'other.ts': 'export const isMain = require.main === module;',
      'main.ts': `import './serve.cjs';
        import { isMain } from './other';
        see(require.main === module, isMain, process.argv[1] === __filename);`,
    },
    seen: ['true false true'],
  },
  'packages that an earlier process has loaded': {
    local: { command: 'npm start' },
    files: {
      'package.json': { scripts: { start: 'node app/main.cjs 1 && node app/main.cjs 2' } },
      'app/main.cjs': `const { prototype } = require('node:module');
        const [{ _compile }, [, , round]] = [prototype, process.argv];
        prototype._compile = function (source, ...rest) { return _compile.call(this, source.replace('#', round), ...rest); };
        const { later, ...values } = require('one');
        later.then((loaded) => console.log('seen:', Object.values(values).join(), loaded.default));
        if (round === '2') require('../serve.cjs');`,
      'app/node_modules/one/index.js': `exports.at = /\\w+\\.js:\\d+:\\d+/.exec(new Error().stack)[0];
        Object.assign(this, require('./cycle'), { round: require('two'), detected: require('./detected').default });
        exports.later = import('./later.mjs');
        try { require('./broken'); } catch (error) { exports.error = error.name; }
        return;`,
      'app/node_modules/one/cycle.js': "exports.before = Object.keys(require('.')); // no newline",
      'app/node_modules/one/detected.js': "export default 'detected';",
      'app/node_modules/one/later.mjs': "export default 'later';",
      'app/node_modules/one/broken.js': 'const module = 1 1;',
      'app/node_modules/two/package.json': { exports: { import: './none.js', require: './round.js' } },
      'app/node_modules/two/round.js': "module.exports = '#';",
    },
    seen: [1, 2].map((round) => `index.js:1:37,at,${round},detected,SyntaxError later`),
  },
  'modules that the service has written': {
    local: { command: 'node {{folder}}/main.mjs' },
    files: {
      'main.mjs': `import './serve.cjs';
        import fs from 'node:fs';
        import { createRequire } from 'node:module';
        const require = createRequire(\`\${process.cwd()}/\`);
        fs.mkdirSync('plugin');
        fs.writeFileSync('state.json', '[1]');
        fs.writeFileSync('plugin/index.js', 'exports.state = require("../state");');
        fs.writeFileSync('own.mjs', 'export { state } from "./plugin/index.js";');
        see((await import(require.resolve('./own.mjs'))).state, require('./plugin').state, require('./state.json'));
        see(await import(\`\${process.cwd()}/none.mjs\`).catch((error) => error.code));`,
    },
    seen: ['[ 1 ] [ 1 ] [ 1 ]', 'ERR_MODULE_NOT_FOUND'],
  },
};

/** Returns the path of the target file. The project has the packages of the harness. */
export function writeProject(folder: string, { local, files }: Omit<Project, 'seen'>): string {
  const target = {
    name: 'project',
    nodes: [1, 1],
    ports: 8080,
    local,
    environment: { HOST: '{{host}}', PORT: '{{port}}' },
    operations: { read: { request: 'GET /{{key}}', absent: 404 }, write: { request: 'PUT /{{key}}/{{value}}' } },
  };
  for (const [path, content] of Object.entries({ 'serve.cjs': SERVER, 'target.json': target, ...files })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), typeof content === 'string' ? content : JSON.stringify(content));
  }
  symlinkSync(fileOf('../../../../node_modules'), join(folder, 'node_modules'));
  return join(folder, 'target.json');
}

/** Runs the project, and returns the verdict and what its node has seen. */
export async function runProject(folder: string, project: Project, env: 'sim' | 'local') {
  const store = join(folder, 'store');
  const target = await findTarget(writeProject(folder, project), folder);
  const plan = planOf({ ...DEFAULTS, target, env, nodes: 1, nemesis: 'none', timeLimitSeconds: 1, rate: 20, seed: 1 });
  const { valid } = await runTest(plan, { store, target });
  const log = readFileSync(join(store, 'latest/nodes/n1.log'), 'utf8');
  return { valid, seen: [...log.matchAll(/seen: (.*)/g)].map(([, line]) => line) };
}
