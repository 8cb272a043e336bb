/** The journal keeps the plans of failing runs, so a resumed or merged campaign does not depend on the draws. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { beforeAll, expect, test, vi } from 'vitest';
import type { CampaignReport } from '../report/campaign/summary.ts';
import { build } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const SECRET = 'a-token-that-nobody-may-see';
const FORGETFUL = `export default {
  name: 'forgetful',
  nodes: [1, 1],
  workloads: ['rw-register'],
  settings: { token: ['{{secret.TOKEN}}'] },
  start() {},
  open: ({ runtime }) => ({
    async invoke({ f, value }) {
      await new Promise((resolve) => runtime.timers.after(1, resolve));
      return f === 'read' ? { ...value, value: null } : value;
    },
  }),
};`;

async function campaign(words: string, store: string) {
  const { code, out, err } = await sandbox.run(`campaign ${words} --store ${sandbox.path(store)} --json`);
  expect(code, err).toBe(1);
  const report: CampaignReport = JSON.parse(out);
  return report;
}

const linesOf = ({ findings, bugs }: CampaignReport) =>
  [...findings, ...bugs.flatMap(({ otherRuns }) => otherRuns)].map(({ replay }) => replay).toSorted();

beforeAll(build);

test.each(['--jobs 1 --resume', 'merge'])(
  'campaign %s shrinks the recorded runs after other draws',
  async (command) => {
    vi.stubEnv('TOKEN', SECRET);
    sandbox.write('target.mjs', FORGETFUL);
    const flags = '--target ./target.mjs --runs 3 --jobs 1 --nemesis none --time-limit 1 --rate 20 --key-count 1';
    const first = await campaign(`${flags} --seed 1 --most-kept 0`, 'first');
    const path = `${first.directory}/journal.jsonl`;
    const journal = readFileSync(path, 'utf8');
    expect(journal).toContain('"settings":{"token":"{{secret.TOKEN}}"}');
    expect(journal).not.toContain(SECRET);
    // Another seed stands for other draws, and a killed campaign has no summary.
    writeFileSync(path, journal.replace('"seed":1,', '"seed":2,'));
    rmSync(`${first.directory}/summary.json`);
    const again = await campaign(`${command} ${first.directory}`, 'second');
    expect(linesOf(first)).toHaveLength(3);
    expect(linesOf(again)).toEqual(linesOf(first));
    expect(again.bugs).toMatchObject([{ shrunk: expect.any(String), regression: expect.any(String) }]);
  },
);
