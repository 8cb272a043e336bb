// Registers in a log that is synced before each answer. The faulty version has the mistake that its argument names.
import fs from 'node:fs';
import { isFaulty, lineOf, recover, registers, serve, sync } from '../pairs/services/kit.mjs';

const subject = process.argv[2];
const mistake = isFaulty ? subject : undefined;
const { O_WRONLY, O_DSYNC } = fs.constants;

if (subject.startsWith('format-')) {
  if (!fs.existsSync('FORMAT')) {
    const file = mistake === 'format-in-place' ? 'FORMAT' : 'FORMAT.tmp';
    fs.writeFileSync(file, 'v1', { flush: mistake !== 'format-unsynced' });
    if (file !== 'FORMAT') fs.renameSync(file, 'FORMAT');
  }
  if (fs.readFileSync('FORMAT', 'utf8') !== 'v1') throw new Error('FORMAT is damaged');
}
if (subject === 'prepared' && fs.readFileSync('identity', 'utf8') !== 'id') throw new Error('identity is damaged');

const log = fs.openSync('log', 'a');
// The first page is a header.
if (fs.fstatSync(log).size < 4096) fs.ftruncateSync(log, 4096);
fs.fsyncSync(log);
if (mistake !== 'log-name') sync('.');
const through = fs.openSync('log', O_WRONLY | O_DSYNC);

function append(line) {
  if (subject === 'range' && !isFaulty) return fs.writeSync(through, line, fs.fstatSync(log).size);
  try {
    fs.writeSync(log, line);
  } catch {
    if (mistake !== 'no-space') process.exit(1);
  }
  if (mistake === 'range') return fs.writeSync(through, 'header', 0);
  for (;;) {
    try {
      return fs.fsyncSync(log);
    } catch {
      if (mistake !== 'retry') process.exit(1);
    }
  }
}

serve(registers(recover(), (key, value) => append(lineOf(key, value))));
