// A log with a subject for each partition. A poll is a direct get of a batch.
import { defineTarget } from 'consistency-harness';
import { createInbox } from 'nats';
import { connectTo, serverWith } from './server.mjs';

const [END_OF_BATCH, NO_MESSAGE] = [204, 404];

async function poll(connection, { key, from }) {
  const reply = createInbox();
  const answers = connection.subscribe(reply);
  const request = { next_by_subj: `s.${key}`, seq: from, batch: 100 };
  connection.publish('$JS.API.DIRECT.GET.s', JSON.stringify(request), { reply });
  const records = [];
  for await (const message of answers) {
    const { code, description } = message.headers;
    if (code === END_OF_BATCH || code === NO_MESSAGE) return records;
    if (code) throw new Error(`the server answered ${code} ${description}`);
    records.push([Number(message.headers.get('Nats-Sequence')), message.json()]);
  }
  throw new Error('the connection ended during a batch');
}

export default defineTarget({
  ...serverWith({ allow_direct: true }),
  name: 'nats-batches',
  workloads: ['log'],
  async open({ address, timeoutMs: timeout }) {
    const connection = await connectTo(address, timeout);
    const stream = connection.jetstream({ timeout });
    return {
      async invoke({ f, value }) {
        if (f === 'poll') return { ...value, records: await poll(connection, value) };
        const { seq } = await stream.publish(`s.${value.key}`, JSON.stringify(value.value));
        return { ...value, offset: seq };
      },
      close: () => connection.close(),
    };
  },
});
