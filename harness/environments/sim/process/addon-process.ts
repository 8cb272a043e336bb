/** The child process that loads native addons, and answers the calls of addon-calls.ts with what their functions do. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { deserialize, serialize } from 'node:v8';
import { type AddonAnswer, type AddonCall, type AddonError, sendable } from './addon-calls.ts';

const load = createRequire(import.meta.url);

process.on('message', (bytes: Uint8Array) => {
  void answer(deserialize(bytes))
    .catch((error): AddonAnswer => ({ form: 'return', error: errorOf(error) }))
    .then((result) => process.send?.(serialize(result)));
});
// `process.exit` would wait for a hash that is in progress.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));

async function answer({ file, name, values, hasCallback }: AddonCall): Promise<AddonAnswer> {
  const addon = load(file);
  if (name === undefined) return exportsOf(addon, file);
  let callback: unknown;
  const called = new Promise<AddonAnswer>((resolve) => {
    callback = (error: Error | undefined, value: unknown) =>
      resolve(error ? { form: 'callback', error: errorOf(error) } : { form: 'callback', value });
  });
  const value = addon[name](...values, ...(hasCallback ? [callback] : []));
  if (value === undefined && hasCallback) return called;
  if (!(value instanceof Promise)) return { form: 'return', value };
  return value.then(
    (result) => ({ form: 'promise', value: result }),
    (error) => ({ form: 'promise', error: errorOf(error) }),
  );
}

function exportsOf(addon: { readonly [name: string]: unknown }, file: string): AddonAnswer {
  const names = Object.keys(addon).sort();
  const functions = names.filter((name) => typeof addon[name] === 'function');
  const constants = names.filter((name) => !functions.includes(name)).map((name) => [name, sendable(addon[name])]);
  // Rust keeps the paths of its libraries, for the messages of panics.
  const isNewNapi = /[/\\]napi-(?:3\.[1-9]|[4-9])/.test(readFileSync(file, 'latin1'));
  return { form: 'exports', functions, constants: Object.fromEntries(constants), isNewNapi };
}

const errorOf = ({ name, message, code }: AddonError): AddonError => ({ name, message, code });
