/** How values are written into bodies that are texts. */
import { expect, test } from 'vitest';
import { bodyOf } from './http-body.ts';

const values = { e: 3, c: '05', none: '', name: 'a"b', number: '7', more: '"b":2', nothing: null };

test.each([
  ['{"price": {{e}}.{{c}}}', '{"price": 3.05}'],
  ['{"a":1{{none}}}', '{"a":1}'],
  ['{"a":{{e}}{{c}}, "b":{{none}}1}', '{"a":305, "b":1}'],
  ['{"a":[1], {{more}}}', '{"a":[1], "b":2}'],
  ['{"a": {{name}} , "b":{"c":{{ c }}}}', '{"a": "a\\"b" , "b":{"c":"05"}}'],
  ['{"a":[{{name}}, {"b":1}, {{number}}, {{none}}]}', '{"a":["a\\"b", {"b":1}, 7, ""]}'],
  ['{"a":"[{{name}}", "b":{{nothing}}}', '{"a":"[a\\"b", "b":null}'],
  ['{"query":"red {{name}}"}', '{"query":"red a\\"b"}'],
])('the JSON %s becomes %s', (body, expected) => {
  expect(bodyOf(body, values, {})).toBe(expected);
});

test('a value stays a string of GraphQL in each kind of body', () => {
  const query = 'mutation { add(name: "{{n}}", price: {{e}}.{{c}}) { id } }';
  const n = 'a") { id } x: drop(name: "b\\';
  const expected = `mutation { add(name: ${JSON.stringify(n)}, price: 3.05) { id } }`;
  const sent = (body: string, type: string) => String(bodyOf(body, { ...values, n }, { 'content-type': type }));
  expect(bodyOf({ query }, { ...values, n }, {})).toEqual({ query: expected });
  expect(JSON.parse(sent(JSON.stringify([{ query }], null, 1), 'application/json'))).toEqual([{ query: expected }]);
  expect(sent(query, 'application/graphql')).toBe(expected);
  const form = sent(`a=1&query=${query}`, 'application/x-www-form-urlencoded');
  expect(new URLSearchParams(form).get('query')).toBe(expected);
});
