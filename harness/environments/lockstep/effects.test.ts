import { expect, test } from 'vitest';
import { bodiesIn, effectsIn } from './effects.ts';

test('large numbers stay exact, in values and in bodies', () => {
  const body = '{"a":{"b":"}\\""},"n":18446744073709551615}';
  const line = ` {"effects":[{"effect":"ok","id":"{","value":[9007199254740993]},{"effect":"send","body":${body},"to":"n1"}],"step":4}\r`;
  expect(effectsIn(line, 4)[0]).toMatchObject({ value: [9007199254740993n] });
  expect(bodiesIn(line)).toEqual([undefined, body]);
});

test.each(['[]', 'null', '{"effects":[]}', '{"step":0,"effects":[1]}', '{"step":0,"effects":[],"more":{}}'])(
  '%s is no answer',
  (line) => expect(() => effectsIn(line, 0)).toThrow('exactly one line'),
);
