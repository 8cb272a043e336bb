import { expect, test } from 'vitest';
import type { Json } from '../../core/json.ts';
import { UserClient } from './user-client.ts';

test.each<[string, string, Json, string]>([
  ['unique-ids', 'generate', { id: 1, warm: [] }, 'the field "warm" does not belong to it (the fields are key, id)'],
  ['unique-ids', 'generate', {}, 'the field id is missing'],
  ['unique-ids', 'generate', 7, 'it is no object (the fields are key, id)'],
  ['counter', 'read', { value: '3' }, 'the field value has the wrong type'],
  ['register', 'read', { key: 1 }, 'the field value is missing; it has to be { key, value }'],
])('names what is wrong with an answer to %s, %s: %j', async (model, f, output, complaint) => {
  const client = new UserClient(() => ({ invoke: async () => output }), { owner: 'a.ts', code: undefined, model });
  await expect(client.invoke({ f, value: {} })).rejects.toThrow(`which is no answer to it: ${complaint}`);
});
