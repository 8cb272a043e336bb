/** The page of a history that was recorded elsewhere. It is that of a run, without nodes, messages, log and plan. */
import type { Op } from '../../../histories/op.ts';
import { NS_PER_US } from '../../core/time.ts';
import { type JudgedFile, storyOfFile, timelineOf } from '../../explain/file-story.ts';
import { clientRows } from './client-rows.ts';
import type { Report } from './data.ts';
import { pageOf } from './index.ts';
import { packOperations } from './operations.ts';

export function fileHtml(file: JudgedFile, story = storyOfFile(file)): string {
  const { faults, note, events } = timelineOf(file);
  const history = events();
  // Rounded down, like the times of the operations.
  const startNs = Math.floor((history[0]?.time ?? 0) / NS_PER_US) * NS_PER_US;
  const endNs = Math.max(startNs + 1, history.at(-1)?.time ?? 0);
  const { clients, numberOf } = clientRows(history, file.clientOf);
  const rows = clients.labels.length;
  const packed =
    rows === 0
      ? undefined
      : packOperations(history, unitOf(history, endNs - startNs), rows, { numberOf, lineOf: file.lineOf });
  const report: Report = {
    run: file.name,
    file: { startNs, hasClock: note === undefined, texts: file.texts },
    summary: file.summary,
    tested: [],
    warning: undefined,
    plan: {},
    replay: file.check,
    story: {
      ...story,
      sentences: story.sentences.filter((text) => text !== note),
      next: file.check === undefined ? [] : [{ what: 'Check it again', command: file.check }],
    },
    affected: file.verdicts[0]?.finding?.affected,
    cause: undefined,
    verdicts: file.verdicts.map(({ checker, valid, because, evidence }) => ({ checker, valid, because, evidence })),
    notes: file.warnings.concat(note ?? []),
    endNs,
    model: file.model,
    faults: faults.map(({ event: { nemesis }, lasts, decidedNs, toNs, text }) => ({
      nemesis,
      kind: undefined,
      lasts,
      fromNs: decidedNs,
      toNs: Math.min(toNs, endNs),
      text,
    })),
    nodes: [],
    log: { lines: [], notes: [], focusNs: endNs },
    operations: packed && { ...packed.head, clients },
    messages: undefined,
  };
  return pageOf(report, packed);
}

/** Microseconds, unless the events are so close that their bars would have no length. */
const unitOf = ({ length }: readonly Op[], spanNs: number): number =>
  spanNs / length < 10 * NS_PER_US ? 1 : NS_PER_US;
