/** The selected message of the whole run. Its contents are in the words of the lists of the nodes, and come from their data. */
import { useMemo } from 'preact/hooks';
import { FATES, type MessageLog } from '../../../histories/codecs/messages.ts';
import { countWhile } from '../../core/lists.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { NS_PER_MS, nsToSeconds, secondsToNs } from '../../core/time.ts';
import { shellWord } from '../../core/wording.ts';
import type { Activity, Entry } from '../../explain/activity/activity.ts';
import { linesOf } from '../../explain/activity/words.ts';
import type { ChosenMessages } from './filters.ts';
import { MessagePanel } from './message-panel.tsx';
import { type Page, usePage } from './page.ts';
import { Command } from './parts.tsx';
import { useObservable, usePromise } from './store.ts';
import { instant, lengthOf } from './words.ts';

/** `all` has the selected message even if the filter hides it. */
export function SelectedMessage({ all, chosen }: { readonly all: MessageLog; readonly chosen: ChosenMessages }) {
  const page = usePage();
  const number = useObservable(page.message) ?? -1;
  const at = number - (page.run.report.messages?.first ?? 0);
  const isKnown = at >= 0 && at < all.count;
  return (
    <MessagePanel lines={isKnown ? messageLines(all, at) : undefined} onStep={(by) => selectNext(by, chosen, page)}>
      <Contents log={all} at={at} number={number} />
    </MessagePanel>
  );
}

/** Without a selection, it begins at the left edge of the plot. The plot follows the selection. */
function selectNext(by: -1 | 1, { numbers, sentNs, count }: ChosenMessages, { message, view }: Page): void {
  const now = message.value;
  const next =
    now === undefined
      ? countWhile(sentNs, (ns) => ns < secondsToNs(view.min))
      : by > 0
        ? countWhile(numbers, (number) => number <= now)
        : countWhile(numbers, (number) => number < now) - 1;
  const at = Math.min(Math.max(next, 0), count - 1);
  const timeNs = sentNs[at];
  if (timeNs === undefined) return;
  message.set(numbers[at]);
  view.bringIntoSight(nsToSeconds(timeNs));
}

const FATE_WORDS = {
  'in flight': 'was still in flight when the run ended',
  cut: 'was dropped by a partition',
  loss: 'was lost on an unreliable link',
  nobody: 'was dropped because the receiver was down',
} as const;

const endsOf = (log: MessageLog, at: number) => [log.from, log.to].map((end) => log.endpoints[end[at] ?? -1] ?? '');

export function messageLines(log: MessageLog, at: number): readonly string[] {
  const [sent, end] = [log.sentNs[at] ?? 0, log.endNs[at] ?? 0];
  const fate = FATES[log.fate[at] ?? 0] ?? 'in flight';
  const copy = log.duplicates.find(({ message }) => message === at);
  return [
    `${log.names[log.name[at] ?? 0] || 'message'}, ${endsOf(log, at).join(' to ')}`,
    `sent at ${instant(sent)}`,
    fate === 'delivered' ? `arrived at ${instant(end)}, after ${lengthOf(sent, end)}` : FATE_WORDS[fate],
    ...(copy === undefined ? [] : [`a copy arrived at ${instant(copy.timeNs)}`]),
  ];
}

function Contents({ log, at, number }: { readonly log: MessageLog; readonly at: number; readonly number: number }) {
  const { run } = usePage();
  const reported = usePromise(run.activity);
  const text = useMemo(() => reported?.original && contentsIn(reported.original, number), [reported, number]);
  if (reported === undefined) return <p class="loading">Reading the contents.</p>;
  if (text !== undefined) return <pre>{text}</pre>;
  const [from, to] = endsOf(log, at);
  const { nodes } = reported.outline;
  const node = [from, ...(FATES[log.fate[at] ?? 0] === 'delivered' ? [to] : [])].find(
    (end) => end && nodes.includes(end),
  );
  if (node === undefined) return <p class="empty">No node has sent or read it, so its contents are not known.</p>;
  const ms = Math.floor(((node === from ? log.sentNs : log.endNs)[at] ?? 0) / NS_PER_MS);
  const flags = [
    `--node ${shellWord(node)}`,
    ...(reported.causeOf === 'shrunk' ? ['--original'] : []),
    `--from ${ms / 1000} --to ${(ms + 1) / 1000}`,
    ...(kindOfRun(run.report.plan).replaysBy === 'seed' ? ['--verbose'] : []),
  ];
  return (
    <>
      <p class="muted">This page does not have its contents. This command lists what {node} sent and read then:</p>
      <Command line={`${reported.command} ${flags.join(' ')}`} what="the command that lists the message" />
      {reported.causeOf === 'shrunk' && reported.original === undefined && (
        <p class="muted">
          Without --from and --to, it adds the contents of the last messages before the violation to this page.
        </p>
      )}
    </>
  );
}

/** One line for each call, because a segment of HTTP/2 can have several. The store may know only the name of a message. */
function contentsIn({ steps, source }: Activity, number: number): string | undefined {
  const isOwn = ({ message, fields, text }: Entry): boolean =>
    message === number && (source === 'replay' || (fields ?? text) !== undefined);
  const step = steps.find(({ entries }) => entries.some(isOwn));
  return step?.entries
    .filter(isOwn)
    .flatMap((entry) => linesOf({ steps: [{ ...step, entries: [entry] }], isFolded: false }, true))
    .map(({ text }) => text)
    .join('\n');
}
