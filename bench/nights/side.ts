/**
 * One version under measurement: its scratch copy, its command line, and its saved results. Each step works in a folder of
 * its own, with an empty store, so that a night knows only the regressions that it is given.
 */
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Bug } from '../../harness/campaign/bugs/bug.ts';
import type { RunRecord } from '../../harness/campaign/record.ts';
import type { Totals } from '../../harness/campaign/totals.ts';
import { builtTarget, makeCopy } from './copy.ts';

/** The other rows are still measured, and the next start tries this one again. */
export class FailedCommand extends Error {}

export interface Step {
  /** Its folder. */
  readonly name: string;
  /** The mistakes and edits that are switched on. */
  readonly on: readonly string[];
  /** The step whose regressions it gets. */
  readonly accepted?: string;
}

export interface Night {
  readonly name: string;
  readonly exit: number;
  readonly bugs: readonly Bug[];
  readonly failingRuns: readonly RunRecord[];
  readonly searchMs: number;
  readonly wallMs: number;
}

export interface Replay {
  readonly state: Bug['state'];
  readonly bisect: string;
  readonly because: string;
}

interface Version {
  readonly name: string;
  readonly hasConditions: boolean;
}

const CAMPAIGN = 'store/campaigns/night';
/** The last one skips a commit of a bisection. */
const VERDICT_EXITS = [0, 1, 2, 125];

export const savedIn = <T>(file: string): T | undefined =>
  existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;

/** Returns what the file has, or else makes and saves it. */
export function once<T>(file: string, make: () => T): T {
  const saved = savedIn<T>(file);
  if (saved !== undefined) return saved;
  const made = make();
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.part`, `${JSON.stringify(made, null, 2)}\n`);
  renameSync(`${file}.part`, file);
  return made;
}

export const versionIn = (folder: string): Version | undefined => savedIn(join(folder, 'version.json'));

export class Side {
  readonly hasConditions: boolean;
  readonly #folder: string;

  /** Keeps an earlier copy, because all rows of a side must be of one version. */
  static async open(folder: string, source: string): Promise<Side> {
    const name = versionIn(folder)?.name ?? (await makeCopy(source, join(folder, 'copy')));
    const hasConditions = existsSync(join(folder, 'copy/harness/campaign/bugs/condition.ts'));
    return new Side(
      folder,
      once(join(folder, 'version.json'), () => ({ name, hasConditions })),
    );
  }

  private constructor(folder: string, { hasConditions }: Version) {
    this.#folder = folder;
    this.hasConditions = hasConditions;
  }

  night(step: Step, target: string, flags: readonly string[]): Night {
    return this.#take(step, () =>
      this.#campaign(step, ['--target', builtTarget(join(this.#folder, 'copy'), target), '--name=night', ...flags]),
    );
  }

  /** Judges the runs of a finished night with other regressions. */
  judgedAgain(step: Step, night: Night, flags: readonly string[]): Night {
    return this.#take(step, () => {
      cpSync(this.#pathIn(night, CAMPAIGN, 'journal.jsonl'), this.#pathIn(step, CAMPAIGN, 'journal.jsonl'));
      return this.#campaign(step, ['--resume', CAMPAIGN, ...flags]);
    });
  }

  /** Accepts each red finding for which the night has written a file. */
  acceptAll(step: Step, night: Night, flags: readonly string[]): void {
    this.#take(step, () => {
      mkdirSync(this.#pathIn(step, 'regressions'), { recursive: true });
      const files = night.bugs.flatMap(({ regression, accepted }) => (accepted === null && regression) || []);
      return files.map((file) =>
        this.#harness(step, ['accept', this.#pathIn(night, file), '--reason=ticket', ...flags]),
      );
    });
  }

  /** What `replay regressions` and `replay --bisect` say about each file. */
  replays(step: Step): readonly Replay[] {
    return this.#take(step, () => {
      const { bugs } = this.#harness<Pick<Night, 'bugs'>>(step, [
        'replay',
        'regressions',
        ...(this.hasConditions ? ['--no-shrink'] : []),
      ]);
      return bugs.flatMap(({ file, state }) =>
        file === null ? [] : { state, ...this.#harness<Omit<Replay, 'state'>>(step, ['replay', file, '--bisect']) },
      );
    });
  }

  #pathIn({ name }: Pick<Step, 'name'>, ...parts: readonly string[]): string {
    return resolve(this.#folder, 'steps', name, ...parts);
  }

  #take<T>(step: Step, work: () => T): T {
    return once(this.#pathIn(step, 'result.json'), () => {
      rmSync(this.#pathIn(step), { recursive: true, force: true });
      mkdirSync(this.#pathIn(step), { recursive: true });
      if (step.accepted !== undefined)
        cpSync(this.#pathIn({ name: step.accepted }, 'regressions'), this.#pathIn(step, 'regressions'), {
          recursive: true,
        });
      return work();
    });
  }

  #campaign(step: Step, flags: readonly string[]): Night {
    const startMs = performance.now();
    const { exit, bugs, totals } = this.#harness<{ bugs: Bug[]; totals: Totals }>(step, [
      'campaign',
      '--jobs=1',
      ...flags,
    ]);
    const wallMs = performance.now() - startMs;
    const [, ...lines] = readFileSync(this.#pathIn(step, CAMPAIGN, 'journal.jsonl'), 'utf8')
      .trim()
      .split('\n');
    const failingRuns = lines.map((line): RunRecord => JSON.parse(line)).filter(({ outcome }) => outcome === 'invalid');
    return { name: step.name, exit, bugs, failingRuns, searchMs: totals.elapsedMs, wallMs };
  }

  #harness<T>(step: Step, words: readonly string[]): T & { readonly exit: number } {
    const all = [join(this.#folder, 'copy/bin/harness.js'), ...words, '--json', '--no-config'];
    const { status, signal, stdout, stderr } = spawnSync(process.execPath, all, {
      cwd: this.#pathIn(step),
      env: { ...process.env, MUTATION: step.on.join() },
      encoding: 'utf8',
      maxBuffer: Infinity,
    });
    const log = this.#pathIn(step, 'commands.log');
    appendFileSync(log, `$ MUTATION=${step.on.join()} node ${all.join(' ')}\n${stderr}${stdout}\n`);
    const printed = status !== null && VERDICT_EXITS.includes(status) && stdout !== '' && JSON.parse(stdout);
    if (!printed || printed.interrupted)
      throw new FailedCommand(`harness ${words[0]} ended with ${status ?? signal}: see ${log}`);
    return { ...printed, exit: status };
  }
}
