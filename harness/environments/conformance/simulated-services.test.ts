/** The cases for services in the simulation. environments.slow.test.ts runs them with real processes. */
import { expect, test } from 'vitest';
import { environments } from '../index.ts';
import { runServiceCase, serviceCases } from './services.support.ts';

for (const one of serviceCases) {
  test(one.name, async () => expect(await runServiceCase(environments.sim, one)).toBeUndefined());
}
