// One file for each key, replaced by a rename. Mistakes: the file is written in place; all writes share a temporary file.
import fs from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { isFaulty, serve } from './kit.mjs';

const mistake = isFaulty ? process.argv[2] : undefined;
let writes = 0;
// Real processes need a file that stays empty for a while, or only a rare order of the kernel's threads shows it.
async function* slowly(text) {
  await sleep(5);
  yield text;
}
const contentOf = (value) => (process.argv[3] === 'slowly' ? slowly(String(value)) : String(value));
serve({
  read: async ({ key }) => JSON.parse((await fs.readFile(`key-${key}`, 'utf8').catch(() => '')) || 'null'),
  async write({ key, value }) {
    if (mistake === 'in-place') return fs.writeFile(`key-${key}`, String(value));
    const temporary = mistake === 'shared-name' ? `next-${key}` : `next-${writes++}`;
    await fs.writeFile(temporary, contentOf(value));
    await fs.rename(temporary, `key-${key}`);
  },
});
