import { expect, test } from 'vitest';
import { presentFailure } from '../../old-formats/failures.ts';
import { siteIn } from '../../plan/reproduction/printed-error.ts';
import { failedNodes } from '../verdict/cluster-verdicts.ts';
import { failuresOf } from './failure.ts';

const ENDED = 'server ended unexpectedly (exit code 1): listening on 4711\n';

test.each([
  [
    'JavaScript',
    'TypeError: no entry 17 of n2\n    at get (file:///a/log.mjs:12:3)\n    at /a/node.mjs:80:1\n    at /a/main.mjs:1:1',
    'TypeError: no entry # of #',
    ['log.mjs:12', 'node.mjs:80'],
  ],
  [
    'a start',
    'Error: locked\n    at /a/node.mjs:9:1\n    at /h/harness/environments/sim/node.ts:80:1\n    at /h/nemesis/kill.ts:49:1',
    'Error: locked',
    ['node.mjs:9'],
  ],
  [
    'Java',
    `${ENDED}java.io.IOException: /tmp/run-x/log is short\n\tat a.Log.read(Log.java:7)`,
    'java.io.IOException: # is short',
    ['Log.java:7'],
  ],
  [
    'Python',
    `${ENDED}Traceback (most recent call last):\n  File "/a/main.py", line 3, in f\n  File "/a/log.py", line 9, in g\nKeyError: 4`,
    'KeyError: #',
    ['log.py:9', 'main.py:3'],
  ],
  [
    'Go',
    `${ENDED}panic: tocommit(5) is out of range\n\t/go/src/runtime/panic.go:770 +0x1\n\t/a/log.go:324 +0x2`,
    'tocommit(#) is out of range',
    ['log.go:324'],
  ],
  ['Rust', `${ENDED}thread 'main' panicked at src/log.rs:5:9:\nterm 3 fell`, 'term # fell', ['log.rs:5']],
  ['a program without a stack', `${ENDED}12:00:01 bad checksum 0xa1`, '# bad checksum #', []],
])('reads the error of %s', (_, text, error, frames) => {
  const stored = { checker: 'nodes', shape: 'node-failed', because: `Node n1 failed at 1.2 s: ${text}` };
  expect(presentFailure(stored, undefined).site).toMatchObject({ error, frames });
  const crashes = [text, 'out of order'].map((one) => ({ node: 'n1', timeNs: 1, error: one }));
  const fresh = failuresOf({ nodes: { ...failedNodes(crashes), valid: false, because: 'Other words.' } });
  expect(fresh.map(({ site }) => site)).toEqual([
    presentFailure(stored, undefined).site,
    { error: 'out of order', frames: [] },
  ]);
});

const CALLER = '\n at run (/h/harness/environments/sim/host.ts:5:1)';

test.each([
  ['Error: x\n at Log.get [as read] (file:///a/log.mjs:1:3)\n at async boot (/a/node.mjs:8:1)', ['get', 'boot']],
  ['Error: x\n at new Log (/a/log.mjs:1:3)\n at /a/node.mjs:8:1', ['new Log', '?']],
  [`Error: x\n at must (/a/log.mjs:1:3)\n at Host.receiver (/a/node.mjs:8:1)${CALLER}`, ['must', '?']],
  [`Error: x\n at Host.onPing [as receiver] (/a/node.mjs:8:1)${CALLER}`, ['onPing']],
  ['Error: x\n at Object.<anonymous> (/a/node.mjs:8:1)', undefined],
  ['a.Bad: x\n\tat a.Log.read(Log.java:7)\n\tat a.Log.lambda$boot$0(Log.java:9)', ['read', 'lambda$boot']],
  ['  File "/a/main.py", line 3, in f\n    g()\n  File "/a/log.py", line 9, in g\nKeyError: 4', ['g', 'f']],
  ['panic: x\nmain.(*Log).get(0xc0, {0x1})\n\t/a/log.go:3 +0x2\nmain.boot.func1()\n\t/a/b.go:9', ['get', 'boot']],
  ["thread 'main' panicked at src/log.rs:5:9:\nterm 3 fell", undefined],
])('the functions of %j are %j', (text, functions) => {
  expect(siteIn(text).functions).toEqual(functions);
});

test('a logged defect has the site that 0.4.0 read from its sentence, whatever the sentence is now', () => {
  const witness = [
    { node: 'n1', message: 'AssertionError: term 3', invariant: 'a' },
    { node: 'api', message: 'WARNING: DATA RACE', invariant: 'b' },
  ];
  const stored = [
    'n1 logged a defect: AssertionError: term 3 (the first of 2 such lines)',
    'Also, api logged a defect: WARNING: DATA RACE',
  ].map((because) => presentFailure({ checker: 'logs', shape: 'a', because }, undefined).site);
  expect(stored[0]?.error).toBe('# logged a defect: AssertionError: term #');
  const fresh = failuresOf({ logs: { valid: false, because: 'Other words.', witness } });
  expect(fresh.map(({ site }) => site)).toEqual(stored);
});
