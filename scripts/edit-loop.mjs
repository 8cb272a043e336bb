/**
 * `npm run edit-loop -- COMMIT`: measures the processor time of a build after one edited line, and of `npm test`, for that
 * commit and for the last one. Both run in temporary checkouts. Needs bash.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import path from 'node:path';
import { withOtherVersion } from './other-version.mjs';

const BAD_ARGUMENTS = 254;
/** The pages import the second file, and not the first. */
const EDITED = ['harness/explain/stall.ts', 'harness/core/wording.ts'];

const [other] = process.argv.slice(2);
if (other === undefined) {
  console.error('Usage: npm run edit-loop -- COMMIT');
  process.exit(BAD_ARGUMENTS);
}

await withOtherVersion(other, (theirs) =>
  withOtherVersion('HEAD', (ours) => {
    for (const file of EDITED) {
      for (const folder of [theirs, ours]) appendFileSync(path.join(folder, file), '// An edit.\n');
      compare(`build after an edit of ${file}`, 'npm run build', [theirs, ours]);
    }
    compare('npm test', 'npm test', [theirs, ours]);
  }),
);

function compare(title, command, folders) {
  const [theirs, ours] = folders.map((cwd) => processorSeconds(command, cwd));
  console.log(
    `${title}: ${other} ${theirs.toFixed(1)} s, HEAD ${ours.toFixed(1)} s (${Math.round((100 * ours) / theirs)} %)`,
  );
}

/** User and system time, with that of all child processes. The output of the command goes to standard error. */
function processorSeconds(command, cwd) {
  const script = `LC_NUMERIC=C TIMEFORMAT='%U %S'; { time ${command} >&3 2>&3; } 3>&2 2>&1`;
  const [user, system] = execFileSync('bash', ['-c', script], {
    cwd,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).split(' ');
  return Number(user) + Number(system);
}
