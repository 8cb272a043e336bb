/** Repeats the searches of a measurement with another built clone, and compares the two. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { SearchResult } from '../../harness/campaign/blind/results.ts';
import { median } from '../../harness/core/lists.ts';
import { duration } from '../../harness/core/wording.ts';
import type { FailingRuns } from './data.ts';
import { byFailingRun } from './failing-runs.ts';

/** `words` select the same mutants and seeds there. */
export function comparisonWith(
  clone: string,
  words: readonly string[],
  own: readonly SearchResult[],
  runs: FailingRuns,
): string {
  const line = [join(clone, 'dist/bench/mutants.js'), ...words, '--json'];
  const printed = execFileSync(process.execPath, line, { encoding: 'utf8', maxBuffer: 2 ** 28 });
  const { mutants }: { readonly mutants: readonly { readonly searches: readonly SearchResult[] }[] } =
    JSON.parse(printed);
  const searches = mutants.flatMap((mutant) => mutant.searches);
  const { counted } = byFailingRun([...own, ...searches], runs);
  const pairs = own
    .filter((one) => counted.includes(one))
    .flatMap((one) =>
      searches.filter(({ id, seed }) => id === one.id && seed === one.seed).map((other) => [one, other]),
    );
  const common = pairs.filter((pair) => pair.every((one) => one?.withMonitors));
  const lines = ['this build', clone].map((name, side) => {
    const found = pairs.filter((pair) => pair[side]?.withMonitors).length;
    const alone = pairs.filter((pair) => pair[side]?.ending === 'found').length;
    const ms = median(common.flatMap((pair) => pair[side]?.withMonitors?.ms ?? []));
    return `${name}: ${found} of ${pairs.length}, ${alone} by the history alone; median of the ${common.length} that both find: ${duration(ms)}`;
  });
  return lines.join('\n');
}
