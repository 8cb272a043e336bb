/**
 * Reads the error and its place from the failure of a node, without what differs from run to run. It takes the stored
 * text, because that is all that reproductions and journals have.
 */
import { shortened } from '../core/errors.ts';
import type { Failure } from '../plan/reproduction/reproduction.ts';

export interface ErrorSite {
  /** `TypeError: no entry #` */
  readonly error: string;
  /** `log.mjs:12`, the innermost first. */
  readonly frames: readonly string[];
}

/** The innermost frame may be an assertion that many places use. */
const FRAMES = 2;
const LONGEST_ERROR = 300;

/** How nodes in lockstep, Rust, Go, and JavaScript or Java print an error. Its frames follow. */
const ERRORS = [/^panic: (.*)/, /panicked at \S+\n(.*)/, /\b(?:panic|fatal error): (.*)/, /^(.*)\n\s+at /m];
const FRAME = /(?<![^\s("])([^\s("]+\.[a-z]\w*)(?::|", line )(\d+)/g;
const OF_RUNTIME = /^node:|\/src\/runtime\//;
/** The frames from here on differ with the fault that has started the node. */
const OF_HARNESS = /\/harness\/(?:environments|definitions)\/|\/dist\/bundles\//;
/** What the verdicts `nodes` and `logs` add to the text of a node. */
const AROUND_ERROR = /^Node \S+ failed at [^:]*: |^Also, | \(the first of \d+ such lines\)$/g;

/** Undefined for the failures of other checkers. */
export function errorSiteOf({ checker, because }: Failure): ErrorSite | undefined {
  if (checker !== 'nodes' && checker !== 'logs') return undefined;
  const text = because.replaceAll(AROUND_ERROR, '').trim();
  const isPython = /File "[^"]+", line \d/.test(text);
  const found = isPython ? undefined : ERRORS.map((form) => form.exec(text)).find(Boolean);
  const stack = (found || isPython ? [...text.slice(found?.index).matchAll(FRAME)] : [])
    .map(([, file = '', line]) => `${file.replaceAll('\\', '/')}:${line}`)
    .filter((frame) => !OF_RUNTIME.test(frame));
  const first = stack.findIndex((frame) => !OF_HARNESS.test(frame));
  const end = stack.findIndex((frame, at) => at > first && OF_HARNESS.test(frame));
  const frames = stack.slice(first, end < 0 ? undefined : end).map((frame) => frame.slice(frame.lastIndexOf('/') + 1));
  const error = (found?.[1] ?? text.slice(text.lastIndexOf('\n') + 1))
    .replaceAll(/(?<![\w.-])(?:\/[\w.@+-]+){2,}/g, '#')
    .replaceAll(/[\w-]+/g, (word) => (/\d/.test(word) ? '#' : word))
    .replaceAll(/#(?:[.,: ]+#)+/g, '#');
  return {
    error: shortened(error.trim(), LONGEST_ERROR),
    frames: (isPython ? frames.reverse() : frames).slice(0, FRAMES),
  };
}
