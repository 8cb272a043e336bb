/**
 * How ZooKeeper is deployed: one process for each node, with its own data directory. Ticks are shorter than the default of
 * two seconds, to save time in tests. All settings that protect data stay on.
 */
import type { Deployment } from '../definition.ts';
import type { Binary } from '../target.ts';

const PORTS = { client: 2181, quorum: 2888, election: 3888 } as const;

/** The unit of all times in the configuration. */
export const TICK_MS = 200;
/** A follower that is further behind the leader is dropped. */
const SYNC_TICKS = 10;
/** The time in which followers have to connect to a new leader. */
const INIT_TICKS = 50;
/** How often a server at least looks for the others during an election. After a long partition, the default is a minute. */
const MAX_SILENCE_MS = 1_000;
/** The shortest session that ZooKeeper accepts. */
const MIN_SESSION_MS = 2 * TICK_MS;

/** Debian has no link to this script on the PATH. It starts Java in its own process, so signals reach the server. */
const SCRIPT = process.platform === 'darwin' ? 'zkServer' : '/usr/share/zookeeper/bin/zkServer.sh';

const ZOOKEEPER: Binary = {
  name: SCRIPT,
  versionArguments: ['version'],
  version: /ZooKeeper, version (\d+(?:\.\d+)*)/,
  // Older versions do not tell their version, and have no transactions that only check an entry.
  least: '3.6.0',
  install: { debian: 'zookeeper', brew: 'zookeeper' },
};

const configuration = `dataDir={{directory}}/data
clientPort={{port}}
clientPortAddress={{host}}
tickTime=${TICK_MS}
initLimit=${INIT_TICKS}
syncLimit=${SYNC_TICKS}
minSessionTimeout=${MIN_SESSION_MS}
maxSessionTimeout=3600000
maxClientCnxns=0
admin.enableServer=false
preAllocSize=1024
fastleader.maxNotificationInterval=${MAX_SILENCE_MS}
{{servers}}
`;

export const zookeeperDeployment: Deployment = {
  ports: PORTS,
  // For elections, a node connects to the address that the other one has told it.
  sharesAddresses: true,
  lists: { servers: { each: 'server.{{index}}={{address.quorum}}:{{port.election}}', join: '\n' } },
  files: { 'data/myid': '{{index}}\n', 'zoo.cfg': configuration },
  // JMX would listen on a random port.
  environment: {
    JMXDISABLE: 'true',
    JVMFLAGS: '-Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dzookeeper.root.logger=INFO,CONSOLE',
  },
  local: { command: `${SCRIPT} start-foreground {{directory}}/zoo.cfg`, requires: [ZOOKEEPER] },
  docker: { image: 'zookeeper:3.9', entrypoint: 'zkServer.sh start-foreground {{directory}}/zoo.cfg' },
  ready: { tcp: 'srvr', answer: 'Mode: ' },
  status: { tcp: 'srvr', role: 'Mode: (\\w+)', primary: 'leader' },
};
