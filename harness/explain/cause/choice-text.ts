/** Puts a choice of the simulation into a sentence. events.ts decides which choices a story tells. */
import { joinNames } from '../../core/wording.ts';
import { DISK, type MadeChoice, TIMERS } from '../../environments/choice.ts';
import { hostName } from './turn-text.ts';

/** Undefined if none of its sources had anything waiting. */
export function choiceText({ choice, waiting }: MadeChoice): string | undefined {
  const host = hostName(choice.host);
  if (choice.kind === 'clock-jump') return `${host} reads its clock once more just before the jump.`;
  if (choice.kind === 'pause-before-send') return `The last messages of ${host} leave only after its pause.`;
  const first = choice.sources.filter((source) => waiting.includes(source));
  if (first.length === 0) return undefined;
  if (choice.kind === 'retransmission')
    return `The messages from ${joinNames(first)} to ${host} that the partition has dropped are retransmitted.`;
  const rest = waiting.filter((source) => !first.includes(source));
  const before = rest.length === 0 ? '' : ` before ${joinNames(sourceTexts(rest))}`;
  return `After its pause, ${host} handles ${sourceTexts(first).join(', then ')}${before}.`;
}

const OWN_SOURCES = new Map<string, string>([
  [TIMERS, 'its overdue timers'],
  [DISK, 'the results of its disk'],
]);

/** Senders that follow each other share one text. */
function sourceTexts(sources: readonly string[]): readonly string[] {
  const [first] = sources;
  if (first === undefined) return [];
  const own = OWN_SOURCES.get(first);
  if (own !== undefined) return [own, ...sourceTexts(sources.slice(1))];
  const end = [...sources, TIMERS].findIndex((source) => OWN_SOURCES.has(source));
  return [`the messages of ${joinNames(sources.slice(0, end).map(hostName))}`, ...sourceTexts(sources.slice(end))];
}
