/** File operations that the steps of the build share. */
import { mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** No build takes this long, so the number in an older lock belongs to another process by now. */
const LOCKED_MS = 600_000;

/** Replaces a file atomically, because other processes may be reading it. */
export function replaceFile(file, content) {
  mkdirSync(path.dirname(file), { recursive: true });
  const temporary = `${file}.${process.pid}.tmp`;
  try {
    writeFileSync(temporary, content);
    renameSync(temporary, file);
  } finally {
    rmSync(temporary, { force: true });
  }
}

/** Whether `output` exists, and none of the inputs that exist has changed since it was written, or is in `changed`. */
export function isNewerThan(output, inputs, changed) {
  const changedMs = (file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs;
  const builtMs = changedMs(output);
  return builtMs !== undefined && inputs.every((file) => !changed?.has(file) && (changedMs(file) ?? 0) <= builtMs);
}

/** Lets builds wait for each other, but not for one that was killed. */
export async function withBuildLock(root, build) {
  const lock = path.join(root, 'dist/.lock');
  mkdirSync(path.dirname(lock), { recursive: true });
  while (!tryLock(lock)) await sleep(50);
  try {
    await build();
  } finally {
    rmSync(lock, { force: true });
  }
}

function tryLock(lock) {
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (error.code !== 'EEXIST') throw error;
    if (isAbandoned(lock)) rmSync(lock, { force: true });
    return false;
  }
}

function isAbandoned(lock) {
  try {
    const pid = Number(readFileSync(lock, 'utf8'));
    if (pid === process.pid || Date.now() - statSync(lock).mtimeMs > LOCKED_MS) return true;
    // The file is empty until its holder has written it.
    if (pid > 0) process.kill(pid, 0);
    return false;
  } catch (error) {
    return error.code === 'ESRCH';
  }
}
