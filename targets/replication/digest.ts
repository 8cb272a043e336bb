/** A running checksum of commands and their results. Replicas that have done the same have the same checksum. */
import { crc32 } from 'node:zlib';

export class Digest {
  value = 0;

  add(command: unknown, result: unknown): void {
    // Stored node states and snapshots have the value as a signed integer, and zlib takes and gives an unsigned one.
    this.value = crc32(JSON.stringify([command, result]), this.value >>> 0) | 0;
  }
}
