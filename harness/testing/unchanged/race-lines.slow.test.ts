/** From a race between two locks to its line and its repair, with the mistake `split-cas` of examples/threaded-server. */
import { cpSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import type { RunRecord } from '../../campaign/record.ts';
import type { Totals } from '../../campaign/totals.ts';
import type { TestPlan } from '../../plan/plan.ts';
import type { HitRate } from '../../plan/reproduction/reproduction.ts';
import { axeFindings, hasChromium, launchChromium, openReport } from '../browser.ts';
import { root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { reasonWithoutPython } from './machine.ts';

const sandbox = new Sandbox();
const LOAD = '--env sim --nemesis stall:brief --key-count 1 --rate 100 --fail-fast --seed 1';
const TEST = `test --target target.yaml --mistake split-cas ${LOAD} --time-limit 60`;
/** After the unlock, or before the next lock. */
const WINDOW = /in (?:compare_and_set \(server\.c:89\), after|put \(server\.c:79\), before) /;
const SOURCE = readFileSync(join(root, 'examples/threaded-server/server.c'), 'utf8');

async function build(flags: string, source = SOURCE) {
  cpSync(join(root, 'examples/threaded-server/target.yaml'), sandbox.path('target.yaml'));
  sandbox.write('server.c', source);
  await execa('cc', ['-pthread', '-o', 'server', 'server.c', ...flags.split(' ')], { cwd: sandbox.path() });
}

const shrink = async (run: string) =>
  (
    await sandbox.json<{ stalledThread: string; plan: TestPlan; file: string; hitRate: HitRate }>(
      `shrink ${run} --effort 1`,
    )
  ).result;

describe.skipIf(reasonWithoutPython())('a race between two locks', () => {
  test('the test quotes its line, and shrinking confirms it among many stalls', async () => {
    await build('-g -O1', SOURCE.replaceAll('(&log_lock);', '(&log_lock); /* password="hunter2" */'));
    const { code, out } = await sandbox.run(TEST, { isExplained: true });
    expect(code).toBe(1);
    expect(out).toMatch(/^ {2}> (?:89|79) \| +pthread_mutex_(?:un)?lock\(&log_lock\); \/\* password="\*{3}"/m);
    const run = realpathSync(sandbox.path('store/latest'));
    const { stalledThread, hitRate, plan } = await shrink(run);
    expect(stalledThread).toMatch(WINDOW);
    expect(stalledThread).toMatch(
      /Line \d+ is `pthread_mutex_\w+\(&log_lock\);.*`\. It was overtaken by .*(?:write|cas) /,
    );
    expect(hitRate.stalledIn).toContain('compare_and_set');
    // A test may name any place, so only its own shrinking confirms one.
    const flags = TEST.replace('stall:brief', plan.nemesis).replace('--seed 1', `--seed ${plan.seed}`);
    expect(await sandbox.run(flags, { isExplained: true })).toMatchObject({
      code: 1,
      out: expect.stringContaining('The likeliest stall'),
    });
    if (!hasChromium) return;

    expect((await sandbox.run(`report ${run}`)).code).toBe(0);
    await using browser = await launchChromium();
    const { page, complaints } = await openReport(browser, pathToFileURL(join(run, 'report.html')).href, {});
    expect(await page.locator('.thread h2').first().textContent()).toMatch(/^The stall that causes it/);
    expect(await page.locator('.thread mark').textContent()).toContain('(&log_lock)');
    expect(await page.locator('.thread strong').first().textContent()).toMatch(/by client \d+, part of the violation/);
    expect([await axeFindings(page), complaints]).toEqual([[], []]);
  });

  test('a replay finds the function again in another build, and passes only after the repair', async () => {
    await build('-g -O1');
    const { file } = await shrink((await sandbox.json(TEST)).result.run);
    // In the second build, only a caller has kept its name.
    for (const flags of ['-g -O0', '-g -O2 -Dput=store -Dcompare_and_set=swap']) {
      await build(flags);
      const { code, result } = await sandbox.json(`replay ${file}`);
      expect([code, result.plan.nemesis]).toEqual([1, expect.stringMatching(/place=\d+\/\d+/)]);
    }

    // Each of the tries would take seconds.
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), timeLimitSeconds: 2 }));
    const repaired = SOURCE.replace('!strcmp(mistake, "split-cas")', '0');
    await build('-g -O1', repaired);
    expect((await sandbox.json(`replay ${file}`)).code).toBe(0);
    // Without the function's name, the tries cannot be those whose hit rate was measured.
    for (const flags of ['-s -O1', '-g -O1 -Dput=store -Dcompare_and_set=swap']) {
      await build(flags, repaired);
      const { code, out } = await sandbox.run(`replay ${file}`);
      expect([code, out.replaceAll(/\s+/g, ' ')]).toEqual([2, expect.stringContaining('needed a stall in')]);
    }
  });

  test('a source that was edited after the build is not quoted', async () => {
    await build('-g -O1');
    sandbox.write('server.c', `\n\n${SOURCE}`);
    const { out } = await sandbox.run(TEST, { isExplained: true });
    expect(out).toMatch(/\(server\.c:\d+\)/);
    expect(out).not.toContain('pthread_mutex');
  });

  test('the summaries count the places, and a journal lists each one once', async () => {
    await build('-g -O1');
    const { out } = await sandbox.run(`test --target target.yaml ${LOAD} --time-limit 3`);
    expect(out).toMatch(/^Places +the load reached \d\d, and stalls tried \d\d$/m);
    const flags = `--env sim --nemesis stall:brief --time-limit 3 --seed 1 --runs 3 --jobs 1 --store ${sandbox.path('store')}`;
    const night = await sandbox.json<{ totals: Totals }>(
      `campaign --target target.yaml --setting mistake=none ${flags}`,
    );
    const [name = ''] = readdirSync(sandbox.path('store/campaigns')).filter((one) => /^\d/.test(one));
    const lines = readFileSync(sandbox.path('store/campaigns', name, 'journal.jsonl'), 'utf8')
      .trim()
      .split('\n');
    const records = lines.map((line) => JSON.parse(line) as Partial<RunRecord>).flatMap(({ places }) => places ?? []);
    const [reached, tried] = (['reached', 'tried'] as const).map(
      (field) => records.flatMap((one) => one[field]).length,
    );
    expect([night.code, records.length > 1, night.result.totals.places]).toEqual([0, true, { reached, tried }]);
  });
});
