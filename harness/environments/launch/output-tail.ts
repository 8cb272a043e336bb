/** Keeps the end of the output of a process, to tell why it has ended. */
import { errorIn, reasonIn } from './failure-reason.ts';

const TAIL_LINES = 20;
/** A process may say a few more things after its error, such as that it shuts down. */
const LAST_LINES = 3;
/** A reason counts only if its stack follows it. Go prints the stacks of all goroutines. */
const STACK_LINE =
  /^\s*$|^\s|^goroutine |^created by |^\[signal |^runtime[ :]|^[\w./*()[\]{}-]+\(.*\)$|^(?:note|stack backtrace|Caused by):|^Node\.js v|^[}\]]|^exit status |^r\w+ +0x/;
/** How Go, Rust, C, C++, Java, Python and Node.js say why they end. */
const REASON =
  /^(?:panic|fatal error): |^SIG[A-Z]+: |^thread '.*' .*panicked at |Assertion .* failed|^terminate called |^Exception in thread |^(?:Uncaught )?[\w.]*(?:Error|Exception)(?: \[\w+\])?(?::|$)|\b(?:FATAL|PANIC)\b/;
const FATAL = /^thread '.*' .*panicked at |^Exception in thread "|\b(?:FATAL|PANIC)\b/;

export class OutputTail {
  readonly #lines: string[] = [];
  #reason: { readonly line: string; otherLines: number } | undefined;
  #firstFatal: string | undefined;

  add(line: string): void {
    this.#lines.push(line);
    if (this.#lines.length > TAIL_LINES) this.#lines.shift();
    if (REASON.test(line)) this.#reason = { line, otherLines: 0 };
    else if (this.#reason !== undefined && !STACK_LINE.test(line)) this.#reason.otherLines++;
    if (this.#reason?.otherLines === 0 && FATAL.test(line)) this.#firstFatal ??= line;
  }

  /** For a process that lives on. Its other threads may go on complaining after the one that has ended. */
  get error(): string | undefined {
    return this.#firstFatal ?? this.#reason?.line ?? this.#lastWords();
  }

  /** The last lines. The one with the reason also comes first, because summaries show only the first line. */
  get text(): string {
    const { line, otherLines = TAIL_LINES } = this.#reason ?? {};
    const reason = otherLines < TAIL_LINES ? line : this.#lastWords();
    const first = reason === undefined || reason === this.#lines[0] ? [] : [reason];
    return [...first, ...this.#lines].join('\n') || 'no output';
  }

  /** A server that refuses to start says why at the end, in a form of its own. Its first line is mostly a greeting. */
  #lastWords(): string | undefined {
    const lines = this.#lines.filter((line) => !STACK_LINE.test(line));
    const reasons = (last: number) => lines.slice(-last).filter((line) => reasonIn([line]));
    // Redis prints a report after its error, with the heading `--- RDB ERROR DETECTED ---`.
    const [longest] = reasons(TAIL_LINES / 2).sort((a, b) => b.length - a.length);
    return reasons(LAST_LINES).at(-1) ?? lines.findLast(errorIn) ?? longest ?? lines.at(-1);
  }
}
