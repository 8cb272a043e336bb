/** Chooses what the page gets for the lists of its nodes, beside the messages and the log that it has anyway. */

import { deflateRawSync } from 'node:zlib';
import type { MessageLog } from '../../../histories/codecs/messages.ts';
import type { OpenedRun } from '../../../histories/index.ts';
import { stringifyJson } from '../../core/json.ts';
import { countWhile } from '../../core/lists.ts';
import { kindOfRun } from '../../core/run-kind.ts';
import { HARNESS } from '../../core/wording.ts';
import type { Activity, ActivityStep } from '../../explain/activity/activity.ts';
import { keptPart, toldSubject } from '../../explain/activity/kept.ts';
import { statusAt } from '../../explain/activity/list.ts';
import { storedActivity, storedOutline } from '../../explain/activity/stored.ts';
import type { RunRecords } from '../../explain/stored-run.ts';
import { type Story, shellPath } from '../../explain/story.ts';
import type { ReportedActivity } from './data.ts';

const ROOM_BYTES = 400_000;
const MOST_STEPS = 20_000;

interface Gathered extends RunRecords {
  readonly story: Story;
  readonly messages: MessageLog | undefined;
}

export function packActivity(run: OpenedRun, { story, messages, ...records }: Gathered): Uint8Array {
  const { checker, verdict } = story;
  const told = toldSubject(run, checker);
  const outline = storedOutline(run, story, records, messages);
  const shrunk = told.shrunk && keptPart(told, 'activity');
  const original =
    (kindOfRun(run.plan).records === 'connections' ? undefined : keptPart({ run, checker }, 'activity')) ??
    (verdict === false && messages?.bodies ? storedActivity(run, story, records) : undefined);
  for (let most = MOST_STEPS; ; most = Math.floor(most / 2)) {
    const reported: ReportedActivity = {
      outline: nearFocus(outline, most),
      shrunk: shrunk && nearFocus(shrunk, most),
      original: original && nearFocus(original, most),
      causeOf: told.shrunk ? 'shrunk' : 'original',
      command: `${HARNESS} inspect ${shellPath(run.path)}`,
    };
    const bytes = deflateRawSync(stringifyJson(reported));
    if (bytes.length <= ROOM_BYTES || most === 1) return bytes;
  }
}

/** The last steps until the violation, or the first ones of a run without one. */
function nearFocus(activity: Activity, most: number): Activity {
  const { steps, nodes, focusNs = 0 } = activity;
  if (steps.length <= most) return activity;
  const first = Math.max(0, countWhile(steps, ({ timeNs }) => timeNs <= focusNs) - most);
  const fromNs = Math.max(activity.fromNs, (steps[first - 1]?.timeNs ?? -1) + 1);
  const toNs = Math.min(activity.toNs, steps[first + most - 1]?.timeNs ?? activity.toNs);
  const statuses = nodes.flatMap((node): ActivityStep[] => {
    const fields = statusAt(activity, node, fromNs);
    return fields === undefined ? [] : [{ timeNs: fromNs - 1, node, entries: [{ kind: 'status', fields }] }];
  });
  const within = steps.filter(({ timeNs }) => timeNs >= fromNs && timeNs <= toNs);
  return { ...activity, fromNs, toNs, steps: [...statuses, ...within] };
}
