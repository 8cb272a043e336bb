/**
 * Which failures the harness may have caused at any time of a run: by simulating unchanged programs, or by wrong clocks that
 * the kernel does not share. ending/failed-part.ts has the gaps that excuse everything from their time on.
 */
import type { Verdict } from '../../../checkers/checker.ts';
import { isBroken, type NamedVerdict } from '../../../checkers/verdict.ts';
import type { Op } from '../../../histories/op.ts';
import { printable } from '../../core/wording.ts';
import type { ClusterReport } from '../../environments/environment.ts';
import { SERIAL } from '../../episodes/serial/verdict.ts';
import { OWN_PARTS, verdictOnPart } from '../ending/failed-part.ts';
import { READINESS } from '../trials/readiness.ts';
import { checkedBy, ofHarness } from './checklist.ts';
import { firstWith } from './decide.ts';

/** Forbidden lines are not among these, because a thread that panics for a missing call prints one. */
const ABOUT_ANSWERS = [SERIAL, 'assertions', 'risingTerms', 'oneLeaderPerTerm'];
const isAboutAnswers = ({ kind, name }: NamedVerdict): boolean => kind === 'checker' || ABOUT_ANSWERS.includes(name);

const ABOUT_RECOVERY = ['liveness', READINESS, 'majorityServes'];

/** Whether a system that is only slow has this violation, too. The finding of a rule `in the end` has `waitedMs`. */
function isAboutTime({ kind, name, verdict }: NamedVerdict): boolean {
  if (verdict.valid !== false) return false;
  if (kind !== 'checker' && ABOUT_RECOVERY.includes(name)) return true;
  const { kind: found, facts } = verdict.finding ?? {};
  if (kind !== 'checker' && name === 'limits') return String(facts?.name).endsWith('Ms');
  return (facts?.rule !== undefined && facts.waitedMs !== undefined) || found === 'replicas-differ';
}

/** False if the programs had no occasion, as when --fail-fast ends a run for an assertion of the start. */
export function hasNeverServed(history: readonly Op[], { lastLines, crashes }: ClusterReport): boolean {
  if (lastLines === undefined) return false;
  const ends = history.filter(({ process, type }) => process !== 'nemesis' && type !== 'invoke');
  return ends.length + crashes.length > 0 && ends.every(({ type }) => type !== 'ok');
}

/** Replaces the excused violations by one unknown verdict. The others name the calls that were refused. */
export function withExcuses(
  all: readonly NamedVerdict[],
  history: readonly Op[],
  report: ClusterReport,
): readonly NamedVerdict[] {
  const { refusedAtStart, refusedCalls = [], failedPart } = report;
  const isUnserved = hasNeverServed(history, report);
  const named = (some: readonly NamedVerdict[]) => some.map((one) => withRefusedCalls(one, refusedCalls));
  if (!isUnserved && refusedAtStart === undefined) return named(withRecoveryDoubts(all, report));
  const excused = all.filter((one) => isBroken(one) && (isUnserved ? one.name !== 'assertions' : !isAboutAnswers(one)));
  const isExplained = failedPart !== undefined || all.some(isBroken);
  const doubt = isExplained ? undefined : firstWith('doubt', { role: 'drawn', items: checkedBy(all).checklist });
  const failure = excused.flatMap(({ verdict }) => (verdict.valid === false ? verdict : []))[0] ?? doubt;
  if (failure === undefined) return named(all);
  const afterwards = failure.because?.split('\n', 1)[0];
  const simulation =
    refusedAtStart && !isUnserved
      ? verdictOnPart({ ...refusedAtStart, afterwards })
      : verdictOnUnserved(report, afterwards);
  return [...ofHarness({ simulation }), ...named(all.filter((one) => !excused.includes(one)))];
}

function withRecoveryDoubts(all: readonly NamedVerdict[], { recoveryDoubts }: ClusterReport): readonly NamedVerdict[] {
  if (recoveryDoubts === undefined) return all;
  const excused = all.filter((one) => isBroken(one) && isAboutTime(one));
  const [afterwards] = excused.flatMap(({ verdict }) => (verdict.valid === false ? verdict.because : []));
  if (afterwards === undefined) return all;
  const because = [afterwards, ...recoveryDoubts].join(' ');
  const doubt = ofHarness({ [OWN_PARTS]: { valid: 'unknown', because, evidence: { afterwards } } });
  return [...doubt, ...all.filter((one) => !excused.includes(one))];
}

function withRefusedCalls(one: NamedVerdict, refusedCalls: readonly string[]): NamedVerdict {
  const { verdict } = one;
  if (refusedCalls.length === 0 || verdict.valid !== false || verdict.finding === undefined) return one;
  const sentence = printable(`The programs ran without ${refusedCalls.join(', ')}, which the simulation had refused.`);
  const { details, facts } = verdict.finding;
  const finding = { ...verdict.finding, details: [...details, sentence], facts: { ...facts, refusedCalls } };
  return { ...one, verdict: { ...verdict, finding } };
}

function verdictOnUnserved(report: ClusterReport, afterwards: string | undefined): Verdict {
  const { lastLines = {}, refusedAtStart, beforeGap, crashes } = report;
  const reasons = [refusedAtStart, beforeGap?.failedPart].flatMap((gap) => gap?.why ?? []);
  const printed = Object.entries(lastLines);
  const [node, lines = []] = printed.find(([one]) => one === crashes[0]?.node) ?? printed[0] ?? [];
  const sentences = [
    'No operation has succeeded, so the programs may not work in the simulation: run them with --env local.',
    node === undefined
      ? 'They logged nothing.'
      : `Last lines of ${node}: ${lines.map((one) => `"${one}"`).join(', ')}.`,
    ...reasons.map((why) => `${why}.`),
    afterwards ?? [],
  ];
  return {
    valid: 'unknown',
    because: printable(sentences.flat().join(' ')),
    evidence: { lastLines, reasons, ...(afterwards !== undefined && { afterwards }) },
  };
}
