/** Finds the secrets that a run needs, so that a missing variable is refused before anything starts. */
import type { AnyDefinition } from '../../../targets/definition.ts';
import type { Target } from '../../../targets/target.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { secretsIn, secretValue } from '../../core/secret-variables.ts';

export interface TargetWithSecrets extends Target {
  /** The placeholders in its definition. An existing cluster needs only those of the clients. */
  readonly secrets?: { readonly all: readonly string[]; readonly ofClients: readonly string[] };
}

/** Without those of settings, because a plan chooses among them. */
export function secretsOf({ settings: _settings, variants: _variants, ...definition }: AnyDefinition) {
  const { environment: _environment, files: _files, local: _local, docker: _docker, ...others } = definition;
  const { founding: _founding, services, ...rest } = others;
  const checks = Object.values(services ?? {}).map((service) => [Object(service).ready, Object(service).status]);
  return { all: secretsIn(definition), ofClients: secretsIn([rest, checks]) };
}

/** `chosen` has the settings and the addresses. Throws UserError. */
export function requireSecrets({ secrets }: TargetWithSecrets, env: string, chosen: unknown): void {
  const own = kindOfRun({ env }).nodes === 'running' ? secrets?.ofClients : secrets?.all;
  for (const placeholder of [...(own ?? []), ...secretsIn(chosen)]) secretValue(placeholder);
}
