/** File operations that the steps of the build share. */
import { mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';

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

/** Whether `output` exists, and none of the inputs that exist has changed since it was written. */
export function isNewerThan(output, inputs) {
  const changedMs = (file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs;
  const builtMs = changedMs(output);
  return builtMs !== undefined && inputs.every((file) => (changedMs(file) ?? 0) <= builtMs);
}
