/**
 * Reads the power failures of a history, each with the window in which it may take writes. A store that syncs by a timer
 * cannot do so while it is paused or down, or while its disk or clock is faulty, and its timer may begin anew afterwards. So a
 * write is safe only once its nodes have run undisturbed for the promised time in a row.
 */
import type { PowerFailure } from '../../../checkers/losses/rules.ts';
import { type Fault, faultsIn, fieldsIn, isRestartEvent } from '../../../histories/faults.ts';
import type { Op, Operation } from '../../../histories/op.ts';
import { operationsOf } from '../../../histories/operations.ts';
import { hindersSyncs } from '../../../nemesis/decisions/fault-class.ts';
import { msToNs, secondsToNs } from '../../core/time.ts';
import { crashesIn, showsAllLosses } from '../verdict/disk-loss.ts';

export interface LossPromise {
  readonly seconds: number;
  readonly nodes: readonly string[];
  /** The simulated disk of a protocol has no cache that outlives its process. */
  readonly killsLoseWrites: boolean;
  isWrite(operation: Operation): boolean;
}

interface Disturbance {
  readonly node: string;
  readonly fromNs: number;
  readonly toNs: number;
}

export function powerFailuresIn(history: readonly Op[], promise: LossPromise): readonly PowerFailure[] {
  const { nodes, killsLoseWrites } = promise;
  const ends = endsIn(history, nodes);
  const crashes = ends.filter((crash) => (crash.cutsPower || killsLoseWrites) && crash.nodes.length > 0);
  if (crashes.length === 0) return [];
  const faults = faultsIn(history);
  const hitsAll = (crash: (typeof crashes)[number]): boolean => nodes.every((node) => crash.nodes.includes(node));
  const outagesNs = crashes.filter(hitsAll).map(({ decidedNs }) => decidedNs);
  const disturbances = disturbancesIn(history, faults, ends, promise);
  const [boundNs, lastNs] = [secondsToNs(promise.seconds), history.at(-1)?.time ?? 0];
  return crashes.map((crash) => {
    const { decidedNs, doneNs } = crash;
    const own = disturbances.filter((one) => crash.nodes.includes(one.node));
    let calmUntilNs = decidedNs;
    for (const { fromNs, toNs } of own) if (fromNs < calmUntilNs && toNs > calmUntilNs - boundNs) calmUntilNs = fromNs;
    // What has survived a power failure of all nodes is on a disk, whatever has disturbed them since.
    const storedNs = outagesNs.findLast((timeNs) => timeNs < decidedNs) ?? -Infinity;
    const windowNs = Math.min(decidedNs - boundNs, Math.max(calmUntilNs - boundNs, storedNs));
    const backNs = faults.find((fault) => fault.decidedNs === decidedNs && fault.fromNs === doneNs)?.toNs ?? doneNs;
    const shownUntilNs = hitsAll(crash) ? doneNs : Math.min(backNs, lastNs);
    return { windowNs, earliestNs: decidedNs, latestNs: doneNs, shownUntilNs };
  });
}

export interface RecentLoss {
  readonly timeNs: number;
  readonly node: string;
  readonly path: string;
}

/** The first file that has lost changes of a window, and no older one. A store that never syncs loses older ones, too. */
export function recentLossIn(
  history: readonly Op[],
  nodes: readonly string[],
  failures: readonly PowerFailure[],
): RecentLoss | undefined {
  for (const { decidedNs, doneNs, disks } of endsIn(history, nodes)) {
    const windowNs = failures.find(({ earliestNs }) => earliestNs === decidedNs)?.windowNs ?? Infinity;
    for (const { node, files } of disks) {
      const file = files.find((one) => {
        const oldest = one.calls.find(({ fate }) => fate === 'lost');
        if (oldest === undefined || doneNs - msToNs(oldest.ageMs) < windowNs) return false;
        // A record has only the last calls. Those before them are old if nothing has ever synced the file.
        return !one.isLikeTextLog || showsAllLosses(one);
      });
      if (file !== undefined) return { timeNs: decidedNs, node, path: file.path };
    }
  }
  return undefined;
}

/** The nodes that may be unable to sync at the end of this history. */
export function disturbedNodes(history: readonly Op[], promise: LossPromise): readonly string[] {
  const all = disturbancesIn(history, faultsIn(history), endsIn(history, promise.nodes), promise);
  return all.filter(({ toNs }) => toNs === Infinity).map(({ node }) => node);
}

const endsIn = (history: readonly Op[], nodes: readonly string[]) =>
  crashesIn({ history, nodes, isReproduction: false }).toSorted((a, b) => a.decidedNs - b.decidedNs);

/** The latest comes first. Each lasts until a new write has succeeded, because a node may need long to start. */
function disturbancesIn(
  history: readonly Op[],
  faults: readonly Fault[],
  ends: ReturnType<typeof crashesIn>,
  { nodes: all, isWrite }: LossPromise,
): readonly Disturbance[] {
  const ofFaults = faults.flatMap(({ event: { f, decision = null }, decidedNs, toNs }) => {
    const how = hindersSyncs({ f, value: decision });
    if (how === undefined) return [];
    const { nodes, delayMs = 0 } = fieldsIn(decision) ?? {};
    const endOf = (node: string): number =>
      ends.find((end) => end.decidedNs >= toNs && end.nodes.includes(node))?.decidedNs ?? Infinity;
    return (Array.isArray(nodes) ? nodes.map(String) : all).map((node) => ({
      node,
      decidedNs,
      overNs: how === 'until a restart' ? endOf(node) : undefined,
      toNs: toNs + msToNs(Number(delayMs)),
    }));
  });
  const ofRestarts = history.filter(isRestartEvent).map(({ time, value }) => ({
    node: String(fieldsIn(value)?.node),
    // The history does not say when the node ended.
    decidedNs: history.findLast((op) => op.type === 'ok' && op.time < time)?.time ?? 0,
    overNs: undefined,
    toNs: time,
  }));
  const writes = operationsOf(history).filter((one) => one.outcome === 'ok' && isWrite(one));
  return [...ofFaults, ...ofRestarts]
    .map(({ node, decidedNs, overNs, toNs }) => ({
      node,
      fromNs: decidedNs,
      toNs: overNs ?? writes.find(({ callTime }) => callTime >= toNs)?.returnTime ?? Infinity,
    }))
    .sort((a, b) => b.fromNs - a.fromNs);
}
