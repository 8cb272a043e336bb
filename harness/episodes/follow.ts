/**
 * Plays the episodes of a reproduction. Statements are recognized by their labels, because a new cluster sends some that a
 * warm one did not, and changed code sends others.
 */
import type { Episode, EpisodeStep } from '../../histories/episodes.ts';
import { nsToMs } from '../core/time.ts';
import { joinNames } from '../core/wording.ts';
import type { Mismatch, Reproduction, ScriptedOperation } from '../plan/reproduction/reproduction.ts';
import { Following } from './following.ts';
import { FreshStarts } from './fresh-starts.ts';
import { playKill } from './kill.ts';
import { type Habits, Race } from './race.ts';
import { Referee } from './referee.ts';
import { groupsIn, requestOf } from './reproduced-groups.ts';
import { Comparison } from './serial/comparison.ts';
import { type Request, type Stage, sendInTurn, Waiter } from './stage.ts';
import { Survey } from './survey.ts';

/** For a worker to send the statement of a kill. */
const AFTERMATH_MS = 10_000;

/** The order says who goes next, so nothing has to be learnt first. */
const habitsFor = (order: readonly EpisodeStep[]): Habits => ({
  pauseMs: () => 0,
  durationMs: () => order.length * 100,
  overlaps: () => true,
  isBackground: () => false,
});

/** `misfits` gets what could not be followed. Resolves with whether a violation was found. */
export async function follow(stage: Stage, reproduction: Reproduction, misfits: Mismatch[]): Promise<boolean> {
  const { operations, episodes = [] } = reproduction;
  const referee = new Referee(stage);
  if (!stage.isReal) await new Waiter(stage.clock).sleep((operations[0]?.atMs ?? 0) - nsToMs(stage.clock.now()));
  const group = stage.serial && groupsIn(reproduction)?.groups[0];
  const serial = group && (await comparisonOn(stage, referee, episodes[0]));
  let next = 0;
  for (const { requests: places, order, kill } of episodes) {
    const racing = requestsAt(operations, places);
    const event = `the episode of ${joinNames(racing.map(({ f }) => f))}`;
    const before = await sendInTurn(stage, operations.slice(next, Math.min(...places)).flatMap(requestOf));
    next = Math.max(...places) + 1;
    const [first] = racing;
    if (before === undefined || first === undefined)
      misfits.push({ event, why: 'a request before it did not succeed' });
    else if (kill === undefined) {
      const chooser = new Following(order);
      const known = { habits: habitsFor(order), footprints: { of: async () => 'all' as const } };
      const race = () => new Race(stage, known, racing).run(chooser);
      const raced = await (group && serial ? serial.watch(group, { before, racing }, race) : race());
      const [missed] = chooser.missed;
      if (missed !== undefined) misfits.push({ event, why: `${missed.statement} did not come in its turn` });
      await referee.after({ before, requests: raced.requests, order: raced.order });
    } else {
      const { request, isHit } = await playKill(stage, first, kill, AFTERMATH_MS);
      if (!isHit) misfits.push({ event, why: `${kill.service} did not send ${kill.statement}` });
      await referee.after({ before, requests: [request], order, ...(isHit && { kill }) });
    }
    await referee.afterRound();
    if (referee.hasFound || stage.isOver()) break;
  }
  await serial?.catchUpWarm(episodes[0]?.order ?? []);
  await serial?.checkLargeTables();
  serial?.finish();
  return referee.hasFound;
}

async function comparisonOn(stage: Stage, referee: Referee, episode: Episode | undefined) {
  const survey = new Survey(stage, { of: async () => 'all', accessOf: async () => 'all' });
  await survey.watchIdle();
  const aftermathMs = (): number => survey.aftermathMs;
  const freshStarts = new FreshStarts(stage, referee, aftermathMs);
  const host = { referee, habits: habitsFor(episode?.order ?? []), aftermathMs, freshStarts };
  return stage.serial && new Comparison(stage, stage.serial, host);
}

const requestsAt = (operations: readonly ScriptedOperation[], places: Episode['requests']): readonly Request[] =>
  places.flatMap((place) => operations.slice(place, place + 1)).flatMap(requestOf);
