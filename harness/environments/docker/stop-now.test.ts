/** Stops a process of this test, whose control group stands for that of a container. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { stopNow } from './stop-now.ts';

test.skipIf(process.platform !== 'linux')('stops a process only if it is in the container', async () => {
  const child = spawn('/bin/cat');
  try {
    const pid = Number(child.pid);
    stopNow(pid, 'another-container');
    child.stdin.write('still running');
    await once(child.stdout, 'data');
    stopNow(pid, readFileSync(`/proc/${pid}/cgroup`, 'latin1'));
    await vi.waitFor(() => expect(readFileSync(`/proc/${pid}/stat`, 'latin1')).toContain(') T '), 20_000);
  } finally {
    child.kill('SIGKILL');
  }
});
