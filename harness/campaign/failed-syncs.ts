/**
 * The run that holds a program with files to `survivesFailedSync`, on a disk that drops the writes of a failed sync. It has no
 * other fault, because that could restart a node which has stopped at the error, and let it read the dropped writes.
 */
import { isService, type Target } from '../../targets/target.ts';
import { kindOfRun } from '../core/run-kind.ts';
import { mayKeepOwnFiles } from './crash-way.ts';
import { choices, drawsRealisticFaults, type Entry } from './entry.ts';

/** The next write to its page saves a dropped write, so mostly the last one is lost. That calls for many short faults. */
const LOST_SYNCS = {
  name: 'failed syncs',
  nemesis: 'disk:lost-fsync',
  seconds: choices(20),
  decisions: 40,
  rate: 40,
  inMix: 'failing syncs',
};

export function lostSyncs(entry: Entry, target: Target): readonly (typeof LOST_SYNCS)[] {
  const hasFiles = isService(target) && (kindOfRun(entry).hasRealPrograms || mayKeepOwnFiles(target));
  return hasFiles && target.promises?.survivesFailedSync && drawsRealisticFaults(entry) ? [LOST_SYNCS] : [];
}
