/**
 * Tests the fuzzer (`npm run fuzz checker -- --broken`). Breaks the rules of the search and the hints of models, one at
 * a time. The command fails if the fuzzer does not detect one of these defects.
 */
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { UserError } from '../../../../harness/core/errors.ts';
import type { Operation } from '../../../../histories/op.ts';
import type { RegisterOps } from '../../../../histories/vocabularies.ts';
import { type Core, loadCore } from '../../../linearizable/core.ts';
import { coreFromFile } from '../../../linearizable/platform.ts';
import { counter } from '../../../models/counter.ts';
import { kv } from '../../../models/kv.ts';
import { fencedLock } from '../../../models/locks.ts';
import { casRegister } from '../../../models/registers.ts';
import { tag } from '../../../models/texts.ts';
import { type Found, fuzz } from './jobs.ts';
import { formatDetection } from './report.ts';
import { type AnySubject, subject } from './subject.ts';
import { casRegisterScript, counterScript, fencedLockScript, kvScript, subjects } from './subjects.ts';

const MAX_HISTORIES = 1_000_000;

export async function testFuzzer(
  { seed, count }: { readonly seed: number; readonly count: number },
  print: (text: string) => void,
): Promise<number> {
  const maxHistories = Math.min(count, MAX_HISTORIES);
  const referenceCore = await coreFromFile();
  let undetected = 0;
  for (const mutation of await mutations()) {
    await testDefect(mutation.name, await compileMutant(mutation), subjects);
  }
  for (const model of modelsWithWrongHints) await testDefect(model.name, referenceCore, [model]);
  print(
    undetected === 0
      ? 'All defects were detected.'
      : `${undetected} defects were not detected within ${maxHistories} histories.`,
  );
  return undetected === 0 ? 0 : 1;

  async function testDefect(defect: string, core: Core, tested: readonly AnySubject[]): Promise<void> {
    const startedMs = performance.now();
    const { counts, found } = await fuzz(
      { seed, from: 0, to: maxHistories },
      { core, referenceCore, subjects: tested },
    );
    const seconds = (performance.now() - startedMs) / 1_000;
    print(formatDetection({ defect, histories: counts.histories, seconds, by: found && summaryOf(found) }));
    if (found === undefined) undetected++;
  }
}

const summaryOf = ({ code }: Found): string => code.split('\n')[0]?.slice('// '.length) ?? '';

const isRead = ({ f }: Operation<RegisterOps>): boolean => f === 'read';

/**
 * Models with one wrong hint, each of a kind that a careful author could still write. Either the checker reports the
 * hint, or the fuzzer finds a history with a wrong verdict.
 */
export const modelsWithWrongHints: readonly AnySubject[] = [
  subject({ ...casRegister, name: 'readonly: any cas', readonly: ({ f }) => f !== 'write' }, casRegisterScript),
  subject(
    {
      ...fencedLock,
      name: 'readonly: a refused release, which may tell what an unseen token is not',
      readonly: (operation) =>
        operation.outcome === 'ok' &&
        (operation.f === 'acquire' ? operation.output.token === null : !operation.output.released),
    },
    fencedLockScript,
  ),
  subject({ ...casRegister, name: 'overwrites: any cas', overwrites: (one) => !isRead(one) }, casRegisterScript),
  subject({ ...kv, name: 'overwrites: an append', overwrites: ({ f }) => f === 'put' || f === 'append' }, kvScript),
  subject({ ...counter, name: 'overwrites: an add', overwrites: ({ f }) => f === 'add' }, counterScript),
  subject(
    {
      ...casRegister,
      name: 'requires: a refused cas the value that it did not find',
      requires(operation) {
        if (operation.f === 'read') return operation.outcome === 'ok' ? tag(operation.output.value) : undefined;
        return operation.f === 'cas' ? tag(operation.input.from) : undefined;
      },
    },
    casRegisterScript,
  ),
  subject(
    {
      ...casRegister,
      name: 'produces: a cas what it expects',
      produces: (one) => (one.f === 'cas' ? tag(one.input.from) : casRegister.produces?.(one)),
    },
    casRegisterScript,
  ),
  subject(
    {
      ...casRegister,
      name: 'avoids: a refused cas what it would have written',
      avoids: (one) => (casRegister.avoids?.(one) === undefined || one.f !== 'cas' ? undefined : tag(one.input.to)),
    },
    casRegisterScript,
  ),
  subject(
    { ...kv, name: 'reach: only what is there', reach: () => (state, one) => (kv.requires?.(one) ?? state) === state },
    kvScript,
  ),
  subject(
    {
      ...counter,
      name: 'reach: only upwards',
      reach: () => (state, one) => one.f === 'add' || one.outcome === 'info' || one.output.value >= state,
    },
    counterScript,
  ),
];

export interface Mutation {
  readonly name: string;
  readonly value: number;
}

const SWITCH = 'export const BROKEN: i32 = 0;';

/** Reads the defects from core/rules.ts. */
export async function mutations(): Promise<readonly Mutation[]> {
  const rules = await readFile(`${await sources()}/rules.ts`, 'utf8');
  const [, values = ''] = rules.split(SWITCH);
  return Array.from(values.matchAll(/^export const (\w+): i32 = (\d+);$/gm), ([, name = '', value]) => {
    return { name, value: Number(value) };
  });
}

/** Imported without its types, because they declare a global `console` that hides the one of Node.js. */
const COMPILER: string = 'assemblyscript/asc';
interface Compiler {
  main(words: readonly string[], files: object): Promise<{ error: Error | null; stderr: { toString(): string } }>;
}

/** Compiling quickly matters more here than fast code. */
const FLAGS = ['-O1', '--runtime', 'stub', '--noAssert', '--use', 'abort='];

export async function compileMutant({ value }: Mutation): Promise<Core> {
  const { default: asc }: { default: Compiler } = await import(COMPILER);
  const folder = await sources();
  let binary: Uint8Array | undefined;
  let switched = false;
  const { error, stderr } = await asc.main(['index.ts', '--baseDir', folder, '-o', 'mutant.wasm', ...FLAGS], {
    async readFile(name: string, baseDir: string): Promise<string | null> {
      const text = await readFile(`${baseDir}/${name}`, 'utf8').catch(() => null);
      if (text === null || !text.includes(SWITCH)) return text;
      switched = true;
      return text.replace(SWITCH, SWITCH.replace('0', String(value)));
    },
    writeFile(_name: string, contents: Uint8Array | string): void {
      if (typeof contents !== 'string') binary = contents;
    },
  });
  if (error) throw new Error(`cannot compile the mutant: ${error.message}\n${stderr.toString()}`);
  if (binary === undefined || !switched)
    throw new Error(`core/rules.ts does not contain "${SWITCH}", so no defect was planted`);
  return loadCore(binary);
}

/** Finds the sources beside this file, or in the package if this file runs from dist. */
async function sources(): Promise<string> {
  for (const place of ['../../../linearizable/core/', '../../../../../checkers/linearizable/core/']) {
    const folder = fileURLToPath(new URL(place, import.meta.url));
    if (await readFile(`${folder}rules.ts`).catch(() => undefined)) return folder.slice(0, -1);
  }
  throw new UserError('--broken needs the sources of the core: run it in a clone of the repository');
}
