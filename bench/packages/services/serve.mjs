/** What all services have in common: their settings, and the HTTP server that receives the operations. */
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

export const { OWN, SHARED } = process.env;
export const isFaulty = process.env.VARIANT === 'faulty';

/** Creates the folder that the replicas share, and returns a path in it. */
export function shared(name) {
  mkdirSync(SHARED, { recursive: true });
  return `${SHARED}/${name}`;
}

/** Lets a read return `value` if the file does not exist. */
export const orElse = (value) => (error) => (error.code === 'ENOENT' ? value : Promise.reject(error));

/** An operation that returns this has not happened. */
export const REFUSED = Symbol('refused');

export function serve(operations) {
  createServer(async (request, response) => {
    try {
      const { f, value } = await json(request);
      const output = await operations[f](value);
      if (output === REFUSED) response.writeHead(503).end();
      else response.end(JSON.stringify(output ?? {}));
    } catch (error) {
      console.error(error);
      response.writeHead(500).end(String(error));
    }
  }).listen(process.env.PORT, process.env.HOST);
}
