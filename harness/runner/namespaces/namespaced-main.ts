/**
 * The main module of the process that `namespaced-run.ts` starts, mostly inside namespaces. It runs one plan, and sends
 * progress and the result to its parent.
 */
import { tokens } from '../../core/tokens.ts';
import { currentNamespaces, followOuterProcess, waitForPermission } from '../../environments/real/inside.ts';
import { runTest } from '../run.ts';
import type { NamespacedMessage, NamespacedRequest } from './namespaced-run.ts';
import { sentErrorOf } from './sent-error.ts';

const send = (message: NamespacedMessage): Promise<void> =>
  new Promise((resolve) => {
    if (process.send === undefined) resolve();
    else process.send(message, () => resolve());
  });

const interruption = new AbortController();
process.on('SIGINT', () => interruption.abort());
followOuterProcess();
if (currentNamespaces() === undefined) {
  process.on('message', () => interruption.abort()).on('disconnect', () => process.exit(137));
}
await waitForPermission();
const { plan, store, replay, watchedLogs, endsTrialsAt, trying, holdsBackValid, firstRun, wants } = JSON.parse(
  process.argv[2] ?? '',
) as NamespacedRequest;
try {
  const result = await runTest(plan, {
    store,
    ...(replay === undefined ? {} : { replay }),
    signal: interruption.signal,
    onProgress: (progress) => void send({ progress }),
    warn: (warning) => void send({ warning }),
    watchedLogs,
    endsTrialsAt,
    ...trying,
    holdsBackValid,
    firstRun,
    ...(wants.history && { onHistory: (history) => void send({ history }) }),
    ...(wants.traffic && { onTraffic: (traffic) => void send({ traffic }) }),
  });
  if (wants.traffic) await send({ tokens: tokens.all });
  await send({ result });
} catch (error) {
  await send({ error: sentErrorOf(error) });
}
process.exit(0);
