import { expect, test } from 'vitest';
import { TRIED_EVENT } from '../../histories/episodes.ts';
import { episodesChecker } from './verdict.ts';

test.each([
  [[], { valid: true }],
  [['a connection from api to db uses TLS'], { valid: 'unknown', because: expect.stringContaining('db uses TLS') }],
])('orders on one database, with the obstacles %j', async (obstacles, verdict) => {
  const groups = [{ name: 'pay and pay', kind: 'orders', tried: 2, left: 0, strayed: 0 }];
  const value = { episodes: 2, groups, groupsLeft: 0, obstacles };
  const history = [{ index: 0, time: 0, process: 'nemesis', type: 'info', f: TRIED_EVENT, value }] as const;
  expect(await episodesChecker.check(history, new AbortController().signal)).toMatchObject(verdict);
});
