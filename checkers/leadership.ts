/**
 * Checkers of leadership: at most one node leads, and at the end all nodes name the same leader. They use only the
 * answers of nodes to clients, so they find fewer violations than a monitor that sees every moment, but they also work
 * for real systems.
 */

import { nsToSeconds } from '../harness/core/time.ts';
import type { Op, Operation } from '../histories/op.ts';
import { operationsOf, precedes } from '../histories/operations.ts';
import type { LeadershipOps } from '../histories/vocabularies.ts';
import type { Checker, Verdict } from './checker.ts';
import { violation } from './contents/history.ts';
import { inEachOrder } from './event-orders.ts';
import type { Kind } from './kinds.ts';
import { healedAt, healingText, isCutShort } from './nemesis.ts';
import { nothingToJudge, unknown } from './unknown.ts';
import { called, returned } from './violation.ts';

type Answer = Extract<Operation<LeadershipOps>, { outcome: 'ok' }>;

/** A node led at some moment of each of these answers, and all the time between them. */
interface Reign {
  readonly node: string;
  /** The answer that returned first, and the one that was called last. */
  first: Answer;
  last: Answer;
  /** The same for each client. */
  readonly ofClient: Map<number, { readonly first: Answer; readonly last: Answer }>;
}

/** An invalid verdict with the answers that prove it. */
function proven(kind: Kind, because: string, ...answers: readonly Answer[]): Verdict {
  const verdict = violation<LeadershipOps>(kind, because, (operation) => textOf(operation as Answer), ...answers);
  return { ...verdict, finding: { ...verdict.finding, nodes: [...new Set(answers.map(({ input }) => input.node))] } };
}

function textOf({ input, output }: Answer): string {
  const leader = output.reign === null ? (output.leader ?? 'nobody') : 'itself';
  return `whoLeads ${input.node} -> ${leader}${output.term === null ? '' : `, term ${output.term}`}`;
}

export interface OneLeaderOptions {
  /**
   * `time`: no two nodes lead at the same time. `term`: no two nodes lead in the same term, which is all that Raft
   * promises (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", section 5.2).
   */
  readonly per?: 'time' | 'term';
}

/** No two nodes lead at the same time, or in the same term. */
export const oneLeader = ({ per = 'time' }: OneLeaderOptions = {}): Checker<LeadershipOps> => ({
  name: 'one-leader',
  summary: per === 'time' ? 'At most one node leads at any time.' : 'At most one node leads in each term.',
  check: inEachOrder(async (history) => {
    const answers = answersIn(history);
    const reigns = reignsIn(answers);
    const evidence = { answers: answers.length, reigns: reigns.length };
    if (reigns.length === 0)
      return { ...nothingToJudge('No node said that it leads: there is nothing to judge.'), evidence };
    const wrong = per === 'time' ? overlap(reigns) : sharedTerm(answers);
    return { ...(wrong ?? { valid: true }), evidence };
  }),
});

export interface AgreedLeaderOptions {
  /** Whether the leader has to be the greatest of the nodes that answered, as in the bully and ring algorithms. */
  readonly isGreatest?: boolean;
  /** How long the nodes may take to agree after all faults are healed. Default: 5. */
  readonly settleSeconds?: number;
}

/** At the end, all nodes name the same leader, and this node leads. */
export const agreedLeader = (options: AgreedLeaderOptions = {}): Checker<LeadershipOps> => ({
  name: 'agreed-leader',
  summary: 'At the end, all nodes name the same leader.',
  check: inEachOrder(async (history) => {
    const { isGreatest = false, settleSeconds = 5 } = options;
    const answers = answersIn(history).filter(({ input }) => input.atEnd === true);
    const latest = answers.toSorted((a, b) => a.return - b.return).at(-1);
    if (latest === undefined) return nothingToJudge('No node was asked at the end who leads.');
    // Clients ask until all nodes agree. The leader may change in between, so compare only what the last client heard.
    const heard = new Map(
      answers.filter(({ process }) => process === latest.process).map((answer) => [answer.input.node, answer]),
    );
    const evidence = { nodes: heard.size };
    const wrong = disagreement([...heard.values()], isGreatest);
    if (wrong === undefined) return { valid: true, evidence };
    const healed = history[healedAt(history) ?? 0];
    const seconds = nsToSeconds(latest.returnTime - (healed?.time ?? 0));
    if (wrong.valid !== false || (seconds >= settleSeconds && !isCutShort(history))) return { ...wrong, evidence };
    return { ...unknown(`${wrong.because} But the nodes had only ${seconds.toFixed(1)} s to agree.`), evidence };
  }),
});

/** At the end, somebody leads. */
export const leaderReturns = ({
  settleSeconds = 5,
}: Pick<AgreedLeaderOptions, 'settleSeconds'> = {}): Checker<LeadershipOps> => ({
  name: 'leader-returns',
  summary: 'After all faults are healed, somebody leads.',
  check: inEachOrder(async (history) => {
    const answers = answersIn(history).filter(({ input }) => input.atEnd === true);
    const latest = answers.toSorted((a, b) => a.return - b.return).at(-1);
    if (latest === undefined) return nothingToJudge('Nobody was asked at the end who leads.');
    const evidence = { answers: answers.length };
    if (answers.some(({ output }) => output.reign !== null)) return { valid: true, evidence };
    const seconds = nsToSeconds(latest.returnTime - (history[healedAt(history) ?? 0]?.time ?? 0));
    const because = `Nobody led in the ${seconds.toFixed(1)} s after ${healingText(history)}.`;
    return {
      ...(seconds < settleSeconds || isCutShort(history) ? unknown(because) : proven('no-leader', because, latest)),
      evidence,
    };
  }),
});

const answersIn = (history: readonly Op<LeadershipOps>[]): readonly Answer[] =>
  operationsOf(history).filter((operation): operation is Answer => operation.outcome === 'ok');

function reignsIn(answers: readonly Answer[]): readonly Reign[] {
  const reigns = new Map<string, Reign>();
  for (const answer of answers) {
    const { reign } = answer.output;
    if (reign === null) continue;
    const { node } = answer.input;
    const name = JSON.stringify([node, reign]);
    const known: Reign = reigns.get(name) ?? { node, first: answer, last: answer, ofClient: new Map() };
    reigns.set(name, known);
    if (answer.return < known.first.return) known.first = answer;
    if (answer.call > known.last.call) known.last = answer;
    known.ofClient.set(answer.process, { first: known.ofClient.get(answer.process)?.first ?? answer, last: answer });
  }
  return [...reigns.values()];
}

/**
 * Finds two nodes that led at the same time: each reign had begun before the other one ended. One of them may have a
 * single answer, but two longer reigns are preferred, because they show when it happened.
 */
function overlap(reigns: readonly Reign[]): Verdict | undefined {
  let running: readonly Reign[] = [];
  let momentary: Verdict | undefined;
  for (const reign of reigns.toSorted((a, b) => a.first.return - b.first.return)) {
    running = running.filter(({ last }) => last.callTime >= reign.first.returnTime);
    for (const other of running.toSorted((a, b) => b.last.call - a.last.call)) {
      if (other.node === reign.node) continue;
      const [begun, ended] = [beganBeforeEnd(other, reign), beganBeforeEnd(reign, other)];
      if (begun === undefined || ended === undefined) continue;
      if (isLong(other) && isLong(reign)) return twoLeaders(other, reign, [...begun, ...ended]);
      momentary ??= proven(
        'two-leaders',
        `Two leaders at the same time: ${reign.node} said that it leads at ${returned(ended[0])}, and ${other.node} said so before and after.`,
        ...begun,
        ...ended,
      );
    }
    running = [...running, reign];
  }
  return momentary;
}

const isLong = ({ first, last }: Reign): boolean => first.return < last.call;

/** An answer of the one reign that precedes an answer of the other. */
function beganBeforeEnd(one: Reign, other: Reign): readonly [Answer, Answer] | undefined {
  if (precedes(one.first, other.last)) return [one.first, other.last];
  for (const [client, { first }] of one.ofClient) {
    const last = other.ofClient.get(client)?.last;
    if (last !== undefined && precedes(first, last)) return [first, last];
  }
  return undefined;
}

function twoLeaders(one: Reign, other: Reign, answers: readonly Answer[]): Verdict {
  const until = one.last.callTime < other.last.callTime ? one.last : other.last;
  const because =
    `Two leaders at the same time: ${one.node} and ${other.node} both led from ${returned(other.first)} ` +
    `to ${called(until)}, because each said so before and after.`;
  return proven('two-leaders', because, ...answers);
}

function sharedTerm(answers: readonly Answer[]): Verdict | undefined {
  const leaders = new Map<number, Answer>();
  for (const answer of answers.toSorted((a, b) => a.return - b.return)) {
    const { reign, term } = answer.output;
    if (reign === null || term === null) continue;
    const known = leaders.get(term) ?? answer;
    leaders.set(term, known);
    if (known.input.node === answer.input.node) continue;
    const because = `Two leaders in one term: ${known.input.node} and ${answer.input.node} both led in term ${term}.`;
    return proven('two-leaders', because, known, answer);
  }
  return undefined;
}

function disagreement(answers: readonly Answer[], isGreatest: boolean): Verdict | undefined {
  // A node that knows no leader, if there is one.
  const first = answers.find(({ output }) => output.leader === null) ?? answers[0];
  if (first === undefined) return undefined;
  const { leader } = first.output;
  if (leader === null) return proven('no-leader', `A node knows no leader at the end: ${first.input.node}.`, first);
  const other = answers.find(({ output }) => output.leader !== leader);
  if (other !== undefined) {
    const because = `The nodes disagree at the end: ${opinion(first)}, and ${opinion(other)}.`;
    return proven('leader-disputed', because, first, other);
  }
  const own = answers.find(({ input }) => input.node === leader);
  if (own === undefined) return unknown(`At the end, all nodes name ${leader}, which did not answer itself.`);
  if (own.output.reign === null)
    return proven('no-leader', `Nobody leads at the end: all nodes name ${leader}, which does not lead.`, own);
  const greater = answers.find(({ input }) => isGreatest && numberOf(input.node) > numberOf(leader));
  if (greater === undefined) return undefined;
  const because = `A lower node leads at the end: ${leader}, although ${greater.input.node} is alive and greater.`;
  return proven('wrong-leader', because, greater, own);
}

const opinion = ({ input, output }: Answer): string => `${input.node} takes ${output.leader} for the leader`;

/** Names are compared by their number, because `n10` comes before `n9` as a text. */
const numberOf = (node: string): number => Number(/\d+$/.exec(node)?.[0] ?? 0);
