import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { nodeStepsOf, watcherOf } from './node-steps.ts';
import { shellWords } from './shell-words.ts';

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'harness-steps-')));
afterAll(() => rmSync(folder, { recursive: true }));
mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
writeFileSync(join(folder, 'node_modules/.bin/serve'), '#!/usr/bin/env node\n');
writeFileSync(join(folder, '.env'), '# comment\nA="file"\n');
writeFileSync(join(folder, 'b.env'), 'A=b\n');
for (const name of ['app.js', 'index.js']) writeFileSync(join(folder, name), '');
writeFileSync(join(folder, 'watch.json'), JSON.stringify({ watch: ['src'], exec: 'ts-node a.ts', env: { A: 7 } }));
writeFileSync(join(folder, 'again.json'), JSON.stringify({ exec: 'nodemon --config again.json' }));

/** Each step as `directory A program parameters`, with the value of the variable A; or the obstacle. */
function steps(command: string, scripts: object): readonly string[] | string {
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ scripts, dependencies: { knex: '3' } }));
  const [first = '', ...words] = command.split(' ');
  const found = nodeStepsOf({ command: [first, ...words], environment: { A: '0' }, workingDirectory: folder });
  const short = (text: string): string => text.replaceAll(folder, '.');
  if ('obstacle' in found) return short(found.obstacle);
  return found.steps.map((step) =>
    short([step.workingDirectory, step.environment.A, step.program, ...step.parameters].join(' ')),
  );
}

const around = { prestart: 'node pre', start: 'node a', poststart: 'node post' };

test.each([
  ['npm start -- x', around, ['. 0 pre', '. 0 a x', '. 0 post']],
  ['node --run start', around, ['. 0 a']],
  ['pnpm run dev --x', { dev: 'A=1 node a && node b' }, ['. 1 a', '. 0 b --x']],
  ['yarn dev', { dev: 'cross-env A=1 npm run -s inner', inner: 'exec node a $A' }, ['. 1 a 1']],
  ['npm start', { start: 'echo go && export A=2 && cd api && tsx watch a.ts' }, ['./api 2 a.ts']],
  ['npm start', { start: 'serve "a && b"' }, ['. 0 ./node_modules/.bin/serve a && b']],
  ['pnpm exec serve -p 1', {}, ['. 0 ./node_modules/.bin/serve -p 1']],
  ['npm start', { start: 'env-cmd -- serve x && node a' }, ['. file ./node_modules/.bin/serve x', '. 0 a']],
  ['npm start', { start: 'env-cmd -f b.env --fallback node a -f c' }, ['. b a -f c']],
  ['npm start', { start: 'env-cmd --fallback -f none node a' }, ['. file a']],
  ['npm exec --no -- env-cmd --no-override node a', {}, ['. 0 a']],
  ['npm start', { start: 'dotenv -e b.env -- node a && dotenv -o -e b.env -- node b' }, ['. 0 a', '. b b']],
  ['npm start', { start: 'env-cmd -f none node a' }, 'whose script start uses env-cmd, which finds no file ./none'],
  ['npm start', { start: 'env-cmd -e test node a' }, 'whose script start uses env-cmd, which has the option -e'],
  ['npm start', { start: 'knex up' }, 'whose script start uses knex, which is not installed (run npm install in .)'],
  ['npm run dev', {}, 'which finds no script dev in ./package.json'],
  ['npm start', { start: 'node a | pino-pretty' }, 'whose script start uses |, which needs a shell'],
  ['npm start', { start: 'node a $(date)' }, 'whose script start uses (, which needs a shell'],
  ['npm start', { start: 'nest start' }, expect.stringMatching(/nest, which starts child .*ts-node .* src\/main.ts/)],
  ['npm start', { start: 'nodemon -L --watch b.env -r b.env app -q x -- -w' }, ['. 0 app x -w']],
  ['npm start', { start: 'nodemon -e ts --exec "A=1 node pre && tsx" app.js' }, ['. 1 pre', '. 0 app.js']],
  ['npm start', { start: 'nodemon -x "npm run go"', go: 'node a' }, ['. 0 a']],
  ['npm start', { start: 'nodemon --config watch.json x' }, ['. 7 a.ts x']],
  ['npm start', { start: 'nodemon --inspect=0.0.0.0:9229' }, ['. 0 index.js']],
  ['npm start', { start: 'tsnd --respawn --ignore-watch b -r b -- a.ts --watch x' }, ['. 0 a.ts --watch x']],
  ['npm start', { start: 'nodemon --cwd api' }, 'whose script start uses nodemon, which has the option --cwd'],
  ['nodemon --config b.env', {}, 'which cannot read b.env as JSON'],
  ['nodemon --config again.json', {}, 'which starts itself'],
  ['npm start', { ...around, prestart: 'sh a' }, 'whose script prestart uses sh, which is no Node.js program'],
  ['npm start', { start: 'npm start' }, 'whose script start uses the script start, which calls itself'],
  ['npm start -w api', {}, 'which has the option -w (local.workingDirectory can name the package)'],
])('%s with %j', (command, scripts, expected) => {
  expect(steps(command, scripts)).toEqual(expected);
});

test.each([
  `a  'b c' "d e"f '' \\ g`,
  `$A "$A" '$A' x$A.y $NONE "$NONE" $EMPTY`,
  `\${A} \${NONE:-8080} \${EMPTY:-x} \${EMPTY-x} "\\$A \\" \\n" a#b --x=$A`,
])('reads %s as sh does', (text) => {
  const env = { A: '1 2', EMPTY: '' };
  const printed = execFileSync('/bin/sh', ['-c', `printf '%s\\0' ${text}`], { env, encoding: 'utf8' });
  expect(shellWords(`printf ${text}`, env).slice(1)).toEqual(printed.split('\0').slice(0, -1));
});

test.each([
  ['nodemon app.js', 'nodemon'],
  ['rm -rf dist/* && make && PORT=1 npx nodemon app.js', 'nodemon'],
  ['sh -c "make && exec tsnd a.ts"', 'tsnd'],
  ['dotenv -- tsx watch a.ts', 'tsx watch'],
  ['make; nodemon app.js', 'nodemon'],
  ['make\nnodemon app.js', 'nodemon'],
  ['nodemon app.js 2>&1 | pino-pretty', 'nodemon'],
  ['tsc --watch & (cd . && node --watch app.js >~/log)', 'node --watch'],
  ['nodemon --watch src/* app.js', 'nodemon'],
  ['if test -f .env; then tsx watch a.ts; fi', 'tsx watch'],
  ['echo "a; nodemon" | tee nodemon.log; node app.js \\; nodemon', undefined],
  ['tsc --watch & node app.js', undefined],
  ['node --watch app.js', 'node --watch'],
  ['node --watch-path=src app.js', 'node --watch'],
  ['nest start --watch', 'nest start --watch'],
  ['nodemon --exitcrash app.js', undefined],
  ['node app.js --watch nodemon', undefined],
  ['tsx a.ts watch', undefined],
  ['npm install nodemon && nest start', undefined],
  ['etcdctl --watch', undefined],
])('the watcher of the script "%s" is %s', (dev, expected) => {
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ scripts: { start: 'npm run dev', dev } }));
  expect(watcherOf({ command: ['npm', 'start'], environment: {}, workingDirectory: folder })).toBe(expected);
});
