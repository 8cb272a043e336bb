/**
 * A stage with one simulated server and a gate. Handlers and their drivers run in this thread, so a test sees each outcome,
 * and starts no process of Node.js.
 */
import { EventEmitter } from 'node:events';
import { Redis } from 'ioredis';
import pg from 'pg';
import type { Op } from '../../../histories/op.ts';
import type { Question, Reply } from '../../../targets/api-definition.ts';
import type { Json } from '../../core/json.ts';
import { Gate, type Route } from '../../environments/gate/gate.ts';
import { type Footprints, footprintsOn } from '../../episodes/footprints.ts';
import { Orders } from '../../episodes/orders.ts';
import { type Chooser, type Habits, Race } from '../../episodes/race.ts';
import type { Request, Stage } from '../../episodes/stage.ts';
import { postgresCommands, Session } from '../sim/server/postgres-scenarios.ts';
import { Caller, redisCommands } from '../sim/server/redis-scenarios.ts';
import { SimulatedWorld, type Wire } from '../sim/server/worlds.ts';

export const WITHOUT_REDUCTION: Footprints = { of: async () => 'all', accessOf: async () => 'all' };
const HABITS: Habits = { pauseMs: () => 0, durationMs: () => 100, overlaps: () => true, isBackground: () => false };

export interface Contest {
  /** Runs before each episode, and returns its handlers. */
  prepare(episode: number): Promise<readonly (() => Promise<unknown>)[]>;
  /** The data after an episode. */
  state(episode: number): Promise<unknown>;
}

export class WorldStage {
  readonly stage: Stage;
  readonly footprints: Footprints;
  replicas = 3;
  readonly #world: SimulatedWorld;
  readonly #route: Route;
  readonly #history: Op[] = [];
  #handlers: readonly (() => Promise<unknown>)[] = [];
  #answers: unknown[] = [];
  #episodes = 0;

  private constructor(world: SimulatedWorld, protocol: Route['protocol'], ask: (question: Question) => Promise<Reply>) {
    this.#world = world;
    this.#route = { from: 'api', server: 'db', protocol };
    this.stage = {
      gate: new Gate(),
      clock: world.clock,
      isReal: false,
      timeoutMs: 5_000,
      inspector: { ask, close: () => undefined },
      history: this.#history,
      services: [],
      contactOf: (client) => `api${client % this.replicas}`,
      send: ({ client }) => ({ index: this.noteRequest(), outcome: this.#serve(client) }),
      isOver: () => false,
    } satisfies Partial<Stage> as unknown as Stage;
    this.footprints = footprintsOn(this.stage);
  }

  static withPostgres<T>(scenario: (stage: WorldStage, admin: Session) => Promise<T>): Promise<T> {
    return new SimulatedWorld(postgresCommands('-c', 'fsync=off'), 1).run(async (world) => {
      const [admin, inspector] = [await Session.open(world), await Session.open(world)];
      const ask = async (question: Question): Promise<Reply> => {
        if (question.kind !== 'sql') throw new Error('this is no question for PostgreSQL');
        return { value: (await inspector.client.query(question.query, [...question.values])).rows };
      };
      return scenario(new WorldStage(world, 'postgres', ask), admin);
    });
  }

  static withRedis<T>(scenario: (stage: WorldStage, admin: Redis) => Promise<T>): Promise<T> {
    return new SimulatedWorld(redisCommands('redis-server'), 1).run(async (world) => {
      await Caller.open(world);
      const admin = await redisOn(() => world.connect());
      const ask = async (question: Question): Promise<Reply> => {
        if (question.kind !== 'redis') throw new Error('this is no question for Redis');
        const [name = '', ...words] = question.words.map(String);
        return admin.call(name, ...words).then(
          (value) => ({ value: value as Json }),
          (error) => ({ problem: 'mistake', error: String(error) }),
        );
      };
      return scenario(new WorldStage(world, 'redis', ask), admin);
    });
  }

  /** A connection through the gate. */
  connect(): Wire {
    const [wire, events] = [this.#world.connect(), new EventEmitter()];
    const connection = this.stage.gate.open(this.#route, {
      toServer: (bytes) => void wire.write(bytes),
      toClient: (bytes) => void events.emit('data', bytes),
    });
    wire.on('data', (bytes: Buffer) => connection.fromServer(bytes)).on('close', () => connection.close());
    for (const name of ['connect', 'error', 'close']) wire.on(name, (error) => events.emit(name, error));
    const end = () => connection.finish(() => wire.end());
    const write = (bytes: Uint8Array) => connection.fromClient(Buffer.from(bytes));
    return Object.assign(events, { writable: true, write, end, destroy: end });
  }

  pool(max: number): pg.Pool {
    const stream = () => Object.assign(this.connect(), SOCKET) as never;
    return new pg.Pool({ user: 'postgres', max, idleTimeoutMillis: 0, stream }).on('error', () => undefined);
  }

  redis(): Promise<Redis> {
    return redisOn(() => this.connect());
  }

  noteRequest(): number {
    return this.#history.push({ type: 'invoke' } as Op) - 1;
  }

  /** Tries all orders. An outcome is the answers of the handlers, and then the state. */
  async enumerate(contest: Contest, footprints = this.footprints) {
    const [orders, outcomes] = [new Orders(), new Set<string>()];
    let hasDoubt = false;
    while (orders.left > 0) {
      const walk = orders.next();
      const { raced, outcome } = await this.play(contest, walk, footprints);
      hasDoubt ||= raced.doubt !== undefined;
      if (walk.end(raced) === 'new') outcomes.add(outcome);
    }
    return { outcomes: [...outcomes].sort(), tried: orders.tried, strayed: orders.strayed, hasDoubt };
  }

  async play({ prepare, state }: Contest, chooser: Chooser, footprints = this.footprints) {
    this.#handlers = await prepare(++this.#episodes);
    this.#answers = [];
    const requests = this.#handlers.map((_, client) => ({ client, f: 'handler', value: {} }) as Request);
    const raced = await new Race(this.stage, { habits: HABITS, footprints }, requests).run(chooser);
    return { raced, outcome: [...this.#answers, await state(this.#episodes)].join(' | ') };
  }

  async #serve(client: number): Promise<'ok' | 'info'> {
    await this.#world.sleep(1);
    this.#answers[client] = await this.#handlers[client]?.();
    return this.#answers[client] instanceof Error ? 'info' : 'ok';
  }
}

const ignored = () => undefined;
const SOCKET = { connect: ignored, setNoDelay: ignored, setKeepAlive: ignored, ref: ignored, unref: ignored };

async function redisOn(connect: () => Wire): Promise<Redis> {
  const wire = connect();
  await new Promise((resolve) => wire.once('connect', resolve));
  const write = wire.write;
  const stream = Object.assign(wire, SOCKET, {
    write: (bytes: string | Uint8Array) => write(Buffer.from(bytes)),
    resume: ignored,
  });
  class Connector {
    check = () => true;
    connect = async () => stream;
    disconnect = ignored;
  }
  const options = { lazyConnect: true, retryStrategy: null, connectTimeout: 0, enableReadyCheck: false };
  const redis = new Redis({ ...options, Connector: Connector as never }).on('error', ignored);
  await redis.connect();
  return redis;
}
