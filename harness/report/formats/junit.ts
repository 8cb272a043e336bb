/**
 * Writes verdicts as JUnit XML for CI services. A single run has one test case per checker; a series has one per seed.
 * An invalid verdict is a failure, and an unknown verdict is an error, so it never counts as passed.
 */

import type { Validity } from '../../../checkers/checker.ts';
import type { OpenedRun } from '../../../histories/index.ts';
import { objectOf } from '../../core/json.ts';
import { withPackages } from '../../core/optional-package.ts';
import { printable } from '../../core/wording.ts';
import { causeOfStory } from '../../explain/cause/stored-cause.ts';
import { type JudgedFile, storyOfFile } from '../../explain/file-story.ts';
import {
  numberOf,
  type StoredVerdict,
  scalarOf,
  storedReplay,
  storedVerdict,
  toldVerdicts,
} from '../../explain/stored-verdicts.ts';
import { planLine, storyOf } from '../../explain/story.ts';
import { styleOf } from '../layout.ts';
import { page } from '../terminal/page.ts';

export interface JUnitSuite {
  /** `raft-register` */
  readonly name: string;
  readonly properties: { readonly [name: string]: string };
  readonly seconds: number;
  readonly cases: readonly JUnitCase[];
  /** The command line that runs it again. */
  readonly replay?: string | undefined;
}

export interface JUnitCase {
  readonly name: string;
  readonly className: string;
  /** `skipped` is for a case that has not passed, and does not fail the job. */
  readonly valid: Validity | 'skipped';
  readonly seconds?: number;
  /** One sentence, if the case is not valid. */
  readonly message?: string;
  /** The full explanation as plain text. */
  readonly text?: string;
}

/** Throws a UserError if the optional package is missing. */
export const loadJunitBuilder = (): Promise<{ readonly default: typeof import('junit-report-builder') }> =>
  withPackages('reports as JUnit XML', ['junit-report-builder'], () => import('junit-report-builder'));

export async function junitXml(suites: readonly JUnitSuite[]): Promise<string> {
  const { default: loaded } = await loadJunitBuilder();
  // The types describe an ES module, but Node loads the CommonJS one, whose default export is the whole module.
  const builder = (loaded as unknown as typeof loaded.default).newBuilder();
  for (const { name, properties, seconds, cases, replay } of suites) {
    const suite = builder.testSuite().name(name).time(seconds);
    for (const [property, value] of Object.entries(properties)) suite.property(property, value);
    for (const one of cases) {
      const { message = 'no reason was recorded', text = message } = one;
      const test = suite.testCase().className(one.className).name(one.name);
      if (one.seconds !== undefined) test.time(one.seconds);
      if (one.valid === 'skipped') test.skipped().standardOutput(section(text));
      if (one.valid === 'unknown') test.error(message, 'unknown', section(text));
      // The package writes no text into a failure, so the explanation goes to the output of the case.
      if (one.valid === false) test.failure(message, 'violation');
      if (one.valid === false)
        test.standardOutput(section(replay === undefined ? text : `${text}\n\nReplay: ${replay}\n`));
    }
  }
  return builder.build();
}

/** Breaks up `]]>`, which would end a CDATA section. The package escapes only the first one. */
const section = (text: string): string => text.replaceAll(']]>', ']] >');

const WIDTH = 100;

/** A stored run as a suite with one case per checker. */
export function suiteOf(run: OpenedRun): JUnitSuite {
  const results = objectOf(run.results);
  const verdicts = toldVerdicts(run.results);
  // A suite passes if all its cases do, and also if it has none.
  const passesWrongly =
    verdicts.length === 0 || (storedVerdict(run.results) !== true && verdicts.every(({ valid }) => valid === true));
  const properties = Object.entries(run.plan).flatMap(([name, value]) => {
    const text = scalarOf(value);
    return text === undefined ? [] : [[name, text] as const];
  });
  return {
    name: run.test,
    properties: { run: run.name, ...Object.fromEntries(properties) },
    seconds: (numberOf(results.wallMs) ?? 0) / 1000,
    replay: storedReplay(results),
    cases: [...verdicts.map((verdict) => caseOf(run, verdict)), ...(passesWrongly ? [unjudged(run)] : [])],
  };
}

function caseOf(run: OpenedRun, { checker, valid, because }: StoredVerdict): JUnitCase {
  const shared = { name: checker, className: classOf(run), valid };
  if (valid === true) return shared;
  if (valid === 'unknown') return { ...shared, message: because ?? 'no reason was recorded' };
  const story = storyOf(run, { checker });
  const text = page(
    { story, cause: causeOfStory(story, run), run: run.path, plan: planLine(run), pictureWidth: WIDTH },
    { style: styleOf(false), width: WIDTH },
  );
  return { ...shared, message: story.headline, text };
}

function unjudged(run: OpenedRun): JUnitCase {
  return {
    name: 'verdict',
    className: classOf(run),
    valid: 'unknown',
    message: 'the run ended before it was judged',
  };
}

const classOf = ({ test, plan }: OpenedRun): string => `harness.${scalarOf(plan.env) ?? 'env'}.${test}`;

/** A history file as a suite with one case per checker. */
export function suiteOfFile(file: JudgedFile): JUnitSuite {
  const name = printable(file.name);
  const cases = file.verdicts.map((verdict): JUnitCase => {
    const shared = { name: verdict.checker, className: classOfFile(name), valid: verdict.valid };
    if (verdict.valid === true) return shared;
    if (verdict.valid === 'unknown') return { ...shared, message: printable(verdict.because ?? file.meaning) };
    const story = storyOfFile(file, verdict);
    const text = page(
      { story, run: name, label: 'History', plan: file.summary, pictureWidth: WIDTH },
      { style: styleOf(false), width: WIDTH },
    );
    return { ...shared, message: story.headline, text };
  });
  return { name, properties: { checked: file.summary }, seconds: file.elapsedMs / 1000, cases, replay: file.check };
}

/** A file that was refused must not count as passed. */
export function unjudgedSuite(path: string, why = 'the history was not judged'): JUnitSuite {
  const [name, message] = [printable(path), printable(why)];
  return {
    name,
    properties: {},
    seconds: 0,
    cases: [{ name: 'history', className: classOfFile(name), valid: 'unknown', message }],
  };
}

const classOfFile = (name: string): string => `harness.check.${name}`;
