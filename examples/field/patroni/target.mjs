// With synchronous_mode_strict, Patroni promises that a failover loses no acknowledged commit. By default it may lose some.
import { defineTarget, sqlClient } from 'consistency-harness';
import pg from 'pg';

const { setup, open } = sqlClient(pg, { service: 'pg' });

// The lease of the leader lasts 20 s, which is the least that Patroni allows.
const config = `
scope: test
name: {{node}}
restapi: { listen: "{{address.api}}", connect_address: "{{address.api}}" }
etcd3: { hosts: "{{etcd.address}}" }
watchdog: { mode: "off" }
bootstrap:
  initdb: [data-checksums, wal-segsize: "1"]
  dcs:
    ttl: 20
    loop_wait: 2
    retry_timeout: 5
    synchronous_mode: {{settings.synchronous}}
    synchronous_mode_strict: {{settings.synchronous}}
    postgresql: { use_pg_rewind: true }
postgresql:
  listen: "{{address}}"
  connect_address: "{{address}}"
  bin_dir: /usr/lib/postgresql/15/bin
  data_dir: "{{directory}}/data"
  pgpass: "{{directory}}/pgpass"
  authentication: { superuser: { username: postgres }, replication: { username: replicator } }
  basebackup: { checkpoint: fast }
  pg_hba: [host all all all trust, host replication all all trust]
  parameters: { unix_socket_directories: "", deadlock_timeout: 10ms }
`;

export default defineTarget({
  name: 'patroni',
  settings: { synchronous: ['true', 'false'] },
  workloads: ['list-append'],
  isolation: 'serializable',
  recovery: 60,
  sharesAddresses: true,
  sharesFiles: false,
  services: {
    etcd: {
      port: 2379,
      command:
        'etcd --data-dir {{directory}}/data --listen-client-urls http://{{address}} --advertise-client-urls http://{{address}}',
    },
    pg: {
      replicas: 3,
      port: { sql: 5432, api: 8008 },
      dependsOn: ['etcd'],
      user: 'nobody',
      files: { 'patroni.yml': config },
      environment: { PYTHONPATH: '{{folder}}/lib' },
      command: 'python3 -m patroni {{directory}}/patroni.yml',
      ready: { http: '/health', port: 'api', within: 120 },
      status: { http: '/patroni', port: 'api', role: 'body.role', primary: 'primary' },
    },
  },
  followsLeader: true,
  setup,
  open,
});
