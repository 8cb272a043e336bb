/** The server side of HTTP/1.1 for canned answers. It gets bytes and gives bytes, because the simulation has no sockets. */
import { STATUS_CODES } from 'node:http';
import { HTTPParser } from 'http-parser-js';
import { stringifyJson } from '../../core/json.ts';
import { type Answer, type CannedAnswers, withoutAnswer } from './canned-answers.ts';
import { bodyOf, formOf, linksIn, textsIn } from './contents.ts';
import { type Incoming, isTls, MAX_CALL_BYTES, type Session, type Step, USES_TLS, unreadable } from './session.ts';

interface Head {
  readonly method: string;
  readonly url: string;
  readonly headers: { readonly [name: string]: string };
  readonly isLast: boolean;
}

const BAD_REQUEST = 'HTTP/1.1 400 Bad Request\r\nconnection: close\r\ncontent-length: 0\r\n\r\n';

export class HttpSession implements Session {
  readonly greeting = [];
  readonly #parser = new HTTPParser(HTTPParser.REQUEST);
  readonly #answers: CannedAnswers;
  readonly #hosts: ReadonlyMap<string, CannedAnswers>;
  readonly #steps: Step[] = [];
  /** Of the call that is being read. */
  #size = 0;

  /** As a proxy, it gives the answers of `hosts`. It passes nothing on. */
  constructor(answers: CannedAnswers, hosts: ReadonlyMap<string, CannedAnswers>) {
    this.#hosts = hosts;
    this.#answers = answers;
    const chunks: Buffer[] = [];
    let head: Head | undefined;
    this.#parser[HTTPParser.kOnHeadersComplete] = ({ method, url, headers: list, shouldKeepAlive, upgrade }) => {
      const headers = new Map<string, string>();
      for (let at = 0; at < list.length; at += 2) {
        const name = String(list[at]).toLowerCase();
        headers.set(name, [headers.get(name) ?? [], list[at + 1]].flat().join(', '));
      }
      const isLast = !shouldKeepAlive || upgrade;
      head = { method: String(HTTPParser.methods[method]), url, headers: Object.fromEntries(headers), isLast };
      if (headers.has('expect')) this.#steps.push({ reply: Buffer.from('HTTP/1.1 100 Continue\r\n\r\n') });
    };
    this.#parser[HTTPParser.kOnBody] = (chunk) => void chunks.push(chunk);
    this.#parser[HTTPParser.kOnMessageComplete] = () => {
      if (head !== undefined) this.#steps.push(this.#incoming(head, Buffer.concat(chunks.splice(0))));
      [head, this.#size] = [undefined, 0];
    };
  }

  read(bytes: Buffer): readonly Step[] {
    if (this.#size === 0 && isTls(bytes)) return [unreadable(USES_TLS, BAD_REQUEST)];
    this.#size += bytes.length;
    if (this.#size > MAX_CALL_BYTES) return [unreadable('it is larger than 32 MB', BAD_REQUEST)];
    if (this.#parser.execute(bytes) instanceof Error) this.#steps.push(unreadable('it is no HTTP/1.1', BAD_REQUEST));
    return this.#steps.splice(0);
  }

  #incoming({ method, url: asked, headers, isLast }: Head, content: Buffer): Incoming {
    if (method === 'CONNECT')
      return unreadable('it asks for a tunnel, which a stand-in as a proxy does not open', BAD_REQUEST);
    const [, name, url = ''] = /^(?:https?:\/\/(?:[^/?]*@)?([^/?:]*)(?::\d*)?)?(.*)$/is.exec(asked) ?? [];
    // A placeholder gives the numeric address of the stand-in.
    const host = name === undefined || /^[\d.]+$/.test(name) ? undefined : name.toLowerCase();
    const answers = host === undefined ? this.#answers : this.#hosts.get(host);
    const [path = '', search = ''] = url.split(/\?(.*)/);
    const body = bodyOf(content, headers);
    const request = { method, path: path || '/', query: formOf(new URLSearchParams(search)), headers, body };
    const { label, take } = answers?.find(request) ?? withoutAnswer(request);
    return {
      host,
      label,
      bytes: Buffer.concat([
        Buffer.from(`${method} ${url} HTTP/1.1\r\ncontent-length: ${content.length}\r\n\r\n`),
        content,
      ]),
      take(isRefused) {
        const { answer, ...taken } = take(isRefused);
        const call = { ...taken, ...request, status: answer.status, answer: answer.body, ...linksIn(textsIn(body)) };
        return { reply: encoded(answer, method, isLast), isLast, call };
      },
    };
  }
}

function encoded({ status, headers, body }: Answer, method: string, isLast: boolean): Buffer {
  const isEmpty = status === 204 || status === 304;
  const content = Buffer.from(isEmpty ? '' : typeof body === 'string' ? body : stringifyJson(body));
  const all = {
    'content-type': typeof body === 'string' ? 'text/plain; charset=utf-8' : 'application/json',
    ...headers,
    ...(!isEmpty && { 'content-length': String(content.length) }),
    connection: isLast ? 'close' : 'keep-alive',
  };
  // A value of the call must not begin another header.
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${value.replaceAll(/[^\t -~]/g, '?')}\r\n`);
  const head = Buffer.from(`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n${lines.join('')}\r\n`);
  return method === 'HEAD' ? head : Buffer.concat([head, content]);
}
