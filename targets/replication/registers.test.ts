/** Registers as replicated state: what commands do, and that each one takes effect once. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Request as AnyRequest } from './messages.ts';
import { type Command, Registers, registers } from './registers.ts';
import { ReplicatedState } from './replicated-state.ts';

type Request = AnyRequest<Command>;

const write = (key: string | number, value: number): Command => ({ f: 'write', key, value });
const cas = (key: string | number, from: number | null, to: number): Command => ({ f: 'cas', key, from, to });
/** A state machine with two sessions, 1 and 2. */
const machineOf = (options: { deduplicates?: boolean; maxSessions?: number } = {}) => {
  const machine = new Registers();
  const state = new ReplicatedState(machine, registers.codec, options);
  const open = (place: number) => state.apply(place, { session: 0, sequence: 1, command: null });
  for (const place of [1, 2]) open(place);
  return {
    state,
    open,
    apply: (request: Request) => {
      const reply = state.apply(9, request);
      return reply.type === 'result' ? reply.result : reply.type;
    },
    read: (key: string | number) => machine.query({ key }).value,
  };
};

const machineAfter = (commands: readonly Command[], deduplicates = true) => {
  const machine = machineOf({ deduplicates });
  for (const [sequence, command] of commands.entries()) machine.apply({ session: 1, sequence: sequence + 1, command });
  return machine;
};

describe('commands', () => {
  test.each<[string, Command[], Command, applied: boolean, value: number | null]>([
    ['a write sets the value', [], write('x', 1), true, 1],
    ['a write replaces the value', [write('x', 1)], write('x', 2), true, 2],
    ['a cas that finds the expected value replaces it', [write('x', 1)], cas('x', 1, 2), true, 2],
    ['a cas that finds a different value changes nothing', [write('x', 1)], cas('x', 7, 2), false, 1],
    ['a new register has the value null', [], cas('x', null, 2), true, 2],
    ['keys are independent', [write('y', 1)], cas('x', 1, 2), false, null],
    ['the key 1 is not the key "1"', [write(1, 5)], cas('1', 5, 2), false, null],
  ])('%s', (_name, before, command, applied, value) => {
    const machine = machineAfter(before);
    expect(machine.apply({ session: 1, sequence: 99, command })).toEqual({ applied, value });
    expect(machine.read(command.key)).toBe(value);
  });
});

describe('sessions', () => {
  const request = (session: number, sequence: number, command: Command): Request => ({ session, sequence, command });

  test('a retried command gets the same answer, and is not applied again', () => {
    const machine = machineOf();
    const first = request(1, 1, cas('x', null, 1));
    expect(machine.apply(first)).toEqual({ applied: true, value: 1 });
    machine.apply(request(2, 1, write('x', 9)));
    // Applied again now, the cas would fail.
    expect(machine.apply(first)).toEqual({ applied: true, value: 1 });
    expect(machine.read('x')).toBe(9);
  });

  test('a late older command has no effect', () => {
    const machine = machineOf();
    for (const sequence of [1, 2]) machine.apply(request(1, sequence, write('x', sequence)));
    machine.apply(request(1, 1, write('x', 1)));
    expect(machine.read('x')).toBe(2);
  });

  test('two sessions can use the same sequence number', () => {
    const machine = machineOf();
    machine.apply(request(1, 1, write('x', 1)));
    machine.apply(request(2, 1, write('x', 2)));
    expect(machine.read('x')).toBe(2);
  });

  test('a session has the number of the place where it was opened, and places may leave gaps', () => {
    const { open, apply } = machineOf();
    expect(open(70)).toEqual({ type: 'session', sequence: 1, session: 70 });
    expect(apply(request(70, 1, write('x', 1)))).toEqual({ applied: true, value: 1 });
    expect(apply(request(69, 1, write('x', 1)))).toBe('sessionExpired');
  });

  test('requests of clients are carried out as they are', () => {
    const { state } = machineOf();
    const command = write('x', 1);
    expect(state.execute(5, { type: 'openSession', sequence: 1 })).toEqual({
      type: 'session',
      sequence: 1,
      session: 5,
    });
    const results = [
      state.execute(6, { type: 'command', request: { session: 5, sequence: 2, command } }),
      state.execute(7, { type: 'read', sequence: 3, query: { key: 'x' } }),
    ];
    expect(results).toEqual(
      [2, 3].map((sequence) => ({ type: 'result', sequence, result: { applied: true, value: 1 } })),
    );
  });

  test('the session that was unused for longest is forgotten', () => {
    const { open, apply } = machineOf({ maxSessions: 2 });
    apply(request(1, 1, write('x', 1)));
    open(3);
    expect([1, 2, 3].map((session) => apply(request(session, 2, write('x', 2))))).toEqual([
      { applied: true, value: 2 },
      'sessionExpired',
      { applied: true, value: 2 },
    ]);
  });

  test('a replica with a loaded state answers retries like the one that saved it', () => {
    const before = machineOf();
    const first = request(1, 1, cas('x', null, 1));
    before.apply(first);
    before.apply(request(2, 1, write('x', 9)));
    const after = machineOf();
    after.apply(request(2, 5, write('y', 5)));
    after.state.load(before.state.save());
    expect([after.apply(first), after.read('x'), after.read('y')]).toEqual([{ applied: true, value: 1 }, 9, null]);
    expect(after.state.save()).toEqual(before.state.save());
  });

  test('with the planted bug, a retried command is applied again', () => {
    const machine = machineOf({ deduplicates: false });
    const first = request(1, 1, write('x', 1));
    machine.apply(first);
    machine.apply(request(2, 1, write('x', 9)));
    machine.apply(first);
    expect(machine.read('x')).toBe(1);
  });

  /**
   * For random commands, each repeated up to three times at once or later, the state equals that of applying each one
   * once.
   */
  test('repeated commands do not change the state', async () => {
    const command = fc.oneof(
      fc.tuple(fc.nat(2), fc.nat(3)).map(([key, value]) => write(key, value)),
      fc.tuple(fc.nat(2), fc.option(fc.nat(3)), fc.nat(3)).map(([key, from, to]) => cas(key, from, to)),
    );
    await fc.assert(
      fc.property(fc.array(fc.tuple(command, fc.nat(2)), { maxLength: 30 }), (commands) => {
        const once = machineAfter(commands.map(([one]) => one));
        const repeated = machineOf();
        commands.forEach(([one, back], sequence) => {
          const result = repeated.apply(request(1, sequence + 1, one));
          const again = commands[sequence - back];
          if (again !== undefined) repeated.apply(request(1, sequence + 1 - back, again[0]));
          expect(repeated.apply(request(1, sequence + 1, one))).toEqual(result);
        });
        for (const key of [0, 1, 2]) expect(repeated.read(key)).toBe(once.read(key));
      }),
    );
  });
});
