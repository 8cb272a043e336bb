/**
 * `npm run bench readers -- --out FOLDER [--against FOLDER] [--case N] NAME...`: makes one folder for each named row of
 * the field suite, for a reader who does not know its bug: the library, the wrapper, and what the harness prints. It
 * takes the failing run that `npm run bench field -- NAME` has found. With --against, another built checkout explains it.
 * The folders are numbered in the order of the names. It starts no reader, and judges no answer.
 */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { UserError } from '../harness/core/errors.ts';
import { readBugs } from './field/bugs.ts';
import { failingFlags } from './field/campaign.ts';
import { CACHE, install } from './field/install.ts';
import { outputsOf } from './readers/outputs.ts';
import { copyLibrary, copyWrapper } from './readers/sources.ts';

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    out: { type: 'string' },
    against: { type: 'string' },
    case: { type: 'string' },
    cache: { type: 'string', default: CACHE },
  },
});
if (values.out === undefined || names.length === 0)
  throw new UserError('give --out FOLDER, and rows of the field suite');
const [out, cache, against] = [resolve(values.out), resolve(values.cache), values.against && resolve(values.against)];
const bugs = readBugs(fileURLToPath(new URL('../../examples/field', import.meta.url)));

for (const [at, name] of names.entries()) {
  if (values.case !== undefined && Number(values.case) !== at + 1) continue;
  const bug = bugs.find((one) => one.name === name && one.table === 'lockstep');
  if (bug === undefined) throw new UserError(`${name} is no row of a library in lockstep`);
  const flags = failingFlags(bug, join(cache, 'stores', name, 'affected-1'));
  if (flags === undefined) throw new UserError(`no failing run is stored: run npm run bench field -- ${name}`);
  const { project } = await install(bug, 'affected', cache);
  const folder = join(out, `case${String(at + 1).padStart(2, '0')}`);
  // The output has paths, so these must not name the row.
  const cwd = mkdtempSync(join(tmpdir(), 'project-'));
  try {
    cpSync(project, cwd, { recursive: true });
    const { how, files } = await outputsOf({ bug, flags, cwd }, against);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    for (const [file, text] of files) writeFileSync(join(folder, file), text);
    copyWrapper(project, join(folder, 'wrapper'));
    await copyLibrary(bug.affected, cwd, join(folder, 'library'));
    console.log(`${folder}: ${name}, ${how}`);
  } finally {
    rmSync(cwd, { recursive: true });
  }
}
