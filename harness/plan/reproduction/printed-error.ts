/** Reads the error and its place from what a node has printed, without what differs from run to run. */
import { shortened } from '../../core/errors.ts';
import { printable } from '../../core/wording.ts';
import type { ErrorSite } from './reproduction.ts';

/** The innermost frame may be an assertion that many places use. */
const FRAMES = 2;
/** V8 prints ten frames. */
const MOST_CALLERS = 8;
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
    .map(({ 1: file = '', 2: line, index, input }) => ({
      place: `${file.replaceAll('\\', '/')}:${line}`,
      index,
      input,
    }))
    .filter(({ place }) => !OF_RUNTIME.test(place));
  const first = stack.findIndex(({ place }) => !OF_HARNESS.test(place));
  const end = stack.findIndex(({ place }, at) => at > first && OF_HARNESS.test(place));
  const own = stack.slice(first, end < 0 ? undefined : end);
  const frames = (isPython ? own.reverse() : own).slice(0, FRAMES);
  const callers = callersIn(own);
  const functions = frames.map((frame) => functionAt(frame.input, frame.index, frame === stack[end - 1]));
  const error = (found?.[1] ?? text.slice(text.lastIndexOf('\n') + 1))
    .replaceAll(/(?<![\w.-])(?:\/[\w.@+-]+){2,}/g, '#')
    .replaceAll(/[\w-]+/g, (word) => (/\d/.test(word) ? '#' : word))
    .replaceAll(/#(?:[.,: ]+#)+/g, '#');
  return {
    error: shortened(error.trim(), LONGEST_ERROR),
    frames: frames.map(shortPlace),
    ...(functions.some((name) => name !== UNNAMED) && { functions }),
    ...(callers.length > 0 && { callers }),
  };
}

interface Frame {
  readonly place: string;
  readonly index: number;
  readonly input: string;
}

const shortPlace = ({ place }: Frame): string => place.slice(place.lastIndexOf('/') + 1);

/** The frames beyond the place. They end at a library, and at an empty line, after which Go prints its other goroutines. */
function callersIn(stack: readonly Frame[]): readonly string[] {
  const end = stack.findIndex(({ place, index, input }, at) => {
    const before = stack[at - 1]?.index ?? index;
    return (at >= FRAMES && place.includes('/node_modules/')) || input.slice(before, index).includes('\n\n');
  });
  return stack
    .slice(FRAMES, end < 0 ? undefined : end)
    .slice(0, MOST_CALLERS)
    .map(shortPlace);
}

const UNNAMED = '?';
/** How JavaScript or Java, Go, and Python name a function around the path of its frame. */
const FUNCTIONS = [/(?<=\sat ([^(\n]*[^(\s]) ?\()/y, /(?<=\n(\S+)\([^(\n]*\)\n\s+)/y, /[^"\n]+", line \d+, in (\S+)/y];

/** Leaves out what changes without an edit of the function: the class of `this`, and the numbers of closures. */
function functionAt(stack: string, index: number, isCalledByHarness: boolean): string {
  const name = FUNCTIONS.map((form) => Object.assign(form, { lastIndex: index }).exec(stack)?.[1]).find(Boolean);
  // V8 names an anonymous callback after the field in which the harness keeps it.
  if (name === undefined || (isCalledByHarness && /\.\S+$/.test(name))) return UNNAMED;
  const bare = name.replaceAll(/^async | \[as .*|\[\.\.\.\]|\$\d+|\.func[\d.]+$/g, '');
  return bare.slice(bare.lastIndexOf('.') + 1).replace('<anonymous>', '') || UNNAMED;
}
