/** Nodes that speak Maelstrom's protocol, through the command line: in the simulation, and as real processes. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, test, vi } from 'vitest';
import { openRun } from '../../../histories/index.ts';
import { notValid } from '../../runner/result.ts';
import { build, root } from '../../testing/built.ts';
import { Sandbox } from '../../testing/cli.ts';

const NODE = fileURLToPath(new URL('../../testing/environments/maelstrom-node.mjs', import.meta.url));
/** A run that only the failure of its node ends in time. */
const LONG = '-w echo --node-count 1 --time-limit 500';
const sandbox = new Sandbox();

const command = (words: string): string => `maelstrom test --bin ${NODE} --store ${sandbox.path('store')} ${words}`;
const logOf = (run: string, node: string): string => readFileSync(join(run, 'nodes', `${node}.log`), 'utf8');

test.each([
  ['AssertionError', 1],
  ['done', 0],
])('a node that logs %s after more than 100 MB exits with %i', async (line, code) => {
  const words = `--env sim --no-shrink -w echo --node-count 1 --time-limit 1 chatty ${line}`;
  expect((await sandbox.json(command(words))).code).toBe(code);
});

describe.each(['sim', 'local'])('--env %s', (env) => {
  const run = (words: string) => sandbox.json(command(`--env ${env} --no-shrink --time-limit 1 --rate 20 ${words}`));

  test('nodes get their names and the environment, and all messages are counted', async () => {
    vi.stubEnv('MAELSTROM_TEST', 'it');
    const { code, result } = await run('-w echo --node-count 2 write-sync');
    expect(code).toBe(0);
    expect(logOf(result.run, 'n1')).toMatch(/n1 of n0,n1 has the process \d+ and sees it/);
    const sent = 2 * (result.operations + 2);
    expect(result.net?.clients).toEqual({ 'send-count': sent, 'recv-count': sent, 'msg-count': sent });
    expect(result.net?.servers['msgs-per-op']).toBe(0);
  });

  test('a request may be passed on under the name of its client', async () => {
    const { code, result } = await run('-w echo --nodes a,b --nemesis partition:halves@0.01 forward');
    expect(code).toBe(0);
    expect(result.net?.servers['send-count']).toBe(0);
  });

  test('whole numbers keep their digits', async () => {
    const { code, result } = await run('-w unique-ids --node-count 2');
    expect(code).toBe(0);
    expect(readFileSync(join(result.run, 'history.jsonl'), 'utf8')).toContain(String(2n ** 63n + 3n));
  });

  test.each([
    ['print Hello', /wrote the line `Hello`, which is not one JSON object: .* standard error/],
    ['print {"src":"n0","dest":"lin_kv","body":{}}', /unknown dest "lin_kv" \(did you mean lin-kv\?\)/],
    ['print {"src":"","dest":"n0","body":{}}', /unknown src "": use the node_id of init, which is n0/],
    [
      `print {"src":"n0","dest":"n0","body":{"a":"${'a'.repeat(200)}"}}{"src":"${'b'.repeat(200)}"}`,
      /`\.\.\.a+"\}\}\{"src":"b+\.\.\.`, which has two messages on one line/,
    ],
    [`print {"src":"${'a'.repeat(200)}"oops"${'b'.repeat(200)}"}`, /a"oops"b+\.\.\.`, which is not one JSON object/],
    ['exit', /exit code 3.*giving up.*init_ok/s],
    ['throw', /exit code 1.*TypeError: no such thing/s],
    ['endless-line', /is longer than 16 MB/],
    ['flood --latency 1000000', /more than 256 MB of messages are under way/],
  ])('a node that does %s ends the run with one message', async (words, message) => {
    const { code, result } = await sandbox.json(command(`--env ${env} --no-shrink ${LONG} ${words}`));
    expect(code).toBe(1);
    // A flood may take so long that requests time out before it ends the run.
    const problems = notValid(result.checkers).slice(0, words.startsWith('flood') ? 1 : undefined);
    expect(problems).toEqual([['nodes', expect.objectContaining({ because: expect.stringMatching(message) })]]);
    expect(result.virtualMs).toBeLessThan(500_000);
  });

  test('the history before the end of a node is judged too, also by check', async () => {
    const { result } = await sandbox.json(command(`--env ${env} --no-shrink ${LONG} --concurrency 1 lie-and-exit`));
    const checked = await sandbox.json(`check ${result.run}`);
    for (const { checkers } of [result, checked.result])
      expect(checkers).toMatchObject({ nodes: { valid: false }, echo: { valid: false } });
  });

  test('a wrong line after init_ok is invalid, also during topology', async () => {
    const { code, result } = await run('-w broadcast --node-count 2 print Hello');
    expect(code).toBe(1);
    expect(notValid(result.checkers)).toEqual([
      ['nodes', expect.objectContaining({ because: expect.stringContaining('`Hello`') })],
    ]);
  });
});

describe('the simulation', () => {
  test('the steps tell an answer of lin-kv that the node has not waited for', async () => {
    const node = NODE.replace('maelstrom-node', 'maelstrom-careless-log');
    const words = '-w kafka --node-count 2 --concurrency 2n --time-limit 1 --rate 200 --latency 3 --seed 2 --verbose';
    const { out } = await sandbox.run(command(words).replace(NODE, node), { isExplained: true });
    expect(out.replaceAll(/\s+/g, ' ')).toMatch(
      /has answered offset .+ lin-kv gets cas .+ answers error \(code 22.+ gets error .+ from lin-kv, and sends nothing\./,
    );
  });

  test('is chosen for Node.js, and a flood along a line has the messages of Maelstrom', async () => {
    const words = command('-w broadcast --node-count 4 --topology line --time-limit 5 --rate 20 --latency 10');
    const { code, out } = await sandbox.run(words);
    expect(code).toBe(0);
    expect(out).toContain('The nodes run in the simulation');
    const { result } = await sandbox.json(`replay latest`);
    expect(result).toMatchObject({ identical: true });
    expect(result.net?.servers['send-count']).toBe(3 * (result.ops.broadcast?.invoke ?? 0));
  });

  const flat = async (words: string) => (await sandbox.run(command(words))).out.replaceAll(/\s+/g, ' ');
  /** Unlike a test, `shrink` does not give up on a busy machine. */
  async function explained(words: string): Promise<string> {
    await sandbox.run(command(`--no-shrink ${words}`));
    return (await sandbox.run(`shrink latest --verbose --store ${sandbox.path('store')}`)).out.replaceAll(/\s+/g, ' ');
  }

  test.each([
    ['', /n0 sent \{"type":"echo_ok","echo":"Please echo \d+"\}, which has no in_reply_to: set it to the msg_id/],
    ['77', /"in_reply_to":77\}, whose in_reply_to is 77: set it to the msg_id of the request, 1/],
    ['"1"', /whose in_reply_to "1" is no number/],
  ])('an answer with the in_reply_to `%s` is quoted', async (value, message) => {
    const out = await flat(`-w echo --node-count 1 --time-limit 2 --recovery 5 --no-shrink reply-to ${value}`.trim());
    expect(out).toMatch(message);
    expect(out).not.toMatch(/did not answer|faults were healed|--nemesis-interval/);
  });

  test('the steps of a malformed answer name it, and no set-up', async () => {
    const out = await explained('-w echo --node-count 1 --time-limit 1 --seed 1 extra');
    expect(out).toMatch(/Client 0 sends echo [^.]*\. Its outcome is unknown: malformed answer to echo/);
    expect(out).not.toMatch(/gets no answer|becomes node|sends nothing/);
  });

  test('the step of a wrong line during the set-up tells only that', async () => {
    const out = await explained('-w broadcast --node-count 2 --time-limit 1 --seed 1 print Hello');
    expect(out).toMatch(/\d n0 fails: it wrote the line `Hello`/);
    expect(out).not.toMatch(/sends nothing|error\.[.;]/);
  });

  test('the steps of a lost element show its lost messages, and the timer that the program has set', async () => {
    const out = await explained(
      '-w broadcast --node-count 2 --time-limit 0.5 --nemesis partition@1000 --seed 1 repeat',
    );
    const [, element] = /(?:sends broadcast element|gets broadcast \(message) (\d+)/.exec(out) ?? [];
    expect(out).toMatch(
      new RegExp(`runs a timer of 500 ms, and sends gossip \\(message ${element}\\) to n\\d \\(lost\\)`),
    );
    expect(out).not.toMatch(/a timer of (?!500 ms|100 ms)/);
  });

  test("Jepsen's flags for the names of nodes add up in Jepsen's order", async () => {
    const file = sandbox.write('names', '\uFEFFa \r\n\r\n  b\n');
    const words = `-w echo --time-limit 1 -n f --node e --nodes c,d --nodes-file ${file} -n g`;
    const { result } = await sandbox.json(command(words));
    expect(logOf(result.run, 'a')).toContain('a of a,b,c,d,e,f,g has');
  });

  test('a killed node gets init and topology again', async () => {
    const words = '-w broadcast --node-count 3 --time-limit 10 --rate 20 --nemesis kill:n0@1 --no-shrink';
    const { result } = await sandbox.json(command(words));
    expect(logOf(result.run, 'n0').match(/n0 of/g)?.length).toBeGreaterThan(2);
    // Without its neighbours the node would throw.
    expect(result.checkers.nodes?.valid).toBe(true);
  });

  test('lin-kv is linearizable; a stale read of seq-kv is shrunk, explained and replayed', async () => {
    const words = '-w lin-kv --node-count 2 --concurrency 2n --time-limit 5 --rate 30 ask';
    expect((await sandbox.run(command(`${words} lin-kv`))).code).toBe(0);
    const { code, out } = await sandbox.run(command(`--verbose ${words} seq-kv`));
    expect(code).toBe(1);
    // The old value shows in a read or in a refused compare-and-set, depending on the seed.
    expect(out).toMatch(/sends (read|cas) to seq-kv/);
    const store = sandbox.path('store');
    expect((await sandbox.run(`shrink latest --store ${store}`)).out).toContain('reproduction.json');
    expect((await sandbox.run(`replay ${store}/latest/reproduction.json --exact`)).code).toBe(1);
  });

  test('a campaign finds that a node repeats its ids after a kill', async () => {
    const lines = ['name: mine', 'protocol: maelstrom', `command: node ${NODE}`, 'workloads: [unique-ids]'];
    const file = sandbox.write('mine.yaml', lines.join('\n'));
    const campaign = `campaign --target ${file} --nodes 2 --time-limit 2 --jobs 1 --runs 3 --store ${sandbox.path('store')}`;
    expect((await sandbox.run(campaign)).out).not.toContain('INVALID');
    expect((await sandbox.run(`${campaign} --nemesis kill`)).code).toBe(1);
  });

  test.each([
    ['no-line-feed', /n0 did not answer init within 10 s; it wrote \{"src": without a line feed/],
    ['read-sync', /fs.read on standard input, which cannot be simulated: choose --env local/],
  ])('a node that does %s does not start', async (mode, message) => {
    const { code, err } = await sandbox.run(command(`-w echo --node-count 1 ${mode}`));
    expect(err).toMatch(message);
    expect(code).toBe(254);
  });

  test('a failed start names the folder of the logs only if a node has logged', async () => {
    const silent = sandbox.write('silent.mjs', '#!/usr/bin/env node\nprocess.stdin.resume();');
    const words = '-w echo --node-count 1';
    const { err } = await sandbox.run(command(words).replace(NODE, silent));
    expect(err).toContain('n0 did not answer init');
    expect(err).not.toContain('The logs');
    const [, folder = ''] =
      /logs of all nodes are in (\S+)/.exec((await sandbox.run(command(`${words} no-line-feed`))).err) ?? [];
    expect(readdirSync(folder)).toEqual(['n0.log']);
  });

  test('the flags for logs print on standard error', async () => {
    const words = '-w echo --node-count 1 --time-limit 1 --log-stderr --log-net-send --log-net-recv';
    const { err } = await sandbox.run(command(words));
    expect(err).toMatch(/^n0: n0 of n0 has/m);
    expect(err).toMatch(/^send c0 -> n0 \{"type":"echo".*\nrecv c0 -> n0 /m);
  });
});

describe('real processes', () => {
  test('the steps of a failure name the messages, and the run keeps them for its diagram', async () => {
    const words = '-w broadcast --node-count 2 --time-limit 2 --rate 20 --op-timeout 60 --nemesis partition@1000';
    const { code, out } = await sandbox.run(command(`--verbose --env local ${words}`));
    expect(code).toBe(1);
    const text = out.replaceAll(/\s+/g, ' ');
    expect(text).toMatch(/n\d sends gossip \(message (\d+)\) to (n\d) \(lost\).* Nobody sends element \1 to \2 again/);
    expect(openRun('latest', sandbox.path('store')).messages()?.names).toContain('gossip');
  });

  test('the output and the log of a node keep their order through many pauses', async () => {
    const load = '-w echo --node-count 2 --rate 1000 --concurrency 4n --op-timeout 600 --time-limit 4';
    const { result } = await sandbox.json(command(`--env local ${load} --nemesis pause@0.02 pieces`));
    expect(result.checkers.nodes?.valid).toBe(true);
    const numbers = [...logOf(result.run, 'n0').matchAll(/piece (\d+)/g)].map(([, number]) => Number(number));
    expect(numbers.length).toBeGreaterThan(0);
    expect(numbers).toEqual(numbers.map((_, i) => i + 1));
  });

  test('a node that does not read cannot fill the memory', async () => {
    const { result } = await sandbox.json(command(`--env local ${LONG} deaf`));
    expect(result.checkers.nodes).toMatchObject({ because: expect.stringContaining('read standard input') });
  });

  test.runIf(existsSync('/proc/self'))(
    'a killed harness leaves no paused node, no child and no directory',
    async () => {
      await build();
      const words = command('--env local -w echo --node-count 2 --nemesis pause:n0@0.2 --log-stderr child').split(' ');
      const env = { TMPDIR: sandbox.path() };
      const harness = execa('node', [join(root, 'bin/harness.js'), ...words], { env, reject: false });
      let log = '';
      harness.stderr.on('data', (text) => {
        log += text;
      });
      const states = () => [...log.matchAll(/has the process (\d+)/g)].map(([, pid]) => stateOf(pid ?? ''));
      const folders = () => readdirSync(sandbox.path()).filter((name) => name.startsWith('harness-maelstrom'));
      try {
        await expect.poll(() => states().length === 4 && states().includes('T'), { timeout: 120_000 }).toBe(true);
        expect(folders()).toHaveLength(1);
      } finally {
        harness.kill('SIGKILL');
      }
      await expect
        .poll(() => [...states().filter((state) => state !== 'Z'), ...folders()], { timeout: 120_000 })
        .toEqual([]);
    },
  );
});

/** `T` if the process is stopped, and `Z` if it has ended. */
function stateOf(pid: string): string {
  try {
    return /\) (\w)/.exec(readFileSync(`/proc/${pid}/stat`, 'utf8'))?.[1] ?? 'Z';
  } catch {
    return 'Z';
  }
}
