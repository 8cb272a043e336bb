/** Reads the progress of a build or pull. Needs no engine. */
import { Readable } from 'node:stream';
import Docker from 'dockerode';
import { expect, test } from 'vitest';
import { waitForProgress } from './images.ts';

test('a line with an error fails the build', async () => {
  const ending = (line: string) => waitForProgress(new Docker(), Readable.from(['{"stream":"Step 1/2"}\n', line]));
  await expect(ending('{"stream":"Step 2/2"}\n')).resolves.toBeUndefined();
  await expect(ending('{"errorDetail":{"message":"no such host"}}\n')).rejects.toThrow('no such host');
  await expect(ending('{"error":"no space left"}\n')).rejects.toThrow('no space left');
});
