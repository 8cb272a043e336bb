import { afterEach, expect, test } from 'vitest';
import { evaluations, storedVariables, watchedVariables } from './variables.ts';

afterEach(() => void evaluations.delete('/target.ts'));

test.each([
  ['READS', 'any', true],
  ['BUGS', 'no-fsync,stale-read', true],
  ['ENDPOINT', 'http://localhost:8080/api', true],
  ['API_TOKEN', '', true],
  ['API_TOKEN', 'word', false],
  ['PGPASSWORD', 'word', false],
  ['AWS_SECRET_ACCESS_KEY_2', 'word', false],
  ['DATABASE_URL', 'postgres://app:hunter2@db/shop', false],
  ['ACCOUNT', '4eC39HqLyjWDarjtT1zdp7dc', false],
])('%s=%s is stored: %s', (name, value, isStored) => {
  const env = { [name]: value, UNREAD: 'x' };
  const read = { readAtLoad: new Set([name]), readLater: () => new Set<string>() };
  evaluations.set('/target.ts', { number: 0, before: env, after: env, cwd: '/', fields: {}, ...read });
  expect(storedVariables('/target.ts')).toEqual({ variables: { [name]: isStored ? value : `{{secret.${name}}}` } });
});

test('a copy of all variables reads none of them', () => {
  const read: string[] = [];
  const env = watchedVariables({ A: '1', B: '2' }, (name) => read.push(name));
  expect([{ ...env }, env.A, read]).toEqual([{ A: '1', B: '2' }, '1', ['A']]);
});
