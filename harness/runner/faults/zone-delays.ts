/**
 * Delays messages between zones for the whole run, as `--rtt` says. The delays are a layer of link faults of their own,
 * which no nemesis heals, so those of the nemeses add up with them.
 */
import { UserError } from '../../core/errors.ts';
import type { Cluster } from '../../environments/environment.ts';
import { linksBetweenZones } from '../../environments/zones.ts';

const LAYER = 'zones';

type DelayedCluster = Pick<Cluster, 'faults' | 'unavailableFaults' | 'effects' | 'nodes'>;

/** Throws UserError if the network of the cluster cannot delay messages. */
export async function delayZones(
  { faults: { network }, unavailableFaults, effects, nodes }: DelayedCluster,
  plan: Parameters<typeof linksBetweenZones>[0],
): Promise<void> {
  const links = linksBetweenZones(plan).filter(({ from, to }) => nodes.includes(from) && nodes.includes(to));
  if (links.length === 0) return;
  if (network === undefined) {
    const reason = unavailableFaults?.network ?? 'the environment does not offer them';
    throw new UserError(`--rtt needs network faults, which are not available here: ${reason}`);
  }
  if (effects?.has('delay') === false) {
    throw new UserError(
      `--rtt needs a network that can delay messages, and this one supports only ${[...effects].join(', ')}: choose --env sim or --fabric proxy, or leave --rtt out`,
    );
  }
  // All clients of real processes have the same address, so they are in no zone.
  const withClients = effects === undefined || effects.has('clients');
  await network.setLinks(LAYER, withClients ? links.map((link) => ({ ...link, withClients })) : links);
}
