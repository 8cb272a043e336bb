/** Refuses the forms that target files had in older releases, each with the line to write in its place. */

/** The values of `writtenFor` whose meaning is today's. */
export const WRITTEN_FOR = ['0.5.0', '0.6.0'] as const;

const NODES_RETURN = 'if a node may stay unready after a fault, add promises: { nodesReturn: false }';
const BUSY = 'if the loser of a race may answer 503, add ignore: { statuses: [REQUEST.503] }';

const UPGRADES = new Map([
  ['0.2.0', `, and if nodes: 1 is to start five nodes, write nodes: [1, 5]; ${BUSY}; ${NODES_RETURN}`],
  ['0.3.0', `; ${BUSY}; ${NODES_RETURN}`],
  ['0.4.0', `; ${NODES_RETURN}`],
]);

interface Fields {
  readonly writtenFor?: unknown;
  readonly openService?: unknown;
  readonly status?: unknown;
}

/** The field that has an older form, and what to do. */
export function olderFormIn({ writtenFor, openService, status }: Fields): { path: string[]; text: string } | undefined {
  const upgrade = UPGRADES.get(String(writtenFor));
  if (upgrade !== undefined)
    return { path: ['writtenFor'], text: `${writtenFor} is no longer supported: write writtenFor: '0.6.0'${upgrade}` };
  if (openService !== undefined)
    return {
      path: ['openService'],
      text: 'this field is gone: write open({ address, node, timeoutMs, settings }) in its place',
    };
  // Its second argument would be undefined, and no node would ever lead.
  if (typeof status === 'function' && status.length > 1)
    return { path: ['status'], text: 'this function gets only one argument: write status({ node, nodes })' };
  return undefined;
}

/** For the error of a file that cannot be loaded. The package was named `harness` in 85fa564. */
export const olderImportIn = (message: string): string | undefined =>
  /^Cannot find (?:module|package) 'harness(?:'|\/)/.test(message)
    ? "there is no package harness: write import ... from 'consistency-harness'"
    : undefined;
