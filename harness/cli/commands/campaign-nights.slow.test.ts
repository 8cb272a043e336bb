/** The nights of a team. Each one has a fresh clone, and of the night before only the history of campaigns. */
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, test } from 'vitest';
import type { Bug } from '../../campaign/bugs/bug.ts';
import { bugStateText } from '../../report/campaign/bug-text.ts';
import { build, root } from '../../testing/built.ts';
import { Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();
beforeAll(build);

/** Both mistakes give stale reads: `evicts` after a pause, and `forgets` after a restart. */
const targetWith = (...mistakes: string[]) => `
  const mistakes = ${JSON.stringify(mistakes)};
  const encode = (value) => Buffer.from(JSON.stringify(value));
  const decode = (bytes) => JSON.parse(Buffer.from(bytes).toString());
  export default {
    name: 'cells',
    workloads: ['rw-register'],
    nodes: [1, 1],
    start({ network, disk, timers, clock }) {
      const lines = mistakes.includes('forgets') ? [] : Buffer.from(disk.read('log') ?? []).toString().split('\\n');
      const cells = new Map(lines.filter((line) => line.endsWith(']')).map((line) => JSON.parse(line)));
      const tick = (before) => timers.after(50, () => {
        if (mistakes.includes('evicts') && clock.monotonic() - before > 1e8) cells.clear();
        tick(clock.monotonic());
      });
      tick(clock.monotonic());
      network.receive((client, bytes) => {
        const { id, f, key, value } = decode(bytes);
        if (f === 'write') cells.set(key, value);
        disk.append('log', Buffer.from('\\n' + (f === 'write' ? JSON.stringify([key, value]) : '')));
        const answer = encode({ id, value: cells.get(key) ?? null });
        disk.sync('log', () => network.send(client, answer));
      });
    },
    open: ({ runtime: { network, timers, random }, node, timeoutMs }) => ({
      invoke: ({ f, value }) => new Promise((resolve, reject) => {
        const [id, timer] = [random.float(), timers.after(timeoutMs, () => reject(new Error('timeout')))];
        network.receive((_, bytes) => {
          if (decode(bytes).id !== id) return;
          timer.cancel();
          resolve({ ...value, value: decode(bytes).value });
        });
        network.send(node, encode({ id, f, ...value }));
      }),
    }),
  };`;

const run = (folder: string, line: string) =>
  execa(line.replaceAll(/npx (?:--no-install )?harness/g, `node ${root}bin/harness.js`), {
    shell: true,
    cwd: sandbox.path(folder),
    reject: false,
    env: { GITHUB_STEP_SUMMARY: sandbox.path(folder, 'job.md'), HARNESS_COMMIT: '' },
  });

async function commit(code: string): Promise<string> {
  sandbox.write('origin/target.mjs', code);
  const git = 'git -c user.name=test -c user.email=test@example.com';
  return (
    await run('origin', `git add -A . ':!job.md' && ${git} commit -q --allow-empty -m edit && git rev-parse HEAD`)
  ).stdout;
}

const FLAGS =
  '--target ./target.mjs --nemesis kill,pause --nemesis-interval 0.4 --time-limit 2 --rate 20 --concurrency 2 --key-count 3 --op-timeout 0.2 --jobs 1 --effort 1';

async function night(number: number) {
  const [clone, history] = [`night-${number}`, 'store/campaigns.sqlite'];
  await run('.', `git clone -q origin ${clone}`);
  if (number > 1) cpSync(sandbox.path(`night-${number - 1}`, history), sandbox.path(clone, history));
  const campaign = `npx harness campaign ${FLAGS} --runs ${number === 1 || number === 3 ? 16 : 4} --name nightly --seed ${number}`;
  for (const shard of [1, 2]) await run(clone, `${campaign} --shard ${shard}/2 --store shards/${shard}`);
  const last = 'npx harness campaign merge shards';
  const { exitCode, stdout, stderr } = await run(clone, `rm -f job.md; ${last} --junit junit.xml --json`);
  expect(exitCode, stderr).toBeLessThan(2);
  const summary: { bugs: Bug[]; valid: unknown; directory: string } = JSON.parse(stdout);
  expect(existsSync(join(summary.directory, 'report.html'))).toBe(true);
  const states = summary.bugs.map(
    (bug) => `${bug.identity.needs}: ${bug.state === 'passed' ? bug.state : bugStateText(bug)}`,
  );
  return { ...summary, exitCode, states, read: (file: string) => readFileSync(sandbox.path(clone, file), 'utf8') };
}

test('six nights: two bugs, one accepted, one repaired, one back', async () => {
  await run('.', 'git init -q origin');
  const start = await commit(targetWith('evicts'));
  const first = await night(1);
  expect(first).toMatchObject({
    exitCode: 1,
    states: ['a delay or loss: new'],
    bugs: [{ firstNight: { commit: start } }],
  });

  cpSync(sandbox.path('night-1/store'), sandbox.path('artifact/store'), { recursive: true });
  await run('origin', `npx harness accept ../artifact/${first.bugs[0]?.regression} --reason 'ticket <1>'`);
  const good = await commit(targetWith('evicts'));
  const second = await night(2);
  const accepted = 'a delay or loss: still failing, accepted';
  expect(second).toMatchObject({ exitCode: 0, valid: false, passed: true, states: [accepted] });
  expect(second.read('job.md')).toMatch(/^## ACCEPTED.*report\.html.*ticket \\<1\\>/s);
  expect(second.read('junit.xml')).toMatch(/failures="0".*<skipped/s);

  await commit('export default {');
  await commit(targetWith('evicts'));
  const culprit = await commit(targetWith('evicts', 'forgets'));
  const third = await night(3);
  expect(third).toMatchObject({ exitCode: 1, states: ['a restart: new', accepted] });
  const [rare] = third.bugs;
  expect(rare).toMatchObject({ firstNight: { commit: culprit }, nightBefore: { commit: good } });
  const { stdout } = await run('night-3', `${rare?.bisect}`);
  expect(stdout).toContain(`${culprit} is the first bad commit`);

  cpSync(sandbox.path('night-3', `${rare?.regression}`), sandbox.path('origin/regressions/renamed.json'));
  await commit(targetWith('evicts'));
  expect(await night(4)).toMatchObject({ exitCode: 0, states: [accepted, 'a restart: passed'] });

  await commit(targetWith('evicts', 'forgets'));
  const fifth = await night(5);
  expect(fifth).toMatchObject({ exitCode: 1, states: ['a restart: back again', accepted] });
  expect(fifth.bugs[0]?.name).toBe(rare?.name);

  await commit(targetWith());
  const sixth = await night(6);
  expect(sixth).toMatchObject({
    exitCode: 0,
    valid: true,
    states: ['a restart: passed', 'a delay or loss: passed'],
  });
  expect(sixth.bugs[1]?.notes.join()).toContain('still accepts it');
});
