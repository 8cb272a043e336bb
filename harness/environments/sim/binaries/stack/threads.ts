/**
 * Lists the stacks of all threads and goroutines of a node, between two of its turns. The layer tells only the registers.
 * The memory is read through /proc, because the layer sees only that of the process which ran last.
 */
import { closeSync, openSync, readFileSync, readSync, realpathSync } from 'node:fs';
import { codeOf } from '../../../../../histories/runs/json-file.ts';
import type { ProcessStacks, Stack } from '../../../snapshot.ts';
import { callName } from '../call-names.ts';
import { readLong, STACK } from '../linux.ts';
import { mappedFilesIn } from '../memory-map.ts';
import type { System } from '../system.ts';
import { checkedPeek, type Registers, walk } from './callers.ts';
import { goroutinesOf } from './goroutines.ts';
import type { Peek } from './unwind-table.ts';

/** The fields of a record in native/stacks.c. */
const FIELDS = ['id', 'process', 'realProcess', 'isStalled', 'call', 'object', 'code', 'stack', 'frame'] as const;
type Thread = Record<(typeof FIELDS)[number], number>;

/** A deeper stack is mostly a recursion. */
const MAX_DEPTH = 100;
const JAVA = '/libjvm.so';

export function stacksOf(system: System): readonly ProcessStacks[] {
  const { values, bytes } = system.channel.askAhead('listRegisters', []);
  const threads = Array.from({ length: values[0] }, (_, at) => {
    const fields = FIELDS.map((name, index) => [name, readLong(bytes, 8 * (at * FIELDS.length + index))]);
    return Object.fromEntries(fields) as Thread;
  });
  return [...Map.groupBy(threads, ({ process }) => process)].flatMap(([id, own]) => {
    const program = system.processes.all.get(id)?.program;
    if (program === undefined) return [];
    try {
      return {
        id,
        program: program.name,
        ...stacksOfProcess(system, own, program.realPath && realpathSync(program.realPath)),
      };
    } catch (error) {
      if (!(error instanceof Error && 'syscall' in error)) throw error;
      const missing = `this machine does not let the harness read its memory (${codeOf(error)}): try --signal QUIT`;
      return { id, program: program.name, stacks: [], missing };
    }
  });
}

function stacksOfProcess(
  system: System,
  threads: readonly Thread[],
  program: string | undefined,
): Pick<ProcessStacks, 'stacks' | 'missing'> {
  const folder = `/proc/${threads[0]?.realProcess}`;
  const regions = mappedFilesIn(readFileSync(`${folder}/maps`, 'utf8'));
  const memory = openSync(`${folder}/mem`, 'r');
  const peek = checkedPeek((address, size) => {
    const bytes = Buffer.allocUnsafe(size);
    try {
      return bytes.subarray(0, readSync(memory, bytes, 0, size, address));
    } catch {
      return bytes.subarray(0, 0);
    }
  });
  const standing = threads.map((thread) => {
    const [state, { id, process }] = [stateOf(system, thread), thread];
    const name = id === process ? undefined : system.processes.all.get(process)?.names.get(id);
    return { id, ...(name && { name }), state, registers: registersOf(thread, peek) };
  });
  try {
    const { goroutines, missing } = goroutinesOf({ program, peek, regions, threads: standing, maxDepth: MAX_DEPTH });
    const stacks = standing.map(({ registers, ...thread }): Stack => {
      return { kind: 'thread', ...thread, callers: walk(peek, regions, registers, MAX_DEPTH) };
    });
    const why = regions.some(({ path }) => path.endsWith(JAVA))
      ? 'methods of Java have no frames here: use --signal QUIT'
      : missing;
    return { stacks: [...goroutines, ...stacks], ...(why && { missing: why }) };
  } finally {
    closeSync(memory);
  }
}

/** A thread that looks at the clock stands in a function of the layer, which has a frame pointer. */
function registersOf({ code, stack, frame }: Thread, peek: Peek): Registers {
  const saved = code >= STACK.end && frame > 0 && frame < STACK.end ? peek(frame, 16) : undefined;
  if (saved?.length !== 16) return { code, stack, frame };
  return { code: readLong(saved, 8), stack: frame + 16, frame: readLong(saved, 0) };
}

function stateOf({ objects }: System, { isStalled, call, object, code }: Thread): string {
  if (isStalled) return 'stalled';
  if (call < 0 || code >= STACK.end) return 'running';
  const subject = object < 0 ? '' : objects.at(object).description;
  return `in ${callName(call)}${subject && `(${subject})`}`;
}
