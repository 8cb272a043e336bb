/** Names the messages of the simulated network, for diagrams and reproductions. */
import type { Program, Service } from '../../../targets/target.ts';
import { segmentName } from './os/segment-names.ts';
import { datagramName, isDatagram } from './os/udp.ts';

/** A program names its own messages. The messages of a service belong to TCP or UDP. */
export const messageNameOf = (program: Program | Service): ((bytes: Uint8Array) => string | undefined) =>
  program.kind === 'service'
    ? (bytes) => (isDatagram(bytes) ? datagramName(bytes) : segmentName(bytes))
    : (bytes) => program.messageName?.(bytes);
