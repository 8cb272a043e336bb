/** Observations of the process and its operating system. */
import crypto from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';

export const system = {
  'environment variables are texts'() {
    process.env.RETRIES = 3;
    return process.env.RETRIES;
  },
  'a file with environment variables'() {
    fs.writeFileSync('.env', 'FROM_FILE=yes');
    process.loadEnvFile();
    return process.env.FROM_FILE;
  },
  'another working directory'() {
    fs.mkdirSync('folder');
    process.chdir('folder');
    fs.writeFileSync('draft', 'text');
    fs.renameSync('draft', 'file');
    process.chdir('..');
    return fs.readFileSync('folder/file', 'utf8');
  },
  'a working directory that does not exist': () => process.chdir('missing'),
  'the mask of file permissions': () => process.umask(process.umask(0o077)),
  'the options of node': () => process.execArgv,
  'no channel to a parent': () => [typeof process.send, process.connected],
  async 'a rejection that nobody handles'() {
    void Promise.reject(new Error('rejected'));
    return (await once(process, 'unhandledRejection'))[0].message;
  },
  async 'callbacks continue after an error that nobody catches'() {
    setTimeout(() => {
      throw new Error('thrown');
    });
    return (await once(process, 'uncaughtException'))[0].message;
  },
  'no callback captures errors': () => process.hasUncaughtExceptionCaptureCallback(),
  'random numbers in a part of an array': () =>
    [...crypto.randomFillSync(new BigUint64Array(4), 1, 2)].map((number) => number !== 0n),
};
