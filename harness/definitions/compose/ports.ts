/** Finds the ports on which the user's own services listen, and the request that tells whether one is ready. */
import { addressesIn, hostsIn } from './addresses.ts';
import { type Container, textIn, wordsIn } from './container.ts';
import type { Reader } from './project.ts';

export interface Health {
  readonly place: string;
  /** Undefined if the check was not understood. */
  readonly port?: number | undefined;
  /** Undefined for a check that only connects. */
  readonly path?: string | undefined;
}

export function healthOf({ name, fields, build, environment }: Container, reader: Reader): Health | undefined {
  const check = fields.inner('healthcheck');
  // The harness asks often, and waits for a fixed time.
  for (const timing of ['interval', 'timeout', 'retries', 'start_period', 'start_interval']) check.take(timing);
  const entry = check.take('test');
  const written = typeof entry?.value === 'string' ? { ...entry, value: [entry] } : entry;
  const test = wordsIn(written, `${name}.healthcheck.test`, reader) ?? build?.stage?.healthcheck;
  if (textIn(check, 'disable', reader) === 'true' || test === undefined || test.words[0] === 'NONE') return undefined;
  const text = test.words
    .join(' ')
    .replaceAll(/\$\{?(\w+)(?::?-([^}]*))?\}?/g, (_, variable: string, fallback = '') => {
      return (environment.get(variable) ?? build?.stage?.environment.get(variable))?.value ?? fallback;
    });
  const { place } = test;
  const host = String.raw`(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\]|${name.replaceAll(/\W/g, '.')})`;
  const request = new RegExp(
    String.raw`(?:http://|(?:curl|wget)\s(?:.*\s)?["']?)${host}(?::(\d+))?(/[^\s'"|;)\x60]*)?(?=[\s'"|;)\x60]|$)`,
  ).exec(text);
  if (request !== null && !/\s(?:-X|--request|-H|--header|-u|-d|--data)\b/.test(text)) {
    return { place, port: Number(request[1] ?? 80), path: request[2] ?? '/' };
  }
  const [, port] = new RegExp(String.raw`(?:\bnc\s.*|/dev/tcp/)${host}[\s/](\d+)`).exec(text) ?? [];
  return { place, port: port === undefined ? undefined : Number(port) };
}

/** Compose files often leave out the ports that these images expose. */
const USUAL_PORTS: ReadonlyMap<string, number> = new Map(
  Object.entries({ mysql: 3306, mariadb: 3306, mongo: 27_017, rabbitmq: 5672, nats: 4222, memcached: 11_211 }),
);
const DEBUGGER_PORT = 9229;
export const WORKER = /worker|consumer|cron|schedul|migrat|seed|jobs?$/i;

export interface Listener {
  readonly container: Container;
  readonly health: Health | undefined;
  readonly isOnce: boolean;
}

/** The port for clients first, then those to which other services refer. */
export function portsOf(own: Listener, all: readonly Listener[], { note }: Reader): readonly number[] {
  const { container } = own;
  const { name, build, environment, ports } = container;
  const named = namedPorts(own, all);
  // A worker often has the Dockerfile and the variables of an API, and so its EXPOSE and its PORT.
  const isBorrowed =
    WORKER.test(name) ||
    (container.command !== undefined &&
      all.some(
        (other) =>
          other !== own &&
          other.container.build?.context === build?.context &&
          other.container.image === container.image &&
          namedPorts(other, all).length > 0,
      ));
  const given = environment.get('PORT') ?? build?.stage?.environment.get('PORT') ?? container.ownVariables.get('PORT');
  const variable = Number(given?.value);
  const usual = USUAL_PORTS.get(container.image?.replace(/^.*\/|[:@].*/g, '') ?? '') ?? 0;
  const exposed = (build?.stage?.ports ?? []).map((port) => Number(port.replace(/\/tcp$/, '')));
  const candidates = (named.length > 0 ? named : isBorrowed ? [] : [variable, ...exposed, usual]).filter(
    (port) => Number.isInteger(port) && port > 0 && port < 65_536,
  );
  const main =
    own.health?.port ??
    candidates.find((port) => port === variable) ??
    candidates.find((port) => port !== DEBUGGER_PORT);
  const taken = own.isOnce || main === undefined ? [] : [...new Set([main, ...portsInUse(container, all)])];
  for (const port of ports.filter((one) => !taken.includes(one.port))) {
    note(
      port,
      `${name}: port ${port.port} is left out, because ${taken[0] ? `clients use ${taken[0]}` : 'clients do not use it'}`,
    );
  }
  return taken;
}

const namedPorts = ({ container, health }: Listener, all: readonly Listener[]): readonly number[] => [
  ...(health?.port === undefined ? [] : [health.port]),
  ...container.ports.map(({ port }) => port),
  ...portsInUse(container, all),
];

function portsInUse({ hosts }: Container, all: readonly Listener[]): readonly number[] {
  return all.flatMap(({ container: { environment: given, ownVariables, upstreams, command } }) => {
    const environment = new Map([...ownVariables, ...given]);
    const texts = [...[...environment.values()].map(({ value }) => value), ...(command?.words ?? [])];
    const pairs = [
      ...upstreams,
      ...addressesIn(texts),
      ...hostsIn(environment).map(({ host, port }) => [host, Number(port)] as const),
    ];
    return pairs.flatMap(([host, port]) => (hosts.includes(host) && port > 0 && port < 65_536 ? [port] : []));
  });
}
