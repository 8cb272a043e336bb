/**
 * A run for tests that kill it: it has an entry, a folder with a file, and a process, and prints the id of that
 * process.
 */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RunEntry } from '../../environments/real/leftovers.ts';

const [registry = '', run = ''] = process.argv.slice(2);
const entry = new RunEntry(run, registry);
writeFileSync(join(entry.folder, 'data'), 'x');
const { pid = 0 } = spawn('/bin/sleep', ['600'], { detached: true, stdio: 'ignore' });
entry.addProcesses([{ name: 'n1', pid }]);
const gone = spawn('sh', ['-c', ':'], { stdio: 'ignore' });
entry.addProcesses([{ name: 'n2', pid: gone.pid ?? 0 }]);
gone.once('exit', () => console.log(pid));
