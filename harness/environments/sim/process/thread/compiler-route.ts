/** Brings the calls of this thread to the compiler of the simulation. */
import { workerData } from 'node:worker_threads';
import type { CompilerRoute } from '../../../launch/typescript-compiler.ts';
import { callCompiler } from '../compiler-channel.ts';
import { FINISHED, type ThreadData } from '../process-thread.ts';
import { endIfTold } from './process-kernel.ts';

// The service gets another `workerData`.
const { compiler, turns } = workerData as ThreadData;

export const toSimulation: CompilerRoute = (call) =>
  callCompiler(compiler, call, () => {
    endIfTold(turns);
    Atomics.notify(turns, FINISHED);
  });
