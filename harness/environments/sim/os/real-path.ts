/** Follows the symbolic links in a path on a simulated disk. It does not see the real files below that disk. */

export interface Tree<File> {
  readonly root: File;
  childOf(directory: File, name: string): File | undefined;
  /** Undefined if the file is no link. */
  targetOf(file: File): string | undefined;
}

/** Linux follows at most this many links in one path. */
const MAX_LINKS = 40;

/** Undefined if the path leads to no file. The path that it returns has no link. */
export function resolveIn<File>(tree: Tree<File>, path: string): { file: File; path: string } | undefined {
  const [left, names, files]: [string[], string[], File[]] = [path.split('/'), [], []];
  let links = 0;
  for (let name = left.shift(); name !== undefined; name = left.shift()) {
    if (name === '' || name === '.') continue;
    if (name === '..') {
      names.pop();
      files.pop();
      continue;
    }
    const file = tree.childOf(files.at(-1) ?? tree.root, name);
    if (file === undefined) return undefined;
    const target = tree.targetOf(file);
    if (target === undefined) {
      names.push(name);
      files.push(file);
      continue;
    }
    if (++links > MAX_LINKS) return undefined;
    if (target.startsWith('/')) names.length = files.length = 0;
    left.unshift(...target.split('/'));
  }
  return { file: files.at(-1) ?? tree.root, path: `/${names.join('/')}` };
}
