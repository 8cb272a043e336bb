/** Stands for the package `typescript` in tests. An `import` would scan its 9 MB twice more, for its format and its exports. */
import { createRequire } from 'node:module';

export default createRequire(import.meta.url)('typescript');
