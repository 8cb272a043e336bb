/**
 * Crashes or pauses a node right after one of its events, and restarts it soon. Example: a follower loses power right
 * after it has sent an acknowledgement, before its sync ends. A fault that comes by the clock hardly ever hits this moment.
 *
 * Each decision picks one of the kinds of event that the run has shown, so a rare kind is picked as often as a common
 * one. It then waits for that event, while later decisions wait for others. Real processes show only their writes and syncs.
 * crash-points.ts chooses crashes without drawing.
 */
import { UserError } from '../../harness/core/errors.ts';
import type { Random } from '../../harness/core/random.ts';
import { cueOf, cueText, eventFilterOf, lagMsOf } from '../aiming/cue.ts';
import { actOnAll, affectedNodes, logUniform } from '../aiming/victims.ts';
import { fieldsOf, isStop, nodesOf, numberOf, textOf } from '../decisions/decision.ts';
import { namedOrAll, parseShape, type Shape, selectsKind } from '../decisions/parameters.ts';
import { type EventFilter, type Faults, NODE_ACTIONS } from '../faults.ts';
import type { ClusterView, FaultOp, FaultOutcome, Nemesis, Trigger } from '../nemesis.ts';
import { killText } from '../processes/kill.ts';
import { pauseText } from '../processes/pause.ts';
import { type BuiltInFamily, ofNodes, type Sentences } from '../traits.ts';
import { hasOnlyPoints, pointSearch } from './crash-points.ts';
import { cutPower, POWER_IS_BACK } from './disk.ts';
import { FIRST_START_SUMMARY, firstStart } from './first-start.ts';
import { type CrashFault, FAULTS, POINT_FAULTS } from './point-order.ts';

const NEEDS = ['event', 'process', 'disk', 'pause'] as const;
type Needs = (typeof NEEDS)[number];

/** Power failures are the most likely, because they find all that a kill finds, and missing syncs. */
const WEIGHTED_FAULTS = ['power', 'power', 'power', 'power', 'torn', 'kill', 'pause'] as const;
const WORDS = ['points', 'kill-then-power', ...FAULTS, ...NODE_ACTIONS, 'one', 'all'] as const;
type CrashShape = Shape<(typeof WORDS)[number], 'down'>;

const ORDINARY = { power: 'disk:lose-unsynced', torn: 'disk:torn-write', kill: 'kill', pause: 'pause' };

/** The shape of `disk` that does the same by the clock, and what is said of its nodes. */
const POWER_FAILURES = {
  power: { state: 'lose', shape: 'lose-unsynced', forms: ['loses power', 'lose power'] },
  torn: { state: 'tear', shape: 'torn-write', forms: ['loses power with a torn write', 'lose power with torn writes'] },
  'last-write': { state: 'keep-last', shape: 'last-write', forms: ['loses power', 'lose power'] },
  'lose-names': { state: 'lose-names', shape: 'lose-names', forms: ['loses power', 'lose power'] },
  reorder: { state: 'reorder', shape: 'reorder', forms: ['loses power', 'lose power'] },
} as const;

const cutsPower = (fault: CrashFault): fault is keyof typeof POWER_FAILURES => Object.hasOwn(POWER_FAILURES, fault);
const ordinaryOf = (fault: CrashFault): string => (cutsPower(fault) ? `disk:${POWER_FAILURES[fault].shape}` : fault);

const ALL_NODES_PROBABILITY = 0.2;
/** The first event of its kind may be the only one, such as the first snapshot. */
const NEW_KIND_PROBABILITY = 0.2;
const MAX_SKIPPED_NEW_KINDS = 7;
/** So that the fault does not always hit the first vote of an election, or the first message of a broadcast. */
const SKIPPED_EVENTS = [0, 0, 0, 1, 1, 2, 3];

export const crash: BuiltInFamily<Needs> = {
  summary: 'crashes or pauses a node right after a message, a write or a sync, and restarts it soon',
  needs: NEEDS,
  mustBeNamed: true,
  shapes: {
    points: 'each point of the write path in each state of the disk, also during recoveries; no drawn faults',
    'kill-then-power':
      'a kill at each point, and a power failure as soon as clients have read what it left; only by name',
    power: 'power failures that lose every un-synced write; back after 0.1 to 200 ms',
    torn: 'power failures in the middle of a write',
    'last-write': 'power failures that keep the last write and lose the un-synced ones before it',
    'lose-names': 'power failures that also lose names of files unless their directory was synced; for real systems',
    reorder:
      'power failures that keep any of the un-synced sectors, with gaps in appends; for real systems, only by name',
    kill: 'kills',
    pause: 'pauses of 1 ms to 2 s',
    'first-start': FIRST_START_SUMMARY,
    send: 'right after a node has sent a message (simulation)',
    receive: 'right after a node has received a message (simulation)',
    write: 'right after a write to a file, or a change of a directory such as a rename',
    sync: 'right after a sync, before the node learns of it',
    one: 'only the node of the event',
    all: 'all nodes; without one or all, one time in five',
    'kill+send+kind=PUT+down=5': 'several of these, only for this kind of message or file, and back after 5 ms',
  },
  describe(op) {
    const nodes = nodesOf(op);
    const { text, ...rest } = faultText(faultOf(op), nodes);
    return { ...rest, text: `${text} ${cueText(op, nodes.join())}` };
  },
  takesService: true,
  undrawnShapes: ['first-start', 'points', 'kill-then-power', 'last-write', 'lose-names', 'reorder'],
  isCostly: true,
  // A database that dies in a handshake tests how clients reconnect, and a worker that dies between two commands loses jobs.
  baselines: ({ services = [] }) =>
    services
      .filter(({ role, use }) => use !== undefined || role === 'worker')
      .map(({ name, use }) => ({
        name: `${name} crashes`,
        nemesis: `crash:kill+${name}`,
        length: use === undefined ? 'interruption' : 'flapping',
      })),
  sharpens: ORDINARY,
  ordinaryFaults(words) {
    if (words.includes('kill-then-power')) return [ORDINARY.kill, ORDINARY.power];
    const unnamed = words.includes('points') || words.includes('first-start') ? POINT_FAULTS : WEIGHTED_FAULTS;
    const named = FAULTS.filter((fault) => words.includes(fault));
    // A torn write can leave the same state.
    return (named.length > 0 ? named : unnamed).map((fault) => ordinaryOf(fault === 'last-write' ? 'torn' : fault));
  },
  // A message is how a node tells others of what it may still lose.
  likelyWord: 'send',
  optionalAmounts: ['skip'],
  tries(words, hasCutPower) {
    const named = words.filter((word) => word === 'kill' || word === 'pause');
    return hasCutPower ? ['disk'] : named.length === 1 ? named : [];
  },
  of(text) {
    if (text?.split('+').includes('first-start')) return firstStart(text);
    const numbers = { down: [0, 60_000, 'milliseconds'] } as const;
    const shape = parseShape(text, { family: 'crash', words: WORDS, numbers, hasKind: true });
    return shape && crashNemesis(text === undefined ? 'crash' : `crash:${text}`, shape);
  },
};

function crashNemesis(name: string, shape: CrashShape): Nemesis<Needs> {
  const named = FAULTS.filter((fault) => shape.words.includes(fault));
  const weighted = [...WEIGHTED_FAULTS, ...named.filter((fault) => !Object.hasOwn(ORDINARY, fault))];
  const onlyPoints = hasOnlyPoints(shape);
  if (onlyPoints && (named.includes('pause') || shape.words.includes('receive')))
    throw new UserError(`nemesis "${name}": points are crashes at writes, syncs and sends; remove pause and receive`);
  return {
    name,
    summary: crash.summary,
    needs: NEEDS,
    bites: 'nodes hit',
    startsAtOnce: true,
    trigger: { ...trigger, worksOnDisks: !shape.words.some((word) => word === 'send' || word === 'receive') },
    ...((named.includes('lose-names') || named.includes('reorder')) && { needsService: true }),
    ...((onlyPoints || name === 'crash') && { points: pointSearch(shape, named) }),
    next(view, _previous, random) {
      if (onlyPoints) return undefined;
      const fault = random.pick(namedOrAll(shape.words, weighted));
      const [extent, other] = namedOrAll(shape.words, ['one', 'all']);
      const hitsAll = other === undefined ? extent === 'all' : random.chance(ALL_NODES_PROBABILITY);
      const downMs =
        shape.numbers.down ?? (fault === 'pause' ? logUniform(1, 2_000, random) : logUniform(1, 2_000, random) / 10);
      const event = drawEvent(shape, view, random);
      return {
        f: 'start-crash',
        value: { nemesis: name, fault, ...event, ...(hitsAll && { nodes: view.nodes }), downMs },
      };
    },
    invoke: (faults, op) => (isStop(op) ? end(faults, op) : begin(faults, op)),
    async heal({ pause, process }, nodes) {
      await actOnAll(nodes, (node) => pause.resume(node));
      return { bites: 0, detail: { started: await affectedNodes(nodes, (node) => process.start(node)) } };
    },
  };
}

function drawEvent({ words, kind }: CrashShape, { events = [] }: ClusterView, random: Random) {
  const actions = namedOrAll(words, NODE_ACTIONS);
  const known = events.filter((event) => actions.includes(event.action) && selectsKind(kind, event.kind));
  if (known.length > 0 && !random.chance(NEW_KIND_PROBABILITY)) {
    const event = random.pick(known);
    return { after: event.action, kind: event.kind, skip: random.pick(SKIPPED_EVENTS) };
  }
  if (kind !== undefined) return { after: actions, word: kind, skip: random.pick(SKIPPED_EVENTS) };
  // A service may have only one kind of write, so narrow shapes skip nothing.
  return {
    after: actions,
    skip: actions.length === NODE_ACTIONS.length ? random.between(0, MAX_SKIPPED_NEW_KINDS) : 0,
  };
}

const trigger: Trigger = {
  filterOf(op): EventFilter {
    const { node, nodes } = fieldsOf(op);
    if (!(numberOf(op, 'downMs') >= 0)) throw new Error(`"downMs" of ${op.f} must not be negative`);
    const isVictim = node === undefined || nodes === undefined || nodesOf(op).includes(textOf(op, 'node'));
    const fault = faultOf(op);
    return {
      cutsPower: fault === 'power' || fault === 'torn' || fault === 'lose-names',
      ...eventFilterOf(op, isVictim && fault !== 'pause'),
    };
  },
  decide(op, event, { up, paused, realDisks = [] }) {
    const [drawn, lagMs, { aimedBy }] = [faultOf(op), lagMsOf(op), fieldsOf(op)];
    // Nodes that another fault has stopped stay stopped until that one ends.
    const nodes = (fieldsOf(op).nodes === undefined ? [event.node] : nodesOf(op)).filter(
      (one) => up.includes(one) && !(drawn === 'pause' && paused.includes(one)),
    );
    // These disks lose nothing, so the crash is recorded as the kill that it is.
    const fault = drawn !== 'pause' && nodes.some((one) => realDisks.includes(one)) ? 'kill' : drawn;
    const times = { downMs: numberOf(op, 'downMs'), leadMs: event.leadMs + lagMs };
    const value = { nemesis: textOf(op, 'nemesis'), fault, nodes, ...cueOf(event, lagMs), ...times };
    return { f: op.f, value: aimedBy === undefined ? value : { ...value, aimedBy } };
  },
  endOf(op) {
    const { nemesis, fault, nodes, node } = fieldsOf(op);
    return { afterMs: numberOf(op, 'downMs'), op: { f: 'stop-crash', value: { nemesis, fault, nodes, node } } };
  },
};

/** The start and the end of the ordinary fault that does the same at this time. */
export function crashByClock(op: FaultOp, atMs: number): readonly (FaultOp & { readonly atMs: number })[] {
  const nemesis = ordinaryOf(faultOf(op));
  const [family, fault] = nemesis.split(':');
  const { node = [], nodes = [node].flat(), aimedBy = 'crash' } = fieldsOf(op);
  const value = { nemesis, ...(fault && { fault }), nodes, aimedBy };
  return [
    { atMs, f: `start-${family}`, value },
    { atMs: atMs + numberOf(op, 'downMs'), f: `stop-${family}`, value },
  ];
}

function faultOf(op: FaultOp): CrashFault {
  const fault = FAULTS.find((known) => known === textOf(op, 'fault'));
  if (fault === undefined) throw new Error(`"fault" of ${op.f} must be one of ${FAULTS.join(', ')}`);
  return fault;
}

async function begin(faults: Pick<Faults, Needs>, op: FaultOp): Promise<FaultOutcome> {
  const [fault, nodes] = [faultOf(op), nodesOf(op)];
  if (cutsPower(fault)) return cutPower(faults, nodes, POWER_FAILURES[fault].state);
  const hit = await affectedNodes(nodes, (node) =>
    fault === 'kill' ? faults.process.kill(node) : faults.pause.pause(node),
  );
  return { bites: hit.length, detail: fault === 'kill' ? { killed: hit } : { paused: hit } };
}

async function end({ pause, process }: Pick<Faults, Needs>, op: FaultOp): Promise<FaultOutcome> {
  if (faultOf(op) !== 'pause')
    return { bites: 0, detail: { started: await affectedNodes(nodesOf(op), (node) => process.start(node)) } };
  await actOnAll(nodesOf(op), (node) => pause.resume(node));
  return { bites: 0 };
}

function faultText(fault: CrashFault, nodes: readonly string[]): Sentences {
  if (cutsPower(fault)) return ofNodes(nodes, POWER_FAILURES[fault].forms, POWER_IS_BACK);
  return fault === 'kill' ? killText(nodes) : pauseText(nodes);
}
