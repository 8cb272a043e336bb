/**
 * The server side of SMTP (RFC 5321), which accepts every login and every mail. It gets bytes and gives bytes, because
 * the simulation has no sockets. STARTTLS only resets the session: the simulated process ends TLS itself.
 */
import { MAIL } from '../../placeholders/stand-ins.ts';
import { mailOf } from './contents.ts';
import { type Incoming, isTls, MAX_CALL_BYTES, type Session, type Step, USES_TLS, unreadable } from './session.ts';

const reply = (text: string, isLast = false) => ({ reply: Buffer.from(`${text}\r\n`), isLast });

const END_OF_MAIL = '\r\n.\r\n';

export class SmtpSession implements Session {
  readonly greeting: readonly Step[];
  readonly #host: string;
  readonly #offersTls: boolean;
  /** As Latin-1. */
  #unread = '';
  #sender: string | undefined;
  #recipients: string[] = [];
  #isInMail = false;
  /** The replies to the next lines, which are parts of a login. */
  #login: string[] = [];

  constructor(host: string, offersTls: boolean) {
    this.#host = host;
    this.#offersTls = offersTls;
    this.greeting = [reply(`220 ${host} ESMTP`)];
  }

  read(bytes: Buffer): readonly Step[] {
    if (this.#unread === '' && !this.#isInMail && isTls(bytes)) return [unreadable(USES_TLS, '')];
    this.#unread += bytes.toString('latin1');
    if (this.#unread.length > MAX_CALL_BYTES) return [unreadable('it is larger than 32 MB', '552 5.3.4 Too large\r\n')];
    const steps: Step[] = [];
    for (;;) {
      const separator = this.#isInMail ? END_OF_MAIL : '\r\n';
      const end = this.#unread.indexOf(separator);
      if (end < 0) return steps;
      const text = Buffer.from(this.#unread.slice(0, end), 'latin1').toString();
      this.#unread = this.#unread.slice(end + separator.length);
      steps.push(this.#isInMail ? this.#mail(text.slice(2)) : this.#command(text));
    }
  }

  #command(line: string): Step {
    const next = this.#login.shift();
    if (next !== undefined) return reply(next);
    const [verb = '', mechanism = '', initial] = line.toUpperCase().split(' ');
    const [, address = ''] = /<([^>]*)>/.exec(line) ?? /:\s*(\S+)/.exec(line) ?? [];
    if (['EHLO', 'HELO', 'RSET', 'MAIL', 'STARTTLS'].includes(verb)) [this.#sender, this.#recipients] = [undefined, []];
    switch (verb) {
      case 'EHLO': {
        const lines = [this.#host, '8BITMIME', 'SMTPUTF8', ...(this.#offersTls ? ['STARTTLS'] : [])];
        return reply(`${lines.map((one) => `250-${one}\r\n`).join('')}250 AUTH PLAIN LOGIN XOAUTH2`);
      }
      case 'STARTTLS':
        return this.#offersTls ? reply('220 2.0.0 Go ahead') : unreadable(USES_TLS, '454 4.7.0 No TLS here\r\n');
      case 'AUTH': {
        // "Username:" and "Password:"
        const prompts = mechanism === 'LOGIN' ? ['334 VXNlcm5hbWU6', '334 UGFzc3dvcmQ6'] : ['334 '];
        this.#login = [...prompts.slice(initial === undefined ? 0 : 1), '235 2.7.0 Accepted'];
        return this.#command('');
      }
      case 'MAIL':
        this.#sender = address;
        return reply('250 OK');
      case 'RCPT':
        if (this.#sender === undefined) return reply('503 5.5.1 Send MAIL first');
        this.#recipients.push(address);
        return reply('250 OK');
      case 'DATA':
        if (this.#recipients.length === 0) return reply('503 5.5.1 Send RCPT first');
        // The line break of DATA also begins the end of an empty mail.
        [this.#isInMail, this.#unread] = [true, `\r\n${this.#unread}`];
        return reply('354 End with a dot');
      case 'QUIT':
        return reply('221 Bye', true);
      case 'HELO':
      case 'RSET':
      case 'NOOP':
        return reply('250 OK');
      default:
        return unreadable('it is no command of SMTP that a mail sink knows', '500 5.5.1 Unknown command\r\n');
    }
  }

  #mail(data: string): Incoming {
    const [sender = '', recipients] = [this.#sender, this.#recipients];
    [this.#isInMail, this.#sender, this.#recipients] = [false, undefined, []];
    const envelope = [`MAIL FROM:<${sender}>`, ...recipients.map((one) => `RCPT TO:<${one}>`), 'DATA'];
    const mail = { sender, recipient: recipients[0] ?? '', recipients, ...mailOf(data.replaceAll(/(^|\n)\./g, '$1')) };
    return {
      label: MAIL,
      bytes: Buffer.from(`${envelope.join('\r\n')}\r\n${data}${END_OF_MAIL}`),
      take: (isRefused) => ({
        ...reply(isRefused ? '451 4.3.0 Try again later' : '250 2.0.0 Queued'),
        call: { name: MAIL, outcome: isRefused ? 'fail' : 'ok', status: isRefused ? 451 : 250, ...mail },
      }),
    };
  }
}
