/** Observations of what Node.js does with its own clocks, shares among threads, or tells about its engine. */
import { once } from 'node:events';
import module from 'node:module';
import net from 'node:net';
import readline from 'node:readline';
import { PassThrough } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import tty from 'node:tty';
import util from 'node:util';
import v8 from 'node:v8';
import vm from 'node:vm';
import workerThreads from 'node:worker_threads';
import { agrees, monotonic } from './time.mjs';

const { locks } = navigator;
const require = module.createRequire(import.meta.url);
const failure = (error) => error.name;

export const platform = {
  async 'the order of locks'() {
    const order = [];
    const hold = (label, mode, name = 'a') =>
      locks.request(name, { mode }, async (lock) => {
        order.push(`${label} ${lock.name} ${lock.mode}`);
        await sleep(5);
        return label;
      });
    const all = [hold(1, 'shared'), hold(2, 'shared'), hold(3), hold(4, 'shared'), hold(5, 'exclusive', 'b')];
    order.push('requested');
    const { held, pending } = await workerThreads.locks.query();
    const names = (some) => some.map(({ name, mode }) => `${name} ${mode}`).sort();
    return [await Promise.all(all), order, names(held), names(pending), await locks.query()];
  },
  async 'a lock that is busy, stolen or given up'() {
    const holder = locks.request('a', () => new Promise(() => undefined)).catch(failure);
    const missed = await locks.request('a', { ifAvailable: true }, (lock) => lock);
    const controller = new AbortController();
    const aborted = locks.request('a', { signal: controller.signal }, () => 'granted').catch(failure);
    controller.abort();
    const stolen = await locks.request('a', { steal: true }, () => 'stolen');
    const thrown = await locks.request('a', async () => JSON.parse('{')).catch(failure);
    return [missed, await aborted, stolen, await holder, thrown, await locks.request('a', () => 'free')];
  },
  async 'debounced calls'() {
    const calls = [];
    const debounced = util.debounce((value) => calls.push(value), 50);
    const before = performance.now();
    await Promise.all([debounced(1), debounced(2)]);
    return [calls, performance.now() - before > 45];
  },
  async 'throttled calls'() {
    const throttled = util.throttle(monotonic, 1, 50);
    const before = performance.now();
    const times = await Promise.all([throttled(), throttled(), throttled()]);
    await sleep(60);
    const last = throttled();
    return [times.map((time, index) => time - before > 45 * index - 1), throttled.pendingCount, typeof (await last)];
  },
  'a file has the time of Date': () => [
    agrees(Date.now, () => new File([], 'a').lastModified),
    new File([], 'a', { lastModified: 7 }).lastModified,
    File === require('node:buffer').File,
    structuredClone(new File([], 'a')) instanceof File,
  ],
  async 'a file in a form'() {
    const form = new FormData();
    form.set('part', new Blob(['text']));
    const part = (await new Response(form).formData()).get('part');
    return [part instanceof File, await part.text()];
  },
  async 'an event has the time of its creation'() {
    const before = performance.now();
    const events = [new Event('a'), new CustomEvent('a'), new MessageEvent('a'), new (class extends Event {})('a')];
    const after = performance.now();
    await sleep(20);
    const [aborted] = await Promise.all([once(AbortSignal.timeout(1), 'abort'), sleep(5)]);
    return [
      events.map(({ timeStamp }) => before <= timeStamp && timeStamp <= after),
      aborted[0] instanceof Event && aborted[0].timeStamp > after,
      events[0].constructor === Event,
      agrees(monotonic, () => new PerformanceMark('a').startTime),
    ];
  },
  async 'a late line feed is a line of its own'() {
    const input = new PassThrough();
    const lines = [];
    readline.createInterface({ input }).on('line', (line) => lines.push(line));
    input.write('a\r');
    await sleep(150);
    input.end('\n');
    await once(input, 'end');
    return lines;
  },
  'a context has the time of Date': () => [
    ...['Date.now()', '+new Date()', 'Temporal.Now.instant().epochMilliseconds'].map((code) =>
      agrees(Date.now, () => vm.runInNewContext(code)),
    ),
    agrees(Date.now, () => new vm.Script('Date.now()').runInNewContext({ Date })),
    Object.keys(vm.createContext({ a: 1 })),
    vm.runInNewContext('[new Date() instanceof Date, Math]', { Math: 1 }),
  ],
  'the URL of an object': () =>
    require('node:buffer')
      .resolveObjectURL(URL.createObjectURL(new Blob(['a'])))
      .text(),
  async 'a socket that is bound before it listens'() {
    const bound = new net.BoundSocket({ host: '127.0.0.1' });
    const { port } = bound.address();
    const server = net.createServer((socket) => socket.end('hello')).listen(bound);
    await once(server, 'listening');
    const [data] = await once(net.connect(port, '127.0.0.1'), 'data');
    server.close();
    return String(data);
  },
  'the processors': () => navigator.hardwareConcurrency === require('node:os').availableParallelism(),
  'what libraries for metrics and addons read': () => [
    Object.keys(v8.getHeapStatistics()),
    v8.getHeapSpaceStatistics().map(({ space_name: name }) => name),
    Array.isArray(process.getActiveResourcesInfo()),
    Object.keys(performance.toJSON().nodeTiming).sort(),
    process.report.getReport().header.glibcVersionRuntime,
    tty.isatty(1),
    tty.WriteStream.prototype.hasColors(16, { FORCE_COLOR: '1' }),
    process.binding('constants').fs.O_APPEND,
  ],
  'the internal modules are hidden': () => [
    module.builtinModules,
    process.getBuiltinModule('internal/errors'),
    module.isBuiltin('internal/errors'),
  ],
  async 'every module can be loaded, copied and tested for its exports'() {
    const seen = {};
    // It would change the handling of errors for all later observations.
    for (const name of module.builtinModules.filter((one) => one !== 'domain')) {
      const [imported, required] = [await import(name), require(name)];
      const functions = Object.entries({ ...required }).filter(([, value]) => typeof value === 'function');
      seen[name] = [
        imported.default === required && process.getBuiltinModule(name) === required,
        functions.map(([key]) => key).filter((key) => !key.startsWith('_') && imported[key] === required[key]),
      ];
    }
    return seen;
  },
  async 'WebAssembly from a response'() {
    const empty = Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0);
    const answer = (type) => new Response(empty, { headers: { 'content-type': type } });
    const refused = await WebAssembly.compileStreaming(answer('text/plain')).catch((error) => error.code);
    return [Object.keys(await WebAssembly.instantiateStreaming(answer('application/wasm'))), refused];
  },
};
