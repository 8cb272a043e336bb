/** Targets with `lockstep`, from the command line: good programs and bad ones. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { expect, test, vi } from 'vitest';
import { storedCause } from '../explain/cause/stored-cause.ts';
import type { Story } from '../explain/story.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const ROOT = join(import.meta.dirname, '../..');
const NODE = join(ROOT, 'harness/testing/lockstep-node.py');
const SHORT = '--seed 1 --time-limit 3 --rate 20 --key-count 1 --op-timeout 0.2';

function targetWith(flaw: string, lockstep = {}, fields = {}) {
  const definition = {
    name: 'notebook',
    nodes: [1, 1],
    workloads: ['rw-register'],
    lockstep: { command: ['python3', '-X', 'utf8', NODE], ...lockstep },
    environment: { FLAW: flaw, PIDS: '{{folder}}/pids' },
    ...fields,
  };
  return `test ${SHORT} --target ${sandbox.write('target.json', JSON.stringify(definition, null, 1))}`;
}

const read = (name: string) => readFileSync(sandbox.path(name), 'utf8');
const pids = () => read('pids').trim().split('\n');
const isAlive = (pid: string) => /^[^Z]/.test(execaSync('ps', ['-o', 'stat=', pid], { reject: false }).stdout);
const allHaveEnded = () => vi.waitFor(() => expect(pids().filter(isAlive)).toEqual([]), 60_000);

test.each([false, true])('restarts need new processes only with newProcesses: %s', async (newProcesses) => {
  const { result } = await sandbox.json(`${targetWith('none', { newProcesses })} --nemesis kill@0.2`);
  expect([result.valid, result.tested?.warnings]).toEqual([true, undefined]);
  expect(result.counts.starts).toBeGreaterThan(4);
  // The others only repeat events.
  expect(pids().length).toBe(newProcesses ? Number(result.counts.starts) + 2 : 4);
});

test('inspect offers the events of the node that gave the wrong answer', async () => {
  // The nodes do not replicate, so each client reads only what was written at its own node.
  const line = targetWith('none', {}, { nodes: [3, 3] });
  const nodes = new Set<string>();
  for (let seed = 1; nodes.size < 2 && seed < 20; seed++) {
    const { result } = await sandbox.json(line.replace(/--seed \d+/, `--seed ${seed}`));
    const { witness, next } = (await sandbox.json<Story>(`inspect ${result.run} --no-shrink`)).result;
    const node = `n${(Number(witness.find(({ isCulprit }) => isCulprit)?.process) % 3) + 1}`;
    expect(next.map(({ command }) => command).join()).toContain(`--node ${node} --out ${node}.events`);
    nodes.add(node);
  }
  expect(nodes.size).toBe(2);
});

test.each([
  ['64-bit-falls', 1, /n1 reports a lower term than before/],
  ['64-bit', 2, /n\d leads in term \d+, as n\d did/],
])('the steps of a broken promise about terms end with it: %s', async (flaw, nodes, text) => {
  const line = targetWith(flaw, {}, { nodes: [nodes, nodes], promises: { risingTerms: true, oneLeaderPerTerm: true } });
  const { run } = (await sandbox.json(`${line} --fail-fast`)).result;
  await sandbox.run(`shrink ${run}`, { isExplained: true });
  expect(await sandbox.run(`report ${run}`)).toMatchObject({ code: 0, err: '' });
  expect(storedCause({ path: run })?.steps.at(-1)).toMatchObject({
    isViolation: true,
    text: expect.stringMatching(text),
  });
});

test.each(['1', '0', 'panic'])('a node may stop after a failed sync, with %s', async (how) => {
  const { result } = await sandbox.json(`${targetWith(`stops-with-${how}`)} --nemesis disk:fail-sync@0.5`);
  expect(result.valid).toBe(true);
  expect(result.counts.starts).toBeGreaterThan(1);
});

test('a body arrives byte for byte, and the standard error is the log', async () => {
  expect((await sandbox.run(targetWith('bytes'))).code).toBe(0);
  expect(read('store/latest/nodes/n1.log')).toMatch(/started\n.* intact: True/);
});

test.each([
  ['print', 'wrote "hello"'],
  ['two-lines', 'exactly one line'],
  ['late-line', 'answered step 2 in step 3'],
  ['field', 'the field "millis" does not belong'],
  ['effect', 'did you mean send?'],
  ['node', 'unknown node "n9"'],
  ['id', 'answered the id "x"'],
  ['invariant', 'the kind rises'],
  ['exit', 'ended with exit code 0'],
  ['no-start', "No module named 'missing_library'"],
  ['long', 'more than 16 MiB'],
  ['noisy', 'to its standard error'],
  ['hang', 'no answer within 10 s'],
  ['spin', '100,000 steps'],
])('the mistake %s gets one sentence with the event', async (flaw, text) => {
  const { code, err } = await sandbox.run(targetWith(flaw));
  expect(err).toMatch(/^[^\n]*at the event \{"event":[^\n]*\n$/);
  expect([code, err]).toEqual([254, expect.stringContaining(text)]);
  expect(JSON.parse(read('store/latest/results.json')).checkers.lockstep.because).toContain(text);
  await allHaveEnded();
});

test.each([
  ['answer', {}, {}, 'the field "result" does not belong'],
  ['none', { command: './absent' }, {}, 'build it first'],
  ['none', { command: 'python3 {{node}}' }, {}, 'cannot have {{node}}'],
  ['none', { version: 2 }, {}, 'expected 1'],
  ['none', {}, { ports: 80 }, 'cannot have ports'],
  ['none', {}, { workloads: undefined }, 'add the workloads'],
])('refuses %s with %j and %j', async (flaw, lockstep, fields, text) => {
  const { code, err } = await sandbox.run(targetWith(flaw, lockstep, fields));
  expect([code, err]).toEqual([254, expect.stringContaining(text)]);
});

test('refuses an answer to changeMembers that does not say whether it is done', async () => {
  const line = targetWith('none', { operator: ['changeMembers'] }, { nodes: [5, 5] });
  const { code, err } = await sandbox.run(`${line.replace('rate 20', 'rate 0.01')} --nemesis operator@0.2`);
  expect([code, err]).toEqual([254, expect.stringContaining('answered changeMembers with {}')]);
});

test('a violation before a mistake stays one, and is shrunk', async () => {
  const { result } = await sandbox.json(targetWith('forgets-and-prints'));
  expect(result).toMatchObject({ valid: false, interrupted: false, checkers: { linearizable: { valid: false } } });
  expect(result.tested?.warnings).toEqual({ 'broken-protocol': expect.stringContaining('wrote "hello"') });
  await sandbox.run(`shrink ${result.run}`);
  expect(readFileSync(`${result.run}/reproduction.json`, 'utf8')).toContain('stale-read');
});

test('a reproduction does not rest on state that leaks between candidates', async () => {
  const { result } = await sandbox.json(targetWith('tires'));
  await sandbox.run(`shrink ${result.run}`);
  expect((await sandbox.run(`replay ${result.run}/reproduction.json --exact --no-shrink`)).code).toBe(1);
});

test('a redirected write counts for the node that has answered it', async () => {
  cpSync(join(ROOT, 'examples/lockstep/python'), sandbox.path(), { recursive: true });
  const file = sandbox.write(
    'target.yaml',
    `${read('target.yaml')}scenarios: { own: ["pause:n1", wait for 5 writes] }\n`,
  );
  const flags = '--nodes 3 --seed 1 --rate 20 --time-limit 5 --op-timeout 0.3 --concurrency 1 --nemesis own@1';
  expect((await sandbox.json(`test --target ${file} ${flags}`)).result.valid).toBe(true);
});

test('a program in an endless step ends when the harness is killed', async () => {
  const words = targetWith('hang', { stepSeconds: 600 }).split(' ');
  const harness = execa('node', [join(ROOT, 'bin/harness.js'), ...words], { cwd: sandbox.path(), reject: false });
  await vi.waitFor(() => expect(pids().length).toBe(2), 100_000);
  harness.kill('SIGKILL');
  await harness;
  await allHaveEnded();
});

test.each([
  ['panic', /: panic: index out of range\nlog.go:12/],
  ['raise', /: KeyError: 'lost entry'.*in misbehave/s],
])('%s is a finding with its stack, and the exported events repeat it', async (flaw, stack) => {
  const { result } = await sandbox.json(targetWith(flaw));
  expect(result.checkers.nodes).toMatchObject({ valid: false, because: expect.stringMatching(stack) });
  const { out: input } = await sandbox.run(`export ${result.run} --node n1`);
  const { all } = await execa('python3', [NODE], { input, env: { FLAW: flaw }, all: true, reject: false });
  expect(all).toMatch(/index out of range|lost entry/);
});

test.each([
  ['forgets', false, []],
  ['random', true, ['does-not-repeat']],
  ['random-and-forgets', false, ['does-not-repeat']],
  ['random-and-no-disk', false, ['does-not-repeat']],
  ['random-and-leak', 'unknown', ['does-not-repeat']],
  ['leak', 'unknown', ['leaked-state']],
  ['no-disk', false, ['leaked-state']],
])('a program with the flaw %s has the verdict %s', async (flaw, valid, kinds) => {
  const { result } = await sandbox.json(`${targetWith(flaw)} --nemesis kill@0.3`);
  const warnings = result.tested?.warnings ?? {};
  expect([result.valid, Object.keys(warnings)]).toEqual([valid, kinds]);
  for (const text of Object.values(warnings)) expect(text).toMatch(/effects of n1 are at its event \d+, \{"event":/);
});

test('the journal of an adapter cuts off a torn record, and holds an output until its own sync succeeds', async () => {
  const files = { log: '{"term":3,"vote":null,"index":1,"entries":[]}\n{"term":9' };
  const events = [
    { event: 'start', node: 'n1', nodes: ['n1', 'n2'], seed: 1, workload: 'register', settings: {}, bug: null, files },
    { event: 'timer', name: 'election' },
    { event: 'synced', file: 'log', id: 2, error: 'EIO' },
    { event: 'synced', file: 'log', id: 1, error: null },
    { event: 'timer', name: 'log' },
    { event: 'synced', file: 'log', id: 2, error: null },
  ];
  const input = events.map((event, step) => JSON.stringify({ ...event, step, monotonicNs: 0, wallMs: 0 })).join('\n');
  const { stdout } = await execa('python3', ['-B', join(ROOT, 'examples/lockstep/python/node.py')], { input });
  const [start, election, ...later] = stdout.split('\n').map((line) => JSON.parse(line).effects);
  expect(start).toContainEqual({ effect: 'write', file: 'log', data: files.log.replace('{"term":9', '') });
  expect(election).not.toContainEqual(expect.objectContaining({ effect: 'send' }));
  expect(later).toMatchObject([
    [{ effect: 'timer', name: 'log' }],
    [],
    [{ effect: 'sync', id: 2 }],
    [{ effect: 'send', body: { term: 4 } }],
  ]);
});
