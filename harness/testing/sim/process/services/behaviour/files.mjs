/** Observations of the newer functions and options of `node:fs`. */
import { once } from 'node:events';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

const codeOf = (work) =>
  Promise.try(work).then(
    () => 'no error',
    (error) => error.code,
  );
const readers = [fs.readFileSync, promisify(fs.readFile), fs.promises.readFile];
const masked = (name) => `${Buffer.isBuffer(name) ? 'bytes of ' : ''}${String(name).replace(/\w{6}$/, 'XXXXXX')}`;

export const files = {
  async 'a file is read into a given buffer'() {
    fs.writeFileSync('short', 'text');
    fs.writeFileSync('empty', '');
    const seen = [];
    for (const read of readers) {
      const buffer = Buffer.alloc(6, '.');
      const content = await read('short', { buffer });
      seen.push(String(buffer), content.length, content.buffer === buffer.buffer);
      seen.push(await read('short', { encoding: 'hex', buffer: (size) => new Uint8Array(size) }));
      seen.push((await read('empty', { buffer })).length);
      for (const wrong of [Buffer.alloc(3), 'text']) seen.push(await codeOf(() => read('short', { buffer: wrong })));
    }
    return seen;
  },
  'properties that are no options': async () =>
    Promise.all(readers.map((read) => read('short', { encoding: 'utf8', retries: 3, path: 'other', fs }))),
  'the times of a file as instants'() {
    fs.utimesSync('short', 1, 2.5);
    return [false, true].map((bigint) => {
      const stats = fs.statSync('short', { bigint });
      const others = [stats.ctimeInstant, stats.birthtimeInstant].map((time) => time instanceof Temporal.Instant);
      return [String(stats.atimeInstant), String(stats.mtimeInstant), ...others, stats.isFile()];
    });
  },
  'the class of stats': () => fs.statSync('short') instanceof fs.Stats,
  'a stat that is aborted': () =>
    Promise.all(
      [promisify(fs.stat), promisify(fs.lstat), fs.promises.stat].map((stat) =>
        codeOf(() => stat('short', { signal: AbortSignal.abort() })),
      ),
    ),
  async 'temporary directories that remove themselves'() {
    const paths = [];
    {
      using first = fs.mkdtempDisposableSync('one-');
      await using second = await fs.promises.mkdtempDisposable('two-');
      paths.push(first.path, second.path);
      for (const path of paths) fs.writeFileSync(`${path}/file`, 'text');
    }
    return paths.map((path) => [masked(path), fs.existsSync(path)]);
  },
  async 'temporary files'() {
    const made = [fs.mkstempSync('one-'), await promisify(fs.mkstemp)(Buffer.from('two-'))];
    for (const { fd } of made) fs.writeSync(fd, 'text');
    const { path, handle } = await fs.promises.mkstemp('three-');
    await handle.writeFile('text');
    await handle.close();
    const seen = [...made, { path }].map((one) => [
      masked(one.path),
      fs.readFileSync(one.path, 'utf8'),
      fs.statSync(one.path).mode & 0o777,
    ]);
    return [seen, await codeOf(() => fs.mkstempSync('missing/file-'))];
  },
  'a file as a blob': () => fs.openAsBlobSync('short').text(),
  async 'the entries of a directory'() {
    fs.mkdirSync('listed/inner', { recursive: true });
    return Array.fromAsync(fs.opendirSync('listed').entries(), ({ name }) => name);
  },
  'an option that Node.js has removed': () => fs.rmdirSync('listed', { recursive: true }),
  async 'a log that is flushed in intervals'() {
    const stream = new fs.Utf8Stream({ dest: 'log', minLength: 4096, periodicFlush: 300 });
    const before = performance.now();
    stream.write('line');
    const alive = sleep(400);
    await once(stream, 'write');
    const waited = performance.now() - before > 250;
    stream.end();
    await alive;
    return [waited, fs.readFileSync('log', 'utf8')];
  },
};
