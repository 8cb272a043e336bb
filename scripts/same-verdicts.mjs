/**
 * `npm run same-verdicts`: runs examples and test targets with the last release and with this version, and lists each
 * other exit code and each lost JSON field. Exit code 1 if they are not exactly the corrected results of corrected.ts,
 * and 2 if rows are still to do.
 */
import { realpathSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { compareRows } from '../dist/harness/testing/releases/comparison/compare.js';
import { CORRECTED, LAST_RELEASE, REMOVED } from '../dist/harness/testing/releases/comparison/corrected.js';
import { rowsOfBoth } from '../dist/harness/testing/releases/comparison/rows.js';
import { Side } from '../dist/harness/testing/releases/comparison/side.js';
import { commitOf, obstacleTo, root, withOtherVersion } from './other-version.mjs';

const BAD_ARGUMENTS = 254;
const SAVED = path.join(root, '.ci/results/same-verdicts');

const { version, only, minutes, again } = readArguments();
const obstacle = obstacleTo(version);
if (obstacle !== undefined) refuse(obstacle);
process.exitCode = await withOtherVersion(version, compare);

async function compare(other) {
  const today = path.resolve(root);
  const rows = await rowsOfBoth(realpathSync(other), today);
  if (!rows.some(({ name }) => only.test(name))) {
    console.error(`No row matches --only ${only.source}.`);
    return BAD_ARGUMENTS;
  }
  const endMs = Date.now() + minutes * 60_000;
  return await compareRows(rows, {
    before: new Side(other, { saved: SAVED, again }),
    now: new Side(today, { saved: SAVED, again }),
    corrected: commitOf('HEAD', other).startsWith(LAST_RELEASE) ? CORRECTED : [],
    removed: REMOVED,
    only,
    hasTime: () => Date.now() < endMs,
    print: console.log,
  });
}

function readArguments() {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: { only: { type: 'string' }, minutes: { type: 'string' }, again: { type: 'boolean' } },
    });
    const minutes = Number(values.minutes ?? 'Infinity');
    if (!(minutes >= 0)) throw new Error('--minutes needs a number from 0 on');
    if (positionals.length > 1) throw new Error('Name only one version');
    return { version: positionals[0] ?? LAST_RELEASE, only: new RegExp(values.only), minutes, again: values.again };
  } catch (error) {
    refuse(
      `${error.message}. Usage: npm run same-verdicts -- [COMMIT|FOLDER] [--only PATTERN] [--minutes N] [--again]`,
    );
  }
}

function refuse(sentence) {
  console.error(sentence);
  process.exit(BAD_ARGUMENTS);
}
