/** `harness doctor`: the environments and programs that work on this machine. */
import { describe, expect, test, vi } from 'vitest';
import { isService, type Target } from '../../../targets/target.ts';
import { targets } from '../../definitions/names.ts';
import { binariesObstacle } from '../../environments/launch/server-command.ts';
import { Sandbox } from '../../testing/cli.ts';
import type { Diagnosis } from '../diagnosis.ts';

const sandbox = new Sandbox();
const text = expect.any(String);

describe('harness doctor', () => {
  test('reports Node, the checker, the environments and the services', async () => {
    const { code, result } = await sandbox.json<Diagnosis>('doctor');
    expect(code).toBe(0);
    expect(result).toMatchObject({
      ok: true,
      node: { name: 'node', ok: true, detail: expect.stringContaining(process.version) },
      checker: { name: 'checker', ok: true, detail: text },
    });
    expect(result.environments).toContainEqual({ name: 'sim', ok: true, detail: text });
    expect(result.layer).toMatchObject({ ok: binariesObstacle() === undefined });
    // The programs may be missing on this machine. That must not change the rest of the diagnosis.
    const services = Object.values<Target>(targets).filter(isService);
    expect(result.systems.map(({ name }) => name)).toEqual(services.map(({ name }) => name));
    const { out } = await sandbox.run('doctor');
    expect(out).toMatch(/works {2}node .*\n +works {2}checker .*\n\nEnvironments .*\n +works {2}sim /);
    expect(out).toMatch(/\nServices \(optional.*\n +(?:works|fails) {2}etcd /);
  });

  test('names the package to install for a missing service', async () => {
    vi.stubEnv('PATH', '');
    try {
      const { result } = await sandbox.json<Diagnosis>('doctor');
      expect(Object.fromEntries(result.systems.map((system) => [system.name, system]))).toMatchObject({
        etcd: {
          ok: false,
          reason: 'etcd is not on the PATH: apt-get install etcd-server, or brew install etcd',
        },
        redis: {
          ok: false,
          reason: 'redis-server is not on the PATH: apt-get install redis-server, or brew install redis',
        },
      });
      expect(result.databases?.[1]).toEqual({
        name: 'redis',
        ok: false,
        reason: expect.stringMatching(
          /^redis-server needs (?:Linux|a C compiler) .*: choose --env local or --env docker$/,
        ),
      });
      expect(result.disassembler).toMatchObject({ ok: false, reason: expect.stringContaining('install binutils') });
      expect(result.layer).toMatchObject({ ok: false, reason: expect.stringMatching(/need (?:Linux|a C compiler) /) });
      expect(result.checker).toMatchObject({ ok: true });
    } finally {
      vi.unstubAllEnvs();
    }
  });
});
