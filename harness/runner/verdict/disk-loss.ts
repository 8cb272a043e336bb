/**
 * Adds to each finding the power failure that fits it best. A run can have hundreds, and the fatal one need not be the
 * last. The history narrows them down, and what each did to the files ranks the rest. No verdict changes.
 */
import type { Verdict } from '../../../checkers/checker.ts';
import {
  type DiskCall,
  type DiskLoss,
  type DiskRecord,
  type FileRecord,
  isDiskRecord,
} from '../../../histories/disk-record.ts';
import { type FaultEvent, faultEventsIn, fieldsIn } from '../../../histories/faults.ts';
import { type Finding, isFinding } from '../../../histories/finding.ts';
import type { Op } from '../../../histories/op.ts';
import { cueText } from '../../../nemesis/aiming/cue.ts';
import { classOf, RESTART } from '../../../nemesis/decisions/fault-class.ts';
import { msToNs } from '../../core/time.ts';
import type { Verdicts } from '../result.ts';
import { type Damage, diskSentences, type FileCall, killSentences } from './disk-text.ts';
import { lastConfirmation } from './lost-write.ts';

export interface DiskRun {
  readonly history: readonly Op[];
  readonly nodes: readonly string[];
  /** A reproduction mostly has only the faults that its failure needs. */
  readonly isReproduction: boolean;
  /** A kill of a protocol loses writes, too. Only a traced run has these records. */
  readonly traced?: readonly { readonly timeNs: number; readonly disk: DiskRecord }[];
}

export function withDiskLosses(verdicts: Verdicts, run: DiskRun): Verdicts {
  if (Object.values(verdicts).every(({ valid }) => valid !== false)) return verdicts;
  const crashes = crashesIn(run);
  if (crashes.every(({ disks, cue }) => disks.length === 0 && cue === undefined)) return verdicts;
  const extended = (checker: string, verdict: Verdict): Verdict => {
    if (verdict.valid !== false || !isFinding(verdict.finding)) return verdict;
    const diskLoss = diskLossOf(checker, verdict.finding, crashes, run);
    return diskLoss ? { ...verdict, finding: { ...verdict.finding, diskLoss } } : verdict;
  };
  return Object.fromEntries(Object.entries(verdicts).map(([name, verdict]) => [name, extended(name, verdict)]));
}

/** A kill or a power failure, which took effect between these times. */
interface Crash {
  readonly decidedNs: number;
  readonly doneNs: number;
  readonly nodes: readonly string[];
  readonly cutsPower: boolean;
  readonly tears: boolean;
  /** For a kill at a write: `right after n1 writes kv.db`. */
  readonly cue: string | undefined;
  readonly disks: readonly DiskRecord[];
}

/** From the events, because `disk:lost-fsync` cuts the power when it ends. */
export function crashesIn({ history, nodes: all, traced = [] }: DiskRun): readonly Crash[] {
  const decisions = new Map<string, FaultEvent>();
  return faultEventsIn(history).flatMap((event) => {
    const { f, phase, nemesis, decision = null, outcome, time } = event;
    const named = fieldsIn(decision)?.nodes;
    const key = `${f} ${nemesis} ${String(named)}`;
    const decidedNs = decisions.get(key)?.time ?? time;
    if (outcome === undefined) decisions.set(key, event);
    else decisions.delete(key);
    const { writesLost, bytesLost, disks } = outcome?.detail ?? {};
    const kills = phase === 'start' && (outcome?.bites ?? 0) > 0 && classOf({ f, value: decision }) === RESTART;
    if (writesLost === undefined && !kills) return [];
    const nodes = Array.isArray(named) ? named.map(String) : all;
    const ofKill = traced.flatMap(({ timeNs, disk }) => (timeNs === time && nodes.includes(disk.node) ? disk : []));
    const records = Array.isArray(disks) ? disks.filter(isDiskRecord) : ofKill;
    const cue = kills && fieldsIn(decision)?.after === 'write' ? cueText({ f, value: decision }) : undefined;
    return { cue, decidedNs, doneNs: time, nodes, cutsPower: !kills, tears: Number(bytesLost) > 0, disks: records };
  });
}

/** From the call of an operation that confirmed a value to the answer that contradicts it. */
interface Gap {
  readonly fromNs: number;
  readonly confirmedNs: number;
  readonly toNs: number;
}

/** The narrowest comes first. Empty if the finding has no lost write, and no operation before its wrong answer. */
export function gapsOf({ operations, affected }: Finding, history: readonly Op[]): readonly Gap[] {
  // The culprit of some checkers is the lost write itself, and others show only the read that lacks it.
  const lost = affected?.how === 'lost' ? affected.ids : [];
  const answers = operations.filter(({ id }) => !lost.includes(id));
  const answer = answers.findLast(({ role }) => role === 'culprit') ?? answers.at(-1);
  const earlier = operations.find((one) => one !== answer && (one.toNs ?? Infinity) <= (answer?.fromNs ?? 0));
  const call = history[lost[0] ?? -1];
  const end = call && history.find(({ process, index }) => process === call.process && index > call.index);
  const firstLost = call && { fromNs: call.time, toNs: end?.time };
  return [answer && lastConfirmation(answer.id, history), firstLost ?? earlier].flatMap((one) =>
    one?.toNs === undefined ? [] : { fromNs: one.fromNs, confirmedNs: one.toNs, toNs: answer?.toNs ?? Infinity },
  );
}

function diskLossOf(checker: string, finding: Finding, all: readonly Crash[], run: DiskRun): DiskLoss | undefined {
  const { operations, timeNs } = finding;
  if (operations.length === 0 && timeNs === undefined && checker !== 'liveness') return undefined;
  const isAlone = run.nodes.length === 1;
  const gaps = checker === 'liveness' ? [] : gapsOf(finding, run.history);
  const within = ({ fromNs, toNs }: Gap) => all.filter((one) => one.doneNs >= fromNs && one.decidedNs <= toNs);
  // A replica can still serve a value that another one has lost.
  const gap = gaps.find((one) => isAlone || within(one).some(({ disks }) => disks.length > 0)) ?? gaps[0];
  const nodes = gap === undefined && finding.nodes.length > 0 ? finding.nodes : run.nodes;
  const endNs = timeNs ?? operations.at(-1)?.toNs ?? Infinity;
  const crashes = gap ? within(gap) : lastInARow(all, { nodes, endNs }, run);
  const suspects = suspectsIn(crashes, gap).filter(({ disk }) => nodes.includes(disk.node));
  // The first power failure takes an unsynced value, and a node fails at its first start after the damage.
  const [fitting] = (gap ? suspects : suspects.toReversed()).toSorted(byFit);
  const isHarmless = gap !== undefined && (fitting?.weight ?? 0) <= WEIGHT.underWay;
  // A recovery that leaves a torn record in place loses the next writes at a crash that does no harm itself.
  const earlier = isAlone && isHarmless ? lastInARow(all, { nodes, endNs: gap.fromNs }, run) : [];
  const [torn] = suspectsIn(
    earlier.filter(({ tears }) => tears),
    undefined,
  ).filter(({ isData }) => isData);
  const best = torn ?? fitting;
  // The steps of a reproduction tell its kill.
  if (best === undefined && isAlone && !run.isReproduction) return interruptedChange(crashes);
  // Correct replicas lose writes that are under way all the time, which says nothing about a stale read.
  const isNear = isAlone || run.isReproduction || ['node-failed', 'node-not-ready'].includes(finding.kind);
  if (best === undefined || (!isNear && best.weight <= WEIGHT.underWay)) return undefined;
  const { crash, disk } = best;
  const others = crash.disks.filter((one) => one !== disk && one.files.some(hasLoss)).map(({ node }) => node);
  const chosen = { timeNs: crash.decidedNs, crashes: crashes.length + (torn ? earlier.length : 0) };
  const sentences = diskSentences(disk, best, {
    ...chosen,
    cutsPower: crash.cutsPower,
    isBetween: isAlone && gap !== undefined && best.isData && !isHarmless,
    isHarmless: isAlone && isHarmless && best.isData,
    others,
  });
  return { ...chosen, doneNs: crash.doneNs, sentences, ...disk };
}

/** A kill leaves no record of the disk, but one at a write names its file. */
function interruptedChange(crashes: readonly Crash[]): DiskLoss | undefined {
  const crash = crashes.findLast((one) => one.cue !== undefined);
  const { cue, decidedNs: timeNs = 0, doneNs = 0, nodes: [node] = [] } = crash ?? {};
  if (cue === undefined || node === undefined) return undefined;
  return { timeNs, doneNs, crashes: crashes.length, sentences: killSentences(timeNs, cue), node, files: [] };
}

/** A reproduction with no more crashes probably needs them all. */
const SHRUNK_CRASHES = 3;

/** The last crash of these nodes, and those before it since an operation last succeeded through them. */
function lastInARow(
  all: readonly Crash[],
  { nodes, endNs }: { readonly nodes: readonly string[]; readonly endNs: number },
  { history, isReproduction }: DiskRun,
): readonly Crash[] {
  const own = all.filter((crash) => crash.decidedNs <= endNs && crash.nodes.some((node) => nodes.includes(node)));
  if (isReproduction && all.length <= SHRUNK_CRASHES) return own;
  const lastNs = own.at(-1)?.decidedNs ?? 0;
  const served = history.findLast(
    (op) => op.type === 'ok' && op.time <= lastNs && (op.node === undefined || nodes.includes(op.node)),
  );
  // An answer can arrive after its node has crashed.
  const call = served && history.findLast(({ process, index }) => process === served.process && index < served.index);
  return own.filter(({ doneNs }) => doneNs >= (call?.time ?? 0));
}

/** How much a power failure says. A correct program also loses what is `underWay`. */
const WEIGHT = {
  kept: 0,
  underWay: 1,
  emptiedEarly: 2,
  reordered: 3,
  emptied: 4,
  confirmed: 5,
  renamedEarly: 6,
} as const;

interface Suspect extends Damage {
  readonly crash: Crash;
  readonly disk: DiskRecord;
  readonly isData: boolean;
  readonly weight: number;
}

/** Correct engines often leave the removal of an old file unsynced, and at times a new name. */
const HARM = { removal: 0, creation: 1, rename: 1, write: 2 } as const;
const harmOf = ({ file }: Suspect): number => Math.max(0, ...(file?.lost ?? []).map(({ call }) => HARM[call]));

const byFit = (a: Suspect, b: Suspect): number =>
  Number(b.isData) - Number(a.isData) || b.weight - a.weight || harmOf(b) - harmOf(a);
const hasLoss = ({ lost }: FileRecord): boolean => lost.length > 0;

function suspectsIn(crashes: readonly Crash[], gap: Gap | undefined): readonly Suspect[] {
  // After one power failure, a node has nothing unsynced from the time of the confirmation.
  const settled = new Set<string>();
  return crashes.flatMap((crash) => {
    const found = crash.disks.flatMap((disk) =>
      suspectsOn(disk, crash, settled.has(disk.node) ? undefined : gap?.confirmedNs),
    );
    if (gap !== undefined) found.push(...crash.disks.flatMap((disk) => emptiedEarly(disk, crash, gap)));
    if (crash.cutsPower && crash.doneNs >= (gap?.confirmedNs ?? 0)) for (const node of crash.nodes) settled.add(node);
    return found;
  });
}

function suspectsOn(disk: DiskRecord, crash: Crash, confirmedNs: number | undefined): readonly Suspect[] {
  const stored = disk.files
    .flatMap((file) => file.calls.map((call) => ({ file, call })))
    .filter(({ call }) => call.fate === 'kept' || call.fate === 'durable')
    .sort((a, b) => a.call.order - b.call.order);
  const ofLosses = disk.files.filter(hasLoss).map((file): Suspect => {
    const overtaker = overtakerOf(file, stored);
    const weight = Math.max(
      overtaker ? WEIGHT.reordered : WEIGHT.underWay,
      confirmedNs !== undefined && lostSinceNs(file, crash) <= confirmedNs ? WEIGHT.confirmed : 0,
      overtaker?.file === file && overtaker.call.call === 'rename' && !file.isLikeTextLog ? WEIGHT.renamedEarly : 0,
    );
    return { crash, disk, file, overtaker, survivor: undefined, isData: !file.isLikeTextLog, weight };
  });
  const kept = stored.filter(({ file, call }) => call.fate === 'kept' && !file.isLikeTextLog);
  const emptying = kept.find(({ call }) => empties(call));
  const survivor = emptying ?? kept.at(-1);
  if (survivor === undefined) return ofLosses;
  const [file, weight] = [disk.files.find(hasLoss), emptying ? WEIGHT.emptied : WEIGHT.kept];
  return [...ofLosses, { crash, disk, file, overtaker: undefined, survivor, isData: emptying !== undefined, weight }];
}

const empties = ({ call, position, bytes }: DiskCall): boolean =>
  call === 'truncation' && position === 0 && bytes !== 0;

/** A file was emptied for good after the confirmation, and the crash came while another one was still being changed. */
function emptiedEarly(disk: DiskRecord, crash: Crash, { confirmedNs }: Gap): readonly Suspect[] {
  return disk.files.flatMap((file) => {
    const call = file.calls.findLast(({ fate }) => fate !== undefined);
    if (call?.fate !== 'durable' || !empties(call) || crash.decidedNs - msToNs(call.ageMs) < confirmedNs) return [];
    const isUnfinished = disk.files.some(
      ({ calls, isLikeTextLog }) => !isLikeTextLog && calls.some(({ fate }) => fate === 'kept' || fate === 'lost'),
    );
    const damage = { file: disk.files.find(hasLoss), overtaker: undefined, survivor: { file, call } };
    return isUnfinished ? { crash, disk, ...damage, isData: true, weight: WEIGHT.emptiedEarly } : [];
  });
}

export const showsAllLosses = ({ lost, calls }: FileRecord): boolean =>
  calls.filter(({ fate }) => fate === 'lost').length >= lost.reduce((sum, { times }) => sum + times, 0);

/** When the oldest lost change was made. It may be older than all recorded calls. */
function lostSinceNs(file: FileRecord, { decidedNs }: Crash): number {
  const first = file.calls.find(({ fate }) => fate === 'lost');
  return first && showsAllLosses(file) ? decidedNs - msToNs(first.ageMs) : -Infinity;
}

/** The rename of the file itself says most. The writes to a file that has lost its name are gone with it. */
function overtakerOf(file: FileRecord, stored: readonly FileCall[]): FileCall | undefined {
  const lost = file.calls.find(({ fate, bytes }) => fate === 'lost' && bytes !== 0);
  const later = stored.filter(
    (one) =>
      one.call.order > (lost?.order ?? Infinity) &&
      one.call.call !== 'creation' &&
      one.call.bytes !== 0 &&
      one.file.lost.every(({ call }) => call === 'write'),
  );
  return (
    later.find((one) => one.file === file && one.call.call === 'rename') ??
    later.find((one) => !file.isLikeTextLog && !one.file.isLikeTextLog)
  );
}
