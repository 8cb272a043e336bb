/** Shards in a git repository, each of which builds a program with other bytes. */
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const git = (...words: string[]) =>
  execa('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.org', ...words], { cwd: sandbox.path() });

const TARGET = `import './built.mjs';
export default {
  name: 'built', nodes: [1, 1], workloads: ['rw-register'], start() {},
  open({ runtime }) {
    const held = new Map();
    return { async invoke({ f, value }) {
      await new Promise((resolve) => runtime.timers.after(1, resolve));
      if (f === 'write') held.set(value.key, value.value);
      return { ...value, value: held.get(value.key) ?? null };
    } };
  },
};`;
const SMALL = '--runs 2 --jobs 1 --nemesis none --time-limit 1 --rate 20 --concurrency 1 --seed 1';

test.each([
  { tree: 'a clean commit', code: 0 },
  { tree: 'a commit with an edit', isEdited: true, code: 2 },
  { tree: 'a named commit with an edit', isEdited: true, env: { HARNESS_COMMIT: '1234567' }, code: 2 },
  { tree: 'a commit without the target file', tracked: 'source.txt', code: 2 },
])('two builds of $tree merge with exit code $code', async ({ isEdited, tracked = '.', env = {}, code }) => {
  sandbox.write('target.mjs', TARGET);
  sandbox.write('source.txt', 'first');
  await git('init');
  await git('add', tracked);
  await git('commit', '-m', 'first');
  for (const shard of ['1', '2']) {
    sandbox.write('built.mjs', `// built at ${shard}`);
    const flags = `${SMALL} --shard ${shard}/2 --store ${sandbox.path('shards', shard)}`;
    const { code, out, err } = await sandbox.run(`campaign --target target.mjs ${flags}`, { env });
    expect(code, out + err).toBe(0);
    if (isEdited) sandbox.write('source.txt', 'second');
  }
  const merged = await sandbox.run(`campaign merge ${sandbox.path('shards')} --store ${sandbox.path('store')}`, {
    env,
  });
  const notes = merged.err.replaceAll(/\s+/g, ' ');
  expect(merged.code, merged.out).toBe(code);
  expect(notes.includes('they count as the same code')).toBe(code === 0);
  expect(notes.includes('known bugs are not replayed')).toBe(code !== 0);
});
