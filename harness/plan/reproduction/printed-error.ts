/** Reads the error and its place from what a node has printed, without what differs from run to run. */
import { shortened } from '../../core/errors.ts';
import { printable } from '../../core/wording.ts';
import type { ErrorSite } from './reproduction.ts';

/** The innermost frame may be an assertion that many places use. */
const FRAMES = 2;
const LONGEST_ERROR = 300;

/** How nodes in lockstep, Rust, Go, and JavaScript or Java print an error. Its frames follow. */
const ERRORS = [/^panic: (.*)/, /panicked at \S+\n(.*)/, /\b(?:panic|fatal error): (.*)/, /^(.*)\n\s+at /m];
const FRAME = /(?<![^\s("])([^\s("]+\.[a-z]\w*)(?::|", line )(\d+)/g;
const OF_RUNTIME = /^node:|\/src\/runtime\//;
/** The frames from here on differ with the fault that has started the node. */
const OF_HARNESS = /\/harness\/(?:environments|definitions)\/|\/dist\/bundles\//;

export function siteIn(output: string): ErrorSite {
  const text = printable(output).trim();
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
