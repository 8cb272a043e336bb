/** The threads and child processes of the simulation run a bundle, because they would load hundreds of modules otherwise. */
import { fileURLToPath } from 'node:url';

export function bundleFile(name: string): string {
  const root = import.meta.url.endsWith('.ts') ? '../../../../dist/' : '../../../../';
  return fileURLToPath(new URL(`${root}bundles/${name}.js`, import.meta.url));
}
