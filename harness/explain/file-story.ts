/**
 * Creates the story of a history that was recorded elsewhere. It has verdicts, operations and perhaps faults, but no
 * plan, nodes or messages, and cannot be replayed. Nothing here judges, or reads a file.
 */
import type { Validity } from '../../checkers/checker.ts';
import type { Op } from '../../histories/op.ts';
import { NS_PER_MS } from '../core/time.ts';
import { number } from '../core/wording.ts';
import { foundIn } from '../old-formats/verdicts.ts';
import { clusterEventsIn, type ToldFault } from './faults.ts';
import { faultsOfFile } from './jepsen-faults.ts';
import type { StoredVerdict } from './stored-verdicts.ts';
import { otherViolations, windowOf } from './story.ts';
import type { NextStep, Story } from './story-data.ts';
import type { Explanation } from './telling.ts';
import { explanationOf } from './violation.ts';

export interface JudgedFile {
  readonly name: string;
  readonly history: readonly Op[];
  readonly lineOf?: ((index: number) => number) | undefined;
  /** The client of a process, as the file names it. */
  clientOf(process: number): number | string;
  readonly valid: Validity;
  /** The verdict as a sentence: `The history is linearizable.` */
  readonly meaning: string;
  /** The deciding one comes first. */
  readonly verdicts: readonly StoredVerdict[];
  /** `5 operations, model cas-register` */
  readonly summary: string;
  /** What the verdict assumes, one sentence each. */
  readonly notes: readonly string[];
  /** Parts of the file that were ignored. */
  readonly warnings: readonly string[];
  /** Set if the file has several readings with different verdicts, and `history` is only the first one. */
  readonly isAmbiguous?: boolean;
  /** Set if the verdict also rests on answers that no built-in model has, such as a size. */
  readonly hasOtherAnswers?: boolean;
  /** Set if the file has no invocations, so that those in `history` only make all operations overlap. */
  readonly lacksRealTime?: boolean | undefined;
  /** A built-in model that gives this verdict by itself, so that the page may use it. */
  readonly model: string | undefined;
  /** The texts that a user's model has for the operations, by the index of the invocation. */
  readonly texts?: { readonly [id: number]: string } | undefined;
  readonly elapsedMs: number;
  /** The command line that judges it again. */
  readonly check?: string | undefined;
  readonly next: readonly NextStep[];
}

export function storyOfFile(file: JudgedFile, chosen = file.verdicts[0]): Story {
  const { kind, headline, sentences, witness, tried = [], dependencies = [] } = explained(file, chosen);
  const others = file.verdicts.filter((one) => one.valid === false && one !== chosen);
  const { faults, note } = timelineOf(file);
  const near = windowOf(witness);
  const focusNs = witness.find(({ isCulprit }) => isCulprit)?.fromNs ?? near?.toNs ?? 0;
  return {
    verdict: file.valid,
    headline,
    sentences: [...sentences, ...otherViolations(others), ...file.notes, ...(note && near ? [note] : [])],
    checker: file.valid === true ? undefined : chosen?.checker,
    ...(kind !== undefined && { kind }),
    witness,
    tried,
    ...(dependencies.length > 0 && { dependencies }),
    around: near === undefined ? [] : clusterEventsIn(near, faults, [], focusNs),
    // A file may have thousands of operations within the margin that fits a run.
    window: windowOf(witness, 0),
    next: file.next,
    missing: file.warnings,
  };
}

function explained(file: JudgedFile, chosen: StoredVerdict | undefined): Explanation {
  const { history, clientOf, meaning } = file;
  if (chosen?.valid !== false) {
    const reasons = file.verdicts.flatMap(({ valid, because }) => (valid === 'unknown' ? (because ?? []) : []));
    return { headline: meaning, sentences: reasons, witness: [] };
  }
  const { because, finding } = foundIn(chosen, history);
  const { drawnNs } = clockOf(history);
  const operations = finding.operations.map((one) => {
    const { id, completion = id, fromNs, toNs } = one;
    const call = history[id];
    return {
      ...one,
      ...(typeof one.process === 'number' && call?.process === one.process && { process: clientOf(one.process) }),
      fromNs: drawnNs(fromNs, id),
      ...(toNs !== undefined && { toNs: drawnNs(toNs, completion) }),
    };
  });
  return explanationOf({ because, finding: { ...finding, operations } });
}

interface Clock {
  drawnNs(timeNs: number, index: number): number;
  /** Says how the drawn times differ from those of the history. */
  readonly note?: string;
}

/** Pictures label their times in milliseconds, so positions and logical times such as 1, 2, 3 would all read 0.000 s. */
function clockOf(history: readonly Op[]): Clock {
  const firstNs = history[0]?.time ?? 0;
  const spanNs = (history.at(-1)?.time ?? 0) - firstNs;
  const note = 'The history has no times. Its events are drawn 1 ms apart, so the times here show only an order.';
  if (spanNs === 0) return { drawnNs: (_, index) => index * NS_PER_MS, note };
  if (history.every(({ time, index }) => time === index)) return { drawnNs: (timeNs) => timeNs * NS_PER_MS, note };
  if (spanNs >= NS_PER_MS) return { drawnNs: (timeNs) => timeNs };
  return {
    drawnNs: (timeNs) => (timeNs - firstNs) * NS_PER_MS,
    note: `The history lasts only ${number(spanNs)} ns, so each nanosecond is drawn as 1 ms.`,
  };
}

interface Timeline {
  readonly faults: readonly ToldFault[];
  readonly note: string | undefined;
  events(): readonly Op[];
}

/** The faults and events with the times that pictures show. */
export function timelineOf({ history }: JudgedFile): Timeline {
  const { drawnNs, note } = clockOf(history);
  const drawn = (events: readonly Op[]): readonly Op[] =>
    note === undefined ? events : events.map((op) => ({ ...op, time: drawnNs(op.time, op.index) }));
  const faults = faultsOfFile(drawn(history.filter(({ process }) => process === 'nemesis')));
  return { faults, note, events: () => drawn(history) };
}
