/** Lists the rows of the benchmark, and measures them. A row takes the steps that it needs, unless they are saved. */
import { type Bug, isFailing } from '../../harness/campaign/bugs/bug.ts';
import { ruleOf } from '../../harness/campaign/bugs/condition.ts';
import type { RunRecord } from '../../harness/campaign/record.ts';
import { count } from '../../harness/core/wording.ts';
import { symptomKey, symptomOf } from '../../harness/runner/bug/symptom.ts';
import type { Ratio, Row } from './figures.ts';
import { EDITS, MISTAKES, type Mistake } from './plant.ts';
import type { Night, Replay, Side } from './side.ts';

export const KINDS = ['first', 'same', 'seeds', 'pairs', 'edits', 'repair', 'search'] as const;

export interface Size {
  readonly runs: number;
  readonly seeds: number;
  readonly minutes: number;
}

export interface PlannedRow {
  readonly id: string;
  readonly kind: (typeof KINDS)[number];
  /** A pair is held out if one of its mistakes is. */
  readonly half: Mistake['half'];
  /** Of a pair, the accepted one. */
  readonly mistake: Mistake;
  measure(side: Side): Row;
}

const FIRST_SEED = 1;
const NO_SHRINKING = ['--most-kept=0'];
const uncounted = (why: string): Row => ({ figures: {}, notes: [`not counted: ${why}`] });

export function plannedRows(size: Size): readonly PlannedRow[] {
  const seeds = Array.from({ length: size.seeds }, (_, i) => FIRST_SEED + 1 + i);
  const rows = MISTAKES.flatMap((mistake, at) => {
    const row = (
      kind: PlannedRow['kind'],
      measure: (nights: Nights) => Row,
      ...details: readonly (string | number)[]
    ): PlannedRow => ({
      id: [kind, mistake.name, ...details].join('.'),
      kind,
      half: mistake.half,
      mistake,
      measure(side) {
        const nights = new Nights(side, mistake, size);
        return kind === 'first' || nights.isHit ? measure(nights) : uncounted('the first night has no finding');
      },
    });
    const others = MISTAKES.filter((other) => other !== mistake && other.target === mistake.target);
    return [
      row('first', (nights) => nights.findings()),
      row('same', (nights) => nights.sameNight()),
      ...seeds.map((seed) => row('seeds', (nights) => nights.otherSeed(seed), seed)),
      ...others.map((other) => ({
        ...row('pairs', (nights) => nights.beside(other), other.name),
        half: other.half === 'tuning' ? mistake.half : other.half,
      })),
      ...EDITS.map(({ name }) => row('edits', (nights) => nights.afterEdit(name), name)),
      row('repair', (nights) => nights.afterRepair()),
      ...(at === 0 ? [row('search', (nights) => nights.searchShare(), size.minutes)] : []),
    ];
  });
  return KINDS.flatMap((kind) => rows.filter((row) => row.kind === kind));
}

/** The nights of an owner whose system has this mistake. */
class Nights {
  readonly #side: Side;
  readonly #mistake: Mistake;
  readonly #size: Size;
  readonly #first: Night;
  /** Without conditions, shrinking decides which runs an acceptance covers, so it must stay on. */
  readonly #onlyVerdict: readonly string[];

  constructor(side: Side, mistake: Mistake, size: Size) {
    this.#side = side;
    this.#mistake = mistake;
    this.#size = size;
    this.#onlyVerdict = side.hasConditions ? NO_SHRINKING : [];
    this.#first = side.night(
      { name: `first.${mistake.name}`, on: [mistake.name] },
      mistake.target,
      this.#runsOf(FIRST_SEED),
    );
  }

  get isHit(): boolean {
    return this.#first.bugs.length > 0;
  }

  findings(): Row {
    const { bugs } = this.#first;
    return {
      figures: { hit: oneIf(this.isHit), ...(this.isHit && { findings: [bugs.length, 1] }) },
      notes: bugs.map((bug) => `${findingText(bug)}${bug.regression === null ? ', without a file' : ''}`),
    };
  }

  sameNight(): Row {
    const night = this.#laterNight('same', [...this.#runsOf(FIRST_SEED), ...this.#onlyVerdict]);
    const marked = this.#withSituation('same', night, []);
    return {
      figures: { same: oneIf(night.exit === 0), ...(marked && { sameWithSituation: oneIf(marked.exit === 0) }) },
      notes: [
        ...this.#whyNotGreen(night),
        ...(marked ? this.#whyNotGreen(marked) : []).map((why) => `with a situation: ${why}`),
      ],
    };
  }

  otherSeed(seed: number): Row {
    const night = this.#laterNight(`seed-${seed}`, [...this.#runsOf(seed), ...this.#onlyVerdict]);
    const green = oneIf(night.exit === 0);
    return {
      figures: { seeds: green, ...(night.failingRuns.length > 0 && { seedsHit: green }) },
      notes: this.#whyNotGreen(night),
    };
  }

  /** One mistake can break several rules, so a pair can count for the same rule and for another one. */
  beside(second: Mistake): Row {
    const on = [this.#mistake.name, second.name].sort();
    const both = this.#side.night({ name: `both.${on.join('.')}`, on }, second.target, [
      ...this.#runsOf(FIRST_SEED),
      ...NO_SHRINKING,
    ]);
    const alone = new Nights(this.#side, second, this.#size).#first;
    const rules = rulesOfSecond({ first: this.#first.failingRuns, second: alone.failingRuns, both: both.failingRuns });
    if (rules.length === 0) return uncounted('no run fails only because of the second mistake');
    const [same, other] = [rules.filter((rule) => this.#hasRule(rule)), rules.filter((rule) => !this.#hasRule(rule))];
    const plain = this.#side.judgedAgain(this.#step('pair', [second.name]), both, this.#onlyVerdict);
    const marked = same.length > 0 && this.#withSituation('pair', both, [second.name]);
    const figures = {
      ...(other.length > 0 && { otherRule: oneIf(isRedFor(plain, other)) }),
      ...(same.length > 0 && { sameRule: oneIf(isRedFor(plain, same)) }),
      ...(marked && { sameRuleWithSituation: oneIf(isRedFor(marked, same)) }),
    };
    const hidden = Object.entries(figures).flatMap(([figure, [red]]) => (red ? [] : figure));
    const runs = `the second mistake fails ${count(same.length, 'runs')} with the same rule, and ${other.length} with another`;
    return { figures, notes: hidden.length === 0 ? [] : [`hidden in ${hidden.join(', ')}: ${runs}`] };
  }

  afterEdit(edit: string): Row {
    const files = this.#side.replays(this.#step('edit', [edit]));
    return {
      figures: {
        editFailing: shareOf(files, isFailing),
        editRepaired: shareOf(files, isRepaired),
        editGood: shareOf(files, isGood),
      },
      notes: files.filter((file) => !isFailing(file) || file.bisect !== 'bad').map(replayText),
    };
  }

  afterRepair(): Row {
    const files = this.#side.replays({ ...this.#step('repair'), on: [] });
    return {
      figures: { repaired: shareOf(files, isRepaired), good: shareOf(files, isGood) },
      notes: files.filter((file) => !isRepaired(file) || !isGood(file)).map(replayText),
    };
  }

  /** In real time, from the start of the command to its end. Shrinking is on, as in a user's night. */
  searchShare(): Row {
    const { minutes } = this.#size;
    const [step, flags] = [this.#step(`search-${minutes}`), [`--minutes=${minutes}`, `--seed=${FIRST_SEED + 1}`]];
    let night = this.#side.night(step, this.#mistake.target, flags);
    const notes = this.#whyNotGreen(night).map((why) => `first try: ${why}`);
    // A red night also shrinks its findings, so it is repeated once they are accepted, too.
    if (night.exit === 1) {
      const accepted = `accept-${step.name}`;
      this.#side.acceptAll({ ...step, name: accepted }, night, []);
      night = this.#side.night({ ...step, name: `again-${step.name}`, accepted }, this.#mistake.target, flags);
    }
    if (night.exit === 0) return { figures: { search: [night.searchMs, night.wallMs] }, notes };
    const share = Math.round((100 * night.searchMs) / night.wallMs);
    return uncounted(`${share} % were search, but the night is not green: ${this.#whyNotGreen(night).join(' ')}`);
  }

  #runsOf(seed: number): readonly string[] {
    return [`--runs=${this.#size.runs}`, `--seed=${seed}`];
  }

  /** A step after all findings of the first night were accepted. */
  #step(label: string, alsoOn: readonly string[] = [], { hasSituation = false } = {}) {
    const { name } = this.#mistake;
    const [on, suffix] = [[name, ...alsoOn], hasSituation ? '-with-situation' : ''];
    const accepted = `accept${suffix}.${name}`;
    this.#side.acceptAll({ name: accepted, on: [name] }, this.#first, hasSituation ? ['--reached', name] : []);
    return { name: [label + suffix, ...on].join('.'), on, accepted };
  }

  #laterNight(label: string, flags: readonly string[]): Night {
    return this.#side.night(this.#step(label), this.#mistake.target, flags);
  }

  #withSituation(label: string, night: Night, alsoOn: readonly string[]): Night | undefined {
    if (!this.#side.hasConditions) return undefined;
    return this.#side.judgedAgain(this.#step(label, alsoOn, { hasSituation: true }), night, NO_SHRINKING);
  }

  #hasRule(rule: string): boolean {
    return this.#first.bugs.some(({ identity }) => symptomKey(identity) === rule);
  }

  #whyNotGreen(night: Night): readonly string[] {
    if (night.exit === 2) return ['the night is unknown'];
    return redIn(night).map((bug) =>
      [`${this.#hasRule(symptomKey(bug.identity)) ? 'same' : 'another'} rule, ${findingText(bug)}.`, ...bug.notes].join(
        ' ',
      ),
    );
  }
}

type FailingRun = Pick<RunRecord, 'number' | 'cause'>;

/**
 * The rule of each run that the second mistake fails, from three nights with one seed. Such a run first breaks that
 * rule with both mistakes and with only the second one, but not with only the first. Situations play no part in this.
 */
export function rulesOfSecond({
  first,
  second,
  both,
}: Record<'first' | 'second' | 'both', readonly FailingRun[]>): readonly string[] {
  const ruleIn = (runs: readonly FailingRun[], number: number): string | undefined => {
    const cause = runs.find((run) => run.number === number)?.cause;
    return cause ? symptomKey(symptomOf(cause)) : undefined;
  };
  return both.flatMap(({ number }) => {
    const rule = ruleIn(both, number);
    return rule !== undefined && rule === ruleIn(second, number) && rule !== ruleIn(first, number) ? rule : [];
  });
}

const redIn = ({ bugs }: Night): readonly Bug[] => bugs.filter((bug) => isFailing(bug) && bug.accepted === null);
const isRedFor = (night: Night, rules: readonly string[]): boolean =>
  night.exit === 1 && redIn(night).some(({ identity }) => rules.includes(symptomKey(identity)));
const isRepaired = ({ state }: Replay): boolean => state === 'repaired';
const isGood = ({ bisect }: Replay): boolean => bisect === 'good';

const oneIf = (holds: boolean): Ratio => [Number(holds), 1];
const shareOf = (files: readonly Replay[], holds: (file: Replay) => boolean): Ratio => [
  files.filter(holds).length,
  files.length,
];

const findingText = ({ identity, times }: Bug): string => `"${ruleOf(identity)}" in ${count(times, 'runs')}`;
const replayText = ({ state, bisect, because }: Replay): string => `${state}, and ${bisect} in a bisection: ${because}`;
