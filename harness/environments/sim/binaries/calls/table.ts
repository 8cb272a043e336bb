/** All system calls that the simulation answers. native/table.c has the others. A call in neither is a gap. */
import { Call, type CallTable, type Handler } from '../call.ts';
import { CALL_COUNT, callName } from '../call-names.ts';
import { CallFailed, unsupported } from '../linux.ts';
import type { Note } from '../protocol.ts';
import type { Internet } from '../sockets/internet.ts';
import type { System } from '../system.ts';
import { attributeCalls } from './attributes.ts';
import { descriptorCalls } from './descriptors.ts';
import { fileCalls } from './files.ts';
import { machineCalls } from './machine.ts';
import { nameCalls } from './names.ts';
import { processCalls } from './processes.ts';
import { programCalls } from './programs.ts';
import { sharedMemoryCalls } from './shared-memory.ts';
import { socketCalls } from './sockets.ts';
import { timerCalls } from './timers.ts';

const SUBJECTS = [
  attributeCalls,
  descriptorCalls,
  fileCalls,
  machineCalls,
  nameCalls,
  processCalls,
  programCalls,
  sharedMemoryCalls,
  socketCalls,
  timerCalls,
];

export class SystemCalls {
  readonly #system: System;
  readonly #handlers: readonly (Handler | undefined)[];

  constructor(system: System, internet: Internet, ofStalls: CallTable) {
    const byName = new Map(
      [...SUBJECTS.map((callsOf) => callsOf(system, internet)), ofStalls].flatMap((calls) => Object.entries(calls)),
    );
    this.#system = system;
    this.#handlers = Array.from({ length: CALL_COUNT }, (_, number) => byName.get(callName(number)));
  }

  /** For the command `boot`. */
  get pathArguments(): Uint8Array {
    return Uint8Array.from(this.#handlers, (handler) => handler?.paths?.reduce((bits, at) => bits | (1 << at), 0) ?? 0);
  }

  answer(note: Note): void {
    const [call, number] = [new Call(note, this.#system.channel), note.values[0]];
    try {
      call.answer((this.#handlers[number] ?? unsupported('', 'ENOSYS'))(call));
    } catch (error) {
      if (!(error instanceof CallFailed)) throw error;
      if (error.gap !== undefined) this.#system.gap(`${callName(number)} ${error.gap}`.trim(), callName(number));
      call.answer(error.result);
    }
  }
}
