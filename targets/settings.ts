/**
 * The settings of a target: options that select a variant of the system. Each setting becomes a command-line flag of
 * the same name.
 */

export type Setting = ChoiceSetting | WholeSetting | ShareSetting;

/** A setting with a fixed list of text values. */
export interface ChoiceSetting {
  readonly kind: 'choice';
  readonly describe: string;
  readonly values: readonly string[];
  /** The default value. Replay lines contain only settings with other values. */
  readonly fallback: string;
}

/** A setting that is a whole number from `low` to `high`. */
interface WholeSetting {
  readonly kind: 'whole';
  readonly describe: string;
  readonly low: number;
  readonly high: number;
  readonly fallback: number;
}

/** A setting that is a number from 0 to 1. The word `total` means 1. */
interface ShareSetting {
  readonly kind: 'share';
  readonly describe: string;
  readonly low: 0;
  readonly high: 1;
  readonly fallback: number;
}

/** For targets whose members can change. `plan.nodes` has the number of nodes. */
export const membersSetting: Setting = {
  kind: 'whole',
  describe: 'The number of members of the new cluster; the other nodes can be added later. 0: all nodes',
  low: 0,
  high: 64,
  fallback: 0,
};

/** The nodes that form the new cluster, according to the setting `members`. */
export const foundersOf = <T>(nodes: readonly T[], { members }: Settings): readonly T[] =>
  members === undefined || members === 0 ? nodes : nodes.slice(0, Number(members));

/** Returns an error message if there are fewer nodes than members. */
export const tooFewNodes = ({ members }: Settings, nodes: number): string | undefined =>
  Number(members) > nodes ? `--members ${members} needs at least as many nodes, and there are ${nodes}` : undefined;

/** The values of a target's settings in a plan: one checked value for each setting. */
export type Settings = { readonly [name: string]: string | number };
