/** Recognizes the calls of grpc.health that succeed. Many clusters send them all the time, so they hide the other calls. */
import { objectOf } from '../../core/json.ts';
import type { Entry, LoopMessage } from './activity.ts';

const CHECK = /^Health\/(?:Check|List|Watch)(?: OK| reply)?$/;

/** A request, or an answer without an error. The status of the service is known only if the target names health.proto. */
export const isHealthCheck = ({ name = '', fields }: Pick<Entry, 'name' | 'fields'>): boolean =>
  CHECK.test(name) && (objectOf(fields).status ?? 'SERVING') === 'SERVING';

/** A check that is lost, refused or never answered tells something, so it is not among them. */
export function successfulChecksIn(messages: readonly LoopMessage[]): ReadonlySet<LoopMessage> {
  const isGood = (one: LoopMessage): boolean => isHealthCheck(one) && one.lost === undefined;
  const isAnswer = ({ name = '' }: LoopMessage): boolean => name.includes(' ');
  const succeeds = ({ from, to, name }: LoopMessage): boolean => {
    const answers = messages.filter((one) => one.from === to && one.to === from && one.name?.startsWith(`${name} `));
    return answers.length > 0 && answers.every(isGood);
  };
  return new Set(messages.filter((one) => isGood(one) && (isAnswer(one) || succeeds(one))));
}
