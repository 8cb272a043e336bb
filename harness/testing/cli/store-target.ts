/** Target files that change one thing in the correct store of `store.mjs`. */
import { readFileSync } from 'node:fs';

/** `fields` is JavaScript, and can use `withChecker`. */
export const storeTarget = (fields = ''): string =>
  `${readFileSync(new URL('store.mjs', import.meta.url), 'utf8')}\nexport default store({ ${fields} });\n`;
