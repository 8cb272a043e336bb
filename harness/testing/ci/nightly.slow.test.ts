/**
 * Checks the files in examples/ci with the schemas of the systems that read them, and the plan in docs/1-start/3-run-every-night.md.
 * `harness/cli/ci-files.slow.test.ts` runs their commands.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLinter } from 'actionlint';
import { execa } from 'execa';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { entriesOf, withAllMinutes } from '../../campaign/draws/index.ts';
import type { Entry } from '../../campaign/entry.ts';
import { parsePlanFile } from '../../campaign/plan-file.ts';
import { blocksOf } from '../docs/blocks.ts';
import { action, container, job, manifest, pipeline, podVariables, workflow } from './manifests.ts';

const require = createRequire(import.meta.url);
const lint = await createLinter();

type Check = (text: string) => readonly unknown[] | Promise<readonly unknown[]>;

/** actionlint knows only workflows, so the action becomes one that has its inputs, outputs and steps. */
const checkAction: Check = (text) => {
  const { inputs, outputs, runs }: typeof action = parse(text);
  const call = { inputs: Object.fromEntries(Object.keys(inputs).map((name) => [name, { type: 'string' }])) };
  const values = Object.fromEntries(Object.entries(outputs).map(([name, { value }]) => [name, value]));
  const jobs = { action: { 'runs-on': 'ubuntu-latest', outputs: values, steps: runs.steps } };
  return lint(stringify({ on: { workflow_call: call }, jobs }), 'action.yml');
};

/** `--preview` validates the file with the schema of GitLab, and runs no job. */
const checkGitlab: Check = async (text) => {
  const folder = mkdtempSync(join(tmpdir(), 'harness-gitlab-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, '.gitlab-ci.yml'), text);
  const program = require.resolve('gitlab-ci-local');
  const options = { cwd: folder, env: { HOME: folder }, reject: false };
  const { failed, stderr } = await execa(process.execPath, [program, '--preview'], options);
  return failed ? [stderr] : [];
};

/** The validators allow unknown fields, which kubectl refuses. A field is unknown if the validator never reads it. */
const checkKubernetes: Check = async (text) => {
  const problems = parseAllDocuments(text).map(async (document) => {
    const unread = new Set<string>();
    const watched = (value: unknown, path: string): unknown => {
      if (typeof value !== 'object' || value === null) return value;
      const copy = Object.assign(Array.isArray(value) ? [] : {}, value);
      for (const [name, inner] of Object.entries(value)) {
        unread.add(`${path}.${name}`);
        Reflect.set(copy, name, watched(inner, `${path}.${name}`));
      }
      const get = (target: object, name: string | symbol): unknown => {
        unread.delete(`${path}.${String(name)}`);
        return Reflect.get(target, name);
      };
      return new Proxy(copy, { get });
    };
    const value = document.toJS();
    const model = (await import(/* @vite-ignore */ `kubernetes-models/${value.apiVersion}/${value.kind}`))[value.kind];
    try {
      model.prototype.validate.call(watched(value, value.kind));
      return [...unread];
    } catch (error) {
      return [error];
    }
  });
  return (await Promise.all(problems)).flat();
};

const files: readonly (readonly [name: string, check: Check, ...mistakes: (readonly [string, string])[]])[] = [
  ['github.yml', (text) => lint(text, 'nightly.yml'), ['matrix.shard', 'matrix.part']],
  ['action/action.yml', checkAction, ['inputs.minutes', 'inputs.hours'], ['steps.campaign', 'steps.test']],
  ['gitlab.yml', checkGitlab, ['expire_in:', 'expires:']],
  ['kubernetes.yaml', checkKubernetes, ['restartPolicy:', 'restart:'], ['Forbid', 'Never'], ["value: '2'", 'value: 2']],
];

test.for(files)('%s is valid, and mistakes in it are found', async ([name, check, ...mistakes]) => {
  const text = manifest(name);
  expect(await check(text)).toEqual([]);
  for (const [right, wrong] of mistakes) expect(await check(text.replace(right, wrong))).not.toEqual([]);
});

/** A cluster with room for one pod runs the shards one after another. */
const podMinutes =
  job.activeDeadlineSeconds / 60 -
  (job.completions - 1) * (Number(podVariables.MINUTES) + Number(podVariables.EXTRA_MINUTES));

test('each shard has time to shrink its failures before its job is ended', () => {
  const minutesIn = (name: string): number => Number(/--minutes (\d+)/.exec(manifest(name))?.[1]);
  const spare = [
    workflow.jobs.hunt['timeout-minutes'] - minutesIn('github.yml'),
    Number.parseInt(pipeline.hunt.timeout, 10) - minutesIn('gitlab.yml'),
    podMinutes - Number(podVariables.MINUTES),
  ];
  expect(Math.min(...spare)).toBeGreaterThanOrEqual(30);
});

const ownFile = (name: string): string => readFileSync(new URL(`../../../${name}`, import.meta.url), 'utf8');

test('each campaign and each merge ends ten minutes before its job is ended', () => {
  const own: typeof workflow = parse(ownFile('.github/workflows/nightly.yml').replace('"$MINUTES"', '320'));
  const pod = container.args.join().replaceAll(/"\$(\w+)"/g, (word, name) => podVariables[name] ?? word);
  const jobs = [
    ...[workflow, own]
      .flatMap(({ jobs }) => [jobs.hunt, jobs.result])
      .map((one) => ({ limit: one['timeout-minutes'], script: one.steps.map(({ run }) => run).join('\n') })),
    ...[pipeline.hunt, pipeline.result].map((one) => ({
      limit: Number.parseInt(one.timeout, 10),
      script: one.script.join('\n'),
    })),
    { limit: podMinutes, script: pod },
  ];
  for (const { limit, script } of jobs) {
    for (const line of script.match(/harness campaign .*/g) ?? ['']) expect(line).toMatch(/--extra-minutes \d/);
    const minutes = [...script.matchAll(/-minutes (\d+)/g)].reduce((sum, [, number]) => sum + Number(number), 0);
    expect(limit - minutes, script).toBeGreaterThanOrEqual(10);
  }
});

test.each([
  ['sim', 1_000],
  ['local', 40],
  ['docker', 40],
])('our night in %s has each protocol, and half of %d runs are of Raft, locks and quorum', (env, runs) => {
  const { request, locationOf } = parsePlanFile(`${env}.yaml`, ownFile(`.ci/campaigns/${env}.yaml`));
  const entries = request.entries.flatMap((entry, i) => withAllMinutes(entriesOf(entry, locationOf(i)), entry));
  const namesOf = (some: readonly Entry[]) => some.map((entry) => `${entry.target} in ${entry.env}`).sort();
  expect(namesOf(entries)).toEqual(namesOf(entriesOf({ env: [env] }, () => '')));
  const shares = entries.reduce((sum, { share }) => sum + share, 0);
  const mostRunsOf = (entry: Entry): number =>
    env === 'sim' ? (runs * entry.share) / shares : entry.usesAllMinutes ? runs : entry.runs;
  const others = entries.filter(({ target }) => !['raft', 'locks', 'quorum'].includes(target));
  expect(others.reduce((sum, entry) => sum + mostRunsOf(entry), 0)).toBeLessThanOrEqual(runs / 2);
});

test('each job installs the servers and the compiler of a simulated backend before it runs the harness', () => {
  const install = 'apt-get install --yes gcc libc6-dev postgresql redis-server';
  const scripts = [
    ...Object.values(workflow.jobs).map(({ steps }) => steps.map(({ run }) => run).join()),
    ...[pipeline.hunt, pipeline.result].map(({ script }) => script.join()),
    // These two can only advise it.
    ...['kubernetes.yaml', 'action/action.yml'].map(manifest),
  ];
  for (const script of scripts) expect(script).toMatch(new RegExp(`${install}.*consistency-harness`, 's'));
});

test('Kubernetes has a pod for each shard', () => {
  const all = `0-${job.completions - 1}`;
  expect([podVariables.INDEXES, job.successPolicy.rules]).toEqual([all, [{ succeededIndexes: all }]]);
});

test('no script contains an expression, and all files use the same version of an action', () => {
  const steps = [...action.runs.steps, ...Object.values(workflow.jobs).flatMap((one) => one.steps)];
  expect(steps.filter(({ run }) => run?.includes('${{'))).toEqual([]);
  const own = ['ci', 'nightly'].map((name) => ownFile(`.github/workflows/${name}.yml`));
  const used = new Set([...own, ...steps.map(({ uses }) => uses)].join(' ').match(/actions\/[\w/-]+@v\d+/g));
  expect(new Set([...used].map((name) => name.split('@')[0])).size).toBe(used.size);
});

test('the plan in docs/1-start/3-run-every-night.md can be drawn', () => {
  const document = readFileSync(new URL('../../../docs/1-start/3-run-every-night.md', import.meta.url), 'utf8');
  const plan = blocksOf(document).find(({ attributes }) => attributes.get('check') === 'plan');
  const { request, locationOf } = parsePlanFile('campaign.yaml', plan?.text ?? '');
  expect(request.entries.flatMap((entry, i) => entriesOf(entry, locationOf(i))).length).toBeGreaterThan(2);
});

test('campaign.yaml can be drawn, also with its entry for an existing cluster', () => {
  const text = manifest('campaign.yaml').replaceAll('./target.yaml', 'etcd');
  const whole = text.replaceAll(/^ {2}# (?=- | {2})/gm, '  ');
  const { request, locationOf } = parsePlanFile('campaign.yaml', whole.replace('etcd', 'raft'));
  vi.stubEnv('TOKEN', 'long-enough-to-hide');
  onTestFinished(() => void vi.unstubAllEnvs());
  const entries = request.entries.flatMap((entry, i) => entriesOf(entry, locationOf(i)));
  expect(entries.map(({ env }) => env)).toEqual(['sim', 'existing']);
});
