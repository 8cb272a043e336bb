/**
 * Registers in ZooKeeper. Each register is an entry with a JSON value. A register without a value has no entry, or an
 * entry with the value null. Entries are never deleted, because their versions would begin again, and a compare-and-set
 * could then overwrite a value that it has not seen.
 */
import { parseJson } from '../../harness/core/input.ts';
import { stringifyJson } from '../../harness/core/json.ts';
import type { Invocation, Output } from '../../histories/op.ts';
import {
  isRegisterValue,
  type RegisterKey,
  type RegisterOps,
  type RegisterValue,
} from '../../histories/vocabularies.ts';
import { DidNotHappen } from '../client.ts';
import { withoutEffect } from '../without-effect.ts';
import { ANY_VERSION, check, create, type Entry, getData, isRefused, multi, setData, sync } from './requests.ts';
import { ifThere, type Sessions } from './sessions.ts';

export class Registers {
  readonly #sessions: Sessions;
  readonly #readsSync: boolean;

  constructor(sessions: Sessions, options: { readonly readsSync: boolean }) {
    this.#sessions = sessions;
    this.#readsSync = options.readsSync;
  }

  async invoke({ f, value }: Invocation<RegisterOps>): Promise<Output<RegisterOps>> {
    const path = pathOf(value.key);
    switch (f) {
      case 'read':
        return { ...value, value: await withoutEffect(this.#read(path)) };
      case 'write':
        await this.#write(path, encoded(value.value));
        return value;
      case 'cas':
        return { ...value, applied: await this.#swap(path, value.from, value.to) };
    }
  }

  async #read(path: string): Promise<RegisterValue> {
    if (this.#readsSync) await this.#sessions.send(sync(path));
    return decoded((await ifThere(this.#sessions.send(getData(path))))?.data ?? encoded(null));
  }

  async #write(path: string, data: string): Promise<void> {
    try {
      await this.#sessions.send(setData(path, data, ANY_VERSION));
    } catch (error) {
      if (!isRefused(error, 'no entry')) throw error;
      await this.#createEmpty(path);
      await this.#sessions.send(setData(path, data, ANY_VERSION));
    }
  }

  /** The server that reads may be behind. So the leader also has to confirm that the register has another value. */
  async #swap(path: string, from: RegisterValue, to: RegisterValue): Promise<boolean> {
    const found = (await ifThere(this.#sessions.send(getData(path)))) ?? (await this.#createEmpty(path));
    const isEqual = decoded(found.data) === from;
    const { version } = found;
    try {
      await this.#sessions.send<unknown>(isEqual ? setData(path, encoded(to), version) : multi([check(path, version)]));
      return isEqual;
    } catch (error) {
      if (isRefused(error, 'bad version')) throw new DidNotHappen('the register has changed in between');
      throw error;
    }
  }

  /** Creates an entry with the value null, which changes nothing for clients. Another client may have done the same. */
  async #createEmpty(path: string): Promise<Entry> {
    const data = encoded(null);
    try {
      return { data, ...(await this.#sessions.send(create(path, data))).stat };
    } catch (error) {
      if (!isRefused(error, 'entry exists')) throw error;
      return this.#sessions.send(getData(path));
    }
  }
}

/** The key as JSON, so that the registers 1 and "1" are different. */
const pathOf = (key: RegisterKey | undefined): string => `/register-${encodeURIComponent(stringifyJson(key ?? null))}`;

const encoded = (value: RegisterValue): string => stringifyJson(value);

function decoded(data: string): RegisterValue {
  const value: unknown = parseJson(data);
  if (isRegisterValue(value)) return value;
  throw new Error(`a register holds ${data}, which nobody writes`);
}
