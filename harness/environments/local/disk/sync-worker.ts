/** Entry point of the thread that waits for the calls at one listener. */
import { parentPort, workerData } from 'node:worker_threads';
import { callsAt } from './sync-filter.ts';

parentPort?.postMessage('listens');
for (const call of callsAt(Number(workerData))) parentPort?.postMessage(call);
