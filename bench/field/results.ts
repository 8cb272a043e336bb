/** The stored results of the field suite. Each row has its own conditions, because rows are measured one by one. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { execa } from 'execa';
import { PACKAGE_VERSION } from '../../harness/core/versions.ts';
import type { Explained, Search } from './campaign.ts';

export interface Conditions {
  readonly day: string;
  /** The version that measured the row. */
  readonly harness: string;
  readonly options: string;
  readonly machine: string;
}

export interface Measured extends Search {
  readonly conditions: Conditions;
  /** The load average of the machine in the last minute of the campaign. */
  readonly load: number;
}

export interface Result {
  readonly notInstalled?: string;
  readonly affected?: Measured;
  readonly explained?: Explained;
  readonly repaired?: Measured;
}

export type Results<Row = Result> = { readonly [name: string]: Row };

export function readResults<Row = Result>(file: string): Results<Row> {
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Results<Row>) : {};
}

/** Reads the file again, because another call may have stored other rows meanwhile. Each row is one line. */
export function saveResult<Row = Result>(file: string, name: string, result: NoInfer<Row>): void {
  const rows = Object.entries({ ...readResults(file), [name]: result });
  const lines = rows.map((row) => `  ${row.map((part) => JSON.stringify(part)).join(': ')}`).sort();
  writeFileSync(file, `{\n${lines.join(',\n')}\n}\n`);
}

const PRODUCT = ['checkers', 'harness', 'histories', 'nemesis', 'targets'];

/** The last commit that changed the product, so that committing results does not make them look old. */
export async function harnessVersion(cwd: string): Promise<string> {
  const git = async (...words: string[]) =>
    (await execa('git', [...words, '--', ...PRODUCT], { cwd, reject: false })).stdout;
  const commit = await git('log', '-1', '--format=%h', '--abbrev=8');
  if (!commit) return PACKAGE_VERSION;
  return `commit ${commit}${(await git('status', '--porcelain')) ? ' with changes' : ''}`;
}
