/** Turns the judgement of a history into what `inspect`, `report`, `export` and JUnit show. It decides nothing. */
import type { AnyModel } from '../../../checkers/models/index.ts';
import type { Op } from '../../../histories/op.ts';
import { operationsOf } from '../../../histories/operations.ts';
import type { Json } from '../../core/json.ts';
import { count, printable } from '../../core/wording.ts';
import type { JudgedFile } from '../../explain/file-story.ts';
import { storedVerdicts } from '../../explain/stored-verdicts.ts';
import { capitalize } from '../../explain/telling.ts';
import { meaning } from './judge-history.ts';
import { levelRows } from './judge-transactions.ts';
import type { Judgement } from './judgement.ts';
import { isNumber, ONLY_AN_ORDER } from './legend.ts';

export function judgedFileOf(
  judgement: Judgement,
  { history, lineOf, facts = {}, ownModel }: NonNullable<Judgement['reading']>,
): JudgedFile {
  const { source, valid, model, operations, isolation, assumed, notes = [], promises = {} } = judgement;
  const rows = [
    ...(isolation === undefined ? [] : levelRows(isolation)),
    ...(assumed === undefined ? [] : [['Assumed', assumed]]),
  ];
  const hasOtherAnswers = Boolean(facts.hasCounts || facts.foundValues?.size);
  const isModelEnough = valid !== 'unknown' && !judgement.hasOtherStart && !hasOtherAnswers;
  const verdicts = verdictsOf(judgement);
  const by =
    model === null ? (isolation?.level ?? verdicts.map(({ checker }) => checker).join(', ')) : `model ${model}`;
  return {
    name: source,
    history,
    lineOf,
    clientOf(process) {
      const name = facts.processNames?.get(process) ?? String(process);
      return isNumber(name) ? Number(name) : printable(name).replaceAll('\n', '\\n');
    },
    valid,
    meaning: `${capitalize(meaning(judgement))}.`,
    verdicts,
    summary: printable(`${count(operations, 'operations')}, ${by}`),
    notes: [
      // Pictures say themselves how they draw a history without times.
      ...notes.filter((note) => note !== ONLY_AN_ORDER),
      ...rows.map(([label, text]) => `${label}: ${text}.`),
      ...Object.entries(promises).map(([name, promise]) => `Checker ${name}: ${promise}`),
    ],
    warnings: [],
    isAmbiguous: (judgement.dependsOn ?? judgement.unreadFields) !== undefined,
    hasOtherAnswers,
    lacksRealTime: facts.lacksRealTime,
    // The page has the code of the built-in models only.
    model: isModelEnough && !ownModel ? (model ?? undefined) : undefined,
    texts: ownModel && textsOf(history, ownModel),
    elapsedMs: judgement.elapsedMs,
    next: [],
  };
}

/** The first one is always the verdict of the whole history. */
function verdictsOf({
  valid,
  because,
  finding,
  witness,
  checkers,
  model,
  isolation,
}: Judgement): JudgedFile['verdicts'] {
  const all = storedVerdicts({ checkers } as Json);
  if (all[0]?.valid === valid) return all;
  const only = isolation === undefined ? (model === null ? undefined : 'linearizable') : 'isolation';
  const checker = (all.length === 0 && only) || 'history';
  return [{ checker, valid, because, finding, witness, evidence: {} }, ...all];
}

function textsOf(history: readonly Op[], model: AnyModel): Record<number, string> {
  const texts: Record<number, string> = {};
  for (const operation of operationsOf(history)) {
    try {
      texts[operation.id] = String(model.describe(operation));
    } catch {
      // The page then shows the input and the output as JSON.
    }
  }
  return texts;
}
