/** The map of all environments. To add one, create a folder next to this file and add it here. */

import { docker } from './docker/index.ts';
import type { Environment } from './environment.ts';
import { existing } from './existing/index.ts';
import { local } from './local/index.ts';
import { sim } from './sim/index.ts';
import { ssh } from './ssh/index.ts';

/** The built-in environments, by name. */
export const environments = { sim, local, docker, ssh, existing } as const satisfies Readonly<
  Record<string, Environment>
>;

/** A value of `--env`. */
export type EnvironmentName = keyof typeof environments;
