/** Frames of Node.js and of the simulated process, which say nothing about the service. */
const FOREIGN_FRAME = /^\s+at .*(?:node:internal|service-thread\.js)/;

/** A process ended by itself. The message is the stack of its own error. */
export class ProcessEnded extends Error {
  override readonly name = 'ProcessEnded';

  readonly exitCode: number;
  /** For the log, if that has the lines of the message already. */
  readonly logText: string | undefined;
  /** The message without the output that it quotes. */
  readonly headline: string | undefined;

  constructor(message: string, exitCode = 1, logText?: string, headline?: string) {
    super(message);
    this.logText = logText;
    this.headline = headline;
    this.exitCode = exitCode;
    this.stack = message
      .split('\n')
      .filter((line) => !FOREIGN_FRAME.test(line))
      .join('\n');
  }
}
