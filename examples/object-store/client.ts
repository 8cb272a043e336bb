/**
 * Reads, writes and conditional writes on an S3-compatible store. `aws4fetch` only signs, and `exchange` sends each
 * request once: a retry could take effect twice, or get a 412 because of its own first attempt.
 */
import { createHash } from 'node:crypto';
import { AwsV4Signer } from 'aws4fetch';
import {
  DidNotHappen,
  type Endpoint,
  exchange,
  type RegisterOps,
  requestTo,
  type SessionClient,
  type Settings,
} from 'consistency-harness';

/** With `--env existing`, the harness also begins each key with an id of the run. */
const PREFIX = 'consistency-harness/';
const SETUP_TIMEOUT_MS = 30_000;

export interface Access {
  readonly bucket: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

interface Connection {
  readonly address: Endpoint;
  readonly timeoutMs: number;
}

/** Some stores ignore If-Match on a missing object. `skip` leaves that case out, so that other mistakes can show. */
export const settings = { 'if-match-missing': ['send', 'skip'] } as const;

export function client(session: Connection & { settings: Settings }, access: Access): SessionClient<RegisterOps> {
  const bucket = new Bucket(session, access);
  return {
    async invoke({ f, value }) {
      const key = String(value.key);
      if (f === 'read') return { ...value, value: (await bucket.get(key))?.value ?? null };
      if (f === 'write') {
        await bucket.put(key, String(value.value));
        return value;
      }
      const { from, to } = value;
      if (from === null) return { ...value, applied: await bucket.put(key, String(to), { 'if-none-match': '*' }) };
      const found = await bucket.get(key);
      if (found === undefined && session.settings['if-match-missing'] === 'skip')
        throw new DidNotHappen('skipped, because the object is missing');
      // If the object has another value, the store still gets a write to refuse. The MD5 is the ETag of `from` in most
      // stores. In the others it matches nothing, and the read above has shown that a refusal is right.
      const etag = found?.value === from ? found.etag : `"${createHash('md5').update(String(from)).digest('hex')}"`;
      return { ...value, applied: await bucket.put(key, String(to), { 'if-match': etag }) };
    },
  };
}

/** Only for a store that the harness starts. */
export const createBucket = (address: Endpoint, access: Access) =>
  new Bucket({ address, timeoutMs: SETUP_TIMEOUT_MS }, access).create();

/** Ends the run before its load if the bucket or the keys are wrong. */
export const checkAccess = (address: Endpoint, access: Access) =>
  new Bucket({ address, timeoutMs: SETUP_TIMEOUT_MS }, access).get('never-written');

type Condition = { readonly 'if-match': string } | { readonly 'if-none-match': '*' };

class Bucket {
  readonly #connection: Connection;
  readonly #access: Access;
  readonly #signingKeys = new Map<string, ArrayBuffer>();

  constructor(connection: Connection, access: Access) {
    this.#connection = connection;
    this.#access = access;
  }

  /** Undefined if the object is missing. A read changes nothing, so each of its errors is a certain failure. */
  async get(key: string) {
    const { status, code, text, etag, summary } = await this.#send('GET', pathOf(key)).catch((error: Error) => {
      throw new DidNotHappen(error.message);
    });
    if (status === 404 && code === 'NoSuchKey') return undefined;
    if (status !== 200) throw new DidNotHappen(summary);
    if (etag === undefined) throw new DidNotHappen(`${summary} without an ETag`);
    // An empty or damaged object stays a text, which the checker reports as a value that nobody wrote.
    return { value: /^-?[1-9]\d{0,14}$/.test(text) ? Number(text) : text, etag };
  }

  /** False if the condition did not hold. */
  async put(key: string, body: string, condition?: Condition): Promise<boolean> {
    const { status, code, summary } = await this.#send('PUT', pathOf(key), body, condition);
    if (status === 200) return true;
    if (condition !== undefined) {
      if (status === 412) return false;
      if (status === 404 && code === 'NoSuchKey' && 'if-match' in condition) return false;
      // Unlike a 412, a conflict does not say that the condition was false.
      if (status === 409 && code === 'ConditionalRequestConflict') throw new DidNotHappen(summary);
    }
    // The outcome is unknown: S3 may have stored an object although it answers 500.
    throw new Error(summary);
  }

  async create(): Promise<void> {
    const { status, code, summary } = await this.#send('PUT', '', '');
    if (status !== 200 && code !== 'BucketAlreadyOwnedByYou') throw new Error(summary);
  }

  async #send(method: string, path: string, body?: string, condition?: Condition) {
    const { address, timeoutMs } = this.#connection;
    const { bucket, ...keys } = this.#access;
    const destination = requestTo(address, `/${encodeURIComponent(bucket)}${path}`);
    const request = { method, url: destination.url, headers: { ...condition } };
    const signed = await new AwsV4Signer({ ...request, ...keys, service: 's3', cache: this.#signingKeys }).sign();
    const headers = {
      ...Object.fromEntries(signed.headers),
      // A proxy that compresses an answer changes its ETag.
      'accept-encoding': 'identity',
      // MinIO can close the connection after a refusal, which would leave the next write with an unknown outcome.
      ...(condition && { connection: 'close' }),
    };
    const answer = await exchange({ ...destination, method, headers, body, timeoutMs, keptHeaders: ['etag'] });
    const { status, text } = answer;
    // The rest of an error can quote the signed request, so it stays out of the history.
    const code = /<Code>(\w+)<\/Code>/.exec(text)?.[1] ?? '';
    return { status, code, text, etag: answer.headers?.etag, summary: `${method} answered ${status} ${code}`.trim() };
  }
}

const pathOf = (key: string): string => `/${PREFIX}${encodeURIComponent(key)}`;
