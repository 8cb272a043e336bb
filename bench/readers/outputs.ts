/** Runs the same commands for each failure, and collects what they print. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { UserError } from '../../harness/core/errors.ts';
import type { JsonObject } from '../../harness/core/json.ts';
import { nodeNames, type ReproductionPlan, type TestPlan } from '../../harness/plan/plan.ts';
import { addressesOf } from '../../harness/plan/reproduction/reproduction.ts';
import { planIn } from '../../harness/plan/stored-plan.ts';
import { loadTargetOfPlan } from '../../harness/plan/target-file.ts';
import { failuresByTime } from '../../harness/runner/bug/failure.ts';
import { NEMESIS } from '../../harness/runner/clients/open-client.ts';
import type { TestResult } from '../../harness/runner/result.ts';
import { scriptLateMessages } from '../../harness/search/passes/late-messages.ts';
import { Search } from '../../harness/search/search.ts';
import type { Bug } from '../field/bugs.ts';
import { failingFlags, flagsOf, isPublished, search } from '../field/campaign.ts';
import { record } from '../shrink/side-by-side.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const SHRUNK = 'store/latest/reproduction.json';
const SEARCH_MINUTES = 1;

interface Case {
  readonly bug: Bug;
  /** Those of a `harness test` that fails in this build. */
  readonly flags: readonly string[];
  /** A copy of the installed project. */
  readonly cwd: string;
}

export async function outputsOf(one: Case, against: string | undefined) {
  const reading = new Reading(one, against ?? ROOT);
  const how = against ? await failInOther(one, reading) : (await reading.fails('test', ...one.flags)) && 'the same run';
  if (!how && !against)
    throw new UserError(`the stored run no longer fails: run npm run bench field -- ${one.bug.name}`);
  if (!how) return { how: 'not shown', files: new Map<string, string>() };
  await reading.keep('2-inspect.txt', 'inspect');
  await reading.keep('3-inspect-verbose.txt', 'inspect', '--verbose');
  const isShrunk = existsSync(join(one.cwd, SHRUNK));
  const nodes = nodeNames(reading.json<TestPlan>(isShrunk ? SHRUNK : 'store/latest/plan.json'));
  // 0.4.0 has no list of a node, but exports what a node has read in a stored run.
  const hasList = (await reading.run('inspect', '--help')).includes('--node');
  if (!hasList && isShrunk) await reading.run('replay', SHRUNK, '--exact', '--no-shrink');
  for (const node of nodes) await reading.keep(`4-node-${node}.txt`, hasList ? 'inspect' : 'export', '--node', node);
  return { how, files: reading.files };
}

/** A seed can give another run in another build, so that gets the unshrunk reproduction. */
async function failInOther({ bug, flags, cwd }: Case, reading: Reading): Promise<string | false> {
  const own = flags.map((word) => (word === bug.target ? join(cwd, word) : word));
  await record(ROOT, [...own, '--store', join(cwd, 'seed')], join(cwd, 'run.json'));
  // 0.4.0 refuses newer fields, and the messages of the operator.
  const { reproduction, ...plan } = await withLateMessages(reading.json('run.json'), cwd);
  const { checker, shape, because } = reproduction.failure;
  const messages = reproduction.messages.filter((one) =>
    addressesOf(one).every(({ from, to }) => from !== NEMESIS && to !== NEMESIS),
  );
  const readable = {
    ...reproduction,
    messages,
    failure: { checker, shape, because },
    recording: undefined,
    original: undefined,
  };
  writeFileSync(join(cwd, 'run.json'), JSON.stringify({ ...plan, stepLimit: undefined, reproduction: readable }));
  if (await reading.fails('replay', 'run.json', '--exact', '--no-shrink')) return 'the same run';
  console.error(reading.files.get(FAILURE));
  const place = { project: cwd, programs: [], store: join(cwd, 'search'), harness: reading.program };
  await search(flagsOf(bug, 'affected'), place, { bug, seed: 1, minutes: SEARCH_MINUTES });
  const found = failingFlags(bug, place.store);
  return found !== undefined && (await reading.fails('test', ...found)) && 'a run of its own search';
}

/** The adversary of another build would delay other messages, so each late one becomes an event. */
async function withLateMessages(stored: JsonObject, cwd: string): Promise<ReproductionPlan> {
  const file = join(cwd, 'run.json');
  const { own: target } = await loadTargetOfPlan(stored, file, cwd);
  const plan = planIn(stored, file, target) as ReproductionPlan;
  // The budget is for the one run that converts them, so none is removed.
  const converting = target && (await Search.from(plan, { target, budget: 1 }));
  if (converting) await scriptLateMessages(converting);
  return { ...(stored as unknown as ReproductionPlan), reproduction: (converting ?? plan).reproduction };
}

const FAILURE = '1-failure.txt';

class Reading {
  readonly files = new Map<string, string>();
  readonly program: string;
  readonly #case: Case;

  constructor(one: Case, build: string) {
    this.#case = one;
    this.program = join(build, 'bin/harness.js');
  }

  async run(...words: string[]): Promise<string> {
    const options = { cwd: this.#case.cwd, all: true, reject: false, env: { NO_COLOR: '1' } } as const;
    return (await execa(process.execPath, [this.program, ...words], options)).all;
  }

  async keep(file: string, ...words: string[]): Promise<void> {
    this.files.set(file, `$ npx harness ${words.join(' ')}\n${await this.run(...words)}\n`);
  }

  /** Whether the command stores a run whose first failure is that of the row. */
  async fails(...words: string[]): Promise<boolean> {
    await this.keep(FAILURE, ...words);
    const results = 'store/latest/results.json';
    const [first] = existsSync(join(this.#case.cwd, results))
      ? failuresByTime(this.json<TestResult>(results).checkers)
      : [];
    return first !== undefined && isPublished(this.#case.bug, first);
  }

  json<Content>(file: string): Content {
    return JSON.parse(readFileSync(join(this.#case.cwd, file), 'utf8')) as Content;
  }
}
