/**
 * A user's project with one system of the table, in a temporary folder. Commands run as processes of the built package:
 * this one, or the one in the folder that HARNESS_UNDER_TEST names.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { stringify } from 'yaml';
import { root } from '../built.ts';
import { copyBuild } from '../copy-build.ts';
import { FILES, type System } from './systems.ts';

export const clone = resolve(process.env.HARNESS_UNDER_TEST || root);

/** `valid`, `invalid` or `unknown`, or else the exit code with the error. */
export type Verdict = string;

export interface Outcome {
  readonly verdict: Verdict;
  readonly out: string;
}

export interface Setting {
  /** The name of the target file. `importer.ts` imports the definition from JavaScript. */
  readonly file?: string;
  /** The copy of the package that the project imports, and the one whose command runs. */
  readonly imported?: string;
  readonly running?: string;
  /** More fields of the definition. */
  readonly fields?: System['data'];
  readonly secret?: string;
  readonly postgres?: System['postgres'];
}

export class Project {
  readonly folder: string;
  readonly system: System;
  readonly file: string;
  readonly #setting: Setting;

  constructor(parent: string, system: System, setting: Setting = {}) {
    const { file = 'target.ts', imported = clone } = setting;
    this.folder = mkdtempSync(join(parent, `${system.name}-`));
    this.system = system;
    this.file = file;
    this.#setting = setting;
    mkdirSync(this.path('node_modules'));
    symlinkSync(imported, this.path('node_modules/consistency-harness'));
    symlinkSync(join(clone, 'node_modules/pg'), this.path('node_modules/pg'));
    const files = { ...FILES, 'package.json': '{ "type": "module" }', ...targetFiles(system, file, setting) };
    for (const [name, text] of Object.entries(files)) writeFileSync(this.path(name), text);
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** The folders of the runs in its store. */
  storedRuns(): readonly string[] {
    const files = existsSync(this.path('store')) ? readdirSync(this.path('store'), { recursive: true }) : [];
    const results = files.map(String).filter((name) => name.endsWith('results.json') && !name.includes('latest'));
    return results.map((name) => resolve(this.path('store'), name, '..'));
  }

  harness(words: readonly string[], cwd = this.folder): Promise<Outcome> {
    return this.node([join(this.#setting.running ?? clone, 'bin/harness.js'), ...words], cwd);
  }

  async node(words: readonly string[], cwd = this.folder): Promise<Outcome> {
    const env = { PASSWORD: this.#setting.secret ?? 'c5e1f0a7d39b48e6' };
    const { exitCode = -1, stdout, stderr } = await execa(process.execPath, words, { cwd, env, reject: false });
    // Node.js also exits with 1 after an uncaught error.
    const verdict = stdout === '' ? undefined : ['valid', 'invalid', 'unknown'][exitCode];
    return { verdict: verdict ?? `exit code ${exitCode}: ${stderr}`, out: stdout };
  }
}

export function targetFiles({ name, data, code = '', postgres }: System, file: string, setting: Setting) {
  const db = { use: 'postgres', schema: 'schema.sql', options: { ...postgres, ...setting.postgres } };
  const fields = { name, ...data, ...setting.fields, ...(postgres && { services: { db, ...Object(data.services) } }) };
  const usesSql = code.includes('sqlClient');
  const names = `{ DidNotHappen, defineTarget, workloads${usesSql ? ', sqlClient' : ''} }`;
  const [imported, required] = usesSql ? ["import pg from 'pg';\n", "const pg = require('pg');\n"] : ['', ''];
  const definition = `defineTarget({\n  ...${JSON.stringify(fields)},\n  ${code}\n});\n`;
  const module = `${imported}import ${names} from 'consistency-harness';\nlet state;\nexport default ${definition}`;
  if (file === 'importer.ts') return { [file]: "export { default } from './target.mjs';\n", 'target.mjs': module };
  if (file.endsWith('.yaml')) return { [file]: stringify(fields) };
  if (!file.endsWith('.cjs')) return { [file]: module };
  return {
    [file]: `${required}const ${names} = require('consistency-harness');\nlet state;\nmodule.exports = ${definition}`,
  };
}

/** Copies the built package as an installation does, and returns its folder. `npm run try-package` tests npm itself. */
export function installedCopy(parent: string): string {
  const copy = join(parent, 'installed/node_modules/consistency-harness');
  if (existsSync(copy)) return copy;
  for (const part of ['package.json', 'bin', 'dist', 'harness/environments/sim/server/native'])
    copyBuild(join(clone, part), join(copy, part), (path) => !path.endsWith('.map'));
  symlinkSync(join(clone, 'node_modules'), join(copy, 'node_modules'));
  return copy;
}
