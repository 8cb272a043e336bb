/** Picks the frames of a stack that a reader cares about, and words them. */
import { basename, dirname } from 'node:path';
import { printable } from '../../harness/core/wording.ts';
import type { Frame } from './stalls.ts';

/** The function of a stall, and four of its callers. */
export const SHOWN_FRAMES = 5;

const SYSTEM_LIBRARY = /^(?:libc|libpthread|libstdc\+\+|libc\+\+|ld)[.-]/;
const STANDARD = {
  goPackage: /^(?:runtime|syscall|time|os|io|bufio|net|sync|context|fmt|log|internal)(?:\/[\w/]+)?\./,
  rustCrate: /^_?<?&?(?:std|core|alloc)::/,
  folder: /^\/(?:rustc|rust\/deps|usr\/include)\/|\/include\/c\+\+\/|\/lib\/rustlib\/src\//,
};

/** Go names an inlined closure without its package, as in `_.goready.func1`, so its folder stands for that. */
const goNameOf = (name: string, file: string): string =>
  name.startsWith('_.') ? `${dirname(file).replace(/^.*\/src\//, '')}.` : name;

const isStandard = ({ function: name = '', file }: Frame): boolean =>
  file !== undefined && /\.(?:go|s)$/.test(file)
    ? STANDARD.goPackage.test(goNameOf(name, file))
    : name.startsWith('std::') || (file === undefined ? STANDARD.rustCrate.test(name) : STANDARD.folder.test(file));

export const isOwnFrame = (frame: Frame): boolean => !SYSTEM_LIBRARY.test(frame.program) && !isStandard(frame);

/** Every stack begins in a standard library, and ends in one. These frames are left out if it has others. */
export function ownFrames(stack: readonly Frame[]): readonly Frame[] {
  const own = stack.filter(isOwnFrame);
  return own.length > 0 ? own : stack.filter(({ program }) => !SYSTEM_LIBRARY.test(program));
}

const RUST_SIGNS: { readonly [code: string]: string } = {
  LT: '<',
  GT: '>',
  LP: '(',
  RP: ')',
  RF: '&',
  BP: '*',
  C: ',',
};

/** Older versions of llvm-symbolizer leave the escapes of Rust, as in `_$u7b$$u7b$closure$u7d$$u7d$`. */
const unescaped = (path: string): string =>
  path
    .replaceAll(/(^|::)_\$/g, '$1$$')
    .replaceAll(/\$u([\da-f]{2})\$/g, (_, code) => String.fromCharCode(Number.parseInt(code, 16)))
    .replaceAll(/\$([A-Z]+)\$/g, (whole, code) => RUST_SIGNS[code] ?? whole)
    .replaceAll('..', '::');

/** Without the import path of Go, the hash of Rust and the suffixes of GCC's copies, so that it holds for the next build. */
export const functionOf = ({ function: name }: Frame): string | undefined =>
  name
    ?.replace(/^[\w./-]*\//, '')
    .replace(/^(.*)::h[\da-f]{16}.*/, (_, path) => unescaped(path))
    .replace(/(?:\.(?:constprop|isra|part|llvm)\.\d+)+$/, '');

/** `get (server.c:47)`, or else `server+0x11d4` */
export function frameText(frame: Frame): string {
  const { program, address, file, line } = frame;
  const name = functionOf(frame) ?? `${program}+${address}`;
  return printable(file === undefined ? name : `${name} (${basename(file)}:${line})`);
}
