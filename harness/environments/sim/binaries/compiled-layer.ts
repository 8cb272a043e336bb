/** Compiles the sources in native/, once for each version of them. */
import { readdirSync } from 'node:fs';
import { compiled, sourcesOf } from '../server/native-programs.ts';

const LIBRARY = 'random-device.c';
/** Distributions turn on protections that need a C library. */
const FLAGS = [
  '-std=gnu23',
  '-O2',
  '-D_GNU_SOURCE',
  '-U_FORTIFY_SOURCE',
  '-ffreestanding',
  '-fno-strict-aliasing',
  '-fno-stack-protector',
  '-fcf-protection=none',
  '-nostdlib',
];

/** Throws StartFailure. */
export function compiledLayer(): { readonly layer: string; readonly randomDevice: string } {
  const sources = sourcesOf('binaries');
  const files = readdirSync(sources).filter((name) => name.endsWith('.c') && name !== LIBRARY);
  return compiled({
    name: 'layer',
    purpose: 'unchanged programs',
    sources,
    outputs: {
      layer: [...FLAGS, '-fPIE', '-static', '-Wl,-Ttext-segment=0x600000000000', ...files.toSorted()],
      randomDevice: [...FLAGS, '-fPIC', '-shared', LIBRARY],
    },
  });
}
