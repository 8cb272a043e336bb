/** Copies the sources that a reader gets. Tests, changelogs, patches and the comments of a wrapper could name the bug. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { parse, stringify } from 'yaml';
import type { Release } from '../field/bugs.ts';

const SOURCE = /\.(?:rs|go|java|proto)$/;
const TEST = /(?:^|\/)(?:\w*tests?|testdata)(?:\/|\.\w+$)/;
const TEST_MODULE = /^#\[cfg\(test\)\]\n(?:pub )?mod \w+ \{\n[\s\S]*?^\}/gm;
const STRING_OR_COMMENT = /("(?:\\.|[^"\\\n])*"|'\\?.'|`[^`]*`)|\/\/.*|\/\*[\s\S]*?\*\//g;

/** Stack traces name lines, so their numbers stay. */
const blank = (text: string): string => text.replace(/.+/g, '');

function copySources(from: string, to: string, change: (text: string) => string): void {
  for (const path of readdirSync(from, { recursive: true, encoding: 'utf8' })) {
    if (!SOURCE.test(path) || TEST.test(path)) continue;
    mkdirSync(dirname(join(to, path)), { recursive: true });
    writeFileSync(join(to, path), `${change(readFileSync(join(from, path), 'utf8')).trimEnd()}\n`);
  }
}

export function copyWrapper(project: string, to: string): void {
  copySources(project, to, (text) => text.replace(STRING_OR_COMMENT, (all, string?: string) => string ?? blank(all)));
  // The variants leave out the settings that are known to fail.
  const { variants: _, ...target } = parse(readFileSync(join(project, 'target.yaml'), 'utf8'));
  writeFileSync(join(to, 'target.yaml'), stringify(target));
}

export async function copyLibrary(release: Release, project: string, to: string): Promise<void> {
  copySources(await sourceFolder(release, project), to, (text) => text.replace(TEST_MODULE, blank));
}

/** The library is the first package of its row. */
async function sourceFolder({ cargo, goModules, maven }: Release, cwd: string): Promise<string> {
  const run = async (program: string, ...words: string[]) => (await execa(program, words, { cwd })).stdout;
  const [[crate], [module], [artifact = []]] = [Object.keys(cargo), Object.keys(goModules), Object.entries(maven)];
  if (module !== undefined) return run('go', 'list', '-f', '{{.Dir}}', module);
  if (crate !== undefined) {
    const { packages } = JSON.parse(await run('cargo', 'metadata', '--format-version', '1')) as {
      readonly packages: readonly { readonly name: string; readonly manifest_path: string }[];
    };
    const found = packages.find(({ name }) => name === crate);
    if (found === undefined) throw new Error(`the wrapper does not use ${crate}`);
    return join(dirname(found.manifest_path), 'src');
  }
  const sources = `-Dartifact=${artifact.join(':')}:jar:sources`;
  await run('mvn', 'dependency:unpack', '-B', '-q', '-gs', 'central.xml', sources, '-DoutputDirectory=sources');
  return join(cwd, 'sources');
}
