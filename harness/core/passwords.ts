/** Keeps passwords out of explanations, which end up in the logs of CI and in reports that people pass on. */

export const HIDDEN = '***';

/** Whether a column, a key or an option has a name such as `password_hash` or `requirepass`. */
export const namesPassword = (name: string): boolean => /passw|requirepass|masterauth|secret/i.test(name);

const IN_URL = /(:\/\/[^\s:/@]*:)[^\s@/]+@/g;
const IN_QUOTES =
  /((?:passw|secret)\w*\\?["']?\s*(?:[:=]\s*)?)(\\?["'`])(?![\s,:;)}\]])(?:(?!\2)[^\\]|(?!\2)\\.)*(?:\2|$)/gi;
const IN_SETTINGS = /((?:passw|secret)\w*=)(?!\*\*\*)[^\s&;'"`]+/gi;

/** Hides the passwords in addresses, in JSON, in code and in `password=…`. */
export const withoutPasswords = (text: string): string =>
  text
    .replaceAll(IN_URL, `$1${HIDDEN}@`)
    .replaceAll(IN_QUOTES, `$1$2${HIDDEN}$2`)
    .replaceAll(IN_SETTINGS, `$1${HIDDEN}`);
