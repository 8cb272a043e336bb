/**
 * The options that belong to one environment, such as the addresses of an existing cluster. One line in the table makes
 * an option a flag of `test` and `campaign`, and a field of plans, campaign files, the library and `DeployRequest`.
 */
import { excerptOf, UserError } from '../core/errors.ts';
import { flagText } from '../core/options.ts';
import { kindOfRun } from '../core/run-kind.ts';

export interface EnvironmentOptions {
  /** The container image of a service, if it is not the one that the target names. */
  readonly image?: string;
  /** Lets your programs in containers call real hosts. */
  readonly openNetwork?: boolean;
  /** Addresses of the nodes of an existing cluster, such as `10.0.0.1:8080` or `https://db1.example.com`. */
  readonly addresses?: readonly string[];
  /** PEM file with the certificates that replace the default certificate authorities. */
  readonly tlsCa?: string;
  /** PEM file with the certificate of the clients. */
  readonly tlsCert?: string;
  /** PEM file with the private key of `tlsCert`. */
  readonly tlsKey?: string;
  /** The name that the certificates of the nodes must have, if it is not the host of their addresses. */
  readonly tlsServerName?: string;
  /** The machines that SSH reaches, one for each node, such as `db1`, `admin@db2` or `db3=10.0.0.3`. */
  readonly hosts?: readonly string[];
  /** Replaces the configuration files of `ssh`. */
  readonly sshConfig?: string;
  /** Everything on the hosts runs as root, through `sudo` without a password. */
  readonly sshSudo?: boolean;
  /** Allows clock faults, which set the real clocks of the hosts. */
  readonly sshSetClocks?: boolean;
  /** Lets nodes run on hosts whose firewall the harness cannot set, where anyone can connect to them. */
  readonly sshOpenPorts?: boolean;
  /** Files and folders that are copied to the hosts, in place of the folder of the target file. */
  readonly sshCopy?: readonly string[];
}

/** The same, where undefined stands for an option that was not given. */
export type GivenOptions = { readonly [name in keyof EnvironmentOptions]?: EnvironmentOptions[name] | undefined };

export interface EnvironmentOption {
  readonly flag: string;
  readonly env: string;
  /** `nodes` is a list with one item for each node. A `file` in a configuration or campaign file is relative to it. */
  readonly kind: 'text' | 'file' | 'list' | 'nodes' | 'switch';
  readonly describe: string;
}

export const ENVIRONMENT_OPTIONS: { readonly [name in keyof Required<EnvironmentOptions>]: EnvironmentOption } = {
  image: {
    flag: 'image',
    env: 'docker',
    kind: 'text',
    describe: 'Container image to use instead of the one that the target names',
  },
  openNetwork: {
    flag: 'open-network',
    env: 'docker',
    kind: 'switch',
    describe: 'Let your programs in containers call real hosts',
  },
  addresses: {
    flag: 'addresses',
    env: 'existing',
    kind: 'nodes',
    describe: 'Nodes of an existing cluster, as host:port,host:port; with TLS https://host:port or tls://host:port',
  },
  tlsCa: { flag: 'tls-ca', env: 'existing', kind: 'file', describe: 'PEM file of the CA that signed the nodes' },
  tlsCert: { flag: 'tls-cert', env: 'existing', kind: 'file', describe: 'PEM file of the client certificate' },
  tlsKey: { flag: 'tls-key', env: 'existing', kind: 'file', describe: 'PEM file of the key of --tls-cert' },
  tlsServerName: {
    flag: 'tls-server-name',
    env: 'existing',
    kind: 'text',
    describe: 'Name in the certificates of the nodes, if it is not the host of their addresses',
  },
  hosts: {
    flag: 'hosts',
    env: 'ssh',
    kind: 'nodes',
    describe:
      'Machines for the nodes, such as db1,admin@db2; with db3=10.0.0.3, the node on db3 listens at that address',
  },
  sshConfig: { flag: 'ssh-config', env: 'ssh', kind: 'file', describe: 'Configuration file of ssh, in place of yours' },
  sshSudo: {
    flag: 'ssh-sudo',
    env: 'ssh',
    kind: 'switch',
    describe: 'Run everything on the hosts as root, through sudo without a password',
  },
  sshSetClocks: {
    flag: 'ssh-set-clocks',
    env: 'ssh',
    kind: 'switch',
    describe: 'Allow clock faults, which set the real clocks of the hosts',
  },
  sshOpenPorts: {
    flag: 'ssh-open-ports',
    env: 'ssh',
    kind: 'switch',
    describe: 'Run nodes on hosts without root or nft, although anyone who reaches a host can connect to its node',
  },
  sshCopy: {
    flag: 'ssh-copy',
    env: 'ssh',
    kind: 'list',
    describe:
      'Copy only these files and folders to the hosts, not the whole folder of the target file; paths begin in that folder',
  },
};

type Name = keyof EnvironmentOptions;

const OPTION_NAMES = Object.keys(ENVIRONMENT_OPTIONS) as readonly Name[];

const isText = (value: unknown): boolean => typeof value === 'string' && value !== '';

const LIST = { expected: 'a list of texts', fits: (value: unknown) => Array.isArray(value) && value.every(isText) };

const KINDS = {
  text: { expected: 'a text', fits: isText },
  file: { expected: 'the path of a file', fits: isText },
  list: LIST,
  nodes: LIST,
  switch: { expected: 'true or false', fits: (value: unknown) => typeof value === 'boolean' },
} as const;

/** Collects the options for which `read` has a value. Throws UserError, which begins with `where`. */
export function readOptions(read: (option: EnvironmentOption, name: Name) => unknown, where = ''): EnvironmentOptions {
  const options: { [name: string]: unknown } = {};
  for (const name of OPTION_NAMES) {
    const value = read(ENVIRONMENT_OPTIONS[name], name);
    if (value === undefined) continue;
    const { expected, fits } = KINDS[ENVIRONMENT_OPTIONS[name].kind];
    if (!fits(value)) throw new UserError(`${where}expected ${name} to be ${expected}, got ${excerptOf(value)}`);
    if (value !== false && !(Array.isArray(value) && value.length === 0)) options[name] = value;
  }
  return options;
}

/** Only the options of environments, out of a plan or of all options of a test. */
export const optionsIn = (all: GivenOptions): EnvironmentOptions => readOptions((_, name) => all[name]);

export function withoutOptions<T extends GivenOptions>(all: T): Omit<T, Name> {
  const others = Object.entries(all).filter(([name]) => !Object.hasOwn(ENVIRONMENT_OPTIONS, name));
  return Object.fromEntries(others) as Omit<T, Name>;
}

const given = (options: GivenOptions): readonly (EnvironmentOption & { readonly value: unknown })[] =>
  OPTION_NAMES.flatMap((name) =>
    options[name] === undefined ? [] : [{ ...ENVIRONMENT_OPTIONS[name], value: options[name] }],
  );

/** The number of nodes, if an option lists them. */
export const listedNodes = (options: GivenOptions): number | undefined =>
  given(options).flatMap(({ kind, value }) => (kind === 'nodes' && Array.isArray(value) ? [value.length] : []))[0] ||
  undefined;

/** Throws UserError for an option that belongs to none of these environments. */
export function refuseForeignOptions(options: EnvironmentOptions, environments: readonly string[]): void {
  const foreign = given(options).find(({ env }) => !environments.includes(env));
  if (foreign === undefined) return;
  const purpose = kindOfRun(foreign).nodes === 'running' ? 'an existing cluster' : `environment ${foreign.env}`;
  throw new UserError(`--${foreign.flag} is for ${purpose}: add --env ${foreign.env}`);
}

/** The options as parts of a command line, such as `--addresses a:1,b:1`. */
export const optionFlags = (options: GivenOptions): readonly string[] =>
  given(options).map((option) => flagText(option, option.value));
