/**
 * Replaces the random numbers of the thread by a seeded stream. Keys that OpenSSL generates stay random; the timing of
 * a run does not depend on them.
 */
import crypto from 'node:crypto';
import { uniformInt } from 'pure-rand/distribution/uniformInt';
import { xoroshiro128plus } from 'pure-rand/generator/xoroshiro128plus';
import type { PendingCalls } from './pending-calls.ts';
import { internalModule, replace } from './replace.ts';

type Done<T> = (error: Error | null, value: T) => void;

/** Returns a function that sets the seed of the next process. */
export function installRandom(pending: PendingCalls): (seed: number) => void {
  let generator = xoroshiro128plus(0);
  const next32 = (): number => uniformInt(generator, 0, 0xffff_ffff);
  const float = (): number => (next32() * 2 ** 21 + (next32() >>> 11)) / 2 ** 53;
  const fill = <T extends ArrayBufferView | ArrayBuffer>(target: T, offset = 0, size?: number): T => {
    const bytes = ArrayBuffer.isView(target)
      ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
      : new Uint8Array(target);
    const unit = 'BYTES_PER_ELEMENT' in target ? Number(target.BYTES_PER_ELEMENT) : 1;
    const end = size === undefined ? bytes.length : (offset + size) * unit;
    for (let i = offset * unit; i < end; i += 4) {
      const number = next32();
      for (let byte = 0; byte < 4 && i + byte < end; byte++) bytes[i + byte] = number >>> (8 * byte);
    }
    return target;
  };
  const bytesOf = (size: number): Buffer => fill(Buffer.alloc(size));
  const between = (low: number, high: number): number => {
    if (!Number.isSafeInteger(low) || !Number.isSafeInteger(high) || high <= low)
      throw new RangeError(`The value of "max" is out of range. It must be greater than ${low}. Received ${high}`);
    return low + Math.floor(float() * (high - low));
  };
  const randomUUID = (): string => uuidOf(bytesOf(16), 4);
  const randomBytes = (size: number, done?: Done<Buffer>): Buffer | undefined => {
    const bytes = bytesOf(size);
    if (done === undefined) return bytes;
    pending.callLater(done, [null, bytes]);
    return undefined;
  };
  replace(Math, { random: float });
  replace(crypto, {
    randomFillSync: fill,
    randomFill(target: ArrayBufferView, ...rest: unknown[]) {
      const done = rest.pop() as Done<ArrayBufferView>;
      const [offset, size] = rest as [number?, number?];
      pending.callLater(done, [null, fill(target, offset, size)]);
    },
    randomBytes,
    pseudoRandomBytes: randomBytes,
    prng: randomBytes,
    rng: randomBytes,
    randomInt(...parameters: (number | Done<number>)[]) {
      const done = typeof parameters.at(-1) === 'function' ? (parameters.pop() as Done<number>) : undefined;
      const [first = 0, second] = parameters as number[];
      const drawn = second === undefined ? between(0, first) : between(first, second);
      if (done === undefined) return drawn;
      return pending.callLater(done, [null, drawn]);
    },
    randomUUID,
  });
  replace(crypto, { randomUUIDv7: () => uuidOf(bytesOf(16), 7) });
  replace(Object.getPrototypeOf(crypto.webcrypto), {
    getRandomValues: (target: ArrayBufferView) => fill(target),
    randomUUID,
  });
  // For `URL.createObjectURL`.
  replace(internalModule('crypto/random'), { randomUUID });
  return (seed) => {
    generator = xoroshiro128plus(seed);
  };
}

/** See RFC 9562, sections 5.4 and 5.7. */
function uuidOf(bytes: Buffer, version: 4 | 7): string {
  if (version === 7) bytes.writeUIntBE(Date.now(), 0, 6);
  bytes[6] = (bytes.readUInt8(6) & 0x0f) | (version << 4);
  bytes[8] = (bytes.readUInt8(8) & 0x3f) | 0x80;
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}
