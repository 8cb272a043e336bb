/** The whole table of equal verdicts. The gate runs these cells: one for each cause of a wrong verdict so far. */
import { testCells } from './table.ts';

testCells([
  ['register', 'YAML'],
  ['wrapper', 'YAML'],
  ['protocol', 'adversary'],
  ['protocol', 'check --mapping'],
  ['protocol-whose-count-falls', 'check'],
  ['protocol-that-forgets', 'report of a file'],
  ['checker-that-never-decides', 'campaign with faults and two entries'],
  ['leader-whose-term-lags', 'YAML'],
  ['node-that-dies', 'check'],
  ['node-that-dies', 'unchanged program in the simulation'],
  ['set-that-keeps-refused-adds', '.mjs'],
  ['set-with-outage', '--fail-fast'],
  ['set-with-outage', 'campaign'],
  ['serializable-lists', 'check without the target file'],
  ['queue-that-may-repeat', 'check of an old plan'],
  ['own-workload-named-register', 'check'],
  ['api-that-grants-rights', 'secret that is a common word'],
  ['api-with-race', 'without fsync'],
  ['api-with-race', 'episodes'],
  ['users-who-race-for-a-coupon', 'episodes'],
  ['api-whose-migrations-collide', 'check'],
]);
