/** The tables of names and options are complete for the running Node.js, and a later release gets refusals. */
import { readFileSync } from 'node:fs';
import { execaNode } from 'execa';
import { expect, test } from 'vitest';
import { real, startProcess } from '../../../../testing/sim/process/files.ts';
import { fileOf } from '../../../../testing/sim/process/services.ts';
import { OPTIONS, sourcesOfNode, unknownOptions, unknownOptionsIn } from '../known-options.ts';
import { MODULES, type Names, wordsIn } from './known-names.ts';

async function printed(mode: 'now' | 'later' | 'fixed'): Promise<unknown> {
  const nodeOptions = ['--expose-internals', '--no-warnings'];
  return JSON.parse((await execaNode(fileOf('later-release.mjs'), [mode], { nodeOptions, ipc: false })).stdout);
}

test('every module, export, global and member of this Node.js is classified', async () => {
  expect(await printed('now')).toEqual([]);
});

test('a program may look at the names of a later release, and is refused when it uses them', async () => {
  expect(await printed('later')).toEqual({
    looks: [
      ['function', 'function', 7, 3, false],
      ['function', true, 'own', 'function'],
      ['real', 0],
    ],
    codes: ['ERR_NOT_SIMULATED'],
    calls: [
      ...['readline.ask', 'util.clock.now', 'util.Pool', 'util.sleep', 'os.fixed', 'os.table.now', 'os.load'],
      ...[
        'navigator.deviceMemory',
        'stream/promises.spool',
        'Cache',
        'querystring.parse',
        'fs.read with the option lock',
      ],
    ],
  });
});

test('an unknown global that cannot be replaced is refused at once', async () => {
  expect(await printed('fixed')).toEqual(['ERR_NOT_SIMULATED', ['globalThis with the unknown member storage']]);
});

test('no function of node:fs that is listed as simulated is the real one', () => {
  const { fs } = startProcess();
  const unchanged = (id: string, own: object, original: object) =>
    wordsIn((MODULES[id] as Names).simulated).filter(
      (name) => Reflect.get(own, name) !== undefined && Reflect.get(own, name) === Reflect.get(original, name),
    );
  // This class calls the other functions. internal-clocks.ts gives it its timers.
  expect(unchanged('fs', fs, real)).toEqual(['Utf8Stream']);
  expect(unchanged('fs/promises', fs.promises, real.promises)).toEqual([]);
});

test('every option that this Node.js reads is classified, and a new one is found', () => {
  expect(Object.values(unknownOptions()).flat()).toEqual([]);
  const sources = sourcesOfNode();
  for (const { sources: pattern } of Object.values(OPTIONS))
    expect(Object.keys(sources)).toContainEqual(expect.stringMatching(pattern));
  const later = { ...sources, 'internal/fs/locks': "validateBoolean(lock, 'options.lock');" };
  expect(unknownOptionsIn(later).fs).toEqual(['lock']);
});

test.each([
  ['fs', ['fs', 'fs/promises']],
  ['timers', ['timers', 'timers/promises']],
] as const)('every option of %s in @types/node is classified', (module, files) => {
  const text = files
    .map((file) => readFileSync(fileOf(`../../../../node_modules/@types/node/${file}.d.ts`), 'utf8'))
    .join('');
  // Node.js itself applies the options of streams. The others belong to `node:stream/iter`, which needs a flag.
  const bodies = [...text.matchAll(/^ {4}(?:export )?interface (\w*Options\w*)[^{]*\{$([\s\S]*?)^ {4}\}/gm)]
    .filter(([, name = '']) => !/Stream|^Pull|^Writer/.test(name))
    .map(([, , body]) => body);
  const names = new Set(bodies.join('').match(/(?<=^ {8})\w+(?=\??:)/gm));
  const group: { readonly simulated: readonly string[]; readonly refused?: readonly string[] } = OPTIONS[module];
  expect(names.size).toBeGreaterThan(0);
  expect([...names.difference(new Set([...group.simulated, ...(group.refused ?? [])]))]).toEqual([]);
});
