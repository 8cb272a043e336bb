/** The rows for real processes, from statements that pass a gate here. */
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import type { Op } from '../../../../histories/op.ts';
import type { StateChange } from '../../../../histories/states.ts';
import { PostgresCutter } from '../../../environments/gate/postgres-cutter.ts';
import type { Traffic } from '../../../environments/gate/traffic.ts';
import { gateExchanges } from './gate-exchanges.ts';
import { focusedInterleaving } from './interleaving.ts';

const { serialize } = createRequire(import.meta.resolve('pg'))('pg-protocol');
const WRITE = 'insert into a select 1';
const READY = ['Z', 'I'] as const;

class Run {
  readonly #traffic: Traffic[] = [];
  readonly #history: Op[] = [];
  #timeNs = 0;

  tick(): number {
    this.#timeNs += 1e6;
    return this.#timeNs;
  }

  /** A request of this client, with a connection of its own. */
  begin(process: number) {
    const request = this.#history.length;
    const op = { process, f: 'buy', value: { request, inputs: {} } };
    this.#history.push({ ...op, type: 'invoke', index: request, time: this.tick() });
    const route = { from: 'web', server: 'db', protocol: 'postgres', connection: request, request } as const;
    const cutter = new PostgresCutter();
    const record = (way: Traffic['way'], bytes: Buffer) =>
      this.#traffic.push({ ...route, timeNs: this.tick(), way, bytes: bytes.toString('latin1') });
    const answer = (...frames: (readonly [type: string, body: string])[]): void => {
      const bytes = Buffer.from(
        frames.map(([type, body]) => `${type}\0\0\0${String.fromCharCode(body.length + 4)}${body}`).join(''),
      );
      cutter.fromServer(bytes);
      for (const way of ['answered', 'delivered'] as const) record(way, bytes);
    };
    const pass = (bytes: Buffer): Buffer => {
      const [cut] = cutter.fromClient(bytes);
      const halves = cut?.commands[0]?.[0] === WRITE ? cutter.separate(cut) : undefined;
      record('passed', halves?.first ?? bytes);
      return halves?.commit.bytes ?? Buffer.of();
    };
    pass(serialize.startup({ user: 'u' }));
    answer(READY);
    return {
      answer,
      read: (): void => {
        pass(serialize.query('select * from a'));
        answer(['C', 'SELECT 0\0'], READY);
      },
      /** Returns a function that passes the commit. */
      write: () => {
        const sync = pass(
          Buffer.concat([serialize.parse({ text: WRITE }), serialize.bind(), serialize.execute(), serialize.sync()]),
        );
        answer(['1', ''], ['2', ''], ['C', 'INSERT 0 1\0']);
        return () => record('passed', sync);
      },
      hangUp: () =>
        this.#history.push({
          ...op,
          type: 'info',
          error: 'socket hang up',
          index: this.#history.length,
          time: this.tick(),
        }),
    };
  }

  lines(states: readonly StateChange[] = []): readonly string[] {
    const run = { traffic: this.#traffic, history: this.#history, contactOf: () => 'web', mayServe: () => true };
    const { records, exchanges } = gateExchanges(run);
    const { actions = [] } = focusedInterleaving(records, states, undefined, exchanges).interleaving ?? {};
    return actions
      .filter(({ kind }) => kind !== 'request')
      .map(({ client = '-', text }) => `${client} ${text.replace('web to db: ', '')}`);
  }
}

test('a write is in progress while the gate holds its commit', () => {
  const run = new Run();
  const [writer, reader] = [run.begin(0), run.begin(1)];
  const commit = writer.write();
  reader.read();
  commit();
  writer.answer(READY);
  expect(run.lines()).toEqual([
    `c0 ${WRITE} -> in progress`,
    'c1 select * from a -> no rows',
    `c0 ${WRITE} -> 1 row inserted (after 7.00 ms)`,
  ]);
});

test('a write is not shown as done if its commit is never sent, or never answered', () => {
  const run = new Run();
  run.begin(0).write();
  run.begin(1).write()();
  expect(run.lines()).toEqual([`c0 ${WRITE} -> 1 row inserted (never committed)`, `c1 ${WRITE} -> no answer`]);
});

test('faults and answers after the last statement are in the order of time', () => {
  const run = new Run();
  const state = (up: boolean): StateChange => ({ node: 'web', time: run.tick(), up, paused: false });
  const [started, client] = [state(true), run.begin(0)];
  client.read();
  const killed = state(false);
  client.hangUp();
  expect(run.lines([started, killed, state(true)]).slice(1)).toEqual([
    '- web goes down',
    'c0 web answers nothing (socket hang up)',
    '- web starts again',
  ]);
});
