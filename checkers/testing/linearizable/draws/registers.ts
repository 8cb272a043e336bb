/** Random invocations of registers and maps. */
import type { ExistenceOps, KvOps, RegisterOps } from '../../../../histories/vocabularies.ts';
import type { ReadWriteOps } from '../../../models/registers.ts';
import type { Draw } from '../oracle.ts';

export const drawReadWrite: Draw<ReadWriteOps> = {
  input(random) {
    const f = random.pick(['read', 'write'] as const);
    return { f, input: f === 'read' ? {} : { value: random.int(3) } };
  },
  outputs: (f, input) => (f === 'read' ? [null, 0, 1, 2].map((value) => ({ value })) : [input]),
};

export const drawExistence: Draw<ExistenceOps> = {
  input(random) {
    const f = random.pick(['read', 'exists', 'exists', 'write', 'write'] as const);
    return { f, input: f === 'write' ? { value: random.pick([null, null, 0, 1, 2]) } : {} };
  },
  outputs: (f, input, random) =>
    f === 'exists' ? [true, false].map((exists) => ({ exists })) : drawReadWrite.outputs(f, input, random),
};

export const drawRegister: Draw<RegisterOps> = {
  input(random) {
    const f = random.pick(['read', 'read', 'write', 'cas'] as const);
    if (f === 'read') return { f, input: {} };
    if (f === 'write') return { f, input: { value: random.int(3) } };
    return { f, input: { from: random.pick([null, 0, 1, 2]), to: random.int(3) } };
  },
  outputs(f, input) {
    if (f === 'read') return [null, 0, 1, 2].map((value) => ({ value }));
    if (f === 'write') return [input];
    return [true, false].map((applied) => ({ ...(input as object), applied }));
  },
};

const FOUND = [null, 0, 1, 2].map((found) => ({ found }));
const EXISTED = [true, false].map((existed) => ({ existed }));
const BOTH = FOUND.flatMap((found) => EXISTED.map((existed) => ({ ...found, ...existed })));

/** With deletes, and with changes that say what they found. */
export const drawAnswers: Draw<RegisterOps> = {
  input: (random) => (random.chance(0.2) ? { f: 'write', input: { value: null } } : drawRegister.input(random)),
  outputs(f, input, random) {
    const answers = f === 'read' ? [{}] : random.pick<readonly object[]>([[{}], FOUND, EXISTED, BOTH]);
    return drawRegister
      .outputs(f, input, random)
      .flatMap((one) => answers.map((more) => ({ ...(one as object), ...more })));
  },
};

const texts = ['', 'a', 'b', 'aa', 'ab', 'ba', 'bb', 'aab', 'bab'];

export const drawKv: Draw<KvOps> = {
  input(random) {
    const f = random.pick(['get', 'get', 'get', 'put', 'append', 'append', 'delete', 'cas'] as const);
    const key = random.chance(0.7) ? 'x' : 'y';
    if (f === 'get' || f === 'delete') return { f, input: { key } };
    if (f === 'cas')
      return { f, input: { key, from: random.pick(['', 'a', 'b', 'ab']), to: random.pick(['', 'a', 'b']) } };
    return { f, input: { key, value: random.pick(['a', 'b']) } };
  },
  outputs(f, input) {
    if (f === 'get') return texts.map((value) => ({ ...(input as object), value }));
    if (f === 'cas') return [true, false].map((applied) => ({ ...(input as object), applied }));
    return [input];
  },
};
