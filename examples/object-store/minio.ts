/** Starts MinIO and tests it. For another store, change `local`, `environment` and `ready`. */
import { defineTarget } from 'consistency-harness';
import { client, createBucket, settings } from './client.ts';
import { objects } from './workload.ts';

// These keys open only the empty store of a run.
const access = { bucket: 'test', region: 'us-east-1', accessKeyId: 'harness', secretAccessKey: 'not-a-secret' };

export default defineTarget({
  name: 'minio',
  workloads: [objects],
  settings,
  nodes: [1, 1],
  ports: 9000,
  local: { command: 'minio server {{directory}}/objects --address {{address}}' },
  environment: {
    HOME: '{{directory}}',
    MINIO_ROOT_USER: access.accessKeyId,
    MINIO_ROOT_PASSWORD: access.secretAccessKey,
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off',
    MINIO_CALLHOME_ENABLE: 'off',
  },
  worksWithout: ['lsetxattr', '/proc/self/net/dev', '/proc/vmstat'],
  ready: { http: '/minio/health/cluster' },
  setup: ({ first }) => createBucket(first, access),
  open: (session) => client(session, access),
});
