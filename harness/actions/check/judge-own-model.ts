/** Checks a history against the user's model. Its operations can mean anything, so nothing is inferred from them. */
import { checkLinearizable } from '../../../checkers/linearizable/index.ts';
import type { AnyModel } from '../../../checkers/models/index.ts';
import { MAPPING_ADVICE } from '../../../histories/codecs/doubts.ts';
import { canonical } from '../../../histories/values.ts';
import { excerptOf, UserError } from '../../core/errors.ts';
import { printable } from '../../core/wording.ts';
import { judgedBy } from '../../runner/verdict/judge.ts';
import { checkersOfOptions, refuse, refuseWithoutRealTime } from './judge-checkers.ts';
import type { FileToJudge, Judgement } from './judgement.ts';
import { answeredOperations } from './other-answers.ts';

export async function judgeByOwnModel(file: FileToJudge, model: AnyModel): Promise<Judgement> {
  if (
    file.levels !== undefined ||
    [...(file.checkers ?? []), ...checkersOfOptions(file)].some((name) => name !== 'linearizable')
  )
    throw new UserError(
      'your own model is checked only for linearizability: remove --level, --checker and the options of checkers',
    );
  refuseWithoutRealTime(file, 'linearizability');
  const operations = answeredOperations(file);
  const other = operations.find(({ f }) => !model.fs.includes(f));
  refuse(
    file,
    other && {
      index: other.id,
      problem: `expected an operation of model ${model.name} (${model.fs.join(', ')}), got ${other.f}`,
    },
  );
  const result = await checkLinearizable(operations, model, { ...file.judging, withheld: withheldIn(file) });
  // A reader turns Jepsen's `3` into `{ value: 3 }`, which the author of the model may not expect.
  const examples = model.fs.flatMap((f) => {
    const one = operations.find((operation) => operation.f === f && operation.outcome === 'ok');
    return one?.outcome === 'ok' ? `${f} with input ${excerptOf(one.input)} and output ${excerptOf(one.output)}` : [];
  });
  const notes = examples.length === 0 ? [] : [printable(`The model got operations such as ${examples.join('; ')}.`)];
  if (file.facts?.hasRows && !file.facts.unreadFields)
    notes.push(`The rows were rewritten for a built-in model. If yours expects other fields, ${MAPPING_ADVICE}.`);
  if (result.valid === false && joinsKeys(model, operations))
    notes.unshift(
      'All keys were judged as one object. If each key has a state of its own, give the model partition: ({ input }) => input.key.',
    );
  return { source: file.name, ...judgedBy(model.name, result), notes };
}

/** A mapping says what it has withheld. A table always keeps these two columns to itself. */
const withheldIn = ({ facts }: FileToJudge): readonly string[] =>
  facts?.withheldFields ?? (facts?.hasRows ? ['op', 'client'] : []);

/** Built-in models keep keys apart by themselves, so the author may expect the same. */
function joinsKeys(model: AnyModel, operations: ReturnType<typeof answeredOperations>): boolean {
  const keys = new Set(
    operations.flatMap(({ input }) => (Object(input).key === undefined ? [] : canonical(Object(input).key))),
  );
  return keys.size > 1 && operations.every((operation) => model.partition?.(operation) === undefined);
}
