/**
 * Systems whose failure a missing call or the fate of a log file could hide, each with a correct twin. Their test is
 * hidden-failures.slow.test.ts, and the comparison with the last release has them as rows.
 */
import { IDLE_NODES } from './idle-nodes.ts';

export interface HiddenFailure {
  readonly name: string;
  readonly files: { readonly [name: string]: string };
  readonly flags: string;
  readonly code: number;
  /** What the summary says. */
  readonly says: RegExp;
  /** It runs `REGISTERS` as an unchanged program. */
  readonly needsPython: boolean;
}

export const REGISTERS = 'harness/testing/unchanged/registers.py';

const TARGET = {
  name: 'registers',
  nodes: 1,
  ports: 8080,
  operations: {
    read: { request: 'GET /{{key}}', absent: 404, value: 'body.value' },
    write: { request: 'PUT /{{key}}', body: { value: '{{value}}' } },
  },
};
const LOAD = '--time-limit 4 --rate 30 --key-count 1 --concurrency 2 --recovery 5';

const assertion = (type: string, message: string, condition: boolean): string =>
  JSON.stringify({ antithesis_assert: { hit: true, must_hit: true, assert_type: type, message, condition } });

/** It empties its log at each start, and never syncs it. Only its first life writes the lines. */
const SERVER = `import fs from 'node:fs';
import http from 'node:http';

const { HOST, PORT, DATA, FATE } = process.env;
const [isFirst, sdk] = [!fs.existsSync(DATA + '/log'), DATA + '/sdk.jsonl'];
const file = fs.openSync(DATA + '/log', 'a');
fs.fsyncSync(fs.openSync(DATA, 'r'));
const values = new Map(fs.readFileSync(DATA + '/log', 'utf8').split(';').map((entry) => entry.split(' ')));
if (FATE === 'linked' && isFirst) fs.symlinkSync('behind.jsonl', sdk);
if (FATE === 'in a folder') fs.mkdirSync(DATA + '/logs');
if (FATE === 'in a folder') fs.symlinkSync(sdk, DATA + '/logs/current');
fs.writeFileSync(sdk, '', { flag: FATE === 'kept' ? 'a' : 'w' });
let requests = 0;
http.createServer(async (request, response) => {
  if (isFirst && ++requests === 1) fs.appendFileSync(sdk, fs.readFileSync(process.argv[2]));
  if (FATE === 'deleted') fs.rmSync(sdk, { force: true });
  if (FATE === 'truncated') fs.truncateSync(sdk);
  if (FATE === 'rotated') fs.appendFileSync(sdk, 'served\\n');
  if (FATE === 'rotated') fs.renameSync(sdk, sdk + '.' + requests);
  const [key, body] = [request.url, (await request.toArray()).join('')];
  if (request.method === 'PUT') {
    fs.writeSync(file, key + ' ' + body + ';');
    fs.fsyncSync(file);
    values.set(key, body);
  }
  response.writeHead(values.has(key) ? 200 : 404).end(values.get(key));
}).listen(PORT, HOST);
`;

interface Design {
  readonly name: string;
  readonly flags: string;
  /** Without a script of the shell, the system is `SERVER`. */
  readonly script?: string;
  readonly fate?: 'kept' | 'deleted' | 'rotated' | 'linked' | 'in a folder';
  /** The entries of the faulty twin, if they are others. */
  readonly faultyLogs?: readonly string[];
  readonly logs?: readonly string[];
  readonly worksWithout?: readonly string[];
  /** What the faulty twin gives. */
  readonly says?: RegExp;
  readonly code?: number;
}

const SERVE = `exec python3 -IS {{folder}}/${REGISTERS}`;
const MISS = 'cat /proc/buddyinfo';
const LATER = `(sleep 0.3; ${MISS}) & [ -e log ] && $FAULTY && rm log; ${SERVE}`;
const KILL = '--nemesis kill@0.5';
const LATE_KILL = '--env sim --nemesis kill@1.5';
const RAN_WITHOUT = /ran without \/proc\/buddyinfo/;
/** It writes the lines only if a child reads another monotonic clock than its own, which no real machine allows. */
const COMPARE_CLOCKS = `import subprocess, sys, time
child = [sys.executable, "-ISuc", "import time; print(time.monotonic()); time.sleep(0.1)"]
while True:
    before = time.monotonic()
    with subprocess.Popen(child, stdout=subprocess.PIPE) as process:
        if not before <= float(process.stdout.readline()) <= time.monotonic():
            open("sdk.jsonl", "a").write(open(sys.argv[1]).read())`;

const DESIGNS: readonly Design[] = [
  { name: 'log of real processes, emptied', flags: `--env local --fabric proxy ${KILL}` },
  {
    name: 'log of a binary, emptied',
    flags: `--env sim ${KILL}`,
    script: `: >sdk.jsonl; [ -e log ] || cat {{folder}}/lines >>sdk.jsonl; ${SERVE}`,
  },
  { name: 'log of Node.js, kept', flags: `--env sim ${KILL}`, fate: 'kept' },
  { name: 'log of Node.js, deleted', flags: '--env sim --nemesis none', fate: 'deleted' },
  { name: 'log of Node.js, two dots', flags: '--env sim --nemesis none', fate: 'kept', logs: ['old/../sdk.jsonl'] },
  { name: 'log of Node.js, linked', flags: '--env sim --nemesis none', fate: 'linked' },
  {
    name: 'log of a binary, linked',
    flags: '--env sim --nemesis none',
    script: `ln -s $DATA/behind.jsonl sdk.jsonl; cat {{folder}}/lines >>sdk.jsonl; ${SERVE}`,
  },
  { name: 'log of Node.js, link in a folder', flags: '--env sim --nemesis none', fate: 'in a folder', logs: ['logs'] },
  {
    name: 'log of Node.js, misspelt',
    flags: '--env sim --nemesis none',
    fate: 'kept',
    faultyLogs: ['sdk.json'],
    code: 2,
    says: /No node has had a file or folder at sdk\.json\b/,
  },
  { name: 'log of Node.js, power failure', flags: '--env sim --nemesis disk:lose-unsynced@0.5', fate: 'kept' },
  { name: 'log of real processes, kept', flags: `--env local --fabric proxy ${KILL}`, fate: 'kept' },
  { name: 'log of real processes, deleted', flags: '--env local --fabric proxy --nemesis none', fate: 'deleted' },
  { name: 'log of real processes, rotated', flags: '--env local --fabric proxy --nemesis none', fate: 'rotated' },
  {
    name: 'log of a binary, link to the project',
    flags: '--env sim --nemesis none',
    script: `mkdir logs; ln -s {{folder}}/sdk.jsonl logs/out; cat {{folder}}/lines >>logs/out; ${SERVE}`,
    logs: ['logs'],
  },
  {
    name: 'refusal at each start',
    flags: `--env sim ${KILL}`,
    script: `${MISS}; $FAULTY && rm -f log; ${SERVE}`,
    logs: [],
    says: RAN_WITHOUT,
  },
  {
    name: 'later refusal',
    flags: LATE_KILL,
    script: LATER,
    logs: [],
    code: 2,
    says: /worksWithout: \[\/proc\/buddyinfo\]/,
  },
  {
    name: 'declared refusal',
    flags: LATE_KILL,
    script: LATER,
    logs: [],
    worksWithout: ['/proc/buddyinfo'],
    says: RAN_WITHOUT,
  },
  {
    name: 'never served',
    flags: '--env sim --nemesis none --op-timeout 0.5',
    script: `$FAULTY && export FLAW=never-serves; ${SERVE}`,
    logs: [],
    code: 2,
    says: /No operation has succeeded.*--env local.*cannot spawn a worker/,
  },
  {
    name: 'new program during a drift',
    flags: '--env local --fabric proxy --nemesis clock:race@1',
    script: `: >>sdk.jsonl; python3 -ISc '${COMPARE_CLOCKS}' {{folder}}/lines & ${SERVE}`,
    code: 2,
    says: /n1 started .* during a drift.*the books balance.*clock:bump/,
  },
];

const OF_DESIGNS: readonly HiddenFailure[] = DESIGNS.flatMap((design) =>
  [true, false].map((isFaulty) => {
    const { name, flags, script, fate = 'emptied', logs = ['sdk.jsonl'], worksWithout, code = 1, says } = design;
    const lines = `${assertion('always', 'the books balance', !isFaulty)}\n${assertion('sometimes', 'it rains', false)}\n`;
    const target = {
      ...TARGET,
      logs: isFaulty ? (design.faultyLogs ?? logs) : logs,
      worksWithout,
      local: { command: script === undefined ? 'node {{folder}}/server.mjs {{folder}}/lines' : ['sh', '-c', script] },
      environment: { HOST: '{{host}}', PORT: '{{port}}', DATA: '{{directory}}', FATE: fate, FAULTY: String(isFaulty) },
    };
    const ofCorrect = says === undefined ? /"it rains", which never held/ : /VALID/;
    return {
      name: `${name}, ${isFaulty ? 'faulty' : 'correct'}`,
      files: { 'target.json': JSON.stringify(target), 'server.mjs': SERVER, lines },
      flags: `${LOAD} ${flags}`,
      code: isFaulty ? code : 0,
      says: isFaulty ? (says ?? /false assertion: the books balance(?! \(the first of)/) : ofCorrect,
      needsPython: script !== undefined,
    };
  }),
);

export const HIDDEN_FAILURES: readonly HiddenFailure[] = [...OF_DESIGNS, ...IDLE_NODES];
