/**
 * Tests of entering namespaces: arguments, output, exit code, signals and file owners are passed through, and nothing
 * is left when the outer process is killed. A process in a namespace that is gone cannot be queried, so the node of the
 * test writes to a file as long as it lives.
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { missing } from '../../testing/environments/namespaces.ts';
import { IMPORT_STATEMENT, importedBy } from '../launch/imports.ts';

const NOBODY = 65_534;
const SLOW = { timeout: 20_000, interval: 20 };

// The user nobody may have no access to the checkout.
const built = mkdtempSync(join(tmpdir(), 'harness-enter-'));
const source = fileURLToPath(new URL('../../testing/environments/enter.ts', import.meta.url));
for (const file of importedBy(source, IMPORT_STATEMENT).files) cpSync(file, join(built, file));
const program = join(built, source);
chmodSync(built, 0o755);
afterAll(() => rmSync(built, { recursive: true, force: true }));

let folder: string;
let children: Outer[];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'harness-enter-'));
  chmodSync(folder, 0o777);
  children = [];
});
afterEach(() => {
  for (const { child } of children) child.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true });
});

class Outer {
  readonly child: ChildProcessByStdio<null, Readable, null>;
  readonly lines: string[] = [];
  /** The exit code, after all output has been read. */
  readonly ended: Promise<number | null>;

  constructor(words: readonly string[], uid?: number) {
    this.child = spawn(process.execPath, [program, ...words], {
      stdio: ['ignore', 'pipe', 'inherit'],
      ...(uid === undefined ? {} : { uid, gid: uid }),
    });
    createInterface({ input: this.child.stdout }).on('line', (line) => this.lines.push(line));
    this.ended = once(this.child, 'close').then(([code]) => code);
    children.push(this);
  }

  async printed(line: string): Promise<void> {
    const over = this.ended.then((code) => expect.fail(`ended with ${code} before it printed ${line}`));
    await Promise.race([over, vi.waitFor(() => expect(this.lines).toContain(line), SLOW)]);
  }
}

const read = (file: string): string => readFileSync(file, 'latin1');

/** Checks that nothing writes to the file any more. */
async function expectSilence(file: string): Promise<void> {
  await vi.waitFor(async () => {
    const before = read(file);
    await new Promise((resolve) => setTimeout(resolve, 200));
    expect(read(file)).toBe(before);
  }, SLOW);
}

for (const name of ['netns', 'rootless'] as const) {
  const reason = await missing(name);
  describe.skipIf(reason !== undefined)(`${name}${reason === undefined ? '' : ` (${reason})`}`, () => {
    test.each([
      ['exit', 42],
      ['nothing', 0],
    ])('returns the exit code of the task %s', async (task, code) => {
      expect(await new Outer([name, task]).ended).toBe(code);
    });

    test('keeps relative paths and the owner of files', async () => {
      const asNobody = name === 'rootless' && process.getuid?.() === 0;
      const uid = asNobody ? NOBODY : process.getuid?.();
      const file = join(folder, 'written');
      const outer = new Outer([name, 'write', relative(process.cwd(), file)], asNobody ? NOBODY : undefined);
      expect(await outer.ended).toBe(0);
      expect(JSON.parse(read(file))).toEqual({ fabric: name, uid });
      expect(statSync(file).uid).toBe(uid);
    });

    test.each(['nodes', 'deaf'])('a SIGKILL of the outer process ends everything (task %s)', async (task) => {
      const file = join(folder, 'alive');
      const outer = new Outer([name, task, file]);
      await outer.printed('ready');
      await vi.waitFor(() => read(file), SLOW);
      outer.child.kill('SIGKILL');
      await outer.ended;
      await expectSilence(file);
    });

    test('an inner process that is killed early never begins its run', async () => {
      const file = join(folder, 'written');
      const outer = new Outer([name, 'give-up', file]);
      expect(await outer.ended).toBe(0);
      expect(existsSync(`${file}.ready`)).toBe(true);
      expect(existsSync(file)).toBe(false);
    });

    // `netns` and `rootless` differ only in one flag, so the remaining cases run only for one of them.
    if (name === 'netns') return;

    test.each([
      ['SIGINT', 130],
      ['SIGTERM', 143],
    ] as const)('forwards %s once, and returns the exit code of the inner process', async (signal, code) => {
      const file = join(folder, 'alive');
      const outer = new Outer([name, 'wait', file]);
      await outer.printed('ready');
      outer.child.kill(signal);
      expect(await outer.ended).toBe(code);
      expect(outer.lines).toEqual(['ready', signal]);
      await expectSilence(file);
    });

    test('a second signal kills an inner process that does not react', async () => {
      const file = join(folder, 'alive');
      const outer = new Outer([name, 'deaf', file]);
      await outer.printed('ready');
      outer.child.kill('SIGINT');
      // Signals in quick succession count as one request. The interval is long, so that none of them reaches an outer
      // process that is ending.
      const asking = setInterval(() => outer.child.kill('SIGTERM'), 3_000);
      expect(await outer.ended.finally(() => clearInterval(asking))).toBe(137);
      await expectSilence(file);
    });
  });
}
