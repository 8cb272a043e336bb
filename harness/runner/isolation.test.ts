import { beforeEach, expect, test, vi } from 'vitest';
import { DEFAULTS, type TestPlan } from '../plan/plan.ts';
import { planOf } from '../plan/plan-of.ts';
import { allowing, asAllowed } from './isolation.ts';

const builtIn = planOf({ ...DEFAULTS, env: 'local', fabric: 'proxy', seed: 1 });
const own: TestPlan = { ...builtIn, targetFile: { path: './target.yaml', sha256: '' }, openNetwork: true };

beforeEach(() => void vi.stubEnv('HARNESS_ALLOW_OPEN_NETWORK', undefined));

test.each([
  [{}, ['auto', undefined], 2],
  [{ fabric: 'netns', openNetwork: false }, ['auto', undefined], 2],
  [{ fabric: 'proxy' }, ['proxy', undefined], 1],
  [{ openNetwork: true }, ['auto', true], 1],
])('if the user allows %j, a plan keeps %j', (openings, kept, warnings) => {
  const warn = vi.fn();
  const { fabric, openNetwork } = allowing(openings, () => asAllowed(own, warn));
  expect([fabric, openNetwork]).toEqual(kept);
  expect(warn).toHaveBeenCalledTimes(warnings);
});

test('a plan that names no fabric is isolated, too', () => {
  const { fabric: _, ...without } = own;
  expect([asAllowed(without).fabric, asAllowed({ ...without, env: 'sim' }).fabric]).toEqual(['auto', undefined]);
});

test('a permission does not reach other runs that go on at the same time', async () => {
  const later = async () => asAllowed(await Promise.resolve(own)).fabric;
  expect(await Promise.all([allowing({ fabric: 'proxy' }, later), later()])).toEqual(['proxy', 'auto']);
});

test.each([
  ['1', 'proxy'],
  ['0', 'auto'],
])('with the variable at %s, the fabric is %s', (value, fabric) => {
  vi.stubEnv('HARNESS_ALLOW_OPEN_NETWORK', value);
  expect(asAllowed(own).fabric).toBe(fabric);
});

test('a built-in target needs no permission for proxies, but one for open ports', () => {
  const open = { ...builtIn, sshOpenPorts: true };
  expect(asAllowed(open)).toEqual(builtIn);
  expect(allowing({ sshOpenPorts: true }, () => asAllowed(open))).toBe(open);
});
