/**
 * `harness check` on small histories in the forms of Elle, Jepsen, Maelstrom, PolySI and etcd. Each row of EXPECTED.tsv
 * has a file, its right verdict, the flags, a pattern that a true explanation does not match, and optionally one that it
 * matches.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const folder = fileURLToPath(new URL('../../histories/fixtures/answers/', import.meta.url));

const EXIT_CODES: { readonly [verdict: string]: readonly number[] } = {
  true: [0],
  false: [1],
  'not-invalid': [0, 2],
  'not-valid': [1, 2],
  unknown: [2],
  refused: [254],
  any: [0, 1, 2],
};

const [, ...rows] = readFileSync(`${folder}EXPECTED.tsv`, 'utf8')
  .trim()
  .split('\n')
  .map((line) => line.split('\t'));

test.each(rows)('%s is %s with the flags %s', async (file, verdict, flags, untrue, said) => {
  const { code, out, err } = await sandbox.run([
    'check',
    `${folder}${file}`,
    ...(flags === '-' ? [] : flags.split(' ')),
  ]);
  expect(EXIT_CODES[verdict], out + err).toContain(code);
  // Lines are wrapped, so a sentence can continue on the next one.
  const text = (out + err).replaceAll(/\s+/g, ' ');
  if (untrue !== '-') expect(text).not.toMatch(new RegExp(untrue));
  if (said !== undefined) expect(text).toMatch(new RegExp(said));
});
