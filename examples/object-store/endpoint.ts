/** Tests a bucket of a running store, whose endpoint is in `--addresses`. It creates no bucket and deletes nothing. */
import { defineTarget, type Settings } from 'consistency-harness';
import { type Access, checkAccess, client, settings } from './client.ts';
import { objects } from './workload.ts';

const accessOf = (given: Settings): Access => ({
  bucket: String(given.bucket),
  region: String(given.region),
  accessKeyId: String(given['access-key']),
  secretAccessKey: String(given['secret-key']),
});

export default defineTarget({
  name: 'object-store',
  workloads: [objects],
  settings: {
    ...settings,
    bucket: [process.env.S3_BUCKET || 'unset'],
    region: [process.env.S3_REGION || 'us-east-1'],
    // Not the variables of AWS, so that the test never uses keys that your shell happens to have.
    'access-key': ['{{secret.S3_ACCESS_KEY}}'],
    'secret-key': ['{{secret.S3_SECRET_KEY}}'],
  },
  refuse: ({ bucket }) => (bucket === 'unset' ? 'set the environment variable S3_BUCKET to a test bucket' : undefined),
  setup: (cluster) => checkAccess(cluster.first, accessOf(cluster.settings)),
  open: (session) => client(session, accessOf(session.settings)),
});
