/**
 * Wraps the client session that a user's function `open` returns. It opens the session at the first operation, checks
 * every output, and reports errors in the user's code with their file and line.
 */
import type { Invocation } from '../../../histories/op.ts';
import { shapes } from '../../../histories/shapes.ts';
import { type AnyClient, ClientDefect, DidNotHappen, isDefect } from '../../../targets/target.ts';
import { ClientMistake, excerptOf } from '../../core/errors.ts';
import { inexactNumberIn, type Json } from '../../core/json.ts';
import { textOf, type UserCode } from '../user-code/user-code.ts';

interface OpenSession {
  invoke(invocation: Invocation): Promise<Json>;
  close?(): unknown;
  readonly answeredBy?: unknown;
}

interface UserClientOptions {
  /** The file or target that the client belongs to, for messages. */
  readonly owner: string;
  /** Runs the client and finds the lines of its errors. Undefined if it does not come from a file. */
  readonly code: UserCode | undefined;
  /** The model of the workload, which determines the type of every output. */
  readonly model: string | undefined;
  /** The nodes whose addresses the session has used so far. If it is only one, the answers come through it. */
  readonly asked?: ReadonlySet<string>;
}

export class UserClient implements AnyClient {
  readonly #open: () => unknown;
  readonly #options: UserClientOptions;
  #session: Promise<OpenSession> | undefined;
  answeredBy: string | undefined;

  constructor(open: () => unknown, options: UserClientOptions) {
    this.#open = open;
    this.#options = options;
  }

  async invoke(invocation: Invocation): Promise<Json> {
    // If the session cannot be opened, the next operation tries again.
    this.#session ??= this.#openSession();
    const session = await this.#session.catch((error: unknown) => {
      this.#session = undefined;
      throw error;
    });
    let output: Json | undefined;
    try {
      output = await this.#call(() => session.invoke(invocation));
      const [only, other] = this.#options.asked ?? [];
      const node = 'answeredBy' in session ? session.answeredBy : other === undefined && only;
      this.answeredBy = typeof node === 'string' ? node : undefined;
    } catch (error) {
      throw isDefect(error) ? this.#defect(error, String(error)) : error;
    }
    return this.#checkOutput(invocation, output);
  }

  async close(): Promise<void> {
    const session = await this.#session?.catch(() => undefined);
    try {
      await this.#call(() => session?.close?.());
    } catch (error) {
      this.#options.code?.report({ kind: 'close', where: this.#whereOf(error), text: `close threw: ${textOf(error)}` });
    }
  }

  /**
   * Opens the session. If that fails, the operation certainly did not happen, because nothing was sent. A rejected
   * promise can mean that a node is down. An error that `open` throws synchronously is always a bug in the client,
   * because no node can have answered yet.
   */
  async #openSession(): Promise<OpenSession> {
    let opening: unknown;
    try {
      opening = this.#call(() => this.#open());
    } catch (error) {
      if (error instanceof DidNotHappen) throw error;
      throw this.#defect(error, `open threw: ${textOf(error)}`);
    }
    const session = await Promise.resolve(opening).catch((error: unknown) => {
      const text = `open threw: ${textOf(error)}`;
      throw isDefect(error) ? this.#defect(error, text) : new DidNotHappen(text);
    });
    if (isSession(session)) return session;
    throw new ClientMistake(`${this.#options.owner}: open has to return an object with the method invoke`);
  }

  #checkOutput({ f, value }: Invocation, output: Json | undefined): Json {
    const { owner, model } = this.#options;
    const prefix = `${owner}: its client answered ${f} of ${excerptOf(value)} with`;
    const inexact = inexactNumberIn(output);
    if (inexact !== undefined) {
      throw new ClientMistake(
        `${prefix} the number ${inexact}, which cannot be recorded exactly: return a text, or a bigint for whole numbers beyond 2^53`,
      );
    }
    const pair = model === undefined ? undefined : shapes[model]?.[f];
    if (output !== undefined && (pair === undefined || pair.output(output))) return output;
    const complaint = output === undefined ? undefined : pair?.output.complaintAbout?.(output);
    const expected = model !== undefined && isRegister(model) ? EXPECTED[f] : undefined;
    const advice = [complaint, expected].filter(Boolean).join('; ') || 'see the vocabulary of the workload';
    throw new ClientMistake(`${prefix} ${excerptOf(output)}, which is no answer to it: ${advice}`);
  }

  #call<T>(work: () => T): T {
    const { code } = this.#options;
    return code === undefined ? work() : code.call('open', work);
  }

  #whereOf(error: unknown): string {
    return this.#options.code?.whereOf(error, 'open') ?? this.#options.owner;
  }

  #defect(error: unknown, text: string): ClientDefect {
    return new ClientDefect(`${this.#whereOf(error)}: ${text}`);
  }
}

const isSession = (session: unknown): session is OpenSession =>
  typeof session === 'object' && session !== null && 'invoke' in session && typeof session.invoke === 'function';

const isRegister = (model: string): boolean => model === 'cas-register' || model === 'register';

const EXPECTED: { readonly [f: string]: string } = {
  read: 'it has to be { key, value }, with the key that was asked for and a number, a text or null',
  write: 'it has to be { key, value }, as they were given',
  cas: 'it has to be { key, from, to, applied }, with applied true or false',
};
