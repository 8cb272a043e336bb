/** Observations of clocks, timers, and work that ends later. */
import crypto from 'node:crypto';
import { once } from 'node:events';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import zlib from 'node:zlib';

/** Whether `read` gives the time of the clock. */
export function agrees(clock, read) {
  const before = clock();
  const value = read();
  return before - 2 <= value && value <= clock() + 2;
}
export const monotonic = () => performance.now();

export const time = {
  async 'the order of callbacks'() {
    await sleep(1);
    const order = [];
    setImmediate(() => order.push('immediate'));
    process.nextTick(() => order.push('tick'));
    queueMicrotask(() => order.push('microtask'));
    await nextTurn();
    return order;
  },
  async 'an immediate clears the next one'() {
    let hasRun = false;
    setImmediate(() => clearImmediate(second));
    const second = setImmediate(() => {
      hasRun = true;
    });
    await nextTurn();
    return hasRun;
  },
  'an immediate without a callback': () => typeof setImmediate(),
  'an immediate that does not keep the process alive': () =>
    setImmediate(() => undefined)
      .unref()
      .hasRef(),
  'a timer restarts itself': () =>
    new Promise((resolve) => {
      let count = 0;
      const timer = setTimeout(() => (++count < 3 ? timer.refresh() : resolve(count)), 1);
    }),
  'an aborted sleep': () => sleep(60_000, 0, { signal: AbortSignal.timeout(1) }).catch((error) => error.cause.name),
  'a program replaces Date.now'() {
    const { now } = Date;
    Date.now = () => 7;
    const replaced = Date.now();
    Date.now = now;
    return replaced;
  },
  'Intl has the time of Date'() {
    const format = new Intl.DateTimeFormat('en', { dateStyle: 'short', timeStyle: 'short' });
    const before = format.format(new Date());
    const parts = format.formatToParts().map(({ value }) => value);
    const digits = (text) => text.replaceAll(/\D/g, '');
    return [format.format(), parts.join('')].map((text) =>
      [before, format.format(new Date())].map(digits).includes(digits(text)),
    );
  },
  'Temporal has the time of Date': () =>
    ['instant', 'zonedDateTimeISO'].map((name) =>
      agrees(Date.now, () => globalThis.Temporal?.Now[name]().epochMilliseconds ?? Date.now()),
    ),
  'a UUID has the time of Date': () =>
    crypto.randomUUIDv7 === undefined ||
    agrees(Date.now, () => Number.parseInt(crypto.randomUUIDv7().replace('-', '').slice(0, 12), 16)),
  'marks have the time of performance.now': () => [
    agrees(monotonic, () => performance.mark('begin').startTime),
    ...['begin', { start: 'begin' }, undefined].map((start) =>
      agrees(monotonic, () => {
        const { startTime, duration } = performance.measure('work', start);
        return startTime + duration;
      }),
    ),
  ],
  'time passes in Atomics.wait'() {
    const before = performance.now();
    const outcomes = [0, 1].map((value) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, value, 20));
    return [outcomes, performance.now() - before > 15];
  },
  async 'messages between two ports'() {
    const { port1, port2 } = new MessageChannel();
    port2.on('message', (count) => port2.postMessage(count + 1));
    let count = 0;
    while (count < 10) {
      port1.postMessage(count);
      [count] = await once(port1, 'message');
    }
    port1.close();
    await once(port2, 'close');
    return count;
  },
  async 'a broadcast within the process'() {
    const channels = [new BroadcastChannel('news'), new BroadcastChannel('news')];
    channels[0].postMessage('hello');
    const [{ data }] = await once(channels[1], 'message');
    for (const channel of channels) channel.close();
    return [channels[0].name, data];
  },
  'a blob': () => new Response(new Blob(['a', new Blob(['b'])])).text(),
  'a compressed stream': () =>
    new Response(new Blob([zlib.gzipSync('text')]).stream().pipeThrough(new DecompressionStream('gzip'))).text(),
  'damaged compressed data': () => promisify(zlib.gunzip)(Buffer.from('not compressed')),
  'a key pair as a promise': async () => Object.keys(await promisify(crypto.generateKeyPair)('ed25519')),
  'a derived key': async () => (await promisify(crypto.pbkdf2)('a', 'b', 10, 8, 'sha256')).toString('hex'),
  async 'a key of Argon2'() {
    const options = { message: 'a', nonce: 'abcdefgh', parallelism: 2, tagLength: 8, memory: 16_384, passes: 2 };
    return crypto.argon2 && (await promisify(crypto.argon2)('argon2id', options)).toString('hex');
  },
  'a digest': async () => (await crypto.subtle.digest('SHA-256', Buffer.from('a'))).byteLength,
};
