/** Copies a checkout's files while other processes build it or run its command. */
import { cpSync } from 'node:fs';

/** The lock of a build, files that are about to be renamed, and the cache of compiled code. Each may vanish at any time. */
const TRANSIENT = /\.(?:lock|tmp)$|\/bundles\/compiled$/;

export function copyBuild(from: string, to: string, isWanted: (path: string) => boolean = () => true): void {
  cpSync(from, to, { recursive: true, filter: (path) => !TRANSIENT.test(path) && isWanted(path) });
}
