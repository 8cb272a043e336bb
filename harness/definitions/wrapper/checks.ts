/** Checks of the field `wrapper` against the other fields. ../checks.ts checks its request. */
import type { AnyDefinition, Wrapper } from '../../../targets/definition.ts';
import { clientProgramOf } from '../../environments/launch/client-programs.ts';
import { contactsIn, serviceNamed } from '../../placeholders/named-services.ts';
import type { Problem } from '../fields/problems.ts';
import { chosenWorkload, nameOfEntry } from '../promises/chosen-workloads.ts';
import { rulesOf } from './answers.ts';

export function* wrapperProblems(definition: AnyDefinition, wrapper: Wrapper): Generator<Problem> {
  const { services, operator } = definition;
  for (const field of ['operations', 'open', 'requests'] as const) {
    if (definition[field] === undefined) continue;
    yield { path: ['wrapper'], text: `there are two clients: remove either wrapper or ${field}` };
  }
  yield* servedWorkloadProblems(definition, 'wrapper');
  yield* commandProblems(definition, wrapper);
  for (const [i, action] of (wrapper.operator ?? []).entries()) {
    const path = ['wrapper', 'operator', i];
    if (services !== undefined) {
      yield { path, text: 'operator needs nodes that are all alike: remove it, or use local in place of services' };
    }
    if (operator?.[action] !== undefined)
      yield { path, text: `operator.${action} does this already: remove one of them` };
  }
}

function* commandProblems(definition: AnyDefinition, { command, environment, port }: Wrapper): Generator<Problem> {
  if (command === undefined) {
    const text = 'these variables are for wrapper.command: add it, or move them to the environment of the nodes';
    if (environment !== undefined) yield { path: ['wrapper', 'environment'], text };
    return;
  }
  if (port !== undefined) {
    const text = 'requests go to the client program: remove port, and give the program {{address.NAME}}';
    yield { path: ['wrapper', 'port'], text };
  }
  for (const node of contactsIn(definition) ?? []) {
    const [name] = serviceNamed(definition, clientProgramOf(node)) ?? [];
    if (name !== undefined) yield { path: ['services', name], text: 'a client program has this name: choose another' };
  }
}

export function* servedWorkloadProblems(
  { workloads = [], services }: AnyDefinition,
  field: 'wrapper' | 'lockstep',
): Generator<Problem> {
  const advice = field === 'wrapper' ? 'use open in place of wrapper' : 'use a built-in one';
  if (workloads.length === 0) {
    yield { path: [field], text: 'add the workloads that it supports, such as workloads: [register, set]' };
  }
  const names = workloads.map(nameOfEntry);
  for (const [i, entry] of workloads.entries()) {
    const [path, name, rules] = [['workloads', i], nameOfEntry(entry), rulesOf(chosenWorkload(entry))];
    if (names.indexOf(name) < i) yield { path, text: `workload ${name} is listed twice: remove one` };
    if (rules === undefined) {
      yield { path, text: `the answers of your own workload ${name} cannot be checked: ${advice}` };
    }
    if (services !== undefined && rules?.shapes?.whoLeads !== undefined) {
      yield { path, text: `workload ${name} needs nodes that are all alike: use local in place of services` };
    }
  }
}
