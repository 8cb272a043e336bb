/** No command of an older release is printed again in a form that lets npx download a package. */
import { expect, test } from 'vitest';
import { listRuns, openRun } from '../../histories/index.ts';
import { storyOf } from '../explain/story.ts';
import { openCampaign } from '../report/campaign/stored.ts';
import { suiteOf } from '../report/formats/junit.ts';
import { detailsOf } from '../serve/runs.ts';
import { fixtureOf } from '../testing/releases/releases.ts';
import { withPresentCommands } from './commands.ts';

test('only the commands change, and only once', () => {
  const lineOf = (npx: string) =>
    `git bisect start a && ${npx} replay 'npx harness x' && git bisect run ${npx} replay y`;
  const present = { bugs: [{ bisect: lineOf('npx --no-install harness'), because: 'npx harness test', replay: null }] };
  const old = { bugs: [{ ...present.bugs[0], bisect: lineOf('npx harness') }] };
  expect([old, present].map((data) => withPresentCommands(data))).toEqual([present, present]);
});

test('a run and a campaign of 0.6.0 are shown with the commands of today', () => {
  const store = fixtureOf('99504600', 'project/store');
  const run = openRun(listRuns(store)[0]?.path ?? '');
  const campaign = openCampaign(fixtureOf('99504600', 'accepted/store/campaigns/night'));
  for (const shown of [storyOf(run).next, suiteOf(run), detailsOf(run, store), campaign]) {
    expect(JSON.stringify(shown)).toContain('npx --no-install harness test');
    expect(JSON.stringify(shown)).not.toContain('npx harness');
  }
});
