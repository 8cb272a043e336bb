/**
 * Gives access to the TypeScript compiler, which is a native program in a child process. It is loaded and started on
 * demand, keeps no command alive, and ends soon after its last use.
 */
import { createRequire } from 'node:module';
import type * as Syntax from 'typescript/ast';
import type * as TypeScript from 'typescript/sync';
import { UserError } from './errors.ts';

const require = createRequire(import.meta.url);

/** The files of a project are compiled one after the other, and share a process. */
const IDLE_MS = 200;

let running: { readonly api: TypeScript.API; readonly timer: NodeJS.Timeout } | undefined;

/** Do not keep the result beyond an `await`. */
export function compiler(): TypeScript.API {
  if (running === undefined) {
    const { API }: typeof TypeScript = require('typescript/sync');
    running = { api: started(API), timer: setTimeout(closeCompiler, IDLE_MS).unref() };
  }
  running.timer.refresh();
  return running.api;
}

function closeCompiler(): void {
  const { api, timer } = running ?? {};
  running = undefined;
  clearTimeout(timer);
  api?.close();
}

/** Ctrl-C also ends the compiler, while the command goes on to store its results. Then `use` gets a new one. */
export function despiteSignals<T>(use: () => T): T {
  try {
    return use();
  } catch (error) {
    if (error instanceof UserError) throw error;
    closeCompiler();
    return use();
  }
}

function started(API: typeof TypeScript.API): TypeScript.API {
  try {
    // The working directory of this process may have been removed.
    return new API({ cwd: '/' });
  } catch (error) {
    // The program is an optional dependency of `typescript`, which `--omit=optional` leaves out.
    const [, missing] = /^Error: Unable to resolve (\S+)\./.exec(String(error)) ?? [];
    if (missing === undefined) throw error;
    const { version } = require('typescript');
    throw new UserError(`this code needs the compiler of TypeScript: npm install ${missing}@${version} --save-dev`);
  }
}

/** The kinds of syntax nodes, and the tests for them. */
export const syntax = (): typeof Syntax => require('typescript/ast');

export const syntaxTreeOf = (file: string, text: string): Syntax.SourceFile =>
  despiteSignals(() => {
    using retained = compiler().createSourceFile(file, text);
    return retained.sourceFile;
  });
