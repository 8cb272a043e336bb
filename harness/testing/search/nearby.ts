/** Reproductions of release 85fa564 whose exact schedules no longer show their planted bugs. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const fixture = (name: string): string =>
  fileURLToPath(new URL(`../../search/fixtures/${name}`, import.meta.url));

export const outdated = readdirSync(fixture('')).filter((name) => /^(?:locks|raft)-/.test(name));

export const withoutBug = (name: string): string =>
  readFileSync(fixture(name), 'utf8').replace(/"bug": "[\w-]+"/, '"bug": null');
