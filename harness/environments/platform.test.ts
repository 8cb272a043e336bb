/** The refusals on other platforms. Each gets its platform as a value, so none of this runs there. */
import { describe, expect, test } from 'vitest';
import { fileModeIn } from './docker/node-container.ts';
import { chooseClock } from './local/clock.ts';
import { chooseFabric } from './local/fabrics.ts';
import { namespaceObstacle } from './local/netns.ts';
import {
  clockAdvice,
  engineAdvice,
  fabricAdvice,
  fuseObstacle,
  type Platform,
  processObstacle,
  userNamespaceFailure,
  vdsoPlatformObstacle,
} from './platform.ts';
import { listing } from './real/listing.ts';

const LINUX: Platform = { os: 'linux', arch: 'x64' };
const ARM: Platform = { os: 'linux', arch: 'arm64' };
const UBUNTU: Platform = { ...LINUX, restrictsUserNamespaces: true };
const MAC: Platform = { os: 'darwin', arch: 'arm64' };
const WINDOWS: Platform = { os: 'win32', arch: 'x64' };

test('only Windows refuses processes, with any fabric', async () => {
  for (const fabric of [undefined, 'proxy'] as const) {
    await expect(chooseFabric(fabric, WINDOWS)).rejects.toThrow(
      /does not work on Windows.*WSL 2, or choose --env sim$/,
    );
  }
  expect([LINUX, ARM, MAC].flatMap((platform) => processObstacle(platform) ?? [])).toEqual([]);
});

test('macOS is not advised to use what only Linux has', () => {
  expect(namespaceObstacle('rootless', MAC)).toBe('macOS has no network namespaces');
  expect(fabricAdvice(MAC)).toBe('use --env docker, or --env ssh with Linux hosts');
  expect(fuseObstacle(MAC)).toMatch(/not macOS: leave this nemesis out/);
  expect(clockAdvice(MAC, 'node')).toMatch(/brew install libfaketime$/);
  for (const platform of [MAC, WINDOWS]) {
    expect(engineAdvice(platform, true) + engineAdvice(platform, false)).not.toMatch(/apt-get|systemctl/);
  }
});

test.each([
  [ARM, 'Linux on arm64'],
  [MAC, 'macOS'],
])('clocks of services are refused on %j', async (platform, name) => {
  const reason = expect.stringMatching(new RegExp(`only on x86-64 Linux, not on ${name};.* choose --env sim`));
  expect(await chooseClock('other', platform)).toEqual({ ok: false, reason });
  expect(vdsoPlatformObstacle(LINUX)).toBeUndefined();
});

test('the restriction of user namespaces is named only where it is on', () => {
  const advice = (platform: Platform) => [fabricAdvice(platform), userNamespaceFailure('unshare: failed', platform)];
  for (const text of advice(UBUNTU)) expect(text).toContain('sysctl -w kernel.apparmor_restrict_unprivileged_userns=0');
  expect(advice(LINUX)).toEqual(['use --fabric netns, --fabric rootless or --env docker', 'unshare: failed']);
});

describe('the output of ps and lsof', () => {
  test('is complete beyond 1 MB, and also with the exit code 1', () => {
    expect(listing('sh', ['-c', 'head -c 3000000 /dev/zero; exit 1'])).toHaveLength(3_000_000);
  });

  test('is not taken for empty if the program is missing', () => {
    expect(() => listing('no-such-program', [])).toThrow(/because no-such-program failed .*: install it/);
  });
});

test.each([
  [undefined, '', undefined],
  [undefined, '0:0', undefined],
  ['root', 'app', undefined],
  [undefined, 'app', 0o666],
  ['1000:1000', '', 0o666],
])('a container of user %s, from an image of user "%s", can change its files', async (user, User, mode) => {
  const docker = { getImage: () => ({ inspect: async () => ({ Config: { User } }) }) };
  expect(await fileModeIn(docker, { image: 'app', user, files: [{ path: 'a', text: '' }] })).toBe(mode);
});
