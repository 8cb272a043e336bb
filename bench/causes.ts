/**
 * `npm run bench causes [-- WORD...]`: explains the reproduction of every planted bug whose name contains a word, and
 * counts the stories that tell the first effect of their bug (causes/first-effect.ts), and the words of their steps.
 * It also counts each half of the bugs by itself, because the wording was tuned on the first one.
 *
 * `--against FOLDER` also measures the stories of another built checkout. `--from FOLDER` takes other reproductions.
 * `--hunt` measures the time from a new violation to its picture instead.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { type Cause, causeOf, fitsScreen } from '../harness/explain/cause/steps.ts';
import type { ReproductionPlan } from '../harness/plan/plan.ts';
import { planIn } from '../harness/plan/stored-plan.ts';
import { falseStatements } from '../harness/testing/fuzz/causes/false-steps.ts';
import { recorded } from '../harness/testing/fuzz/causes/recorded-run.ts';
import { type FirstEffect, firstEffectOf, stepWith } from './causes/first-effect.ts';
import { timeExplanations } from './causes/time.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const { values, positionals: words } = parseArgs({
  allowPositionals: true,
  options: { against: { type: 'string' }, from: { type: 'string' }, hunt: { type: 'boolean' } },
});

interface Case {
  readonly name: string;
  readonly stored: Parameters<typeof planIn>[0];
  readonly plan: ReproductionPlan;
  readonly effect: FirstEffect | undefined;
}

if (values.hunt === true) await timeExplanations(words);
else {
  const cases = await casesIn(values.from ?? join(ROOT, 'histories/regressions'));
  const halves = [0, 1].map((half) => cases.filter((_, at) => at % 2 === half));
  const before = values.against === undefined ? undefined : await explainerIn(values.against);
  for (const [at, half] of halves.entries()) {
    const title = `${at === 0 ? 'first' : 'second'} half`;
    const old = before && (await measure(`${title}, ${values.against}`, half, before));
    const now = await measure(`${title}, this checkout`, half, ({ plan }) => causeOf(plan));
    if (old) console.log(`  ${((100 * now) / old).toFixed(1)} % of the words of ${values.against}`);
  }
}

async function casesIn(folder: string): Promise<readonly Case[]> {
  const cases: Case[] = [];
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.json'))) {
    if (words.length > 0 && !words.some((word) => file.includes(word))) continue;
    const stored = JSON.parse(readFileSync(join(folder, file), 'utf8')) as Case['stored'];
    const { reproduction, ...rest } = planIn(stored, file);
    if (reproduction === undefined || rest.bug === null) continue;
    const plan = { ...rest, reproduction };
    cases.push({ name: file.slice(0, -'.json'.length), stored, plan, effect: await firstEffectOf(plan) });
  }
  if (cases.length === 0) throw new Error(`${folder} has no reproduction of such a planted bug`);
  return cases;
}

type Explain = (one: Case) => Promise<Cause | undefined>;

async function explainerIn(checkout: string): Promise<Explain> {
  const load = (path: string) => import(pathToFileURL(resolve(checkout, 'dist/harness', path)).href);
  const steps = (await load('explain/cause/steps.js')) as { causeOf: typeof causeOf };
  const plans = (await load('plan/stored-plan.js')
    .catch(() => load('reproduction/stored-plan.js'))
    .catch(() => load('cli/stored-plan.js'))) as {
    planIn: typeof planIn;
  };
  return ({ stored, name }) => steps.causeOf(plans.planIn(stored, name) as ReproductionPlan);
}

/** Resolves with the number of words. */
async function measure(title: string, cases: readonly Case[], explain: Explain): Promise<number> {
  const LINE = 100;
  const missed: string[] = [];
  const sums = { stories: 0, steps: 0, words: 0, short: 0, fitting: 0, arrows: 0, untrue: 0, stops: 0, seconds: 0 };
  for (const one of cases) {
    const { name, plan, effect } = one;
    const before = process.cpuUsage();
    const cause = await explain(one);
    sums.seconds += process.cpuUsage(before).user / 1e6;
    if (cause === undefined) continue;
    sums.stories++;
    sums.steps += cause.steps.length;
    for (const { text } of cause.steps) {
      sums.words += text.split(' ').length;
      sums.short += Number(text.length <= LINE);
    }
    sums.fitting += Number(fitsScreen(cause.steps));
    sums.arrows += cause.picture.messages.length;
    const problems = falseStatements(cause, await recorded(plan));
    if (problems.length > 0) console.log(`  false in ${name}: ${problems.join('; ')}`);
    sums.untrue += Number(problems.length > 0);
    if (effect === undefined || stepWith(effect, cause) === undefined) missed.push(name);
    const { node, atNs = -1 } = cause.focus ?? {};
    if (effect !== undefined && node === effect.host && effect.timesNs.includes(atNs)) sums.stops++;
  }
  const { stories, steps, arrows, untrue, stops, seconds } = sums;
  const told = stories - missed.length;
  console.log(`${title}: ${stories} of ${cases.length} reproductions have a story, in ${seconds.toFixed(1)} s of processor time
  ${told} (${((100 * told) / stories).toFixed(0)} %) tell the first effect of the bug; the debugger stops at it for ${stops}
  ${untrue} have a false step or arrow
  ${(steps / stories).toFixed(1)} steps and ${(arrows / stories).toFixed(1)} arrows on average; ${sums.fitting} stories fit one screen
  ${sums.words} words; ${((100 * sums.short) / steps).toFixed(0)} % of the steps have at most ${LINE} characters
  missed: ${missed.join(', ') || 'none'}`);
  return sums.words;
}
