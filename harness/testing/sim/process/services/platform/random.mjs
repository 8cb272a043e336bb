/** Prints values that a real process takes from its machine. The same seed must give the same line. */
import './store.mjs';
import crypto from 'node:crypto';
import v8 from 'node:v8';
import vm from 'node:vm';

const values = [
  URL.createObjectURL(new Blob([])),
  crypto.rng(8).toString('hex'),
  crypto.getRandomValues(new Uint8Array(8)),
  vm.runInNewContext('[Math.random(), Date.now()]'),
  new Event('a').timeStamp,
  new File([], 'a').lastModified,
  v8.getHeapStatistics(),
  performance.toJSON(),
  process.report.getReport(),
];
console.log('seen:', JSON.stringify(values));
