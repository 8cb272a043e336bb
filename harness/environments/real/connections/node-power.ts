/**
 * Takes a node with a network stack of its own off the network while it has no power. Its peers keep their half-open
 * connections.
 */
import { nftScript } from '../packet-rules.ts';
import { type HalfOpenEnds, type Stack, socketsAt, type Way } from './half-open-ends.ts';
import { synCommand } from './node-connections.ts';

const TABLE = 'inet harness_power';
const POWER_ON = `add table ${TABLE}\ndelete table ${TABLE}\n`;
const offWith = (rule: string): string => `${POWER_ON}table ${TABLE} {
chain input { type filter hook input priority -2; iif != lo drop; }
chain output { type filter hook output priority -2; oif lo accept; ${rule}drop; }
}
`;
const SILENT = offWith('');
/** The sockets of killed processes would repeat their FIN until the power is back, so their own stack resets them. */
const POWER_OFF = offWith('tcp flags & rst == 0 reject with tcp reset; ');

type PowerSite = Stack & { readonly injector: string };

/** Has the kernel check the rules without applying them. Resolves with the reason if it refuses them. */
export async function powerObstacleAt({ filter }: Stack): Promise<string | undefined> {
  const refusal = (
    await filter(`said=$(nft --check -f - 2>&1 <<'END'\n${POWER_OFF}END\n) || echo "\${said:-nft has failed}"`)
  )
    .trim()
    .split('\n')[0];
  if (!refusal) return undefined;
  return `a power failure needs the statement reject of nftables (${refusal}): load the kernel module nft_reject_inet, or use --env local --fabric proxy`;
}

export class NodePower {
  readonly #site: PowerSite;
  readonly #halfOpen: HalfOpenEnds;
  /** A peer answers a SYN with an ACK, and the node answers that with a reset, unless it has the connection again. */
  readonly #sendSyns = (ways: readonly Way[]) => this.#site.filter(synCommand(this.#site.injector, ways));

  constructor(site: PowerSite, halfOpen: HalfOpenEnds) {
    this.#site = site;
    this.#halfOpen = halfOpen;
  }

  /** The processes of the node must still be there when the power goes off. */
  async set(isOn: boolean): Promise<void> {
    const site = this.#site;
    await site.filter(nftScript(isOn ? POWER_ON : SILENT));
    if (isOn) return;
    // Before the resets: a socket that sends meanwhile would be missing, and its peer would never be told.
    const sockets = await socketsAt(site);
    await site.filter(nftScript(POWER_OFF));
    for (const { isEstablished, loopback, localPort, remoteAddress, remotePort } of sockets) {
      if (!isEstablished || loopback || remoteAddress === undefined || remoteAddress === site.address) continue;
      this.#halfOpen.add({
        from: { host: site.address, port: localPort },
        to: { host: remoteAddress, port: remotePort },
        isCaller: sockets.some((one) => one.isListening && one.localPort === localPort),
        cause: 'power',
        sendSyns: this.#sendSyns,
      });
    }
  }
}
