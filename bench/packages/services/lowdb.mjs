/** Keeps a set in a JSON file. */
import { JSONFilePreset } from 'lowdb/node';
import { isFaulty, OWN, serve } from './serve.mjs';

const db = await JSONFilePreset(`${OWN}/db.json`, { elements: [] });

serve({
  async add({ element }) {
    // The mistake: reading the file again drops the elements that other requests are still writing.
    if (isFaulty) await db.read();
    await db.update(({ elements }) => elements.push(element));
  },
  async read() {
    const elements = [...db.data.elements];
    // A kill must not take back what a client has seen.
    await db.write();
    return { elements };
  },
});
