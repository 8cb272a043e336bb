import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { drawRun, entriesOf } from '../../campaign/draws/index.ts';
import { loadTargetFile } from '../../definitions/loading/loaded.ts';
import { expectRefusal, Sandbox } from '../../testing/cli.ts';

const sandbox = new Sandbox();

test.each([
  ['-w echo', '--bin is missing'],
  ['-w echo --bin missing', '--bin missing does not exist'],
  ['-w echo --bin node.py', 'run chmod +x node.py'],
  ['-w brodcast --bin node.js', 'did you mean broadcast?'],
  ['-w echo --workload echo --bin node.js', 'give it once'],
  ['-w echo --bin node.js \u2013nemesis partition', 'type --nemesis'],
  ['-w echo --bin node.js \u2014-nemesis partition', 'type --nemesis'],
  ['-w echo --bin node.js --nodes 3', 'write --node-count 3'],
  ['-w echo --bin node.js --nodes a,c1', 'c1 is the name of a client'],
  ['-w echo --bin node.js --nodes a,b --node-count 2', 'give only one'],
  ['-w echo --bin node.js -n a --node-count 2', '--node-count and --node both'],
  ['-w echo --bin node.js --node a --nodes a,b', '--nodes and --node: a is listed twice'],
  ['-w echo --bin node.js --node a,b', '--node: "a,b" is no name'],
  ['-w echo --bin node.js --nodes-file missing', '--nodes-file missing cannot be read'],
  ['-w echo --bin node.js --nodes-file node.py', '--nodes-file node.py names no node'],
  ['-w echo --bin node.js --node-count 2 --nemesis pause:n2', 'a cluster of 2 has n0 to n1'],
  ['-w echo --bin node.js --latency-dist normal', 'must be one of constant, uniform, exponential'],
  ['-w echo --bin node.js --env docker', 'choose --env sim or --env local'],
  ['-w echo --bin node.js --env local --nemesis clock', 'needs clock faults'],
  ['-w echo --bin node.js --log-stderr --test-count 2', 'leave out --test-count'],
])('maelstrom test %s is refused', async (words, message) => {
  for (const file of ['node.js', 'node.py']) sandbox.write(file, '');
  expectRefusal(await sandbox.run(`maelstrom test --store ${sandbox.path('store')} ${words}`), message);
  expect(readdirSync(sandbox.path()).filter((name) => name !== 'store')).toEqual(['node.js', 'node.py']);
});

test.each([
  ['protocol: http', /:2: protocol: expected maelstrom/],
  ['protocol: maelstrom\nports: 80', /:3: unknown field ports/],
  ['protocol: maelstrom\nworkloads: [register]\ncommand: node a.js', /:3: workloads.0: expected one of lin-kv/],
  ['protocol: maelstrom\nworkloads: [echo]\ncommand: node a.js {{node}}', /:4: command: unknown placeholder/],
  ['protocol: maelstrom\nworkloads: [echo]\ncommand: sh a.sh', /choose --env local/],
])('a target file with %j is refused', async (text, message) => {
  const file = sandbox.write('target.yaml', `name: mine\n${text}\n`);
  expectRefusal(await sandbox.run(['test', '--target', file, '--env', 'sim']), message);
});

test('campaigns draw only faults that a program without a disk survives', async () => {
  const file = sandbox.write('drawn.yaml', 'name: mine\nprotocol: maelstrom\nworkloads: [echo]\ncommand: node a.js\n');
  await loadTargetFile(file, sandbox.path());
  const campaign = { seed: 1, entries: entriesOf({ target: [file], 'nemesis-interval': '1' }, () => '') };
  const drawn = Array.from(
    { length: 150 },
    (_, number) => drawRun(campaign, { lane: 'simulated', number }).plan.nemesis,
  );
  for (const fault of ['partition', 'pause', 'packet', 'late']) expect(drawn.join()).toContain(fault);
  expect(drawn.filter((nemesis) => /kill|(?:^|,)disk|clock|crash(?!:pause)/.test(nemesis))).toEqual([]);
});
