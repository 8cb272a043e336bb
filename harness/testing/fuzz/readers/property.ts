/**
 * The property of all readers: a file gets its true verdict, unknown or a refusal, and never the opposite. A file with
 * only one meaning is not refused, and is valid if its history is legal. The author of a log follows each advice,
 * and that leads to no wrong verdict either.
 */
import { decodeHistory } from '../../../../histories/index.ts';
import { judgeFile } from '../../../actions/check/judge-history.ts';
import { UserError } from '../../../core/errors.ts';
import { randomOf } from '../../../core/random.ts';
import { problemOfLibrary } from './library.ts';
import { randomTruth } from './objects.ts';
import { write } from './writers.ts';

export interface Trial {
  readonly verdict: 'valid' | 'invalid' | 'unknown' | 'refused';
  /** What is wrong, with the file. */
  readonly problem?: string;
}

const { signal } = new AbortController();

export async function trial(seed: number, isLog = false): Promise<Trial> {
  const random = randomOf(seed);
  const truth = randomTruth(random, isLog);
  const { text, isClear, meanings } = write(truth, random, isLog);
  const first = await judge(text, {});
  const { verdict, said } = meanings === undefined || isClear ? first : await advised(text, first, meanings);
  const wrong = await problemOfLibrary(truth, random);
  if (wrong !== undefined)
    return { verdict, problem: `Seed ${seed} is ${truth.isLegal ? 'legal' : 'illegal'}, and got ${wrong}` };
  const isOpposite = verdict === (truth.isLegal ? 'invalid' : 'valid');
  // Unknown is right if nothing was observed, if only another first state or a word for nothing is legal,
  // or if a lock may be reentrant.
  const isWithheld =
    verdict === 'refused' || (verdict === 'unknown' && !/--model|--nil|taken=|Nothing was|No operation/.test(said));
  const isMissed = truth.isLegal && verdict === 'unknown' && !/reentrant|Nothing was|No operation/.test(said);
  const isAdvised = meanings !== undefined && !said.includes('=NAME');
  if (!isOpposite && !((isClear || isAdvised) && (isWithheld || isMissed))) return { verdict };
  return {
    verdict,
    problem: `Seed ${seed} is ${truth.isLegal ? 'legal' : 'illegal'}, and got ${verdict}: ${said}\n${text}`,
  };
}

type Names = { readonly [name: string]: string };
type Flags = { readonly columns?: Names; readonly assumed?: Names; readonly model?: string };
type Answer = { readonly verdict: Trial['verdict']; readonly said: string };

const MOST_FLAGS = 6;

/** Copies each complete `--columns` unread, and of the values of `--assume` and `--model` that a message offers, the true ones. */
async function advised(text: string, first: Answer, meanings: Names): Promise<Answer> {
  let [answer, flags]: [Answer, Flags] = [first, {}];
  for (let step = 0; step < MOST_FLAGS && (answer.verdict === 'unknown' || answer.verdict === 'refused'); step++) {
    const said = answer.said.replaceAll('--nil ', 'nil=');
    const columns = /(?<!client, use )--columns '?([\w.,=]*\w)/.exec(said)?.[1];
    const offered = Object.entries(meanings).filter((pair) => said.includes(pair.join('=')));
    const model = /not linearizable if it began [\w ]+; use --model '?([^'.]+)/.exec(said)?.[1];
    if (columns !== undefined && !columns.includes('=NAME'))
      flags = { ...flags, columns: Object.fromEntries(columns.split(',').map((part) => part.split('='))) };
    else if (offered.length > 0) flags = { ...flags, assumed: { ...flags.assumed, ...Object.fromEntries(offered) } };
    else if (model !== undefined) flags = { ...flags, model };
    else break;
    answer = await judge(text, flags);
  }
  return { ...answer, said: `${answer.said} ${JSON.stringify(flags)}` };
}

async function judge(text: string, { columns, model, assumed = {} }: Flags): Promise<Answer> {
  try {
    const decoded = decodeHistory(text, 'history', columns && { columns });
    const file = { ...decoded, name: 'history', model, fitting: decoded.model, nil: undefined };
    const { valid, because = '' } = await judgeFile({ ...file, assumed, judging: { signal } });
    return { verdict: valid === 'unknown' ? valid : valid ? 'valid' : 'invalid', said: because };
  } catch (error) {
    if (error instanceof UserError) return { verdict: 'refused', said: error.message };
    throw error;
  }
}
