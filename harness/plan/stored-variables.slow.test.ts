/** What a target file records of its variables, and who sees them in a replay. */
import { mkdirSync } from 'node:fs';
import { afterEach, expect, test, vi } from 'vitest';
import { secretValue } from '../core/secret-variables.ts';
import { storedVariables, type Variables } from '../core/variables.ts';
import { harnessVersions } from '../core/versions.ts';
import { loadTargetFile } from '../definitions/loading/loaded.ts';
import { Sandbox } from '../testing/cli.ts';
import { forgetRestoredVariables } from './stored-variables.ts';
import { loadTargetOfPlan } from './target-file.ts';

const sandbox = new Sandbox();

afterEach(() => {
  forgetRestoredVariables();
  vi.unstubAllEnvs();
});

/** `later` runs after the load, as a real client does. */
function writeTarget(top: string, later = 'undefined'): void {
  mkdirSync(sandbox.path('node_modules/reader'), { recursive: true });
  sandbox.write('node_modules/reader/index.js', 'exports.all = () => Object.assign({}, process.env);');
  sandbox.write(
    'target.mjs',
    `${top}
    export default {
      name: 'own', ports: 8080, workloads: ['register'], local: { command: 'server' },
      open: () => ({}), refuse: () => ${later},
    };`,
  );
}

async function seenInReplay(variables: Variables): Promise<string | undefined> {
  const plan = {
    target: 'own',
    targetFile: { path: './target.mjs', sha256: '' },
    madeWith: { ...harnessVersions(), variables },
  };
  const { own } = await loadTargetOfPlan(plan, sandbox.path('bug.json'), sandbox.path());
  return own?.refuse?.({}, {} as never);
}

test.each([
  ['at its top level', 'const { READS } = process.env;', 'READS'],
  ['later', '', 'process.env.READS'],
  ['from a copy', "const config = { READS: 'primary', ...process.env };", 'config.READS'],
  ['from a later copy', '', '({ ...process.env }).READS'],
  ['from the copy of a package', "import { all } from 'reader'; const config = all();", 'config.READS'],
  ['from an import', "import { env } from 'node:process';", 'env.READS'],
])('a variable that the file reads %s is recorded and restored', async (_, top, later) => {
  writeTarget(`// UNREAD is only in a comment.\n${top}`, later);
  vi.stubEnv('READS', 'any');
  vi.stubEnv('UNREAD', 'other');
  const { location } = await loadTargetFile('./target.mjs', sandbox.path());
  expect(storedVariables(location)).toEqual({ variables: { READS: 'any' } });
  vi.stubEnv('READS', undefined);
  expect(await seenInReplay({ READS: 'other' })).toBe('other');
  expect(storedVariables(location)).toEqual({ variables: { READS: 'other' } });
});

test('a word in the sources is no variable if the file makes no copy', async () => {
  writeTarget('const { OTHER } = process.env; const READS = process.env.WHERE;');
  vi.stubEnv('READS', 'any');
  expect(storedVariables((await loadTargetFile('./target.mjs', sandbox.path())).location)).toEqual({});
});

test('the harness sees no stored variable, not even one that the target reads', async () => {
  const names = ['HARNESS_ALLOW_OPEN_NETWORK', 'NODE_DEBUG', 'READS', 'UNREAD'];
  for (const name of names) vi.stubEnv(name, undefined);
  writeTarget(
    'const { NODE_DEBUG, READS } = process.env;',
    "[NODE_DEBUG, READS, Object.keys(process.env).includes('UN' + 'READ')].join()",
  );
  expect(await seenInReplay(Object.fromEntries(names.map((name) => [name, '1'])))).toBe('1,1,false');
  for (const name of names) expect(() => secretValue(`secret.${name}`)).toThrow('has no value');
});

test('HARNESS_UNSET leaves out a stored variable and a secret', async () => {
  writeTarget('', "process.env.READS ?? process.env.LOGIN ?? 'default'");
  vi.stubEnv('HARNESS_UNSET', 'READS,LOGIN');
  expect(await seenInReplay({ READS: 'any', LOGIN: '{{secret.LOGIN}}' })).toBe('default');
});

test.each([
  ['', {}],
  ['const { SSL_CERT_FILE } = process.env;', { SSL_CERT_FILE: '{{secret.SSL_CERT_FILE}}' }],
])('the certificates of the machine are recorded only if the file names their variable: %j', async (top, named) => {
  const names = ['GRPC_DEFAULT_SSL_ROOTS_FILE_PATH', 'SSL_CERT_FILE', 'AWS_CA_BUNDLE', 'PGSSLMODE', 'NEVER_SET'];
  writeTarget(`import 'reader';\n${top}`);
  sandbox.write('node_modules/reader/index.js', names.map((name) => `process.env.${name};`).join(''));
  for (const name of names.slice(0, 3)) vi.stubEnv(name, '/etc/ssl/company.pem');
  vi.stubEnv('PGSSLMODE', 'require');
  const { location } = await loadTargetFile('./target.mjs', sandbox.path());
  expect(storedVariables(location)).toEqual({ variables: { PGSSLMODE: 'require', ...named } });
});
