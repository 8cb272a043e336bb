/** Keeps surface.txt up to date. surface.test.ts compares that file with the last release. */
import { expect, test } from 'vitest';
import { build } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { formatSurface } from './surface.ts';
import { surfaceOfToday } from './today.ts';

const sandbox = new Sandbox();

test('surface.txt lists what is public today; if not, run npm run surface', async () => {
  await build();
  const surface = await surfaceOfToday(sandbox.path());
  // `maelstrom` alone only names its subcommand.
  const commands = [...surface.at('commands').members.keys()].filter((name) => name !== 'maelstrom');
  expect([...surface.at('--json').members.keys()]).toEqual(expect.arrayContaining(commands));
  await expect(formatSurface(surface)).toMatchFileSnapshot('surface.txt');
});
