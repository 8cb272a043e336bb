/** The formats of `harness export`, by name, each with the file ending that selects it. */

import { encodeEdn, type OpenedRun } from '../../../histories/index.ts';
import { readNodeEvents } from '../../../histories/runs/node-events.ts';
import { reproductionOf } from '../../../histories/runs/opened-run.ts';
import { UserError, warnIfRefused } from '../../core/errors.ts';
import { objectOf, stringifyJson } from '../../core/json.ts';
import { isMadeWith } from '../../core/versions.ts';
import { causeOfStory } from '../../explain/cause/stored-cause.ts';
import { hasCause, recordedCause } from '../../explain/cause-search.ts';
import { type JudgedFile, storyOfFile, timelineOf } from '../../explain/file-story.ts';
import { storedReplay } from '../../explain/stored-verdicts.ts';
import { planLine, storyOf } from '../../explain/story.ts';
import { reportedTested } from '../html/tested.ts';
import { junitXml, suiteOf, suiteOfFile } from './junit.ts';
import { markdownOf } from './markdown.ts';

type Shown = OpenedRun | JudgedFile;

export const isFile = (shown: Shown): shown is JudgedFile => 'verdicts' in shown;

interface Format {
  readonly summary: string;
  readonly ending: string;
  write(run: Shown, plot: PlotName, node?: string): Promise<string | Uint8Array>;
}

export const formats = {
  edn: {
    summary: "the history as Jepsen's history.edn",
    ending: '.edn',
    async write(run) {
      if (!isFile(run)) return encodeEdn(run.history().history);
      // The EDN would have only one of the readings, and so a definite verdict.
      if (run.isAmbiguous)
        throw new UserError(
          `${run.name} can be read in more than one way: add the flag that harness check names for it`,
        );
      if (run.hasOtherAnswers)
        throw new UserError(
          `${run.name} has counts, sizes or answers of deletes, which Jepsen's EDN would lose: share the file itself`,
        );
      if (run.lacksRealTime)
        throw new UserError(
          `${run.name} has no invocations, and with invented ones the EDN would pass checks of real time: share the file itself`,
        );
      return encodeEdn(run.history);
    },
  },
  junit: {
    summary: 'the verdicts as JUnit XML',
    ending: '.xml',
    write: async (run) => junitXml([isFile(run) ? suiteOfFile(run) : suiteOf(run)]),
  },
  github: {
    summary: 'the violation as Markdown, for a bug report or a job summary on GitHub',
    ending: '.md',
    async write(run) {
      if (isFile(run)) return markdownOf({ story: storyOfFile(run), plan: titleOf(run), replay: run.check });
      const story = storyOf(run);
      const { madeWith = run.plan.madeWith } = objectOf(run.results);
      // The story says which files are damaged.
      const ifReadable = <T>(read: () => T) =>
        story.verdict === false ? warnIfRefused(read, () => undefined) : undefined;
      const recorded = () => (hasCause(story.checker) ? recordedCause(run, story.checker) : undefined);
      const reproduction = ifReadable(() => reproductionOf(run));
      return markdownOf({
        story,
        cause: causeOfStory(story, run) ?? ifReadable(recorded),
        plan: planLine(run),
        replay: storedReplay(run.results),
        warning: reportedTested(run).warning,
        madeWith: isMadeWith(madeWith) ? madeWith : undefined,
        reproduction: reproduction && stringifyJson(reproduction),
      });
    },
  },
  events: {
    summary: 'the standard input of one node in lockstep',
    ending: '.events',
    async write(run, _plot, node?: string) {
      if (isFile(run)) throw new UserError(`${run.name} has no events of nodes: name a run of a target with lockstep`);
      return readNodeEvents(run.path, node);
    },
  },
  svg: { summary: 'a plot', ending: '.svg', write: plotted },
  png: {
    summary: 'a plot',
    ending: '.png',
    async write(run, plot) {
      const { loadPngPackages, pngOf } = await import('./png.ts');
      await loadPngPackages();
      return pngOf(await plotted(run, plot));
    },
  },
} as const satisfies { readonly [name: string]: Format };

export type FormatName = keyof typeof formats;
export const formatNames = Object.keys(formats) as readonly FormatName[];

const titleOf = ({ name, summary }: JudgedFile): string => `${name}: ${summary}`;

async function plotted(run: Shown, plot: PlotName): Promise<string> {
  const { svgOf } = await import('./plots.ts');
  const story = isFile(run) ? storyOfFile(run) : storyOf(run);
  if (plot === 'witness' && story.witness.length === 0) {
    const subject = isFile(run) ? `${run.name}: this history` : `${run.path}: this run`;
    throw new UserError(`${subject} has no violation to draw; plot its latency or its throughput instead`);
  }
  if (isFile(run)) {
    const { events, faults, note } = timelineOf(run);
    if (note !== undefined && plot !== 'witness')
      throw new UserError(`${run.name}: its times show only an order, so it has no ${plot}; use --plot witness`);
    return svgOf(plot, { history: events(), faults, story, title: titleOf(run) });
  }
  const { history } = run.history();
  return svgOf(plot, { history, story, title: planLine(run) });
}

/** Listed here and not in `plots.ts`, because that file loads the plot packages. */
export const plotNames = ['latency', 'throughput', 'witness'] as const;
export type PlotName = (typeof plotNames)[number];

/** The font of the text in plots. `png.ts` loads the same font. */
export const FONT = 'DejaVu Sans';
