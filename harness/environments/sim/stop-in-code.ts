/**
 * Stops the calling thread in the code of a node, under the inspector of Node.js. The thread steps by itself to the first
 * statement of that code, and waits there until a debugger is attached.
 */
import inspector from 'node:inspector';
import type { NodeId } from '../../../targets/runtime.ts';

/** What a debugger needs to know about the run. */
export interface Stop {
  readonly node: NodeId;
  /** The port of 127.0.0.1 on which the thread waits for a debugger. */
  readonly port: number;
  readonly timeNs: number;
  /** The state of all nodes. The code of a debugger finds it as `harness.nodes`. */
  readonly nodes: { readonly [node: NodeId]: unknown };
}

/** The channel on which a thread announces that it has stopped. Its message is `StopMessage`. */
export const STOPS = 'harness-stops';
export type StopMessage = Pick<Stop, 'node' | 'timeNs'>;

/** The real one: in a simulated process, it is replaced by a channel that reaches no other thread. */
const { BroadcastChannel } = globalThis;

/** A simulated process refuses these. */
const { open, Session, waitForDebugger } = inspector;

/** Stops at the next statement that this thread executes in a file of a target, or of a user. */
export function stopInCode({ node, port, timeNs, nodes }: Stop): void {
  Object.assign(globalThis, { harness: { node, seconds: timeNs / 1e9, nodes } });
  const session = new Session();
  const files = new Map<string, string>();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => files.set(params.scriptId, params.url));
  session.post('Debugger.enable');
  session.on('Debugger.paused', function stepOn({ params }) {
    const [top] = params.callFrames;
    if (top === undefined || !isCodeOfNode(files.get(top.location.scriptId) ?? '')) {
      session.post('Debugger.stepInto');
      return;
    }
    session.off('Debugger.paused', stepOn);
    const channel = new BroadcastChannel(STOPS);
    channel.postMessage({ node, timeNs } satisfies StopMessage);
    channel.close();
    // After the steps above, Node.js still waits for a resume, and would take the user's first step for it. The thread
    // stays paused nonetheless, because V8 begins its own wait only when this listener returns.
    session.post('Debugger.resume');
    open(port, '127.0.0.1');
    waitForDebugger();
  });
  session.post('Debugger.pause');
}

/** The folder with the compiled files of this package. */
const PACKAGE = new URL('../../../', import.meta.url).href;

function isCodeOfNode(file: string): boolean {
  if (file.startsWith(PACKAGE)) return file.startsWith(`${PACKAGE}targets/`);
  return file.startsWith('file:') && !file.includes('/node_modules/');
}
