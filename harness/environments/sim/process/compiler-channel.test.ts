import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import { compiler } from '../../../core/typescript.ts';
import { answerCompiler, callCompiler } from './compiler-channel.ts';

/** Wakes the caller twice without an answer, as a simulation does that was preempted after it had counted the last one. */
const LATE_NOTIFIER = `
  const { port, answers } = require('node:worker_threads').workerData;
  for (let woken = 0; woken < 2; ) woken += Atomics.notify(answers, 0);
  port.postMessage('the answer');
  Atomics.add(answers, 0, 1);
  Atomics.notify(answers, 0);`;

test('a late notification does not count as an answer', () => {
  const { port1, port2 } = new MessageChannel();
  const answers = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(LATE_NOTIFIER, { eval: true, workerData: { port: port2, answers }, transferList: [port2] });
  onTestFinished(async () => {
    port1.close();
    await worker.terminate();
  });
  const call = { do: 'configure', tool: undefined, tsconfig: undefined } as const;
  // The call blocks this thread, so Vitest could not end it if the worker did not start.
  let wakes = 0;
  const wake = () => expect(wakes++).toBeLessThan(10_000);
  expect(callCompiler({ port: port1, answers }, call, wake)).toBe('the answer');
});

function asked(call: unknown) {
  const { port1, port2 } = new MessageChannel();
  onTestFinished(() => port1.close());
  port2.postMessage(call);
  const answers = new Int32Array(new SharedArrayBuffer(4));
  return { channel: { port: port1, answers }, answer: () => receiveMessageOnPort(port2)?.message };
}

test('a call is answered after Ctrl-C has ended the compiler', () => {
  const { channel, answer } = asked({
    do: 'compile',
    file: '/a.ts',
    source: 'enum Signal { Sent }',
    format: 'module',
    options: {},
  });
  Reflect.get(compiler(), 'client').channel.child.kill('SIGKILL');
  answerCompiler(channel);
  expect(JSON.parse(answer()).value.source).toContain('Signal["Sent"]');
});

test('a thread does not wait for a call that has failed', () => {
  const { channel } = asked({ do: 'compile' });
  expect(() => answerCompiler(channel)).toThrow();
  expect(channel.answers[0]).toBe(1);
});
