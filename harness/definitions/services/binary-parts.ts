/** Decides which parts of a real system the simulation runs as unchanged programs, and why it cannot run the others. */
import type { AnyDefinition } from '../../../targets/definition.ts';
import { nodeStepsOf } from '../../environments/launch/node-steps.ts';
import { binariesObstacle, hasReplication, serverOf } from '../../environments/launch/server-command.ts';
import { serviceNamed } from '../../placeholders/named-services.ts';
import { wordsOf } from '../../placeholders/placeholders.ts';
import { localCommands, simulationObstacle, writtenLaunch } from './service.ts';

interface BinaryParts {
  readonly names: readonly string[];
  /** True for a client program, too. */
  readonly hasAny: boolean;
  /** Why the simulation cannot run the system, even with them. */
  readonly obstacle: string | undefined;
}

/**
 * Node.js programs run in threads, unless the target says `unchangedServer`, and a database that stands alone runs behind
 * the gate. All other commands, and the servers of a cluster, run unchanged. `folder` is undefined for a built-in target, which is such a cluster.
 * A client program always runs unchanged. So do Node.js programs beside it, because such a run plans stalls and crash points for its nodes.
 */
export function binaryParts(
  parts: readonly AnyDefinition[],
  folder: string | undefined,
  hasClientProgram = false,
): BinaryParts {
  const isNeeded = (part: AnyDefinition): boolean =>
    commandsIn(part).some(
      (words) => folder === undefined || 'isBinary' in nodeStepsOf(writtenLaunch(part, words, folder)),
    ) ||
    (isOwnServer(part)
      ? replicates(part)
      : (hasClientProgram || part.unchangedServer === true) && commandsIn(part).length > 0);
  const needed = parts.filter(isNeeded);
  const hasAny = hasClientProgram || needed.length > 0;
  const chosen = parts.filter((part) => needed.includes(part) || (hasAny && isOwnServer(part)));
  const obstacles = parts.map((part) =>
    chosen.includes(part) ? binariesObstacle() : simulationObstacle(part, folder ?? ''),
  );
  if (hasClientProgram) obstacles.push(binariesObstacle());
  return { names: chosen.map(({ name }) => name), hasAny, obstacle: obstacles.find((text) => text !== undefined) };
}

const commandsIn = (part: AnyDefinition) =>
  localCommands(part)
    .map((command) => wordsOf(command))
    .filter(({ length }) => length > 0);

const isOwnServer = (part: AnyDefinition): boolean =>
  part.local !== undefined &&
  serviceNamed(part, part.name)?.[1].use === undefined &&
  commandsIn(part).every(([program = '']) => serverOf(program) !== undefined);

const replicates = ({ files = {} }: AnyDefinition): boolean => Object.values(files).map(String).some(hasReplication);
