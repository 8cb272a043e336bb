/** Copies a checkout's files while other processes build it or run its command. */
import { cpSync } from 'node:fs';

/** Each may vanish at any time: a build's lock, temporary files and declarations, and the cache of compiled code. */
const TRANSIENT = /\.(?:lock|tmp)$|\/dist\/.*\.d\.ts$|\/bundles\/compiled$/;

export function copyBuild(from: string, to: string, isWanted: (path: string) => boolean = () => true): void {
  cpSync(from, to, { recursive: true, filter: (path) => !TRANSIENT.test(path) && isWanted(path) });
}
