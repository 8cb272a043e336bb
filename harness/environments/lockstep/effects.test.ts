import { expect, test } from 'vitest';
import { effectsIn } from './effects.ts';

test('large numbers stay exact, in values and in bodies', () => {
  const body = '{"a":{"b":"}\\""},"n":18446744073709551615}';
  const line = ` {"effects":[{"effect":"ok","id":"{","value":[9007199254740993]},{"effect":"send","body":${body},"to":"n1"}],"step":4}\r`;
  expect(effectsIn(line, 4)[0]).toMatchObject({ value: [9007199254740993n] });
  expect(effectsIn(line, 4).map((one) => one.effect === 'send' && String(one.body))).toEqual([false, body]);
});

test.each(['{"step":N,"effects":[E]}', '{"effects": [E], "step": N}'])(
  'a known line %s still needs its step',
  (form) => {
    const line = (step: string) => form.replace('N', step).replace('E', '{"effect":"cancel","name":"t"}');
    expect(effectsIn(line('1'), 1)).toBe(effectsIn(line('12'), 12));
    expect(() => effectsIn(line('12'), 2)).toThrow('answered step 12 in step 2');
    expect(effectsIn(line('0'), 0)).toBe(effectsIn(line('100'), 100));
    expect(() => effectsIn(line('2'), 12)).toThrow('answered step 2 in step 12');
    expect(() => effectsIn(line(''), 0)).toThrow('exactly one line');
    expect(() => effectsIn(line('02'), 2)).toThrow('exactly one line');
  },
);

test.each(['[]', 'null', '{"effects":[]}', '{"step":0,"effects":[1]}', '{"step":0,"effects":[],"more":{}}'])(
  '%s is no answer',
  (line) => expect(() => effectsIn(line, 0)).toThrow('exactly one line'),
);
