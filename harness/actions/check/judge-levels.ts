/**
 * Judges the transactions of a file at the levels that were asked for. A file may lack real time or sessions. Its events
 * then put no order on transactions, so a level that needs this order can be violated, but is never said to hold.
 */
import { implies, type LevelName, type Levels, levelNames } from '../../../checkers/isolation/levels.ts';
import type { Facts } from '../../../histories/codecs/decoded.ts';
import { isStateAssumed, namedStateOf } from './initial-state.ts';
import { judgeTransactions } from './judge-transactions.ts';
import type { FileToJudge, Judgement } from './judgement.ts';

export async function judgeLevels(file: FileToJudge): Promise<Judgement> {
  const { facts = {} } = file;
  const given = file.levels ?? facts.levels;
  const asked = given ?? levelNames.filter((level) => canShow(facts, level));
  const strongest = [...new Set(asked)].filter(
    (level) => !asked.some((other) => other !== level && implies(other, level)),
  );
  const all = await Array.fromAsync(strongest, (level) => judgeLevel(file, level));
  const judged = all.find(({ valid }) => valid === false) ?? all.find(({ valid }) => valid !== true) ?? all[0];
  if (judged === undefined) throw new Error('no isolation level to judge');
  if (file.levels !== undefined) return judged;
  const why = given === undefined ? facts.lacksRealTime && lacking(facts) : 'jepsen.log says so';
  const assumed = `transactions that must be ${strongest.join(' and ')}${why === undefined ? '' : `, because ${why}`}`;
  return { ...judged, assumed: `${assumed}; change it with --level` };
}

async function judgeLevel(file: FileToJudge, level: LevelName): Promise<Judgement> {
  const { history, name, facts = {} } = file;
  const first = isStateAssumed(file) ? undefined : (namedStateOf(file)?.state ?? facts.initial ?? null);
  const judged = await judgeTransactions(history, name, level, { first, timeLimitMs: file.judging.timeLimitMs });
  const why = lacking(facts);
  if (why === undefined) return judged;
  const found = judged.isolation.levels;
  const proven = levelNames.filter((one) => found[one] === true && canShow(facts, one));
  const isOpen = (one: LevelName): boolean => found[one] === true && !proven.some((held) => implies(held, one));
  const levels = Object.fromEntries(levelNames.map((one) => [one, isOpen(one) ? 'unknown' : found[one]])) as Levels;
  const isolation = { ...judged.isolation, levels };
  if (judged.valid !== true || !isOpen(level)) return { ...judged, isolation };
  const because = `No anomaly was found, but ${why}, so it cannot show ${level}. Choose a level that held with --level.`;
  return { ...judged, isolation, valid: 'unknown', because };
}

function canShow({ lacksRealTime, lacksSessions }: Facts, level: LevelName): boolean {
  if (implies(level, 'strong-read-uncommitted')) return lacksRealTime !== true;
  return lacksSessions !== true || !implies(level, 'strong-session-read-uncommitted');
}

function lacking({ lacksRealTime, lacksSessions }: Facts): string | undefined {
  if (lacksRealTime) return `the file has no real time${lacksSessions ? ' and no processes' : ''}`;
  return lacksSessions ? 'the file has no processes' : undefined;
}
