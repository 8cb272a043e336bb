/** `harness replay --calls`: lists the system calls of unchanged programs around an instant, as strace does. */
import { join } from 'node:path';
import { writeFileAtomically } from '../../histories/runs/json-file.ts';
import { hideSecrets } from '../core/secrets.ts';
import { NS_PER_S, NS_PER_US, nsToSeconds } from '../core/time.ts';
import { tokens } from '../core/tokens.ts';
import { count, printable } from '../core/wording.ts';
import type { ListedCall } from '../environments/environment.ts';
import { instant } from '../explain/telling.ts';
import { targetIn } from '../plan/test.ts';
import { labelled, labelledPath } from '../report/layout.ts';
import { areSameCalls, callsIn } from '../runner/replay/calls.ts';
import { tryRun } from '../runner/run.ts';
import type { Input, Session } from './command.ts';
import { EXIT } from './io.ts';
import { Progress, runProgress } from './progress.ts';
import { placeOfReplay, reportInterruption } from './replay-place.ts';

/** Before and after the instant. */
const AROUND_NS = NS_PER_S;
/** Of all nodes together. */
const SHOWN_LINES = 18;
/** A shorter call has not waited for the disk or the network. */
const WAITED_NS = 100 * NS_PER_US;

export async function replayCalls(input: Input, session: Session): Promise<number> {
  const { run, plan, place } = await placeOfReplay('calls', input, session);
  const { atNs } = place;
  const [fromNs, toNs, progress] = [Math.max(0, atNs - AROUND_NS), atNs + AROUND_NS, new Progress(session)];
  const listed: ListedCall[] = [];
  const onCall = (call: ListedCall): void => {
    if (call.endNs >= fromNs && call.startNs <= toNs) listed.push(call);
  };
  // The replay goes on to its end, because only the whole run has a stored hash.
  const { result, calls } = await tokens.keepDuring(async () => ({
    result: await tryRun(
      plan,
      { target: targetIn(plan), signal: session.io.interrupted },
      { listing: { nodes: place.nodes, onCall }, onProgress: runProgress(progress) },
    ).finally(() => progress.end()),
    calls: listed.map((call) => ({
      ...call,
      subject: hideSecrets(call.subject),
      threadName: hideSecrets(call.threadName),
    })),
  }));
  if (result === undefined) return reportInterruption(session);
  const stored = callsIn(run.results);
  const isSameRun = stored !== undefined && result.calls !== undefined && areSameCalls(stored, result.calls);
  const same = isSameRun
    ? 'the replay has the stored hash'
    : session.style.yellow('this may be another run, because the replay does not have the stored hash');
  session.print(labelled('Calls', `around ${instant(atNs)}; ${same}`, session));
  const atSeconds = nsToSeconds(atNs);
  const nodes = place.nodes.map((node) => {
    const own = calls.filter((call) => call.node === node);
    const file = own.length === 0 ? null : join(run.path, `calls-${node}-${atSeconds}.txt`);
    const shown = session.isVerbose ? own : nearest(own, atNs, Math.ceil(SHOWN_LINES / place.nodes.length));
    const choice = shown.length > 0 && shown.length < own.length ? '; the nearest on files and sockets:' : '';
    const made = `${count(own.length, 'calls')} from ${instant(fromNs)} to ${instant(toNs)}`;
    session.print(`\n${labelled(node, made + choice, session)}`);
    for (const call of shown) session.print(`  ${lineOf(call)}`);
    if (file !== null) {
      writeFileAtomically(file, `${own.map(lineOf).join('\n')}\n`);
      session.print(labelledPath('All calls', file, session));
    }
    return { node, calls: own.map(fieldsOf), file };
  });
  session.printJson({ listedCalls: { atSeconds, isSameRun, nodes } });
  return isSameRun && calls.length > 0 ? EXIT.valid : EXIT.unknown;
}

/** A third of them come after the instant, which is just before the wrong answer. */
function nearest(calls: readonly ListedCall[], atNs: number, most: number): readonly ListedCall[] {
  const named = calls.filter(({ subject }) => subject !== '');
  const before = named.filter(({ endNs }) => endNs <= atNs).length;
  return named.slice(0, Math.max(most, before + Math.ceil(most / 3))).slice(-most);
}

function lineOf({ startNs, endNs, thread, threadName, call, subject, result }: ListedCall): string {
  const seconds = (ns: number): string => (ns / NS_PER_S).toFixed(6);
  const waited = endNs - startNs < WAITED_NS ? '' : ` <${seconds(endNs - startNs)}>`;
  return printable(`${seconds(endNs)} [${thread} ${threadName}] ${call}(${subject}) = ${result ?? '?'}${waited}`);
}

const fieldsOf = ({ startNs, endNs, thread, threadName, call, subject, result }: ListedCall) => ({
  startSeconds: startNs / NS_PER_S,
  endSeconds: endNs / NS_PER_S,
  thread,
  threadName,
  call,
  subject,
  result,
});
