/**
 * Prepares the fabric (the network) for real processes before a run. It removes leftovers of killed runs and chooses
 * the best fabric that works. A namespace fabric needs the whole command to run inside new namespaces, so the command
 * is started again there. Checking a fabric takes about as long as starting the command, so the inner command starts in
 * the most likely namespaces while the check is still running. Plans of the simulation need no fabric.
 */
import { ANY_FABRIC } from '../environments/environment.ts';
import { enterNamespaces } from '../environments/local/enter.ts';
import { namespaceObstacle } from '../environments/local/netns.ts';
import type { FabricName } from '../environments/real/fabric.ts';
import { currentNamespaces, type NamespaceName, waitForPermission } from '../environments/real/inside.ts';

/** The fabric to use in this process, or the exit code if the command ran inside namespaces. */
type PreparedFabric = { readonly fabric: string | undefined } | { readonly code: number };

export async function prepareFabric(requested: string | undefined): Promise<PreparedFabric> {
  if (requested === undefined) return { fabric: undefined };
  if (currentNamespaces() !== undefined) {
    const [name] = await Promise.all([chooseName(requested), waitForPermission()]);
    return { fabric: name };
  }
  const likely = likelyNamespace(requested);
  const inner = likely === undefined ? undefined : enterNamespaces(likely);
  let name: FabricName;
  try {
    const { removeLeftovers } = await import('../environments/real/leftovers.ts');
    [name] = await Promise.all([chooseName(requested), removeLeftovers()]);
    if (inner !== undefined && name === likely) return { code: await inner.begin() };
  } finally {
    await inner?.kill();
  }
  // Each run falls back to proxies by itself, or is refused. In a plan, `proxy` would say that somebody has asked for them.
  return name === 'proxy' ? { fabric: requested } : { code: await enterNamespaces(name).begin() };
}

async function chooseName(requested: string): Promise<FabricName> {
  const { chooseFabric } = await import('../environments/local/fabrics.ts');
  return (await chooseFabric(requested === ANY_FABRIC ? undefined : (requested as FabricName))).kind.name;
}

/** The first requested namespace fabric without a known obstacle. */
function likelyNamespace(requested: string): NamespaceName | undefined {
  const names = ['netns', 'rootless'] as const;
  return names.find(
    (name) => (requested === ANY_FABRIC || requested === name) && namespaceObstacle(name) === undefined,
  );
}
