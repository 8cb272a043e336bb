/** Passes a history to `check` of the library, in one of the orders in which programs collect events. */
import { check, modelFor } from '../../../../checkers/index.ts';
import type { Op } from '../../../../histories/op.ts';
import type { Random } from '../../../core/random.ts';
import type { Call, Kind, Truth } from './objects.ts';
import { ownFields } from './writers.ts';

const MODELS: { readonly [K in Kind]?: string } = {
  register: 'cas-register',
  counter: 'counter',
  set: 'g-set',
  queue: 'fifo-queue',
};

/** The first three have only one meaning. */
const RANKS: readonly ((call: Call, time: number) => number)[] = [
  (_, time) => time,
  (call, time) => call.process * 1e6 + time,
  (call, time) => call.end * 1e6 + time,
  (call, time) => (call.process % 2) * 1e6 + time,
  (call, time) => -call.end * 1e6 + time,
];

/** What is wrong, with the events. */
export async function problemOfLibrary(truth: Truth, random: Random): Promise<string | undefined> {
  const model = MODELS[truth.kind];
  if (model === undefined || truth.calls.some(({ f }) => f === 'drain')) return undefined;
  const [rankOf, fieldsOf] = [random.pick(RANKS), ownFields(truth)];
  const hasDates = (truth.kind === 'register' || truth.kind === 'queue') && random.chance(0.3);
  const withDates = (fields: object): object =>
    Object.fromEntries(Object.entries(fields).map(([name, of]) => [name, typeof of === 'number' ? new Date(of) : of]));
  const events = truth.calls
    .flatMap((call) => [call.start, call.end].map((time) => ({ call, time })))
    .sort((a, b) => rankOf(a.call, a.time) - rankOf(b.call, b.time))
    .map(({ call, time }, index) => {
      const { type, value } = fieldsOf(call, time === call.end);
      return {
        index,
        time,
        process: call.process,
        f: call.f,
        type,
        value: hasDates ? withDates(Object(value)) : value,
      };
    });
  const result = await check(events as Op[], modelFor(model));
  const valid = 'nothingToJudge' in result || result.valid;
  if (valid === truth.isLegal || (valid === 'unknown' && RANKS.indexOf(rankOf) >= 3)) return undefined;
  return `${valid} from the library\n${events.map((event) => JSON.stringify(event)).join('\n')}`;
}
