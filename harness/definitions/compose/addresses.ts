/**
 * Replaces the hosts, ports, users and passwords in the variables and commands of a service by placeholders. Only the
 * name of a variable tells a host from a word: `DB_HOST=postgres` changes, and `DB_TYPE=postgres` stays.
 */
import type { DatabaseName } from '../../../targets/named-service.ts';
import { percentDecoded } from '../../core/secret-parts.ts';
import { postgresUrl } from '../../placeholders/named-services.ts';
import type { Logins } from './logins.ts';
import type { Reader } from './project.ts';
import type { Variable } from './variables.ts';

/** A service as the others see it. */
export interface Peer {
  /** Its name in the target. */
  readonly name: string;
  readonly hosts: readonly string[];
  readonly use: DatabaseName | undefined;
  /** The one for clients first. */
  readonly ports: readonly number[];
  /** The ports on which this machine reaches a built-in service. */
  readonly published: readonly string[];
  /** Set for PostgreSQL. */
  readonly logins?: Logins | undefined;
  /** Whether it becomes the sink for mail. */
  readonly isMail?: boolean;
}

export const portName = (port: number): string => `p${port}`;

const HOST_NAME = /^(.*?)(?:HOST(?:NAME)?|SERVER|ADDR(?:ESS)?|ENDPOINT|SERVICE)$/i;
const LOCAL = /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|host\.docker\.internal)$/;
const ADDRESS =
  /(?<![\w.@/{-])(?:([a-z][\w+:-]{0,30}):\/\/([^\s/]*@)?([\w.-]+)(?::(\d+))?([^\s,;'"]*)|([\w.-]+):(\d+)(?![\w.]))/gi;
const CONNECTION_STRING = /(?:^|[\s;])(?:host|server)=([\w.-]+)/i;
const USER = /^USER(?:_?NAME| ID)?$/i;
const PASSWORD = /^(?:PASS(?:WORD|WD)?|PWD)$/i;
const DATABASE = /^(?:NAME|DB|DATABASE|(?:DB|DATABASE)_?NAME)$/i;
/** The variables of drivers and images, whose host may have another name or be part of a URL. */
const USUAL_PREFIXES = {
  postgres: ['PG', 'POSTGRES_', 'DB_', 'DATABASE_'],
  redis: ['REDIS_'],
  valkey: ['REDIS_', 'VALKEY_'],
};

/** The addresses with a port in these texts: `api:3000`. */
export const addressesIn = (texts: readonly string[]): readonly (readonly [host: string, port: number])[] =>
  texts.flatMap((text) =>
    [...text.matchAll(ADDRESS)].flatMap(([, scheme, , inUrl, urlPort, , host = inUrl ?? '', port = urlPort]) =>
      port === undefined && scheme !== 'http' ? [] : [[host, Number(port ?? 80)] as const],
    ),
  );

/** The hosts in variables such as `DB_HOST`, with the port in `DB_PORT`. */
export function hostsIn(environment: ReadonlyMap<string, Variable>) {
  return [...environment].flatMap(([variable, { value: host }]) => {
    const [, prefix] = HOST_NAME.exec(variable) ?? [];
    if (prefix === undefined || !/^[\w.-]+$/.test(host) || /^\{\{/.test(host)) return [];
    const port = (environment.get(`${prefix}PORT`) ?? environment.get(`${prefix}port`))?.value;
    return [{ variable, prefix, host, port }];
  });
}

type UrlParts = { readonly [part in 'place' | 'scheme' | 'login' | 'address' | 'rest']: string };

export class Addresses {
  readonly #self: Peer;
  readonly #peers: readonly Peer[];
  readonly #reader: Reader;
  /** Its variables, from which a driver completes a URL. */
  #written: ReadonlyMap<string, Variable> = new Map();
  /** The services to which it refers. */
  readonly reached = new Set<Peer>();

  constructor(self: Peer, peers: readonly Peer[], reader: Reader) {
    this.#self = self;
    this.#peers = peers;
    this.#reader = reader;
  }

  environment(written: ReadonlyMap<string, Variable>): ReadonlyMap<string, Variable> {
    this.#written = written;
    const hosts = hostsIn(written);
    const changed = new Map<string, string>();
    const groups = new Map<string, Peer>();
    for (const { variable, prefix, host, port } of hosts) {
      const usual = this.#peers.find(({ use }) => use && USUAL_PREFIXES[use].includes(prefix));
      const peer = this.#peerAt(host, port ?? usual?.published[0]);
      if (peer === undefined) continue;
      groups.set(prefix, peer);
      changed.set(variable, this.#placeholder(peer, 'host'));
    }
    const inTexts = new Map(
      [...written].map(([name, variable]) => [name, changed.get(name) ?? this.text(variable, name)]),
    );
    for (const peer of this.reached) {
      for (const prefix of peer.use ? USUAL_PREFIXES[peer.use] : []) {
        if (!groups.has(prefix) && !hosts.some((one) => one.prefix === prefix)) groups.set(prefix, peer);
      }
    }
    const result = new Map<string, Variable>();
    for (const [name, variable] of written) {
      const [prefix, peer] =
        [...groups].filter(([one]) => one !== '' && name.startsWith(one)).sort(([a], [b]) => b.length - a.length)[0] ??
        [];
      const ofGroup = peer && this.#inGroup(peer, name.slice(prefix?.length), variable);
      const isForeign = hosts.some((one) => one.prefix !== '' && name === `${one.prefix}PORT` && !LOCAL.test(one.host));
      const own = isForeign ? undefined : this.#listening(name, variable.value);
      result.set(name, { ...variable, value: changed.get(name) ?? ofGroup ?? own ?? inTexts.get(name) ?? '' });
    }
    for (const { variable, prefix, host, port } of hosts) {
      const at = written.get(variable) ?? { place: '' };
      const peer = groups.get(prefix);
      if (
        peer === undefined &&
        /HOST/i.test(variable) &&
        prefix !== '' &&
        result.get(variable)?.value === host &&
        host !== '0.0.0.0'
      ) {
        this.#reader.note(at, `${this.#self.name}: ${variable} names a host that is no service of the target`);
      } else if (peer !== undefined && peer !== this.#self && port === undefined) {
        this.#reader.note(
          at,
          `${this.#self.name}: ${variable} comes without a port; for --env local, also pass {{${peer.name}.port}}`,
        );
      }
    }
    return result;
  }

  /** An option says what its value is, as the name of a variable does. */
  words(words: readonly string[], place: string): readonly string[] {
    return words.map((word, i) => {
      const [, prefix = '', value = word] = /^(--?[\w-]+=)(.*)$/s.exec(word) ?? [];
      const option = (prefix.slice(0, -1) || words[i - 1] || '').replace(/^-p$/, '--port').replace(/^-h$/i, '--host');
      const name = option.startsWith('-') ? option.replace(/^-+/, '') : '';
      const peer = HOST_NAME.test(name) ? this.#peerAt(value, undefined) : undefined;
      const isPort = /port$/i.test(name) && !this.#self.ports.includes(Number(value));
      const store = isPort ? [...this.reached].find(({ ports }) => ports.includes(Number(value))) : undefined;
      const ofPeer = (peer && this.#placeholder(peer, 'host')) ?? (store && this.#placeholder(store, 'port', value));
      return prefix + (ofPeer ?? this.#listening(name, value) ?? this.text({ place, value }, 'its command'));
    });
  }

  /** URLs, `host:port` and connection strings, anywhere in a text. */
  text({ place, value }: Variable, what: string): string {
    const rewritten = this.#connectionString({ place, value }, what).replaceAll(
      ADDRESS,
      (all: string, ...groups: (string | undefined)[]) => {
        const [scheme, login = '', inUrl, urlPort, rest = '', host = inUrl ?? '', port = urlPort] = groups;
        const usual = scheme?.includes('postgres')
          ? '5432'
          : /^(?:redis|valkey)/.test(scheme ?? '')
            ? '6379'
            : scheme && '80';
        const peer = this.#peerAt(host, port ?? usual);
        if (peer?.isMail && scheme?.startsWith('http')) {
          this.#reader.note(
            { place },
            `${this.#self.name}: ${what} names the web page of ${peer.name}, which the sink lacks`,
          );
          return all;
        }
        if (peer === undefined) {
          if (scheme === undefined || (LOCAL.test(host) && scheme.startsWith('http'))) return all;
          const advice = scheme.startsWith('http') ? '; if it is called, give it a stand-in under outside' : '';
          this.#reader.note(
            { place },
            `${this.#self.name}: ${what} names a host that is no service of the target${advice}`,
          );
          return all;
        }
        const address = this.#placeholder(peer, 'address', port);
        if (scheme === undefined) return address;
        if (peer.use === undefined)
          return scheme === 'http' && login === ''
            ? this.#placeholder(peer, 'url', port) + rest
            : `${scheme}://${login}${address}${rest}`;
        return this.#databaseUrl(peer, { place, scheme, login, address, rest });
      },
    );
    return this.#reader.variables.withoutSecrets(value, rewritten);
  }

  #databaseUrl({ name, logins }: Peer, { place, scheme, login, address, rest }: UrlParts): string {
    const [path = '', query = ''] = rest.split(/\?(.*)/s);
    const isJdbc = scheme.startsWith('jdbc:');
    const dropped = isJdbc
      ? /^(?:password|ssl(?!mode=disable)\w*)=/
      : /^(?:user|password|dbname|ssl(?!mode=disable)\w*)=/;
    const kept = query.split('&').filter((pair) => pair !== '' && !dropped.test(pair));
    const tail = kept.length > 0 ? `?${kept.join('&')}` : '';
    const isUsual = /^(?:postgres(?:ql)?|rediss?|valkeys?)$/.test(scheme);
    if (logins === undefined) return `${isUsual ? `{{${name}.url}}` : `${scheme}://${address}`}${path}${tail}`;
    const options = new URLSearchParams(query);
    const given = (text: string, option: string, variable: string) =>
      options.get(option) || percentDecoded(text) || this.#written.get(variable)?.value || undefined;
    const written = given(login.replace(/[:@].*/s, ''), 'user', 'PGUSER');
    const user = this.#role(name, logins, { place, value: written ?? '' });
    const asked = given(path.slice(1), 'dbname', 'PGDATABASE') ?? (written && user) ?? '';
    const database = this.#database(logins, { place, value: asked });
    if (isUsual && logins.isOfUrl(user, database)) return `{{${name}.url}}${tail}`;
    return postgresUrl(user, address, database).replace(isJdbc ? /^.*?@/ : /^.*?\/\//, `${scheme}://`) + tail;
  }

  #database(logins: Logins, { place, value }: Variable): string {
    const name = logins.ask(this.#self.name, value);
    const text = `${this.#self.name} gets the database ${name}, because a target does not allow the name of its own`;
    if (value !== '' && value !== name) this.#reader.note({ place }, text);
    return name;
  }

  /** Policies and grants apply to a role, and not to the superuser. */
  #role(server: string, logins: Logins, { place, value }: Variable): string {
    if (value === '' || logins.hasRole(value)) return value || logins.user;
    this.#reader.note(
      { place },
      `${this.#self.name} logs in as the superuser ${logins.user}, because no SQL file of ${server} creates its role ${value}`,
    );
    return logins.user;
  }

  /** `host=db user=app`, or `Host=db;Username=app`. */
  #connectionString({ place, value: text }: Variable, what: string): string {
    const [, host] = CONNECTION_STRING.exec(text) ?? [];
    const peer = host === undefined ? undefined : this.#peerAt(host, /\bport=(\d+)/i.exec(text)?.[1] ?? '5432');
    if (peer?.use !== 'postgres') {
      if (peer)
        this.#reader.note(
          { place },
          `${this.#self.name}: in ${what}, replace ${host} by ${this.#placeholder(peer, 'host')}`,
        );
      return text;
    }
    const port = /\bport=/i.test(text) ? '' : `${text.includes(';') ? ';' : ' '}port={{${peer.name}.port}}`;
    return text.replaceAll(
      /\b(host|server|port|user(?:name| id)?|password|dbname|database)=([^\s;]*)/gi,
      (_, key: string, written: string) => {
        const value = /^(?:host|server)$/i.test(key)
          ? this.#placeholder(peer, 'host') + port
          : this.#inGroup(peer, key, { place, value: written });
        return `${key}=${value}`;
      },
    );
  }

  #inGroup(peer: Peer, suffix: string, variable: Variable): string | undefined {
    const { value } = variable;
    if (/^PORT$/i.test(suffix)) return this.#placeholder(peer, 'port', value);
    // The sink offers a login, unlike most mail containers, and then Nodemailer refuses to go on with an empty one.
    if (peer.isMail && value === '' && (USER.test(suffix) || PASSWORD.test(suffix))) return 'sink@example.com';
    if (peer.logins !== undefined) {
      if (USER.test(suffix)) return this.#role(peer.name, peer.logins, variable);
      if (DATABASE.test(suffix)) return this.#database(peer.logins, variable);
      return PASSWORD.test(suffix) ? 'postgres' : undefined;
    }
    return peer.use !== undefined && /^(?:USER(?:NAME)?|PASS(?:WORD)?|AUTH)$/i.test(suffix) ? '' : undefined;
  }

  /** Where the service itself listens. */
  #listening(name: string, value: string): string | undefined {
    const self = this.#self;
    if (self.ports.length === 0 || name.startsWith('inspect')) return undefined;
    const isOwn = (port: string | undefined) => self.ports.includes(Number(port));
    if (/PORT$/i.test(name) && isOwn(value)) return this.#placeholder(self, 'port', value);
    if (value === '0.0.0.0' || (/^HOST(?:NAME)?$/i.test(name) && /^(?:localhost|127\.0\.0\.1|::)$/.test(value)))
      return '{{host}}';
    const [, scheme = '', port] = /^(http:\/\/)?(?:0\.0\.0\.0|\[::\]|[*+])?:(\d+)$/.exec(value) ?? [];
    return isOwn(port) ? scheme + this.#placeholder(self, 'address', port) : undefined;
  }

  /** `localhost` with a published port is the database of the Compose file. A run must not write to the real one. */
  #peerAt(host: string, port: string | undefined): Peer | undefined {
    const isHost = (one: string): boolean => one.toLowerCase() === host.toLowerCase();
    return this.#peers.find(({ hosts, ports, published }) =>
      LOCAL.test(host) ? published.includes(port ?? '') : hosts.some(isHost) && ports.length > 0,
    );
  }

  #placeholder(peer: Peer, part: 'url' | 'host' | 'port' | 'address', port?: string): string {
    const suffix = peer.ports.indexOf(Number(port)) > 0 ? `.${portName(Number(port))}` : '';
    if (peer !== this.#self) this.reached.add(peer);
    return `{{${peer === this.#self && part !== 'url' ? '' : `${peer.name}.`}${part}${suffix}}}`;
  }
}
