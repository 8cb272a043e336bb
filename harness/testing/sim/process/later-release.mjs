/**
 * Needs `--expose-internals`. Prints the names of this Node.js that nobody has classified. Then it adds names as a later
 * release would, and prints what a program gets from them.
 */
import module from 'node:module';
import { MODULES, namesBesides, OBJECTS } from '../../../environments/sim/process/thread/known-names.ts';
import { refuseOptions, refuseUnknownNames } from '../../../environments/sim/process/thread/refusals.ts';

const require = module.createRequire(import.meta.url);
const missing = (label, owner, { pure, simulated, refused }) =>
  namesBesides(owner, pure, simulated, refused).map((name) => `${label}.${name}`);

function unclassified() {
  const names = module.builtinModules.filter((name) => !name.startsWith('internal/'));
  return [
    ...Object.entries(OBJECTS).flatMap(([label, known]) => known.find().flatMap((one) => missing(label, one, known))),
    ...names.flatMap((name) => {
      const known = MODULES[name.replace('node:', '')];
      if (known === undefined) return name;
      return known === 'refused' ? [] : missing(name, require(name), known);
    }),
  ];
}

async function ofLaterRelease() {
  const real = () => 'real';
  const [util, os, stream, readline] = ['util', 'os', 'stream', 'readline'].map(process.getBuiltinModule);
  Object.assign(readline, { ask: real });
  Object.assign(util, { sleep: real, clock: { now: real, MAX: 7 }, LIMIT: 3, Pool: class {} });
  Object.defineProperty(os, 'fixed', { get: () => real, enumerable: true });
  Object.defineProperties(os, { table: { value: { now: real } }, load: { get: () => 3 } });
  Object.defineProperty(Navigator.prototype, 'deviceMemory', { get: () => 8, configurable: true });
  Object.assign(stream.promises, { spool: real });
  Object.assign(globalThis, { Cache: class {}, polyfilled: real });
  delete MODULES.querystring;
  const calls = [];
  const kernel = { emit: (_effect, call) => calls.push(call) };
  refuseUnknownNames(kernel);
  const files = { read: real };
  refuseOptions(kernel, 'fs', files, ['lock']);
  const { ask } = await import('node:readline');
  globalThis.polyfilled = () => 'own';
  const looks = [
    [typeof ask, typeof { ...util }.clock.now, util.clock.MAX, util.LIMIT, {} instanceof util.Pool],
    [typeof Cache, Boolean(navigator.deviceMemory), polyfilled(), typeof require('node:querystring').parse],
    [files.read('a', { retries: 1, lock: undefined }), calls.length],
  ];
  const uses = [
    ask,
    () => util.clock.now(),
    () => new (class extends util.Pool {})(),
    () => util.promisify(util.sleep)(),
    // biome-ignore lint/style/useNodejsImportProtocol: the name without the prefix must be refused, too
    () => require('os').fixed(),
    () => require('node:os').table.now(),
    () => require('node:os').load * 2,
    () => navigator.deviceMemory * 2,
    () => stream.promises.spool(),
    () => new Cache(),
    () => process.getBuiltinModule('querystring').parse('a=1'),
    () => files.read('a', { lock: true }),
  ];
  const codes = [];
  for (const use of uses) codes.push(await Promise.try(use).catch((error) => error.code));
  return { looks, codes: [...new Set(codes)], calls };
}

/** A global that cannot be replaced. */
async function ofFixedGlobal() {
  Object.defineProperty(globalThis, 'storage', { value: { read: () => 'real' } });
  const calls = [];
  const kernel = { emit: (_effect, call) => calls.push(call) };
  return [await Promise.try(refuseUnknownNames, kernel).catch((error) => error.code), calls];
}

const MODES = { now: unclassified, later: ofLaterRelease, fixed: ofFixedGlobal };
console.log(JSON.stringify(await MODES[process.argv[2]]()));
