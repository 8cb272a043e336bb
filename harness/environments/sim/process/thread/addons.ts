/**
 * Native addons. Those for password hashes only compute, so the real addon gives each result at once, and the simulation
 * draws how long it took. All others are refused, because native code could use real files, threads and clocks.
 */
import crypto from 'node:crypto';
import { constants } from 'node:os';
import { basename } from 'node:path';
import { type MessagePort, workerData } from 'node:worker_threads';
import { type AddonAnswer, type AddonCall, type AddonError, callAddon, sendable } from '../addon-calls.ts';
import { askForAddonPort } from '../compiler-channel.ts';
import { FINISHED, type ThreadData } from '../process-thread.ts';
import { markOfRefused } from '../refused-addons.ts';
import type { ProcessKernel } from './process-kernel.ts';
import { replace } from './replace.ts';
import { NotSimulated, refuseCall } from './unsupported.ts';

/** Such as `bcrypt_lib.node`, `argon2.glibc.node` and `argon2.linux-x64-gnu.node`. */
const PASSWORD_HASH = /^(?:bcrypt(?:_lib)?|argon2)(?:\.[\w-]+)*\.node$/;
/** The addons of `@node-rs` take their salts from the machine. The others get them from `node:crypto`. */
const NODE_RS = /^(argon2|bcrypt)\.(?:linux|darwin|win32|freebsd|android)-/;
/** Functions that compute a hash. */
const SLOW = /^(?:hash|encrypt|compare|verify)/;
const SALT_BYTES = 16;

const { compiler, turns } = workerData as ThreadData;
let port: MessagePort | undefined;

interface Addon {
  readonly file: string;
  readonly isNewNapi: boolean;
}

export function installAddons(kernel: ProcessKernel): void {
  replace(process, {
    dlopen(module: { exports: unknown }, file: string): void {
      if (!PASSWORD_HASH.test(basename(file))) refuseAddon(kernel, file);
      const answer = call(kernel, { file, values: [] });
      if (answer.form !== 'exports') throw errorOf(answer.error);
      const addon = { file, isNewNapi: answer.isNewNapi };
      const functions = answer.functions.map((name) => [name, simulatedFunction(kernel, addon, name)]);
      module.exports = { ...answer.constants, ...Object.fromEntries(functions) };
    },
  });
}

/** Most packages then use a replacement in JavaScript, so this alone does not make the verdict unknown. */
function refuseAddon(kernel: ProcessKernel, file: string): never {
  kernel.emit('print', `the native addon ${file} was not loaded, because it cannot be simulated`);
  throw Object.assign(new NotSimulated(`the native addon ${markOfRefused(file)}`), { code: 'ERR_DLOPEN_FAILED' });
}

function call(kernel: ProcessKernel, request: AddonCall): Exclude<AddonAnswer, { form: 'end' }> {
  port ??= askForAddonPort(compiler, () => Atomics.notify(turns, FINISHED));
  const answer = callAddon(port, request);
  if (answer.form !== 'end') return answer;
  const { signal, output } = answer;
  const what = `${request.name ?? 'the start'} of the native addon ${request.file}`;
  // Rust names the real thread, and says in two lines why it panics.
  const why = output
    .replace(/ \(\d+\)/, '')
    .trim()
    .split('\n', 2)
    .join(' ');
  if (signal !== 'SIGABRT' && signal !== 'SIGSEGV') return refuseCall(kernel, `${what} (${why || signal})`);
  return kernel.exit(128 + constants.signals[signal], `${what} ended the process with ${signal}. ${why}`.trim());
}

function simulatedFunction(kernel: ProcessKernel, addon: Addon, name: string): (...given: unknown[]) => unknown {
  const { file, isNewNapi } = addon;
  const kind = SLOW.test(name) ? 'slow' : 'quick';
  const nodeRs = NODE_RS.exec(basename(file))?.[1];
  return (...given) => {
    const last = given.at(-1);
    const hasCallback = typeof last === 'function';
    const signal = given.length > 2 && Object(last) === last && 'aborted' in Object(last) ? Object(last) : undefined;
    const sent = (hasCallback || signal ? given.slice(0, -1) : given).map((value) => sendable(value));
    const values = name.startsWith('hash') ? withSalt(nodeRs, sent) : sent;
    const answer = call(kernel, { file, name, values, hasCallback });
    if (answer.form === 'exports') throw new Error(`the addon did not call ${name}`);
    const error = answer.error && errorOf(answer.error);
    const value = nodeRs && name.startsWith('genSalt') && !error ? seededSalt(String(answer.value)) : answer.value;
    if (answer.form === 'return') {
      if (error) throw error;
      if (kind === 'slow') kernel.compute(kind);
      return value;
    }
    if (answer.form === 'callback') return kernel.pending.callLater(last, error ? [error] : [undefined, value], kind);
    return new Promise((resolve, reject) => {
      let hasBegun = false;
      const begin = (): void => {
        hasBegun = true;
      };
      void kernel.pending.endLater(() => undefined, kind, begin).then(() => (error ? reject(error) : resolve(value)));
      if (signal === undefined) return;
      // As NAPI-RS does: it overwrites this listener, and ignores a signal that is aborted already.
      signal.onabort = () => {
        if (isNewNapi && hasBegun) return;
        reject(errorOf({ name: isNewNapi ? 'AbortError' : 'Error', message: 'AbortError', code: 'Cancelled' }));
      };
    });
  };
}

/** Adds a salt from the seed to the arguments of a hash of `@node-rs`, unless they have one. */
function withSalt(nodeRs: string | undefined, values: readonly unknown[]): readonly unknown[] {
  if (nodeRs === undefined) return values;
  const [password, second, third, ...rest] = values;
  if (nodeRs === 'bcrypt') return [password, second, third ?? crypto.randomBytes(SALT_BYTES), ...rest];
  const { salt = crypto.randomBytes(SALT_BYTES), ...options } = Object(second);
  return [password, { ...options, salt }, ...values.slice(2)];
}

const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const BCRYPT_BASE64 = `./${BASE64.slice(0, -2)}`;

/** Replaces the random part of a salt of bcrypt, such as `$2b$10$` and 22 letters. */
function seededSalt(salt: string): string {
  const letters = [...crypto.randomBytes(SALT_BYTES).toString('base64').slice(0, 22)];
  return salt.replace(/[./\w]{22}/, letters.map((letter) => BCRYPT_BASE64[BASE64.indexOf(letter)]).join(''));
}

function errorOf({ name, message, code }: AddonError = { name: 'Error', message: 'the addon failed' }): Error {
  const error = new (name === 'TypeError' ? TypeError : name === 'RangeError' ? RangeError : Error)(message);
  return Object.assign(error, error.name === name ? {} : { name }, code === undefined ? {} : { code });
}
