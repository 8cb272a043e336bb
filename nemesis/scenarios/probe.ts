/**
 * The probe shows that a former victim counts again: it pauses so many other nodes that no write can succeed without the
 * victim. Redirects make a node look healthy that never catches up. Trials and the end of a run play the same steps.
 */

import { fieldsIn } from '../../histories/faults.ts';
import type { NodeId } from '../../targets/runtime.ts';
import { nemeses, resolveNemesis } from '../index.ts';
import type { FaultOp, Nemesis } from '../nemesis.ts';
import { singleRound } from './scenario.ts';
import { movesOf } from './scenario-steps.ts';

export const PROBE_FAULT = 'pause:bystanders';
export const PROBE = [PROBE_FAULT, 'wait for 3 writes', 'heal all', 'wait for service'];

/** A probe outside of a trial, whose bare majority has the `needed` nodes. The first waits let the status show the leader. */
export const probeOf = (needed: readonly NodeId[]): Nemesis =>
  singleRound('final-probe', { moves: movesOf(['wait for service', 'wait 0.3', ...PROBE], nemeses), hit: needed });

/** A decision of the probe that ends a simulated run. The first one heals all other faults in the instant of its pause. */
export const probeStep = (phase: 'start' | 'stop', nodes: readonly NodeId[]): FaultOp => ({
  f: `${phase}-pause`,
  value: { nemesis: PROBE_FAULT, nodes, healsOthers: true },
});

/** Takes the value of any decision. */
export const isProbeStep = (decision: FaultOp['value'] | undefined): boolean =>
  fieldsIn(decision)?.healsOthers === true;

export function probePause(): Nemesis {
  const nemesis = resolveNemesis(PROBE_FAULT, nemeses);
  if (nemesis === undefined) throw new Error(`there is no nemesis ${PROBE_FAULT}`);
  return nemesis;
}
