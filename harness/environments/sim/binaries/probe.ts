/**
 * Tells `harness doctor` whether unchanged programs can run in the simulation. It compiles the layer, as a first run
 * would, and lets it run two instructions. That needs all that a sandbox may forbid: seccomp, /proc and fixed addresses.
 */
import { binariesObstacle } from '../../launch/server-command.ts';
import { Call } from './call.ts';
import { CALL_COUNT, callName } from './call-names.ts';
import { Channel, LayerStuck } from './channel.ts';
import { compiledLayer } from './compiled-layer.ts';
import { MAP, PAGE, PROT } from './linux.ts';
import { textOf } from './protocol.ts';
import { disassemblerObstacle } from './sites/disassembly.ts';

/** `mov $231, %eax; syscall`, which is exit_group(0). */
const PROGRAM = Buffer.from('b8e70000000f05', 'hex');
const [ENTRY, PROCESS, SEED] = [0x40_0000, 100, 1];

/** Throws StartFailure if the layer cannot be compiled. */
export async function probeLayer() {
  const obstacle = binariesObstacle() ?? (await obstacleOf(compiledLayer().layer));
  return obstacle === undefined
    ? ({ ok: true, detail: 'compiles, and answers the system calls of a program' } as const)
    : ({ ok: false, reason: `in the simulation, ${obstacle}: choose --env local or --env docker` } as const);
}

export function probeDisassembler() {
  const obstacle = disassemblerObstacle();
  return obstacle === undefined
    ? ({ ok: true, detail: 'finds the locks and atomic instructions at which threads can stall' } as const)
    : ({ ok: false, reason: `threads cannot stall at locks and atomic instructions, because ${obstacle}` } as const);
}

async function obstacleOf(layer: string): Promise<string | undefined> {
  try {
    return (await runProgram(layer)) === 0 ? undefined : 'a program did not reach its end';
  } catch (error) {
    if (error instanceof LayerStuck) return error.message;
    throw error;
  }
}

/** Returns its status. */
async function runProgram(layer: string): Promise<number | undefined> {
  let status: number | undefined;
  const channel: Channel = new Channel(layer, (note) => {
    if (note.kind === 'stuck') throw new LayerStuck(textOf(note));
    if (note.kind !== 'call') return;
    const [call, name] = [new Call(note, channel), callName(note.values[0])];
    if (name === 'exited') status = call.int(0);
    if (name !== 'start') return call.answer(0);
    channel.send('reset', []);
    channel.send('map', [
      ENTRY,
      PAGE,
      PROT.READ | PROT.WRITE | PROT.EXEC,
      MAP.PRIVATE | MAP.ANONYMOUS | MAP.FIXED,
      -1,
      0,
    ]);
    call.writeAt(ENTRY, PROGRAM);
    call.answer({ entry: ENTRY, stack: ENTRY + PAGE });
  });
  try {
    channel.send('boot', [SEED, PROCESS + 1], new Uint8Array(CALL_COUNT));
    channel.send('spawn', [PROCESS]);
    channel.send('turn', [0, 0, 0]);
    channel.until('waits');
    return status;
  } finally {
    await channel.end();
  }
}
