import { execaSync } from 'execa';
import { binariesObstacle } from '../../environments/launch/server-command.ts';
import { reasonToSkip } from '../optional.ts';

/** Why this machine cannot run registers.py in the simulation. */
export function reasonWithoutPython(): string | undefined {
  const { failed } = execaSync('python3', ['--version'], { reject: false });
  return reasonToSkip('servers', binariesObstacle() ?? (failed ? 'python3 is not on the PATH' : undefined));
}
