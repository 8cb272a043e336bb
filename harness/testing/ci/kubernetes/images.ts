/**
 * Builds container images without a registry or an engine, in the format of `docker save`. They share one layer, which
 * has a few programs of this machine, the built package with its dependencies, and the projects.
 */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync, globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { root } from '../../built.ts';

/** The text of each file of each project. */
export type Projects = { readonly [name: string]: { readonly [file: string]: string } };

export const imageOf = (project: string): string => `test.invalid/${project}:1`;

const PROGRAMS = ['node', 'sh', 'cksum', 'cut', 'find', 'ln', 'mkdir', 'readlink', 'rm', 'seq', 'sleep'];

/** Writes images.tar into the folder. The image `pause` holds the namespaces of a pod. */
export async function writeImages(folder: string, projects: Projects): Promise<void> {
  await writeLayer(folder, projects);
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(join(folder, 'layer.tar'))) hash.update(chunk);
  const rootfs = { type: 'layers', diff_ids: [`sha256:${hash.digest('hex')}`] };
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  const manifest = ['pause', ...Object.keys(projects)].map((name) => {
    const start = name === 'pause' ? { Cmd: ['sleep', 'infinity'] } : { WorkingDir: `/projects/${name}` };
    // This user has no home, and can write to the volume only because of fsGroup.
    const config = { ...start, User: '1234:1234', Env: [`PATH=${process.env.PATH}`] };
    writeFileSync(join(folder, `${name}.json`), JSON.stringify({ os: 'linux', architecture, rootfs, config }));
    return { Config: `${name}.json`, RepoTags: [imageOf(name)], Layers: ['layer.tar'] };
  });
  writeFileSync(join(folder, 'manifest.json'), JSON.stringify(manifest));
  const files = ['manifest.json', 'layer.tar', ...manifest.map(({ Config }) => Config)];
  await execa('tar', ['--create', '--remove-files', '--file=images.tar', ...files], { cwd: folder });
}

async function writeLayer(folder: string, projects: Projects): Promise<void> {
  const add = (from: string, words: readonly string[]) =>
    execa('tar', ['--append', '--mode=a+rX', `--file=${join(folder, 'layer.tar')}`, ...words], { cwd: from });

  const programs = (await execa('which', PROGRAMS, { lines: true })).stdout;
  const libraries = (await execa('ldd', programs)).stdout.match(/\/\S+(?= \(0x)/g) ?? [];
  const system = new Set(['/tmp', '/etc/ld.so.cache', '/usr/bin/env', ...programs, ...libraries]);
  await add('/', ['--dereference', '--no-recursion', ...system]);

  const lock: { readonly packages: { readonly [path: string]: { readonly dev?: true } } } = JSON.parse(
    readFileSync(join(root, 'package-lock.json'), 'utf8'),
  );
  const dependencies = Object.entries(lock.packages).flatMap(([path, { dev }]) =>
    path !== '' && !dev && existsSync(join(root, path)) ? [path] : [],
  );
  await add(root, ['--hard-dereference', ...dependencies]);
  const own = globSync(['package.json', 'bin/*', 'dist/**/*.{js,wasm,html}'], { cwd: root });
  await add(root, ['--hard-dereference', '--transform=s,^,node_modules/consistency-harness/,', ...own]);

  for (const [name, files] of Object.entries(projects)) {
    const project = join(folder, 'projects', name);
    mkdirSync(join(project, 'node_modules', '.bin'), { recursive: true });
    symlinkSync(
      '/node_modules/consistency-harness/bin/harness.js',
      join(project, 'node_modules/.bin/consistency-harness'),
    );
    for (const [file, text] of Object.entries(files)) writeFileSync(join(project, file), text);
  }
  await add(folder, ['projects']);
}
