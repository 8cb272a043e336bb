/** The files in examples/ci, and the parts of them that tests read. */
import { readFileSync } from 'node:fs';
import { parse, parseAllDocuments } from 'yaml';

export const manifest = (name: string): string =>
  readFileSync(new URL(`../../../examples/ci/${name}`, import.meta.url), 'utf8');

export type Variables = { readonly [name: string]: string };

export interface Step {
  readonly id?: string;
  readonly uses?: string;
  readonly run?: string;
  readonly env?: Variables;
  readonly 'working-directory'?: string;
}

interface Action {
  readonly inputs: { readonly [name: string]: { readonly default?: string } };
  readonly outputs: { readonly [name: string]: { readonly value: string } };
  readonly runs: { readonly steps: readonly Step[] };
}

interface Workflow {
  readonly jobs: {
    readonly [name in 'hunt' | 'result']: { readonly steps: readonly Step[]; 'timeout-minutes': number };
  };
}

type Pipeline = {
  readonly [name in 'hunt' | 'result']: { readonly script: readonly string[]; readonly timeout: string };
};

interface Job {
  readonly parallelism: number;
  readonly completions: number;
  readonly successPolicy: { readonly rules: readonly { readonly succeededIndexes: string }[] };
  readonly activeDeadlineSeconds: number;
  readonly template: { readonly spec: { readonly containers: readonly [Container] } };
}

interface Container {
  readonly command: readonly [string, ...string[]];
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value?: string }[];
}

export const action: Action = parse(manifest('action/action.yml'));
export const workflow: Workflow = parse(manifest('github.yml'));
export const pipeline: Pipeline = parse(manifest('gitlab.yml'));
export const job: Job = parseAllDocuments(manifest('kubernetes.yaml'))[1]?.toJS().spec.jobTemplate.spec;
export const [container] = job.template.spec.containers;
export const podVariables: Variables = Object.fromEntries(container.env.map(({ name, value = '' }) => [name, value]));
