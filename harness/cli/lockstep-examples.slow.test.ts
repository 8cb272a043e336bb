/** Builds the examples in lockstep with their toolchains, and tests each without and with its bug. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { execa, execaSync } from 'execa';
import { expect, test } from 'vitest';
import { root } from '../testing/built.ts';
import { Sandbox } from '../testing/cli.ts';

const sandbox = new Sandbox();
const LOAD = '--seed 1 --time-limit 15 --rate 20 --key-count 1 --op-timeout 0.2';

test.for([
  ['python', 'python3 --version'],
  ['go', 'go build -o node .'],
  ['rust', 'cargo build --release'],
  ['java', "mvn -q dependency:copy-dependencies -DoutputDirectory=lib && javac -cp 'lib/*' -d lib *.java"],
])(
  'the example in %s is valid, and its bug is found',
  { timeout: 900_000 },
  async ([language = '', build = ''], { skip }) => {
    const [tool] = build.split(' ');
    const isMissing = execaSync('sh', ['-c', `command -v ${tool}`], { reject: false }).failed;
    skip(isMissing && !process.env.HARNESS_REQUIRE?.includes('servers'), `${tool} is not installed`);
    cpSync(join(root, 'examples/lockstep', language), sandbox.path(), { recursive: true });
    await execa('sh', ['-c', build], { cwd: sandbox.path() });
    const line = `test --target ${sandbox.path('target.yaml')} --nodes 3 ${LOAD}`;
    const faults = `partition@2,kill@2,pause@2,clock@2,disk@2,packet@2${language === 'python' ? '' : ',operator@1'}`;
    const { result } = await sandbox.json(`${line} --nemesis ${faults}`);
    expect([result.valid, result.tested?.warnings]).toEqual([true, undefined]);
    expect((await sandbox.run(`${line} --nemesis disk:fail-sync@1,disk:torn-write@2`)).code).toBe(0);
    const { code } = await sandbox.run(
      `${line} --bug no-sync --nemesis adversary:power+disk+steps=2000 --test-count 30 --jobs 1 --fail-fast`,
    );
    expect(code).toBe(1);
  },
);
