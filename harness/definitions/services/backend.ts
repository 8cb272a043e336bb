/**
 * Tells which targets of users are backends, whose nodes may call real hosts with the user's credentials. Other nodes
 * start in an empty folder with only the variables of their target, so they know of no such host.
 */
import type { AnyDefinition } from '../../../targets/definition.ts';
import { namesCredential } from '../../core/secret-parts.ts';
import { secretsIn } from '../../core/secret-variables.ts';
import type { TargetWithSecrets } from './needed-secrets.ts';

/** A URL whose host is no placeholder, or a file of variables. */
const LEADS_OUTSIDE = /:\/\/(?![^\s/"]*\{\{)|\.env\b|env-file/;

export function definesBackend(definition: AnyDefinition): boolean {
  const { start, requests, outside, services = {}, local, docker, environment = {}, files, settings } = definition;
  if (start !== undefined) return false;
  const given = [local, docker, environment, files, settings];
  return (
    (requests ?? outside) !== undefined ||
    Object.values(services).some((service) => Object(service).use === undefined) ||
    // A program in the folder of its project reads the files of variables by itself.
    !/^\{\{\s*directory\s*\}\}/.test(local?.workingDirectory ?? '{{directory}}') ||
    secretsIn(given).length > 0 ||
    Object.keys(environment).some(namesCredential) ||
    LEADS_OUTSIDE.test(JSON.stringify(given))
  );
}

/** Never for a built-in target. The settings of a run can give a secret to any other. */
export const needsIsolation = (target: TargetWithSecrets, settings: unknown): boolean =>
  target.isBackend === true || (target.isBackend === false && secretsIn(settings).length > 0);
