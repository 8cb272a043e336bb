/** The cases for services in the simulation. environments.slow.test.ts runs them with real processes. */
import { expect, test } from 'vitest';
import { environments } from '../../environments/index.ts';
import { runServiceCase, serviceCases } from './services.ts';

for (const one of serviceCases) {
  test(one.name, async () => expect(await runServiceCase(environments.sim, one)).toBeUndefined());
}

// Only in virtual time. The tests of the FUSE disk check the same with a fake clock.
test('a write survives a power failure without a sync when it is 35 s old', async () => {
  await runServiceCase(environments.sim, {
    name: 'write-back',
    needs: ['disk'],
    async run({ call, cutPower, sleep }) {
      await call(['append', 'log', 'old,']);
      await sleep(35_000);
      await call(['append', 'log', 'new,']);
      await cutPower('lose');
      expect(await call(['read', 'log'])).toBe('old,');
    },
  });
});
