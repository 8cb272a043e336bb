/** A few whole runs of Raft, locks and the quorum store for `npm test`. The slow suites have the others. */
import { describe, expect, test } from 'vitest';
import { run } from './library/library.ts';
import { replay } from './library/replay.ts';
import { notValid } from './runner/result.ts';
import { Sandbox } from './testing/cli.ts';

const sandbox = new Sandbox();

describe.each([
  ['raft', 'old-round-confirms-reads'],
  ['locks', 'expiry-ignores-renewal'],
  ['quorum', 'agreement-within-a-zone'],
])('%s', (target, bug) => {
  test.each(['partition,pause', 'kill,disk'])('is valid under %s', async (nemesis) => {
    const result = await run(target, {
      nemesis,
      nodes: 3,
      rate: 40,
      timeLimitSeconds: 6,
      nemesisIntervalSeconds: 1,
      store: sandbox.path(),
    });
    expect(notValid(result.checkers)).toEqual([]);
  });

  test(`is invalid with the bug ${bug}`, async () => {
    const result = await replay(`histories/regressions/${target}-${bug}.json`, { exact: true, store: sandbox.path() });
    expect(result).toMatchObject({ valid: false, reproduction: { failed: true } });
  });
});
