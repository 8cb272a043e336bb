/**
 * The target `contenders`: clients elect one of them through a record in a store, as the components of Kubernetes do.
 * The store is Raft with compare-and-set registers. contender.ts is the client, which also works with other stores.
 */

import type { RegisterOps } from '../../histories/vocabularies.ts';
import type { Client } from '../client.ts';
import { defineTarget } from '../definition.ts';
import { Codec, messageName } from '../raft/codec.ts';
import { RaftMonitor } from '../raft/monitor.ts';
import { RaftNode } from '../raft/node.ts';
import { sizedOptions, sizeSettings, withSmallSizes } from '../raft/sizes.ts';
import { Connection } from '../replication/client.ts';
import { operatorOf } from '../replication/operator.ts';
import { RegisterClient, Registers, type RegisterTypes, registers } from '../replication/registers.ts';
import { contenderBugs } from './bugs.ts';
import { contenderClaims } from './claims.ts';
import { situations } from './situations.ts';

const codec = new Codec(registers.codec);

const variant = {
  workloads: ['leadership-lease'],
  settings: { 'lease-ms': [1_500, 3_000] },
  faults: ['pause:clients', 'clock:clients', 'partition', 'pause', 'kill', 'packet', 'disk'],
};

export const contenders = defineTarget({
  name: 'contenders',
  summary: 'Clients that elect a leader through a record in a store (Raft), as in Kubernetes',
  workloads: ['leadership-lease'],
  bugs: contenderBugs,
  claims: contenderClaims,
  situations,
  operator: operatorOf<RegisterTypes>(codec),
  settings: sizeSettings,
  variants: [variant, withSmallSizes(variant)],
  start: (runtime, { settings }) =>
    new RaftNode({ runtime, service: registers, machine: new Registers(), ...sizedOptions(settings) }),
  monitor: () => new RaftMonitor(),
  toleratesDuplicates: true,
  messageName,
  decodeMessage: (bytes) => codec.decode(bytes),
  // It gets only operations on registers.
  open: ({ runtime, node, timeoutMs }) =>
    new RegisterClient(new Connection(runtime, node, codec), { timeoutMs }) as Client<RegisterOps>,
});
