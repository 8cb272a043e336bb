/**
 * Shrinking passes that write the drawn choices of a run into its reproduction, and keep only those that the failure needs.
 * Afterwards the order of a resume no longer depends on the seed.
 */
import { kindOfRun } from '../../core/run-kind.ts';
import type { Choice } from '../../environments/choice.ts';
import { type Search, tryCandidate } from '../search.ts';

const SAME_SEED = { budgetFactor: 0 } as const;

export async function recordChoices(search: Search): Promise<void> {
  const { best, reproduction } = search;
  if (!kindOfRun(best).hasVirtualTime || reproduction.choices !== undefined || reproduction.faults.length === 0) return;
  if ((await search.try({ choices: [] }, SAME_SEED)) || search.isFinished) return;
  const choices: Choice[] = [];
  await tryCandidate(best, search, {
    isTrial: true,
    judging: { only: 'none' },
    observer: { chose: ({ choice }) => void choices.push(choice), sent() {}, delivered() {}, dropped() {}, state() {} },
  });
  await search.try({ choices }, SAME_SEED);
}

export async function removeChoices(search: Search): Promise<void> {
  await search.minimize(search.reproduction.choices ?? [], (choices) => search.try({ choices }, SAME_SEED));
  for (const [at, choice] of (search.reproduction.choices ?? []).entries()) {
    if (choice.sources.length < 2) continue;
    await search.minimize(choice.sources, (sources) =>
      search.try({ choices: search.reproduction.choices?.with(at, { ...choice, sources }) }, SAME_SEED),
    );
  }
}
