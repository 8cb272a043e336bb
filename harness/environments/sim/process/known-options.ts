/**
 * Classifies the options of those functions that the simulation writes anew. All other functions still run the code of
 * Node.js, which applies their options. Libraries often pass properties that Node.js ignores, so an unknown property is
 * refused only if the running Node.js reads an option of that name.
 */

interface Group {
  /** The modules of Node.js with the real functions. */
  readonly sources: RegExp;
  /** The simulation follows these options, or they only tune the real work. */
  readonly simulated: readonly string[];
  /** The simulated functions refuse these themselves, or belong to a flag of Node.js that is refused. */
  readonly refused?: readonly string[];
}

export const OPTIONS = {
  fs: {
    sources: /^(?:fs|internal\/fs\/(?!streams|sync_write_stream).*)$/,
    simulated: [
      ...[
        'autoClose',
        'bigint',
        'buffer',
        'bufferSize',
        'dereference',
        'encoding',
        'errorOnExist',
        'exclude',
        'filter',
      ],
      ...['flag', 'flush', 'followSymlinks', 'force', 'ignore', 'interval', 'maxRetries', 'mode', 'persistent'],
      ...['preserveTimestamps', 'recursive', 'retryDelay', 'signal', 'throwIfNoEntry', 'type', 'verbatimSymlinks'],
      ...['withFileTypes', 'cwd', 'offset', 'length', 'position'],
    ],
    refused: ['maxDepth', 'maxQueue', 'overflow', 'chunkSize', 'limit', 'start'],
  },
  timers: { sources: /^timers(?:\/promises)?$/, simulated: ['ref', 'signal'] },
  crypto: {
    sources: /^internal\/crypto\/random$/,
    simulated: ['add', 'bigint', 'checks', 'disableEntropyCache', 'rem', 'safe'],
  },
  perf_hooks: { sources: /^internal\/perf\/event_loop_/, simulated: ['resolution'], refused: ['samplePerIteration'] },
} as const satisfies { readonly [module: string]: Group };

export type UnknownOptions = { readonly [module in keyof typeof OPTIONS]: readonly string[] };

/** The code of Node.js reads an option as `options.name`, or names it so when it checks the value. */
const OPTION = /\b(?:options|opts)\??\.(\w+)/g;

/** `sources` has the code of Node.js by the ids of its modules. */
export function unknownOptionsIn(sources: { readonly [id: string]: string }): UnknownOptions {
  const ids = Object.keys(sources);
  const unknownOf = ({ sources: pattern, simulated, refused = [] }: Group): readonly string[] => {
    const code = ids.filter((id) => pattern.test(id)).map((id) => sources[id] ?? '');
    const read = new Set(code.flatMap((text) => [...text.matchAll(OPTION)].map(([, name = '']) => name)));
    return [...read.difference(new Set([...simulated, ...refused]))];
  };
  return Object.fromEntries(Object.entries(OPTIONS).map(([name, group]) => [name, unknownOf(group)])) as UnknownOptions;
}

export const sourcesOfNode = (): { readonly [id: string]: string } =>
  (process as unknown as { binding(name: 'natives'): { [id: string]: string } }).binding('natives');

let ofRunningNode: UnknownOptions | undefined;

/** Empty lists for each release that the table knows. */
export function unknownOptions(): UnknownOptions {
  ofRunningNode ??= unknownOptionsIn(sourcesOfNode());
  return ofRunningNode;
}
