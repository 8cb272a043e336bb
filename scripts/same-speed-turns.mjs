/**
 * Runs commands of several built checkouts in turns of 50 ms, for same-speed.mjs. Only one runs at a time, and all meet
 * the same noise. So their ratio holds on a machine whose speed changes from second to second. Needs bash.
 */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const TURN_MS = 50;
const TIMED = 'TIMEFORMAT="%U %S"; { time "$@" >output 2>errors; } 2>time';

/** Each side is `{ checkout, cwd }`. Returns its processor seconds and its output. Throws if a command has no verdict. */
export async function takeTurns(sides, words, signal) {
  const shells = sides.map((side) => start(side, words));
  try {
    while (shells.some(isRunning)) for (const shell of shells.filter(isRunning)) await giveTurn(shell, signal);
  } finally {
    for (const shell of shells) send(shell, 'SIGKILL');
  }
  return sides.map((side, at) => {
    // A short campaign may be unknown, for example because a promise had no occasion.
    if (![0, 2].includes(shells[at].exitCode)) throw failureOf(side, words, shells[at]);
    const [user, system] = read(side, 'time').trim().split('\n').at(-1).split(' ').map(Number);
    return { seconds: user + system, output: read(side, 'output') };
  });
}

/** Runs a command only until `find` returns something. */
export async function runUntil(side, words, find, signal) {
  const shell = start(side, words);
  try {
    while (isRunning(shell)) {
      await giveTurn(shell, signal);
      const found = find();
      if (found !== undefined) return found;
    }
    throw failureOf(side, words, shell);
  } finally {
    send(shell, 'SIGKILL');
  }
}

function start({ checkout, cwd }, words) {
  const command = [process.execPath, path.join(checkout, 'bin/harness.js'), ...words];
  const env = { ...process.env, HARNESS_IS_BUILT: '1', LC_ALL: 'C' };
  const shell = spawn('bash', ['-c', TIMED, 'bash', ...command], { cwd, env, detached: true, stdio: 'ignore' });
  send(shell, 'SIGSTOP');
  return shell;
}

async function giveTurn(shell, signal) {
  send(shell, 'SIGCONT');
  await sleep(TURN_MS, undefined, { signal });
  send(shell, 'SIGSTOP');
}

const isRunning = ({ exitCode, signalCode }) => exitCode === null && signalCode === null;

function send(shell, name) {
  try {
    if (isRunning(shell)) process.kill(-shell.pid, name);
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

const read = ({ cwd }, name) => readFileSync(path.join(cwd, name), 'utf8');

const failureOf = (side, words, { exitCode, signalCode }) =>
  new Error(
    `harness ${words.join(' ')} of ${side.checkout} ended with ${signalCode ?? `exit code ${exitCode}`}:\n${read(side, 'output')}${read(side, 'errors')}`,
  );
