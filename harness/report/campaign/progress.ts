/**
 * Shows the progress of a campaign: as live bars on a terminal, and elsewhere, such as in the log of a CI job, as a
 * line every 30 seconds.
 */

import cliProgress from 'cli-progress';
import type { Group } from '../../campaign/bugs/grouping.ts';
import type { Sighting } from '../../campaign/bugs/sighting.ts';
import { type Campaign, realCount } from '../../campaign/campaign.ts';
import { hasSimulatedRuns } from '../../campaign/entry.ts';
import type { RunRecord } from '../../campaign/record.ts';
import { count, duration, number, printable } from '../../core/wording.ts';
import { replayLine } from '../../plan/replay-line.ts';
import { symptomKey, symptomOf } from '../../runner/bug/symptom.ts';
import { commandLine, paragraph } from '../layout.ts';

interface ProgressOptions {
  readonly campaign: Campaign;
  readonly records: readonly RunRecord[];
  /** Number of situations that the targets declare. */
  readonly situations: number;
  readonly bar: NodeJS.WritableStream | undefined;
  readonly isQuiet: boolean;
  readonly width: number;
  line(text: string): void;
}

export const LINE_EVERY_MS = 30_000;
const MS_PER_MINUTE = 60_000;

export class CampaignProgress {
  readonly #options: ProgressOptions;
  readonly #multi: cliProgress.MultiBar | undefined;
  readonly #time: cliProgress.SingleBar | undefined;
  readonly #failing: cliProgress.SingleBar | undefined;
  readonly #covered: cliProgress.SingleBar | undefined;
  readonly #reached = new Set<string>();
  readonly #causes = new Set<string>();
  #runs = 0;
  #failures = 0;
  #virtualMs = 0;
  #lineDueMs = 0;

  constructor(options: ProgressOptions) {
    this.#options = options;
    for (const record of options.records) this.#count(record);
    this.#lineDueMs = (options.records.at(-1)?.atMs ?? 0) + LINE_EVERY_MS;
    if (options.isQuiet || options.bar === undefined) return;
    this.#multi = new cliProgress.MultiBar({
      stream: options.bar,
      format: '{label} {bar} {text}',
      barsize: 24,
      barCompleteChar: '█',
      barIncompleteChar: '░',
      clearOnComplete: true,
      hideCursor: false,
      fps: 5,
    });
    this.#time = this.#multi.create(1, 0, { label: 'runs    ', text: '' });
    this.#failing = this.#multi.create(1, 0, { label: 'failures', text: '' });
    this.#covered = this.#multi.create(Math.max(1, options.situations), 0, { label: 'coverage', text: '' });
  }

  update(record: RunRecord): void {
    this.#count(record);
    this.show(record.atMs);
  }

  /** A run of real nodes takes minutes, so call this between records, too. */
  show(atMs: number): void {
    if (this.#multi !== undefined) this.#draw(atMs);
    else if (!this.#options.isQuiet && atMs >= this.#lineDueMs) {
      this.#lineDueMs = atMs + LINE_EVERY_MS;
      const failures = this.#failures === 0 ? 'no failures' : this.#failuresText;
      const coverage = this.#options.situations === 0 ? '' : `; ${this.#coverageText}`;
      this.#options.line(`${this.#runsText(atMs)}; ${failures}${coverage}`);
    }
  }

  /** Prints a finding at once, so that nobody has to wait for the end of the night. */
  found({ failure, plan, run }: Sighting, { known, isAccepted }: Group): void {
    if (this.#options.isQuiet) return;
    const what =
      known === undefined ? `a new bug of ${plan.target}` : `the ${isAccepted ? 'accepted' : 'known'} ${known.name}`;
    const { width } = this.#options;
    const where = run ? `  ${printable(run)}` : commandLine(printable(replayLine(plan)), width, 2);
    const headline = paragraph(printable(`found ${what}: ${failure.because.split('\n')[0]}`), width);
    for (const line of isAccepted ? [headline] : [headline, where]) {
      if (this.#multi === undefined) this.#options.line(line);
      else this.#multi.log(`${line}\n`);
    }
  }

  end(): void {
    this.#multi?.stop();
  }

  #count(record: RunRecord): void {
    const { target, outcome, cause, reached, virtualMs, bug } = record;
    this.#runs++;
    this.#virtualMs += virtualMs;
    if (outcome === 'invalid' || outcome === 'crashed') this.#failures++;
    if (cause !== null) this.#causes.add(JSON.stringify([target, bug, outcome, symptomKey(symptomOf(cause))]));
    for (const index of reached) this.#reached.add(`${target}/${index}`);
  }

  #draw(atMs: number): void {
    this.#time?.setTotal(1_000);
    this.#time?.update(Math.round(this.#done(atMs) * 1_000), { text: this.#runsText(atMs) });
    this.#failing?.setTotal(Math.max(1, this.#runs));
    this.#failing?.update(this.#failures, { text: this.#failuresText });
    this.#covered?.update(this.#reached.size, { text: this.#coverageText });
  }

  /** The finished share, from 0 to 1: of the time or of the shard's runs, whichever is larger. */
  #done(atMs: number): number {
    const { campaign } = this.#options;
    const { minutes, runs, shard, entries } = campaign;
    const simulated = !hasSimulatedRuns(entries) ? 0 : runs === null ? undefined : Math.ceil(runs / shard.of);
    const ofTime = minutes === null ? 0 : atMs / (minutes * MS_PER_MINUTE);
    const ofRuns = simulated === undefined ? 0 : this.#runs / Math.max(1, simulated + realCount(campaign));
    return Math.min(1, Math.max(ofTime, ofRuns));
  }

  #runsText(atMs: number): string {
    const done = this.#done(atMs);
    const left = done > 0.01 && done < 1 ? `, ${duration((atMs * (1 - done)) / done)} left` : '';
    if (this.#runs === 0) return `the first run goes on after ${duration(atMs)}${left}`;
    return `${count(this.#runs, 'runs')} in ${duration(atMs)}, ${duration(this.#virtualMs)} virtual${left}`;
  }

  get #failuresText(): string {
    return this.#failures === 0 ? 'none' : `${number(this.#failures)} failed, ${count(this.#causes.size, 'symptoms')}`;
  }

  get #coverageText(): string {
    return `${this.#reached.size} of ${this.#options.situations} situations reached`;
  }
}
