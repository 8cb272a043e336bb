/** Lets each part of the harness fail in a whole run. The FUSE disk has its own suite. */
import { Socket } from 'node:net';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { PostgresCutter } from '../../environments/gate/postgres-cutter.ts';
import { HttpSession } from '../../environments/outside/http.ts';
import { HostFiles } from '../../environments/sim/os/file-system.ts';
import { Keeper, KeeperLost } from '../../environments/sim/server/keeper.ts';
import { Sandbox } from '../../testing/cli.ts';
import { Project } from '../../testing/equal-verdicts/project.ts';
import { SYSTEMS } from '../../testing/equal-verdicts/systems.ts';
import { reasonWithout } from '../../testing/sim/server/servers.ts';
import { Recorder } from '../clients/interpreter.ts';

const sandbox = new Sandbox();
const STORING = `--target ${join(import.meta.dirname, '../../testing/environments/storing/target.yaml')} --seed 1`;
const MISTAKE = new RangeError('a mistake of ours');
afterEach(() => void vi.restoreAllMocks());

const GATE = 'the proxy that orders statements';

/** The method throws once, after this event of the history. */
function breakAt<Name extends string>(
  event: number,
  owner: Record<NoInfer<Name>, (...given: never[]) => unknown>,
  name: Name,
  error: Error = MISTAKE,
): void {
  let hasThrown = false;
  const [original, events] = [owner[name], vi.spyOn(Recorder.prototype, 'record')];
  vi.spyOn(owner as Record<string, (...given: never[]) => unknown>, String(name)).mockImplementation(function (
    this: unknown,
    ...given: never[]
  ) {
    const recorder = events.mock.contexts.at(-1) as Recorder | undefined;
    if (hasThrown || recorder === undefined || recorder.history.length < event) return original.apply(this, given);
    hasThrown = true;
    throw error;
  });
}

async function outcomeOf(line: string) {
  const {
    code,
    result: { checkers },
  } = await sandbox.json(line);
  const violated = Object.keys(checkers).filter((name) => checkers[name]?.valid === false);
  return { code, violated, part: (checkers.simulation ?? checkers['own-parts'])?.evidence?.part };
}

test.each([
  ['none', 2, []],
  ['lies', 1, ['linearizable']],
  ['logs', 1, ['logs']],
])('if the simulated disk fails, the habit %s gives exit code %i', async (habit, code, violated) => {
  breakAt(60, HostFiles.prototype, 'applyFrom');
  expect(await outcomeOf(`test ${STORING} --env sim --habit ${habit}`)).toEqual({
    code,
    violated,
    part: 'the simulation of n1',
  });
});

test('a proxy that fails is named', async () => {
  const dialled = vi.spyOn(Socket.prototype, 'connect');
  const events = vi.spyOn(Recorder.prototype, 'record');
  const outcome = outcomeOf(`test ${STORING} --env local --fabric proxy --time-limit 300`);
  await expect.poll(() => events.mock.calls.length).toBeGreaterThan(10);
  for (const socket of dialled.mock.contexts as Socket[])
    socket.destroy(Object.assign(new Error('no buffer'), { code: 'ENOBUFS' }));
  expect(await outcome).toEqual({ code: 2, violated: [], part: 'the proxy between n1 and client' });
});

test.skipIf(reasonWithout('postgres')).each([
  [GATE, 'sim', 'api-without-rules', () => breakAt(6, PostgresCutter.prototype, 'fromServer')],
  [GATE, 'local --fabric proxy', 'api-without-rules', () => breakAt(6, PostgresCutter.prototype, 'fromClient')],
  [
    'the stand-in for pay.test',
    'sim --time-limit 2',
    'api-that-charges-once',
    () => breakAt(6, HttpSession.prototype, 'read'),
  ],
  ['the simulation of db', 'sim --time-limit 2', 'api', () => breakAt(6, Keeper.prototype, 'turn')],
  [
    'the simulated server db',
    'sim --time-limit 2',
    'api',
    () => breakAt(6, Keeper.prototype, 'turn', new KeeperLost()),
  ],
])('%s fails with --env %s', async (part, env, name, breakIt) => {
  const system = SYSTEMS.find((one) => one.name === name) ?? expect.unreachable();
  const target = new Project(sandbox.path(), system, { file: 'target.yaml' }).path('target.yaml');
  vi.stubEnv('PASSWORD', 'c5e1f0a7d39b48e6');
  breakIt();
  expect(await outcomeOf(`test --target ${target} --seed 1 --env ${env}`)).toEqual({ code: 2, violated: [], part });
});
