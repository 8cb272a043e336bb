/** The command line of this checkout, whose campaigns run their drawn plans without stalls. */
import { register } from 'node:module';

register('./without-stalls.js', import.meta.url);
await import(new URL('../../../bin/harness.js', import.meta.url).href);
