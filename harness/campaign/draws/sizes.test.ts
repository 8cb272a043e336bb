/** Tests the numbers of nodes that campaigns draw for a large cluster. */
import { expect, test } from 'vitest';
import { addTargetFile } from '../../definitions/names.ts';
import { targetOf } from '../../definitions/target.ts';
import { parsePlanFile } from '../plan-file.ts';
import { entriesOf } from './entries.ts';

test.each(['sim', 'local'])('a target that needs nine nodes gets them in %s', (env) => {
  const target = targetOf({ name: 'large', nodes: 9, workloads: ['register'], start() {}, open() {} });
  addTargetFile({ ...target, file: { path: './large.ts', sha256: '' } });
  const { request, locationOf } = parsePlanFile('campaign.yaml', `entries: [{ target: ./large.ts, env: ${env} }]`);
  expect(request.entries.flatMap((entry, i) => entriesOf(entry, locationOf(i)))).toMatchObject([
    { nodes: { choices: [9] } },
  ]);
});
