/** Reads the variables that `{{secret.NAME}}` stands for. From then on, `hideSecrets` hides their values. */
import { UserError } from './errors.ts';
import { addSecret, SECRET } from './secrets.ts';

/** Whether this is the name of a placeholder for a secret, such as `secret.TOKEN`. */
export const isSecret = (placeholder: string): boolean => /^secret\.[A-Za-z_]\w*$/.test(placeholder);

/** The placeholders for secrets in all texts of this data, such as `secret.TOKEN`. */
export function secretsIn(data: unknown): readonly string[] {
  if (typeof data === 'string') return [...data.matchAll(SECRET)].map(([, variable]) => `secret.${variable}`);
  return typeof data === 'object' && data !== null ? Object.values(data).flatMap(secretsIn) : [];
}

/** Throws UserError if the variable is missing. */
export function secretValue(placeholder: string): string {
  const variable = placeholder.slice('secret.'.length);
  // A value that was read from a file often ends with a line break.
  const value = process.env[variable]?.replace(/[\r\n]+$/, '') ?? '';
  if (value === '') {
    throw new UserError(`{{${placeholder}}} needs the environment variable ${variable}, which has no value: set it`);
  }
  addSecret(variable, value);
  return value;
}

/** Replaces the placeholders for secrets, and no others. */
export const withSecrets = (text: string, encode = (value: string) => value): string =>
  text.replaceAll(SECRET, (_, variable: string) => encode(secretValue(`secret.${variable}`)));

export const withSecretValues = <T extends { readonly [name: string]: string | number }>(all: T): T =>
  Object.fromEntries(
    Object.entries(all).map(([name, value]) => [name, typeof value === 'string' ? withSecrets(value) : value]),
  ) as T;
