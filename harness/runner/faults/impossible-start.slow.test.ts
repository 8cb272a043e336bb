import { expect, test } from 'vitest';
import { targetOf } from '../../definitions/target.ts';
import { planWith } from '../../testing/runner.ts';
import { runTest } from '../run.ts';

test('a fault that the network does not support is refused before a node starts', async () => {
  const target = targetOf({
    name: 'never-ready',
    ports: 8080,
    sharesAddresses: true,
    // If it were started, the error would be that it has crashed.
    local: { command: [process.execPath, '--eval', 'process.exit(1)'] },
    operations: { read: { request: 'GET /{{key}}' }, write: { request: 'PUT /{{key}}' } },
  });
  const plan = planWith({ target, env: 'local', fabric: 'proxy', nodes: 2, nemesis: 'partition' });
  await expect(runTest(plan, { store: null, target })).rejects.toThrow('nemesis partition needs network faults');
});
