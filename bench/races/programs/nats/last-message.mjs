// Registers as in a key-value bucket: the stream keeps one message for each subject, and a read asks for the last one.
import { defineTarget } from 'consistency-harness';
import { connectTo, serverWith } from './server.mjs';

const NO_MESSAGE = 10037;

export default defineTarget({
  ...serverWith({ max_msgs_per_subject: 1 }),
  name: 'nats-last-message',
  workloads: ['rw-register'],
  async open({ address, timeoutMs: timeout }) {
    const connection = await connectTo(address, timeout);
    const { streams } = await connection.jetstreamManager({ timeout, checkAPI: false });
    const stream = connection.jetstream({ timeout });
    async function read(subject) {
      try {
        return (await streams.getMessage('s', { last_by_subj: subject })).json();
      } catch (error) {
        if (error.api_error?.err_code === NO_MESSAGE) return null;
        throw error;
      }
    }
    return {
      async invoke({ f, value }) {
        if (f === 'read') return { ...value, value: await read(`s.${value.key}`) };
        await stream.publish(`s.${value.key}`, JSON.stringify(value.value));
        return value;
      },
      close: () => connection.close(),
    };
  },
});
