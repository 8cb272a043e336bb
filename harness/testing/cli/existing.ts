/** Certificates that `openssl` makes for one test file, and a search for a text in all files of a folder. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inflateRawSync } from 'node:zlib';
import { afterAll, beforeAll } from 'vitest';

export class Certificates {
  #folder = '';

  constructor() {
    beforeAll(() => {
      this.#folder = mkdtempSync(join(tmpdir(), 'harness-tls-'));
      this.#make('ca');
      this.#make('other-ca');
      this.#make('server', 'ca', 'IP:127.0.0.1');
      this.#make('named', 'ca', 'DNS:db.test');
      this.#make('client', 'ca', 'DNS:client.test');
      this.#make('stranger', 'other-ca', 'DNS:client.test');
    });
    afterAll(() => rmSync(this.#folder, { recursive: true, force: true }));
  }

  path(file: string): string {
    return join(this.#folder, file);
  }

  /** The options of a server that wants a client certificate. */
  server(name = 'server') {
    const [ca, cert, key] = ['ca.pem', `${name}.pem`, `${name}.key`].map((file) => readFileSync(this.path(file)));
    return { ca, cert, key, requestCert: true };
  }

  flags(ca = 'ca', client = 'client'): string {
    return `--tls-ca ${this.path(`${ca}.pem`)} --tls-cert ${this.path(`${client}.pem`)} --tls-key ${this.path(`${client}.key`)}`;
  }

  #make(name: string, ca?: string, names?: string): void {
    const own = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /O=${name} -keyout ${name}.key -out ${name}.pem`;
    const signed = ` -CA ${ca}.pem -CAkey ${ca}.key -addext subjectAltName=${names} -addext basicConstraints=CA:FALSE`;
    execFileSync('openssl', (ca === undefined ? own : own + signed).split(' '), { cwd: this.#folder, stdio: 'pipe' });
  }
}

/** The files that contain the text, also in the packed data of a report. */
export function filesWith(folder: string, text: string): readonly string[] {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => {
      const content = readFileSync(path, 'latin1');
      const blocks = path.endsWith('.html') ? (content.match(/(?<=>)[\w+/=]{100,}(?=<)/g) ?? []) : [];
      const packed = blocks.map((block) => unpacked(Buffer.from(block, 'base64')));
      // A short text occurs in Base64 by chance, so a block counts only with what it encodes.
      const plain = blocks.reduce((rest, block) => rest.replace(block, ''), content);
      return [plain, ...packed].some((one) => one.includes(text));
    });
}

/** The block of messages consists of several parts. They are also in messages.bin, so it may stay packed. */
function unpacked(block: Buffer): Buffer {
  try {
    return inflateRawSync(block);
  } catch {
    return block;
  }
}
