/** The environment on machines with real sshd: what reaches them, what each fault does there, and what stays behind. */
import { createHash } from 'node:crypto';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { Service, ServiceProcess } from '../../../targets/target.ts';
import { randomOf } from '../../core/random.ts';
import { faultsOf } from '../../testing/environments/environments.ts';
import { ADDRESSES, eventually, HOSTS, Lab, titled, whyNoLab } from '../../testing/environments/lab.ts';
import type { Cluster, DeployRequest } from '../environment.ts';
import { ssh } from './index.ts';
import { ownBootId } from './machines.ts';
import { probeHosts } from './probe.ts';

const reason = whyNoLab({ sudo: 'sudo', python3: 'python3' });

describe.skipIf(reason !== undefined)(titled('machines behind SSH', reason), { timeout: 120_000 }, () => {
  let lab: Lab;
  let clusters: Cluster[] = [];
  let lines: string[] = [];
  beforeAll(() => {
    lab = new Lab();
    return lab.open();
  }, 120_000);
  afterAll(() => lab.close());
  afterEach(async () => {
    await stop();
    lines = [];
    expect(await lab.leftovers()).toEqual([]);
  }, 120_000);

  async function stop(): Promise<void> {
    await Promise.all(clusters.map((cluster) => cluster.stop()));
    clusters = [];
  }

  type Options = Partial<DeployRequest> & { process?: Partial<ServiceProcess>; service?: Partial<Service> };

  /** Each node runs the script, and is ready when it has printed `ready`. The default is one node, on the host a. */
  async function deploy(
    script: string,
    { process, service, hosts = ['a'], ...request }: Options = {},
  ): Promise<Cluster> {
    const nodes = hosts.map((_, i) => `n${i + 1}`);
    const cluster = await ssh.deploy({
      program: {
        kind: 'service',
        binaries: [],
        ports: [7000],
        sharesAddresses: false,
        processes: () => [{ name: 'x', command: ['sh', '-c', script], environment: {}, files: [], ...process }],
        ready: async () => nodes.every((node) => lines.includes(`${node} x: ready`)),
        ...service,
      },
      nodes,
      hosts,
      sshConfig: lab.config,
      random: randomOf(1),
      log: (node, line) => lines.push(`${node} ${line}`),
      ...request,
    });
    clusters.push(cluster);
    return cluster;
  }

  const IDLE = 'echo ready; exec sleep 1000';
  const statesOf = async (name: string, host = 'a') => lab.on(host, `ps -C ${name} -o state= | tr -d '\\n'`);
  const run = (cluster: Cluster, node: string, ...command: string[]) => cluster.run?.(node, command);

  test.each(['a', 'c'])('words, variables and files arrive as they are on %s', async (host) => {
    const words = [
      'a b',
      '',
      '$HOME',
      '$(id)',
      '`id`',
      "it's",
      '"',
      '\\',
      '\\n',
      '*',
      '~',
      '-n',
      'a\nb\n',
      '%s',
      'ü€ā😀',
      ';&|',
    ];
    const text = `${words.join('|')}\n\n`;
    const print = 'import os,sys,json; print(json.dumps([sys.argv[1:], os.environ["ODD"], open("a dir/$f\'").read()]))';
    await deploy('', {
      hosts: [host],
      process: {
        command: ['python3', '-u', '-c', `${print}; print("ready"); os.execvp("sleep", ["sleep", "1000"])`, ...words],
        environment: { ODD: text },
        files: [{ path: "a dir/$f'", text }],
      },
    });
    expect(JSON.parse(lines[0]?.replace('n1 x: ', '') ?? '')).toEqual([words, text, text]);
  });

  test.each(['a', 'c'])('a node on %s has only its own variables, and no file of the agent', async (host) => {
    const cluster = await deploy(IDLE, { hosts: [host] });
    expect(await run(cluster, 'n1', 'env')).toMatch(
      /^PATH=.*\nHARNESS_NODE=n1\nTMPDIR=\/var\/tmp\/harness-ssh-[\w-]+\.tmp$/,
    );
    expect(await run(cluster, 'n1', 'ls', '/proc/self/fd')).toBe('0\n1\n2\n3');
    await expect(run(cluster, 'n1', 'no-such-program')).rejects.toThrow(/^exit code 127: .*no-such-program/);
  });

  test.each(['a', 'c'])('long lines of commands that run at the same time stay whole on %s', async (host) => {
    const cluster = await deploy(IDLE, { hosts: [host] });
    const letters = ['a', '€', 'c'];
    const outputs = letters.map((one) =>
      run(cluster, 'n1', 'python3', '-c', `print(("${one}" * 5000 + "\\n") * 9, end="!")`),
    );
    expect(await Promise.all(outputs)).toEqual(letters.map((one) => `${`${one.repeat(5000)}\n`.repeat(9)}!`));
  });

  test.each([
    ['exit 255', 'exit code 255'],
    ['kill -SEGV $$', 'signal SIGSEGV or exit code 139'],
    ['exit 0', 'exit code 0'],
  ])('a node that ends by %s has crashed, and its machine is not lost', async (end, how) => {
    const cluster = await deploy(`echo ready; until [ -e end ]; do sleep 0.1; done; echo last words; ${end}`);
    await run(cluster, 'n1', 'touch', 'end');
    await eventually(() => cluster.report().crashes.length > 0);
    expect(cluster.report().crashes[0]?.error).toBe(`x ended unexpectedly (${how}): last words\nready\nlast words`);
    expect(cluster.lostMachines).toEqual([]);
  });

  test('a pause and a kill reach a daemon without parent, session or variables, and no other process', async () => {
    const other = await lab.on('a', 'tail -f /dev/null >/dev/null 2>&1 & echo $!');
    const cluster = await deploy('echo started >>starts; setsid -f env -i sleep 1000 >/dev/null 2>&1; echo ready');
    await eventually(() => lines.some((line) => line.endsWith('continues as a daemon')));
    const [{ pause, resume }, { kill, start }] = [faultsOf(cluster, 'pause'), faultsOf(cluster, 'process')];
    const daemon = () => lab.on('a', "ps -e -o state=,args= | grep 'sleep 1000$' | cut -c1");
    expect([await pause('n1'), await daemon(), await statesOf('tail')]).toEqual([true, 'T', 'S']);
    await resume('n1');
    expect(await daemon()).toMatch(/^[RS]$/);
    expect([await kill('n1'), await daemon(), await statesOf('tail')]).toEqual([true, '', 'S']);
    await start('n1');
    await eventually(async () => (await run(cluster, 'n1', 'cat', 'starts')) === 'started\nstarted');
    expect([cluster.report().crashes, cluster.takeIneffectiveFaults?.()]).toEqual([[], []]);
    await stop();
    await lab.on('a', `kill ${other}`);
  });

  /** Answers each UDP datagram, and never accepts a connection. */
  const ECHO = `exec python3 -uc 'from socket import *
tcp = create_server(("", 7000)); udp = socket(AF_INET, SOCK_DGRAM); udp.bind(("", 7000)); print("ready")
while True: data, peer = udp.recvfrom(99); print("got", data.decode())'`;
  const send = (cluster: Cluster, node: string, to: string, text: string, protocol = 'udp') =>
    run(cluster, node, 'bash', '-c', `printf ${text} >/dev/${protocol}/${to}/7000`);

  test('a one-way cut drops at the receiver and counts, and the rules of others stay', async () => {
    await lab.on('b', 'nft add table inet others');
    const cluster = await deploy(ECHO, { hosts: HOSTS });
    const { network } = cluster.faults;
    await network?.setLinks('cut', [{ from: 'n1', to: 'n2', cut: true }]);
    await send(cluster, 'n1', ADDRESSES.b, 'cut');
    await send(cluster, 'n2', ADDRESSES.a, 'back');
    await send(cluster, 'n3', ADDRESSES.b, 'third');
    await eventually(() => lines.includes('n1 x: got back') && lines.includes('n2 x: got third'));
    expect(await network?.setLinks('cut', [])).toEqual({ touched: 1 });
    await send(cluster, 'n1', ADDRESSES.b, 'healed');
    await eventually(() => lines.includes('n2 x: got healed'));
    expect(lines).not.toContain('n2 x: got cut');

    await faultsOf(cluster, 'pause').pause('n2');
    await send(cluster, 'n1', ADDRESSES.b, 'waits', 'tcp');
    expect(await faultsOf(cluster, 'pause').resume('n2')).toBe(1);
    await stop();
    expect(await lab.on('b', 'nft list tables; nft delete table inet others')).toBe('table inet others');
  });

  test('faults of the links to the runner spare SSH, and the default queue comes back', async (context) => {
    const cluster = await deploy(IDLE, { hosts: ['a', 'b'] });
    context.skip(!cluster.effects?.has('bandwidth'), 'the kernel has no htb');
    const network = faultsOf(cluster, 'network');
    const links = [
      { from: 'n1', to: 'client' },
      { from: 'client', to: 'n1' },
    ];
    await network.setLinks(
      'cut',
      links.map((link) => ({ ...link, cut: true })),
    );
    await network.setLinks(
      'slow',
      links.map((link) => ({ ...link, kbitPerSecond: 1 })),
    );
    // At 1 kbit/s this would take longer than the test may.
    expect(await run(cluster, 'n1', 'seq', '20000')).toMatch(/\n20000$/);
    expect(await lab.on('a', 'tc class show dev eth0')).toContain('rate 1Kbit');
    await network.setLinks('slow', []);
    expect(await lab.on('a', 'tc qdisc show dev eth0')).toMatch(/^qdisc noqueue 0: /);
    await network.setLinks('slow', [{ from: 'n1', to: 'n2', kbitPerSecond: 50 }]);
  });

  test('a queue that somebody has set up is not replaced', async () => {
    await lab.on('b', 'tc qdisc add dev eth0 root handle 5: pfifo');
    const cluster = await deploy(IDLE, { hosts: ['a', 'b'] });
    expect([...(cluster.effects ?? [])]).toEqual(['cut', 'one-way', 'loss']);
    await stop();
    expect(await lab.on('b', 'tc qdisc show dev eth0; tc qdisc del dev eth0 root')).toMatch(/^qdisc pfifo 5: /);
  });

  test('a user without root has no network faults, and with sudo has them', async () => {
    const plain = await deploy(IDLE, { hosts: ['tester@a'], sshOpenPorts: true });
    expect(plain.unavailableFaults?.network).toBe(
      'the user on tester@a is not root: add --ssh-sudo, or log in as root',
    );
    expect([await run(plain, 'n1', 'id', '-un'), await faultsOf(plain, 'process').kill('n1')]).toEqual([
      'tester',
      true,
    ]);
    await stop();
    const cluster = await deploy(IDLE, { hosts: ['tester@a', 'tester@b'], sshSudo: true });
    await faultsOf(cluster, 'network').setLinks('cut', [{ from: 'n2', to: 'n1', cut: true }]);
    expect(await lab.on('a', 'nft list ruleset')).toContain(`${ADDRESSES.b} . ${ADDRESSES.a}`);
    await expect(deploy(IDLE, { hosts: ['stranger@c'], sshSudo: true })).rejects.toThrow(
      'cannot use the host stranger@c: sudo: a password is required: --ssh-sudo needs sudo without a password',
    );
  });

  test('host keys are checked, whatever the configuration says', async () => {
    const [sshConfig, known] = [join(lab.folder, 'lax'), join(lab.folder, 'lax-known')];
    const lax = `StrictHostKeyChecking no\nUserKnownHostsFile ${known}\n`;
    writeFileSync(sshConfig, lax + readFileSync(lab.config, 'utf8'));
    const wrong = `${ADDRESSES.a} ${readFileSync(join(lab.folder, 'other.pub'), 'utf8')}`;
    writeFileSync(known, wrong);
    await expect(deploy(IDLE, { sshConfig })).rejects.toThrow(
      'cannot use the host a: its host key differs from the one in',
    );
    await expect(deploy(IDLE, { sshConfig, hosts: ['b'] })).rejects.toThrow('its host key is not in known_hosts');
    expect(readFileSync(known, 'utf8')).toBe(wrong);
  });

  test('a second run is refused and does not disturb the first', async () => {
    const first = await deploy(IDLE);
    await faultsOf(first, 'network').setLinks('cut', [{ from: 'client', to: 'n1', cut: true }]);
    await expect(deploy(IDLE, { hosts: ['b', 'tester@a'] })).rejects.toThrow('tester@a: another run uses it');
    expect(await lab.on('a', 'nft list tables')).toContain('table inet harness_ssh');
    expect([first.lostMachines, await faultsOf(first, 'process').kill('n1')]).toEqual([[], true]);
  });

  test('hosts that share /var/tmp have their own locks and folders, and a refusal names the holder', async () => {
    const shared = join(lab.folder, 'shared');
    await lab.on('a', `mkdir -p -m 1777 ${shared}`);
    for (const host of ['a', 'b']) await lab.on(host, `mount --bind ${shared} /var/tmp`);
    try {
      // What a run had on `a` before a reboot, and what one has on a host with another kernel.
      const folderOf = (boot: string, machine: string): string =>
        `mkdir /var/tmp/harness-ssh-${boot}-1-0; cd /var/tmp/harness-ssh-${boot}-1-0; echo ${boot} >boot; echo ${machine} >machine`;
      await lab.on('a', `${folderOf('old', `a ${ADDRESSES.a}`)}; ${folderOf('other', 'd 192.0.2.4')}`);
      const cluster = await deploy(IDLE, { hosts: ['a', 'b'] });
      expect((await lab.on('a', 'ls -d /var/tmp/harness-ssh-boot-*/nodes/*')).match(/n\d$/gm)?.sort()).toEqual([
        'n1',
        'n2',
      ]);
      const held = `the lock /var/tmp/harness-ssh-boot-\\d+\\.lock is held by process ${process.pid} on \\S+, which calls it`;
      await expect(deploy(IDLE, { hosts: ['c', 'tester@b'] })).rejects.toThrow(new RegExp(`${held} b\\)`));
      await cluster.stop();
      await expect(deploy(IDLE, { hosts: ['a', 'root@a'] })).rejects.toThrow(new RegExp(`names it twice \\(${held}`));
      expect(await lab.on('a', 'ls /var/tmp')).toBe('harness-ssh-other-1-0');
    } finally {
      for (const host of ['a', 'b']) await lab.on(host, 'umount -l /var/tmp');
    }
  });

  test('what cannot work is refused before a node starts', async () => {
    const install = { debian: 'p', brew: 'p' };
    const python = { name: 'python3', versionArguments: ['--version'], version: /(\d+\.\d+)/, least: '99', install };
    await expect(deploy(IDLE, { service: { binaries: [python] } })).rejects.toThrow(
      /^on a, .*python3.* is version 3\./,
    );
    const binaries = [{ ...python, name: 'absent' }];
    await expect(deploy(IDLE, { service: { binaries } })).rejects.toThrow('on a, absent is not on the PATH');
    await expect(deploy(IDLE, { service: { ports: [22] } })).rejects.toThrow(
      'a server listens on port 22 of a already',
    );
    await expect(deploy(IDLE, { hosts: ['a', `b=${ADDRESSES.a}`] })).rejects.toThrow('both have the address');
    expect(lines).toEqual([]);
  });

  test('the project is copied, prepare runs first, and logs come back', async () => {
    const bytes = Buffer.concat(Array.from({ length: 35_000 }, (_, i) => createHash('sha256').update(`${i}`).digest()));
    const folder = join(lab.work, "it's $a project");
    const [link, reported] = ["echo behind >'$c d'; ln -s '../$c d' 'logs/e f'", new Set<string>()];
    lab.write({ "it's $a project/data": bytes, "it's $a project/run.sh": `mv copied 'logs/a b'; ${link}; ${IDLE}` });
    symlinkSync('data', join(folder, 'link'));
    expect(await lab.on('a', `ls -A ${lab.work}`)).toBe('');
    const prepare = { name: 'prepare', environment: {}, files: [{ path: 'logs/empty', text: '' }] };
    const logFolder = join(lab.work, 'logs');
    await deploy('', {
      process: { command: ['sh', `${folder}/run.sh`] },
      service: {
        folder,
        logs: ['logs', 'linked', 'absent'],
        prepare: () => ({ ...prepare, command: ['sh', '-c', 'cp "$0" copied && ln -s logs linked', `${folder}/link`] }),
      },
      logFolder,
      onLogPath: (_node, path, state) => reported.add(`${path} ${state}`),
    });
    await stop();
    expect([...reported]).toEqual(['logs read', 'linked read', 'logs/e f read']);
    expect(readFileSync(join(logFolder, 'n1/logs/e f'), 'utf8')).toBe('behind\n');
    expect(readFileSync(join(logFolder, 'n1/logs/a b')).equals(bytes)).toBe(true);
    expect(readFileSync(join(logFolder, 'n1/logs/empty'), 'utf8')).toBe('');
    expect(readFileSync(join(logFolder, 'n1/linked/a b')).equals(bytes)).toBe(true);
    expect(lines.at(-1)).toMatch(/^n1 absent was not kept: .*No such file/);
  });

  test('a log keeps the lines that a restart has erased', async () => {
    const logFolder = join(lab.work, 'erased-logs');
    const script = `if [ -e log ]; then echo second >log; echo again; else echo first >log; fi; ${IDLE}`;
    const processes = faultsOf(await deploy(script, { service: { logs: ['log'] }, logFolder }), 'process');
    await processes.kill('n1');
    await processes.start('n1');
    await expect.poll(() => lines, { timeout: 60_000 }).toContain('n1 x: again');
    await stop();
    const texts = ['lost-lines-1/log', 'log'].map((path) => readFileSync(join(logFolder, 'n1', path), 'utf8'));
    expect(texts).toEqual(['first\n', 'second\n']);
  });

  test('--ssh-copy replaces the folder', async () => {
    lab.write({ 'some/wanted': '', 'some/unwanted': '' });
    const folder = join(lab.work, 'some');
    const cluster = await deploy(IDLE, { service: { folder }, sshCopy: ['wanted'] });
    expect(await run(cluster, 'n1', 'ls', folder)).toBe('wanted');
  });

  test('clocks are set only on request, and are restored', async () => {
    // The `date` of the lab records its arguments, and always says that it is this second.
    const now = 1_800_000_000;
    const offsetsInHours = async () =>
      [...(await lab.on('a', 'cat /var/tmp/date.calls')).matchAll(/^-u -s @(\d+\.\d{3})$/gm)].map(
        ([, seconds]) => Math.round((Number(seconds) - now) / 3600) + 0,
      );
    expect((await deploy(IDLE)).faults.clock).toBeUndefined();
    await stop();
    expect(await lab.on('a', 'ls /var/tmp')).toBe('');
    const cluster = await deploy(IDLE, { sshSetClocks: true });
    const clock = faultsOf(cluster, 'clock');
    await clock.bump('n1', 3_600_000);
    await eventually(async () => (await offsetsInHours()).length === 2);
    await faultsOf(cluster, 'process').kill('n1');
    await clock.bump('n1', -3 * 3_600_000);
    await eventually(async () => (await offsetsInHours()).length === 3);
    await stop();
    expect((await offsetsInHours()).join()).toMatch(/^0,1,-2(,0)+$/);
  });

  test('a clock that is shared or cannot be set is refused before the start', async () => {
    await lab.on('b', 'touch /var/tmp/date.refuses');
    const refusal = async (hosts: readonly string[]) => {
      const { unavailableFaults } = await deploy(IDLE, { hosts, sshSetClocks: true });
      await stop();
      return unavailableFaults?.clock;
    };
    expect(await refusal(['b'])).toBe('the clock of b cannot be set: date: not permitted');
    await lab.on('b', 'rm /var/tmp/date.refuses');
    writeFileSync(join(lab.folder, 'b.boot'), ownBootId() ?? '');
    expect(await refusal(['b'])).toBe('b has the same kernel as this machine, and so the same clock');
    writeFileSync(join(lab.folder, 'b.boot'), 'boot-of-a');
    expect(await refusal(['a', 'b'])).toBe('a has the same kernel as b, and so the same clock');
    writeFileSync(join(lab.folder, 'b.boot'), 'boot-of-b');
  });

  test('a node that listens only on its loopback address is told so', async () => {
    const service = { startsWithinSeconds: 0, ready: () => eventually(() => lines.length > 0).then(() => false) };
    await expect(deploy(ECHO.replace('""', '"127.0.0.1"'), { service })).rejects.toThrow(
      'n1 listens on 127.0.0.1:7000',
    );
  });

  test('the next run heals a machine whose agent was killed', async () => {
    const cluster = await deploy(IDLE);
    await faultsOf(cluster, 'network').setLinks('cut', [{ from: 'client', to: 'n1', cut: true }]);
    // The guard is the shell of the first line.
    await lab.on('a', "kill -KILL $(ps -C sh -o pid=,args= | awk '/sh -c [N]L=/ { print $1 }')");
    await eventually(() => cluster.lostMachines?.length === 1);
    await stop();
    expect(cluster.report().crashes).toEqual([]);
    expect(await lab.leftoversOn('a')).toContain('a: table inet harness_ssh');
    await deploy(IDLE);
  });

  test('doctor says what each host can do', async () => {
    expect(await probeHosts({ hosts: ['a', 'tester@b', 'nobody-else@c'], sshConfig: lab.config })).toEqual([
      { name: 'a', ok: true, detail: expect.stringMatching(/^192\.0\.2\.1: kill, pause, partition, packet:loss/) },
      {
        name: 'tester@b',
        ok: true,
        detail: expect.stringContaining('kill, pause; no network faults, because the user'),
      },
      { name: 'nobody-else@c', ok: false, reason: expect.stringContaining('Permission denied') },
    ]);
  });
});
