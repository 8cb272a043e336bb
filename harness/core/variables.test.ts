import { afterEach, expect, test } from 'vitest';
import { evaluations, storedVariables } from './variables.ts';

afterEach(() => void evaluations.delete('/target.ts'));

test.each([
  ['READS', 'any', true],
  ['MODES', 'fast,safe', true],
  ['BUGS', 'no-fsync,stale-read', true],
  ['BUGS', 'correct-horse', false],
  ['ENDPOINT', 'http://localhost:8080/api', false],
  ['PORT', '8080', true],
  ['NUM_KEYS', '5', true],
  ['USE_AUTH', 'true', true],
  ['CARD_PIN_2', '4711', false],
  ['DB_PASS_PROD', 'Summer2026', false],
  ['DB_PW_PROD', 'summer', false],
  ['API_KEY_2', 'no-fsync', false],
  ['REDIS_AUTH_STRING', 'hunter22', false],
  ['REDIS', 'hunter22', false],
  ['API_TOKEN', '', true],
  ['API_TOKEN', 'word', false],
  ['PGPASSWORD', 'word', false],
  ['AWS_SECRET_ACCESS_KEY_2', 'word', false],
  ['DATABASE_URL', 'postgres://app:hunter2@db/shop', false],
  ['ACCOUNT', '4eC39HqLyjWDarjtT1zdp7dc', false],
])('%s=%s is stored: %s', (name, value, isStored) => {
  const env = { [name]: value, UNREAD: 'x' };
  const read = { readAtLoad: new Set([name]), readLater: () => new Set<string>() };
  const sources = () => ({ words: new Set<string>(), literals: new Set(['no-fsync', 'stale-read']) });
  evaluations.set('/target.ts', { number: 0, before: env, after: env, cwd: '/', fields: {}, sources, ...read });
  expect(storedVariables('/target.ts')).toEqual({ variables: { [name]: isStored ? value : `{{secret.${name}}}` } });
});
