/** Finds the role of each column or field by its name, in any letter case and spelling: `Start (ms)`, `startTime`. */
import { kindOfField, wordsOf } from '../doubts.ts';
import { unitOfField } from '../times.ts';

/**
 * Each role takes the first of its names that is still free, so `return` is the end unless there is an `end`. The names
 * with `input` and `output` are the fields inside those of Porcupine. Only a log of events has the first three roles.
 */
export const COLUMN_NAMES = {
  event: 'event eventtype eventkind ev phase type kind',
  time: 'time t clock when date',
  id: 'opid operationid callid requestid reqid rpcid correlationid id uid rid req',
  start:
    'start started begin began call called invoke invoked invocation inv sent send issued request t0 tstart tbegin tcall tinvoke',
  end: 'end ended finish finished complete completed completion stop return returned ret response resp received recv t1 tend treturn',
  duration: 'duration latency elapsed took',
  op: 'inputop inputoperation inputf inputmethod inputoptype inputtype inputkind inputname op operation f optype operationtype opname function func method command cmd action verb kind type',
  client:
    'client clientid process processid thread threadid worker workerid session sessionid goroutine proc actor tid pid cid procid p',
  key: 'inputkey key k register',
  value: 'inputvalue inputval inputarg1 value val v input argument arg args element writevalue written delta',
  from: 'inputfrom inputold inputexpected from old oldvalue expected expectedvalue expectedval expect',
  to: 'inputto inputnew inputarg2 to new newvalue',
  result:
    'outputvalue outputval result output readvalue returnvalue retval return returned ret response observed out res previous',
  status: 'outputstatus status outcome ok success succeeded statuscode type',
  error: 'outputerr outputerror error err errormessage exception',
  applied: 'outputapplied outputswapped outputok outputsuccess applied swapped',
  found: 'outputexists outputfound exists found present',
  unknown: 'outputunknown outputtimeout outputtimedout unknown timedout indeterminate',
  version: 'inputversion expectedversion',
  'read-version': 'outputversion',
} as const;

/** What a column of a table means. */
export type Role = keyof typeof COLUMN_NAMES;
export const roles = Object.keys(COLUMN_NAMES) as readonly Role[];
/** For each role, the position of its column. */
export type Positions = { readonly [R in Role]?: number };

/**
 * The columns of a table with other names. Either the name of the column for some roles, as in `{ start: 'sent' }`, or
 * the names of all columns of a file without a header.
 */
export type Columns = { readonly [R in Role]?: string } | readonly string[];

export const isHeader = (columns: Columns | undefined): columns is readonly string[] => Array.isArray(columns);

const TIME_WORDS: ReadonlySet<string> = new Set(['time', 'timestamp', 'ts', 'at', 'unix', 'epoch', 'utc']);
const compact = (name: string): string => wordsOf(name).join('');

/** The name without its unit, and without words such as `time`. */
function stemOf(name: string): string {
  const words = wordsOf(name).slice(0, unitOfField(name) === undefined ? undefined : -1);
  return words
    .filter((word) => !TIME_WORDS.has(word))
    .join('')
    .replace(/time$/, '');
}

export const isTimeRole = (role: string): boolean => /^(?:start|end|duration|time)$/.test(role);
export const isAnswerRole = (role: string): boolean =>
  /^(?:result|status|error|applied|found|unknown|read-version)$/.test(role);
export const isNameOf = (role: Role, name: string): boolean => COLUMN_NAMES[role].split(' ').includes(compact(name));

/** A role whose chosen name is not among the names has no position. */
export function positionsOf(names: readonly string[], columns: Columns = {}, isLog = 'event' in columns): Positions {
  const chosen = isHeader(columns) ? {} : columns;
  const [whole, stems] = [names.map(compact), names.map(stemOf)];
  const positions: { [R in Role]?: number } = {};
  const taken = new Set<number>();
  const take = (role: Role, at: number): void => {
    if (at === -1) return;
    positions[role] = at;
    taken.add(at);
  };
  for (const role of roles) {
    const name = chosen[role];
    if (name !== undefined)
      take(role, names.includes(name) ? names.indexOf(name) : whole.indexOf(compact(name) || '?'));
  }
  const times = isLog ? names.map(clockOf) : stems;
  const takeFirst = (role: Role, prefix: string): void => {
    const isReplaced = role === 'duration' ? isLog || 'end' in positions : role === 'end' && chosen.duration;
    if (chosen[role] !== undefined || role in positions || isReplaced || (!isLog && /^(?:event|time|id)$/.test(role)))
      return;
    const forms = role === 'end' && !isLog ? endsAmong(whole, stems) : isTimeRole(role) ? times : whole;
    const found = COLUMN_NAMES[role]
      .split(' ')
      .map((name) => forms.findIndex((form, at) => form === prefix + name && !taken.has(at)));
    take(role, found.find((at) => at !== -1) ?? -1);
  };
  for (const role of roles) takeFirst(role, '');
  for (const role of roles) if (!isTimeRole(role)) takeFirst(role, isAnswerRole(role) ? 'output' : 'input');
  return positions;
}

/** In an event, a bare `request` or `return` is no time. */
function clockOf(name: string): string {
  const stem = stemOf(name);
  if (stem === compact(name)) return isNameOf('time', stem) || stem === 'start' || stem === 'end' ? stem : '';
  return stem.replace(/wall|mono(?:tonic)?|rel(?:ative)?|event|log|real|local|nano|stamp|iso/g, '') || 'time';
}

/** Beside `start` and a duration, a bare `return` or `response` is what was returned. */
function endsAmong(whole: readonly string[], stems: readonly string[]): readonly string[] {
  const has = (pattern: RegExp): boolean => stems.some((stem) => pattern.test(stem));
  if (!has(/^(?:start|beg[ia]n)/) || !has(/^(?:duration|latency|elapsed|took)$/)) return stems;
  return stems.map((stem, at) => (COLUMN_NAMES.result.split(' ').includes(whole[at] ?? '') ? '' : stem));
}

export const hasTimes = ({ start, end, duration }: Positions): boolean =>
  start !== undefined && (end !== undefined || duration !== undefined);

export const kindOfColumn = (name: string) => kindOfField(name.replace(/^(?:input|output)\./i, ''));

/** Whether a column without a role cannot change a verdict: `node`, `latency_ms`, or another time of the row. */
export const isHarmlessColumn = (name: string): boolean =>
  kindOfColumn(name) === 'harmless' || (name !== '' && /^(?:|date|row|no|unnamed\d+|metadata)$/.test(stemOf(name)));
