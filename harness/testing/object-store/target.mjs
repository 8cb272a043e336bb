/** The client and workload of examples/object-store, on a mock behind a proxy. */
import minio from '../../../examples/object-store/minio.ts';

export default {
  name: 'mock-bucket',
  workloads: minio.workloads,
  setup: minio.setup,
  open: minio.open,
  settings: {
    mock: [
      'atomic',
      'counts-etags',
      'fails-after-writing',
      'checks-if-match-early',
      'checks-if-none-match-early',
      'creates-with-if-match',
      'lacks-if-match',
      'lacks-if-none-match',
    ],
    proxy: ['forwards', 'repeats'],
  },
  services: {
    store: { command: 'node store.mjs', port: 9000 },
    proxy: { command: 'node proxy.mjs', port: 8080, dependsOn: ['store'] },
  },
  environment: {
    HOST: '{{host}}',
    PORT: '{{port}}',
    STORE_URL: '{{store.url}}',
    STORE: '{{settings.mock}}',
    PROXY: '{{settings.proxy}}',
  },
};
