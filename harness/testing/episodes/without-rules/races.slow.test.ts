/** Takes two races without rules through the commands: found, checked again, replayed in a new cluster, and repaired. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import type { AnyDefinition } from '../../../../targets/definition.ts';
import type { Shrunk } from '../../../search/shrink.ts';
import { Sandbox } from '../../cli.ts';
import { reasonWithout } from '../../sim/server/servers.ts';
import { targetOf } from './races.ts';

const sandbox = new Sandbox();
const FOLDER = fileURLToPath(new URL('.', import.meta.url));

function testOf(race: string, isRepaired: boolean, fields: Partial<AnyDefinition> = {}): string {
  const file = sandbox.write(`${race}.json`, JSON.stringify({ ...targetOf(race, isRepaired, FOLDER), ...fields }));
  return `test --target ${file} --seed 1`;
}

const obstacle = reasonWithout('postgres') ?? reasonWithout('redis-server');
describe.skipIf(obstacle)(obstacle ?? 'without rules', () => {
  test('a lost update is found by default, and its reproduction fails until it is repaired', async () => {
    const { code, result } = await sandbox.json(testOf('lost-update', false));
    const differences = [{ place: 'change of totals.n', raced: '+1', serial: '+2' }];
    const failed = { valid: false, finding: { kind: 'no-serial-order', facts: { differences } } };
    expect([code, result.checkers.serial]).toMatchObject([1, failed]);
    expect((await sandbox.json(`check ${result.run}`)).result.checkers.serial).toEqual(result.checkers.serial);

    const { result: shrunk } = await sandbox.json<Shrunk>(`shrink ${result.run}`);
    expect(shrunk.plan.reproduction.operations).toHaveLength(2);
    const replay = `replay ${join(result.run ?? '', 'reproduction.json')}`;
    expect((await sandbox.json(replay)).result.checkers.serial).toMatchObject(failed);
    testOf('lost-update', true);
    expect((await sandbox.json(replay)).code).toBe(0);
  });

  test('a lost element in Redis is a warning beside a rule, unless its key is ignored', async () => {
    const race = 'redis-read-modify-write';
    const rules = { 'no users': { never: 'select from users' } };
    const { code, result } = await sandbox.json(`${testOf(race, false, { rules })} --episodes 20`);
    expect([code, result.tested?.episodes?.serial?.races[0]?.group]).toEqual([0, 'add and add']);
    const ignoring = await sandbox.json(`${testOf(race, false, { ignore: { keys: ['cart:*'] } })} --episodes 20`);
    expect([ignoring.code, ignoring.result.checkers.serial?.valid]).toEqual([0, true]);
  });

  test('a run that compares nothing is unknown', async () => {
    const random = await sandbox.json(`${testOf('lost-update', false)} --rate 5 --time-limit 1`);
    expect([random.code, random.result.checkers.serial?.valid]).toEqual([2, 'unknown']);
    const requests = { view: { request: 'POST /view', body: {}, ok: 201, fail: 200 } };
    const refused = await sandbox.json(`${testOf('lost-update', true, { requests })} --episodes 3`);
    expect(refused.result.checkers.serial).toMatchObject({ because: expect.stringContaining('no request succeeded') });
  });
});
