// Each replica counts by itself, so two invoices get the same number.
import { createServer } from 'node:http';

let number = 0;
createServer((_, response) => {
  response.writeHead(201, { 'content-type': 'application/json' }).end(JSON.stringify({ number: ++number }));
}).listen(8080);
