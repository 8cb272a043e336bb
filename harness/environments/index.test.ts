import { expect, test } from 'vitest';
import { BY_ENVIRONMENT } from '../core/run-kind.ts';
import { environments } from './index.ts';

test('each environment has a row in the table of kinds', () => {
  expect([...BY_ENVIRONMENT.keys()].sort()).toEqual(Object.keys(environments).sort());
});
