/** The target for registers.py. It has an operator, a nemesis with commands, and can put a saboteur before its clients. */
import type { Invocation } from '../../../histories/op.ts';
import type { AnyDefinition, OperatorContext } from '../../../targets/definition.ts';
import type { Json } from '../../core/json.ts';
import { type Layer, saboteurs } from '../workloads/saboteurs.ts';

let layer: Layer | undefined;
let isAfterFault = false;

async function send(url: string, { f, value }: Invocation): Promise<Json> {
  const { key, value: written } = Object(value);
  const answer = await fetch(`${url}/${key}`, f === 'read' ? {} : { method: 'PUT', body: JSON.stringify(written) });
  const text = await answer.text();
  return f === 'read' ? { key, value: answer.ok ? JSON.parse(text) : null } : value;
}

/** n1 has the data and stays. Another node ends by itself when it is removed. */
async function changeMembers(cluster: OperatorContext, wanted: readonly string[]): Promise<boolean> {
  const url = cluster.urlOf('n1');
  const stored = await send(url, { f: 'read', value: { key: 'members' } });
  if (Object(stored).value === wanted.join()) return true;
  for (const node of cluster.nodes.slice(1)) {
    if (wanted.includes(node)) await cluster.join(node, wanted);
    else await cluster.leave(node, () => fetch(`${cluster.urlOf(node)}/quit`).catch(() => undefined));
  }
  await send(url, { f: 'write', value: { key: 'members', value: wanted.join() } });
  return false;
}

const COMMAND = ['python3', '-IS', '{{folder}}/registers.py'] as const;

export default {
  name: 'unchanged',
  nodes: [1, 3],
  ports: 8080,
  contacts: ['n1'],
  workloads: ['rw-register'],
  settings: {
    flaw: ['none', 'never-syncs', 'stays-away'],
    founders: ['3', '2'],
    saboteur: ['none', ...Object.keys(saboteurs)],
  },
  local: { command: [...COMMAND, 'as a founder'] },
  files: { 'config.txt': 'of {{node}}' },
  environment: { FLAW: '{{settings.flaw}}', NODE: '{{node}}', HOST: '{{host}}', PORT: '{{port}}' },
  status: { http: '/status', role: 'body', primary: 'primary' },
  operator: {
    founders: ({ nodes, settings }) => nodes.slice(0, Number(settings.founders)),
    joining: { local: { command: [...COMMAND, 'as a newcomer'] } },
    changeMembers,
  },
  nemeses: {
    look: {
      invoke({ run }) {
        isAfterFault = true;
        return run(['cat', 'config.txt']);
      },
      heal: ({ run }) => run(['sh', '-c', 'echo no luck; exit 3']),
    },
  },
  open({ node, urlOf, settings, timers }) {
    layer ??= new Map(Object.entries(saboteurs)).get(String(settings.saboteur))?.({
      writes: ({ f }) => f === 'write',
      observes: ({ f }) => f === 'read',
      isAfterFault: () => isAfterFault,
      strike: () => undefined,
      wait: (ms) => new Promise((resolve) => timers.after(ms, resolve)),
    });
    const direct = (operation: Invocation) => send(urlOf(node), operation);
    return { invoke: (operation: Invocation) => layer?.(operation, direct) ?? direct(operation) };
  },
} satisfies AnyDefinition;
