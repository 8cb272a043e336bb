/** A client program in Python, in the simulation and as a real process: which faults reach it, and whose its failures are. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Op } from '../../../histories/op.ts';
import { root } from '../built.ts';
import { Sandbox } from '../cli.ts';
import { reasonWithoutPython } from '../unchanged/machine.ts';

const sandbox = new Sandbox();
const TARGET = join(root, 'harness/testing/client-programs/target.yaml');
const stored = (name: string): string => readFileSync(sandbox.path('store/latest', name), 'utf8');
const history = (): readonly Op[] =>
  stored('history.jsonl')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Op);
const logOf = (...names: readonly string[]): string => names.map((name) => stored(`nodes/${name}.log`)).join('');
const CLIENTS = ['client-n1', 'client-n2'];

describe.skipIf(reasonWithoutPython()).for(['sim', 'local --fabric proxy'])('with --env %s', (env) => {
  const line = (words: string, { nodes = 2, seconds = 2, interval = 0.5 } = {}): string =>
    `test --target ${TARGET} --env ${env} --nodes ${nodes} --rate 20 --time-limit ${seconds} --nemesis-interval ${interval} --seed 1 ${words}`;

  test('faults of nodes spare it, and it carries the operator', async () => {
    const { result } = await sandbox.json(line('--nemesis kill:all,upgrade,operator', { nodes: 3, seconds: 5 }));
    expect(result.valid).toBe(true);
    expect(logOf('n1', 'n2', 'n3')).toMatch(/version 2/);
    expect(logOf('n1', 'n2', 'n3')).toMatch(/takes a snapshot/);
    for (const name of [...CLIENTS, 'client-n3']) expect(logOf(name).match(/started/g)).toHaveLength(1);
  });

  test.for(['mutex', 'leadership-lease'])('it carries the workload %s', async (workload) => {
    const { result } = await sandbox.json(line(`--workload ${workload} --nemesis pause:clients`, { seconds: 3 }));
    expect(result.valid).toBe(true);
  });

  test('it follows the leader, and carries transfers and changes of members', async () => {
    const text = readFileSync(TARGET, 'utf8')
      .replaceAll('{{folder}}', dirname(TARGET))
      .replace('[snapshot]', '[transfer, changeMembers]');
    sandbox.write('led.yaml', `${text}followsLeader: true\nstatus: { http: /, role: body.role, primary: leader }\n`);
    const words = line('--nemesis operator:transfer,operator:remove+n2', { nodes: 3, seconds: 5 });
    const { result } = await sandbox.json(words.replace(TARGET, sandbox.path('led.yaml')));
    expect([result.checkers.linearizable?.valid, result.checkers.liveness?.valid]).toEqual([true, true]);
    expect(new Set(history().flatMap((op) => (op.type === 'ok' && op.process !== 'nemesis' ? [op.node] : [])))).toEqual(
      new Set(['n1']),
    );
    const carried = logOf(...CLIENTS, 'client-n3').match(/(?<=carries )\w+/g);
    expect(new Set(carried)).toEqual(new Set(['transfer', 'removeMember', 'addMember']));
  });

  test.for([
    ['rw-register', '[]', [true, false]],
    ['rw-register', '[snapshot]', [true, true]],
    ['leadership', '[]', [true, true]],
  ] as const)(
    'a node that is no contact has one only if it is asked: %s, operator %s',
    async ([name, actions, has]) => {
      const text = readFileSync(TARGET, 'utf8')
        .replaceAll('{{folder}}', dirname(TARGET))
        .replace('[rw-register,', '[rw-register, leadership,')
        .replace('  operator: [snapshot]\n', actions === '[]' ? '' : '$&');
      sandbox.write('contacts.yaml', `${text}contacts: [n1]\n`);
      const words = line(`--workload ${name} --recovery 1`, { seconds: 1 });
      const { code } = await sandbox.run(words.replace(TARGET, sandbox.path('contacts.yaml')));
      // The program does not know `whoLeads`.
      if (name === 'rw-register') expect(code).toBe(0);
      expect(CLIENTS.map((one) => existsSync(sandbox.path('store/latest/nodes', `${one}.log`)))).toEqual(has);
    },
  );

  test('faults of clients reach it', async () => {
    const ofNetwork = env === 'sim' ? ',partition:one+clients' : '';
    const nemeses = `pause:clients,clock:bump-clients,connection:clients${ofNetwork}`;
    const { result } = await sandbox.json(line(`--nemesis ${nemeses}`, { seconds: 5, interval: 1 }));
    expect(result.valid).toBe(true);
    expect(logOf(...CLIENTS)).toMatch(/was paused/);
    expect(logOf(...CLIENTS)).toMatch(/clock jumped/);
    expect(result.nemesis['connection:clients']?.bites).toBeGreaterThan(0);
  });

  test('a node that does not serve again is to blame', async () => {
    const { result } = await sandbox.json(line('--node-flaw stays-out --nemesis kill:n2 --recovery 3'));
    expect(result.checkers.liveness?.valid).toBe(false);
  });

  test('a driver that stays stuck is restarted, and the cluster is not blamed', async () => {
    const { result } = await sandbox.json(line('--flaw stays-stuck --nemesis kill:n2 --recovery 3'));
    expect([result.valid, result.tested?.warnings?.['restarted-client']]).toEqual([
      true,
      expect.stringContaining('n2'),
    ]);
    expect(CLIENTS.map((name) => logOf(name).match(/started/g)?.length)).toEqual([1, 2]);
  });

  test.for([
    ['fails-over --node-flaw stays-out', ['the recovery of n2']],
    ['names-nothing', ['the recovery of n1 and n2']],
    ['none', []],
  ] as const)('the summary names the nodes that a driver may have avoided: %s', async ([flaw, clauses]) => {
    const { result } = await sandbox.json(line(`--flaw ${flaw} --nemesis kill:n2`));
    const named = result.tested?.notReached.flatMap((clause) => /^the recovery of [^,]+/.exec(clause) ?? []);
    expect([result.valid, named]).toEqual([true, clauses]);
  });

  test('the history has the node that the program names', async () => {
    expect((await sandbox.run(line('--flaw names-node', { seconds: 1 }))).code).toBe(0);
    expect(new Set(history().flatMap((op) => (op.type === 'ok' ? [op.node] : [])))).toEqual(new Set(['n1']));
  });

  test.for([
    ['crashes', /ended unexpectedly \(exit code 3\).*out of order/],
    ['drops', /did not answer a request/],
    ['logs-defect', /logged a defect: .*DATA RACE/],
    ['connects-late', /connect before you listen/],
    ['hangs', /so it hangs/],
    ['hangs-once', /so it hangs/],
  ] as const)('a program that %s makes the run unknown', async ([flaw, why]) => {
    // The cluster's time for recovery is over before a hang is certain.
    const { code, result } = await sandbox.json(line(`--flaw ${flaw} --recovery 2 --nemesis kill:n2`));
    const verdict = result.checkers['client-program'];
    expect([code, verdict?.valid === 'unknown' && verdict.because]).toEqual([2, expect.stringMatching(why)]);
    expect((await sandbox.run(`check ${sandbox.path('store/latest')}`)).code).toBe(2);
  });

  test('a program that ends at once is named', async () => {
    const { code, err } = await sandbox.run(line('--flaw ends'));
    expect(code).toBe(254);
    expect(err).toMatch(/the client program client-n\d did not start: .*exit code 1.*no such driver/s);
  });

  test.runIf(env === 'sim')('so is one that never listens', async () => {
    const { code, err } = await sandbox.run(line('--flaw deaf'));
    expect(code).toBe(254);
    expect(err).toMatch(/the client program client-n\d did not start: after 30 s it accepts no connection/);
  });

  test.runIf(env === 'sim')('a seed repeats its calls', async () => {
    const calls = async () => (await sandbox.json(line('--nemesis pause:clients,partition'))).result.calls;
    const first = await calls();
    expect(first?.count).toBeGreaterThan(0);
    expect(await calls()).toEqual(first);
  });
});
