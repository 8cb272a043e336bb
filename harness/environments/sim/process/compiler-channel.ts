/**
 * Lets the thread of a process call the compiler of the simulation in the middle of a turn. The simulation answers while
 * it waits for the end of that turn, so a call takes no virtual time. The thread also gets its port for addons here.
 */
import { MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import { answerCompilerCall, type CompilerCall } from '../../launch/typescript-compiler.ts';
import { openAddonPort } from './addon-calls.ts';

export interface CompilerChannel {
  readonly port: MessagePort;
  /** Its one element counts the answers. */
  readonly answers: Int32Array;
}

/** The simulation misses a call that comes just before it begins to wait, so the thread wakes it again. */
const WAKE_MS = 10;

// The thread replaces these later.
const { postMessage } = MessagePort.prototype;
const { load, wait } = Atomics;

/** For the thread. Returns the text of the answer. */
export const callCompiler = (channel: CompilerChannel, call: CompilerCall, wake: () => void): string =>
  ask(channel, call, wake);

/** For the thread. Few processes use an addon, so the simulation starts nothing for them in advance. */
export const askForAddonPort = (channel: CompilerChannel, wake: () => void): MessagePort =>
  ask(channel, 'addons', wake);

function ask<T>({ port, answers }: CompilerChannel, call: CompilerCall | 'addons', wake: () => void): T {
  const before = load(answers, 0);
  postMessage.call(port, call);
  // Only the count proves an answer: the notification for the call before this one can arrive late.
  while (load(answers, 0) === before) {
    wake();
    wait(answers, 0, before, WAKE_MS);
  }
  return receiveMessageOnPort(port)?.message;
}

/** For the simulation. Does nothing if no call waits. */
export function answerCompiler({ port, answers }: CompilerChannel): void {
  const received = receiveMessageOnPort(port);
  if (received === undefined) return;
  try {
    if (received.message === 'addons') {
      const addons = openAddonPort();
      port.postMessage(addons, [addons]);
    } else port.postMessage(answerCompilerCall(received.message));
  } finally {
    // A thread without an answer would keep the simulation waiting for ever.
    Atomics.add(answers, 0, 1);
    Atomics.notify(answers, 0);
  }
}
