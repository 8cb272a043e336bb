/**
 * Replaces what a program can learn about the real thread that runs it: its heap, its handles and its terminal. These
 * differ in each run. Libraries for metrics and colours ask for them, so they get fixed answers and no refusal.
 */
import Module from 'node:module';
import tty from 'node:tty';
import { MEMORY } from './machine.ts';
import { around, replace } from './replace.ts';

const HEAP_LIMIT = 4e9;
/** Packages with addons read these to choose their binary. */
const FIXED_IN_REPORT =
  /^(?:reportVersion|nodejsVersion|glibcVersion.*|wordSize|arch|platform|componentVersions|release)$/;

export function hideEngine(): void {
  const none = () => [];
  replace(process, { getActiveResourcesInfo: none, _getActiveHandles: none, _getActiveRequests: none });
  // The streams of a node are pipes.
  replace(tty, { isatty: () => false });
  replace(Module, { enableCompileCache: () => ({ status: Module.constants.compileCacheStatus.DISABLED }) });
  Object.defineProperty(Object.getPrototypeOf(navigator), 'hardwareConcurrency', { get: () => 1 });
  hideHeap();
  hideReport();
}

function hideHeap(): void {
  const v8 = process.getBuiltinModule('node:v8');
  const zeroed = (real: unknown): object =>
    Object.fromEntries(Object.entries(Object(real)).map(([name, one]) => [name, typeof one === 'number' ? 0 : one]));
  around(v8, 'getHeapStatistics', (_self, _values, call) => ({
    ...zeroed(call()),
    total_heap_size: MEMORY.heapTotal,
    total_physical_size: MEMORY.heapTotal,
    used_heap_size: MEMORY.heapUsed,
    external_memory: MEMORY.external,
    heap_size_limit: HEAP_LIMIT,
    total_available_size: HEAP_LIMIT - MEMORY.heapUsed,
  }));
  around(v8, 'getHeapSpaceStatistics', (_self, _values, call) => (call() as readonly object[]).map(zeroed));
  around(v8, 'getHeapCodeStatistics', (_self, _values, call) => zeroed(call()));
}

/** The real settings belong to all threads. */
function hideReport(): void {
  const { report } = process;
  const { getReport } = report;
  replace(report, {
    directory: '',
    filename: '',
    compact: false,
    excludeNetwork: false,
    excludeEnv: false,
    signal: 'SIGUSR2',
    reportOnFatalError: false,
    reportOnSignal: false,
    reportOnUncaughtException: false,
    getReport() {
      const { header, sharedObjects } = getReport() as { readonly header: object; readonly sharedObjects: unknown };
      const fixed = Object.entries(header).filter(([name]) => FIXED_IN_REPORT.test(name));
      return { header: Object.fromEntries(fixed), sharedObjects, libuv: [], workers: [] };
    },
  });
}
