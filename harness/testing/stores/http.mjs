// The server of http.h for Node.js: GET and PUT on /kv/KEY, with numbers as keys and values.
import { createServer } from 'node:http';

/** The last keys of a run have names such as final-3. */
const FIRST_FINAL_KEY = 8000;

export function serve(address, { get, put, afterAcknowledgement }) {
  const [host, port] = address.split(':');
  createServer((request, response) => {
    let body = '';
    request.on('error', () => response.destroy());
    request.on('data', (part) => {
      body += part;
    });
    request.on('end', () => {
      const [, final, digits] = /^\/kv\/(final-)?(\d+)$/.exec(request.url) ?? [];
      if (digits === undefined) return response.end();
      const key = Number(digits) + (final ? FIRST_FINAL_KEY : 0);
      if (request.method === 'GET') {
        const value = get(key);
        return response.writeHead(value === undefined ? 404 : 200).end(String(value ?? ''));
      }
      put(key, Number(body));
      response.writeHead(204).end();
      afterAcknowledgement?.();
    });
  }).listen(Number(port), host);
}
