/** `harness shrink`, and `harness replay` with its reproductions: unchanged, edited, damaged, and from older code. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Sandbox, terminal } from '../../testing/cli.ts';

const sandbox = new Sandbox();
const FAILING = 'test --bug answered-before-replication --nodes 3 --time-limit 2 --seed 1 --fail-fast';

const inStore = (words: string): string => `${words} --store ${sandbox.path('store')}`;

async function shrunken(): Promise<{ file: string; text: string }> {
  await sandbox.run(FAILING);
  const { code, result } = await sandbox.json<{ readonly file: string }>(inStore('shrink latest'));
  expect(code).toBe(0);
  return { file: result.file, text: readFileSync(result.file, 'utf8') };
}

describe('harness shrink', () => {
  test('writes a small reproduction into the folder of the run', async () => {
    const { result: run } = await sandbox.json(FAILING);
    const { code, out, err } = await sandbox.run(inStore('shrink latest --verbose'));
    expect({ code, err }).toEqual({ code: 0, err: '' });
    expect(out).toMatch(/^Reproduction +before +after\noperations +\d+ +[1-3]\nfaults +0 +0\n/);
    expect(out).toMatch(/\nWithout bug {3}passes/);
    expect(out.replaceAll(/[\s\\]+/g, ' ')).toContain(
      `Replay npx --no-install harness replay ${run.run}/reproduction.json`,
    );
    expect(existsSync(`${run.run}/reproduction.json`)).toBe(true);
    // The replay becomes the latest run, so its own replay line must not go through that link.
    const { result } = await sandbox.json(inStore(`replay ${sandbox.path('store/latest/reproduction.json')}`));
    expect(result.replay).toBe(`npx --no-install harness replay ${run.run}/reproduction.json`);
  });

  /** Presses Ctrl+C when the search shows its progress. */
  function interruptedShrink() {
    const stop = new AbortController();
    const bar = terminal((text) => /operations/.test(text) && stop.abort());
    return sandbox.run(inStore('shrink latest --verbose'), { bar, interrupted: stop.signal });
  }

  test('keeps a smaller reproduction and its cause after Ctrl+C', async () => {
    const { file, text } = await shrunken();
    const causeFile = file.replace('reproduction.json', 'cause.json');
    const cause = readFileSync(causeFile, 'utf8');
    const { out, err } = await interruptedShrink();
    expect(out).toMatch(/^Runs +\d+; interrupted before everything was tried\nKept\s/m);
    expect(err).toBe('');
    expect([readFileSync(file, 'utf8'), readFileSync(causeFile, 'utf8')]).toEqual([text, cause]);
  });

  test('replaces a reproduction that does not fail, and its cause in the run and the report', async () => {
    const { file, text } = await shrunken();
    const [causeFile, report] = ['cause.json', 'report.html'].map((name) => file.replace('reproduction.json', name));
    const page = readFileSync(report ?? '', 'utf8');
    writeFileSync(file, text.replace(/"bug": "[\w-]+"/, '"bug": null'));
    expect((await interruptedShrink()).out).toMatch(
      /interrupted before everything was tried\nWritten\s[\s\S]+Why it happened/,
    );
    expect(readFileSync(file, 'utf8')).toContain('"bug": "answered-before-replication"');
    expect(JSON.parse(readFileSync(causeFile ?? '', 'utf8'))).toMatchObject({ isReplayed: true });
    expect(readFileSync(report ?? '', 'utf8') === page).toBe(false);
  });

  test('reports that the run does not fail', async () => {
    await sandbox.run('test --time-limit 1 --seed 1');
    const { code, out } = await sandbox.run(inStore('shrink latest'));
    expect(code).toBe(2);
    expect(out).toContain('did not fail when it was repeated');
  });

  test.each([
    ['shrink', 'harness shrink needs a run: name a run directory or "latest"'],
    ['shrink nothing', 'nothing: no such directory, and no such run in the store'],
    ['shrink latest --checker siblings', 'unknown checker siblings; available: '],
    ['shrink latest --checker stats', 'checker stats did not find this run invalid; choose one that did: linearizable'],
    ['shrink latest --effort 0', '--effort must be a whole number from 1 to 1000, got 0'],
  ])('refuses "%s"', async (typed, sentence) => {
    await sandbox.run(FAILING);
    const { code, out, err } = await sandbox.run(inStore(typed));
    expect({ code, out }).toEqual({ code: 254, out: '' });
    expect(err).toContain(sentence);
  });
});

describe('harness replay of a reproduction', () => {
  test('fails in the same way each time, and stores a run that can be checked', async () => {
    const { file } = await shrunken();
    const { code, result: one } = await sandbox.json(`replay ${file}`);
    const { result: two } = await sandbox.json(`replay ${file}`);
    expect(code).toBe(1);
    expect(one).toMatchObject({ valid: false, reproduction: { failed: true, misfits: [] } });
    const history = (run: string): string => readFileSync(`${run}/history.jsonl`, 'utf8');
    expect(history(one.run)).toBe(history(two.run));
    const { result: again } = await sandbox.json(`check ${one.run}`);
    expect(again.valid).toBe(false);
    expect((await sandbox.json(`replay ${one.run}`)).result).toMatchObject({ identical: true, valid: false });
  });

  const event = '{"afterMs":1,"from":"n1","to":"c0","name":"gossip","fate":"drop"}';
  test.each<[string, edit: (text: string) => string, code: number, result: string]>([
    ['of a fixed bug', (text) => text.replace(/"bug": "[\w-]+"/, '"bug": null'), 0, 'the failure did not show again'],
    [
      'of older code',
      (text) => text.replace(/"bug": "[\w-]+"/, '"bug": null').replace('"messages": []', `"messages": [${event}]`),
      2,
      'drop of gossip from n1 to c0 after 0.001 s: no such message was sent',
    ],
  ])('%s', async (_what, edit, expected, sentence) => {
    const { text } = await shrunken();
    const { code, out } = await sandbox.run(`replay ${sandbox.write('edited.json', edit(text))}`);
    expect(code).toBe(expected);
    expect(out.replaceAll(/\s+/g, ' ')).toContain(sentence);
  });

  test.each<[string, text: string, sentence: string]>([
    ['damaged', '{"version": 1, "repro', 'expected JSON, got'],
    ['of something else', '{"version": 1}', 'not a reproduction: it has no field reproduction'],
    ['of another version', '{"version": 9}', 'expected version 1, got 9'],
  ])('refuses a file that is %s in one sentence', async (_what, text, sentence) => {
    const { code, out, err } = await sandbox.run(`replay ${sandbox.write('bad.json', text)}`);
    expect({ code, out }).toEqual({ code: 254, out: '' });
    expect(err).toContain(sentence);
    expect(err.trimEnd()).not.toContain('\n');
  });

  test('refuses a missing file', async () => {
    const { code, err } = await sandbox.run('replay no/such.json');
    expect({ code, err }).toMatchObject({ code: 254, err: expect.stringContaining('no/such.json: no such file') });
  });
});
