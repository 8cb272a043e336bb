/** The steps for the crashes, failures and restarts of nodes. */
import { hasFinished } from '../../../histories/states.ts';
import { joinNames } from '../../core/wording.ts';
import { crashesIn } from '../../runner/bug/failure.ts';
import { bootText } from '../faults.ts';
import { type Candidate, candidateOf, candidateOfEvent, candidateOfTurn, repeated } from './candidates.ts';
import type { Event } from './events.ts';
import { withSentence } from './moment.ts';
import type { Telling } from './operations.ts';
import type { Turn } from './turns.ts';
import { failureText } from './violation.ts';

/** In the order of the run. `turns` are those of nodes before the violation, and `events` all events of the run. */
export function crashesAmong(turns: readonly Turn[], events: readonly Event[], telling: Telling): readonly Candidate[] {
  const { states, result } = telling.traced;
  const isAt = ({ host, timeNs }: Turn, node: string, time: number): boolean => node === host && time === timeNs;
  const crashes = turns.filter(
    (turn) =>
      turn.trigger.kind === 'crash' &&
      states.some((one) => isAt(turn, one.node, one.time) && !one.up && !hasFinished(one)),
  );
  const failures = crashesIn(result.checkers);
  const errorOf = (turn: Turn) => failures.find(({ node, timeNs }) => isAt(turn, node, timeNs))?.error;
  const faultOf = (turn: Turn) =>
    errorOf(turn) ? undefined : events.find(({ crashes }) => crashes?.includes(turn.id));
  const faults = [...new Set(crashes.flatMap((turn) => faultOf(turn) ?? []))];
  const unforced = Map.groupBy(
    crashes.filter((turn) => faultOf(turn) === undefined),
    (turn) => {
      const error = errorOf(turn);
      return error === undefined ? `${turn.host} goes down.` : `${failureText(turn.host, error)}.`;
    },
  );
  // A node that fails after each restart would fill the story.
  const again = new Set([...unforced.values()].flatMap((same) => same.slice(1)));
  const restartAfter = ({ host, id }: Turn) =>
    turns.find((one) => one.host === host && one.id > id && one.trigger.kind === 'start');
  const restarts = crashes.filter((turn) => !again.has(turn)).flatMap((turn) => restartAfter(turn) ?? []);
  const withBoot = (candidate: Candidate): Candidate => {
    const [boot] = crashes.flatMap((crash) => {
      const [restart, fault] = [restartAfter(crash), faultOf(crash)?.fault];
      return (restart && fault && candidate.tells.has(restart) && bootText(fault)) || [];
    });
    return boot === undefined ? candidate : { ...candidate, moment: withSentence(candidate.moment, boot) };
  };
  const ends = events.filter(
    ({ kind, ends }) => kind === 'end of fault' && faults.some(({ fault }) => fault?.event.index === ends),
  );
  return [
    ...faults.map(candidateOfEvent),
    ...[...unforced].flatMap(([text, same]) =>
      same
        .slice(0, 1)
        .map(({ host, timeNs, id }) =>
          repeated(candidateOf({ node: host, timeNs, place: id, text, isFault: true }), same),
        ),
    ),
    ...[...Map.groupBy([...new Set(restarts)], ({ timeNs }) => timeNs).values()].flatMap((group) =>
      restartOf(group, ends, telling).map(withBoot),
    ),
  ].sort((a, b) => a.moment.place - b.moment.place);
}

/** Nodes that restart at one instant share a step, which also tells the end of their fault. */
function restartOf(group: readonly Turn[], ends: readonly Event[], telling: Telling): readonly Candidate[] {
  const [first, second] = group;
  if (first === undefined) return [];
  const [{ timeNs, id: place, host }, nodes] = [first, group.map((turn) => turn.host)];
  const who = second ? { nodes, text: `${joinNames(nodes)} restart.` } : { node: host, text: `${host} restarts.` };
  const isPlain = second !== undefined || telling.traced.hasConnections;
  const { moment } = isPlain ? candidateOf({ timeNs, place, ...who }) : candidateOfTurn(first, [], telling);
  return [{ moment, tells: new Set([...group, ...ends.filter((end) => end.moment.timeNs === timeNs)]) }];
}
