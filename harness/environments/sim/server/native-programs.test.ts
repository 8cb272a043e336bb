import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { nativePrograms } from './native-programs.ts';

test.runIf(process.platform === 'linux').for([
  ["cc: error: unrecognized command-line option '-std=gnu23'; did you mean '-std=gnu2x'?", 'install gcc-14'],
  ['keeper.c:1:10: fatal error: errno.h: No such file or directory', 'apt-get install libc6-dev'],
])('a compiler that says "%s" gets the advice to %s', ([said, advice]) => {
  const folder = mkdtempSync(join(tmpdir(), 'harness-compiler-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  writeFileSync(join(folder, 'cc'), `#!/bin/sh\necho "${said}" >&2\nexit 1\n`, { mode: 0o755 });
  vi.stubEnv('PATH', folder);
  vi.stubEnv('XDG_CACHE_HOME', folder);
  expect(nativePrograms).toThrow(advice);
});
