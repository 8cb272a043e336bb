/**
 * Checks the GitHub workflows of this repository with actionlint, and checks that actionlint finds mistakes in them.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createLinter } from 'actionlint';
import { expect, test } from 'vitest';

const FOLDER = fileURLToPath(new URL('../../../.github/workflows', import.meta.url));
const lint = await createLinter();

test.each(readdirSync(FOLDER))('%s is valid, and a mistake in it is found', (name) => {
  // This version of actionlint is older than that runner.
  const text = readFileSync(join(FOLDER, name), 'utf8').replaceAll('ubuntu-26.04', 'ubuntu-22.04');
  expect(lint(text, name)).toEqual([]);
  expect(lint(text.replace('runs-on:', 'run-on:'), name)).not.toEqual([]);
  expect(
    lint(text.replace('matrix.env', 'matrix.environment').replace('matrix.os', 'matrix.system'), name),
  ).not.toEqual([]);
});
