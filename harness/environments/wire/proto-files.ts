/**
 * Reads the `.proto` files that a target names, with all that they import. A target names no include path, so an import
 * is looked for where `protoc -I` would usually find it. `proto-values.ts` decodes messages with the result.
 */
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, relative, resolve } from 'node:path';
import type { Method, NamespaceBase, ReflectionObject, Root } from 'protobufjs';
import { textOf } from '../../../histories/runs/text-decoder.ts';
import { UserError } from '../../core/errors.ts';
import { filesBelow } from '../../core/files-below.ts';

const require = createRequire(import.meta.url);

export const protobuf = (): typeof import('protobufjs') => require('protobufjs');

/** The methods by their paths, such as `/etcdserverpb.KV/Put`. Throws a UserError. `paths` begin in `folder`. */
export function readProtoFiles(paths: readonly string[], folder: string): ReadonlyMap<string, Method> {
  const files = new ProtoFiles(paths, folder);
  const methods = new Map<string, Method>();
  for (const one of below(files.resolved())) {
    if (!(one instanceof protobuf().Service)) continue;
    for (const method of one.methodsArray) methods.set(`/${one.fullName.slice(1)}/${method.name}`, method);
  }
  if (methods.size === 0)
    throw new UserError(`no service is defined in ${paths.join(', ')}: name the file that has it`);
  return methods;
}

function* below({ nestedArray = [] }: Partial<Pick<NamespaceBase, 'nestedArray'>>): Generator<ReflectionObject> {
  for (const one of nestedArray) {
    yield one;
    if (one instanceof protobuf().Namespace) yield* below(one);
  }
}

class ProtoFiles {
  readonly #root = new (protobuf().Root)();
  readonly #folder: string;
  readonly #named: readonly string[];
  readonly #read = new Set<string>();
  /** Many imports only define options, so a missing one matters only if a type is missing, too. */
  readonly #missing = new Set<string>();

  constructor(paths: readonly string[], folder: string) {
    this.#folder = folder;
    this.#named = paths.flatMap((path) => {
      const files = filesAt(resolve(folder, path));
      if (files.length > 0) return files;
      throw new UserError(
        `${path} is no file, and no folder with .proto files: give a path from the folder of the target file`,
      );
    });
  }

  resolved(): Root {
    for (const file of this.#named) this.#add(file);
    // An extension of a message that was not found is one of an option.
    this.#root.deferred.length = 0;
    for (const one of below(this.#root)) {
      const { Type, Service } = protobuf();
      const users = one instanceof Type ? one.fieldsArray : one instanceof Service ? one.methodsArray : [];
      for (const user of users) this.#resolve(user, one.filename);
    }
    this.#root.resolveAll();
    return this.#root;
  }

  #resolve(user: ReflectionObject, file: string | null): void {
    try {
      user.resolve();
    } catch (error) {
      const [, type = ''] = /no such (?:type: |Type or Enum ')([\w.]+)/.exec(String(error)) ?? [];
      const advice =
        this.#missing.size === 0
          ? 'correct it, or add its file to proto'
          : `add its file to proto (these imports were not found: ${[...this.#missing].join(', ')})`;
      const problem = `${user.fullName.slice(1)} has the unknown type ${type}: ${advice}`;
      throw new UserError(`${this.#shown(user.filename ?? file ?? '')}: ${problem}`);
    }
  }

  #add(file: string): void {
    if (this.#read.has(file)) return;
    this.#read.add(file);
    const { parse, common } = protobuf();
    // The library has these as data, and a second copy would clash with them.
    const known = common.get(/google\/protobuf\/\w+\.proto$/.exec(file)?.[0] ?? '');
    if (known !== null) {
      this.#root.addJSON(known.nested ?? {});
      return;
    }
    let imports: readonly string[];
    try {
      Object.assign(parse, { filename: file });
      const parsed = parse(textOf(readFileSync(file), this.#shown(file)), this.#root, { keepCase: true });
      imports = [...(parsed.imports ?? []), ...(parsed.weakImports ?? [])];
    } catch (error) {
      if (error instanceof UserError || !(error instanceof Error)) throw error;
      const [place = '', line] = / \((?:.*, )?line (\d+)\)$/.exec(error.message) ?? [];
      const problem = error.message.replace(place, '').replace(/^illegal [\w ]+ 'null'.*/, 'the file ends too early');
      throw new UserError(`${this.#shown(file)}${line ? `:${line}` : ''}: ${problem}: correct it, or leave it out`);
    }
    for (const name of imports) {
      const found = this.#find(name, file);
      if (found === undefined) this.#missing.add(name);
      else this.#add(found);
    }
  }

  #find(name: string, importer: string): string | undefined {
    if (protobuf().common.get(name) !== null) return name;
    const folders = foldersAbove(importer);
    // An import may begin with the name of its repository, as `etcd/api/mvccpb/kv.proto` does.
    const words = name.split('/');
    const tails = words.map((_, at) => words.slice(at).join('/')).slice(0, Math.max(1, words.length - 1));
    const [whole = name, ...shorter] = tails;
    const candidatesOf = (tail: string): readonly string[] => [
      ...folders.map((folder) => join(folder, tail)),
      ...this.#named.filter((file) => file.endsWith(`/${tail}`)),
    ];
    const bundled = join(dirname(require.resolve('protobufjs/package.json')), name);
    const own = [...candidatesOf(whole), ...shorter.flatMap(candidatesOf)];
    return [...own, ...(name.startsWith('google/') ? [bundled] : [])].find((file) => file !== importer && isFile(file));
  }

  #shown(file: string): string {
    return relative(this.#folder, file);
  }
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

function filesAt(path: string): readonly string[] {
  if (isFile(path)) return [path];
  try {
    const isOwn = (name: string): boolean => name.endsWith('.proto') && !/(?:^|\/)(?:node_modules\/|\.)/.test(name);
    return filesBelow(path)
      .filter(isOwn)
      .sort()
      .map((name) => join(path, name));
  } catch {
    return [];
  }
}

const foldersAbove = (path: string): readonly string[] =>
  dirname(path) === path ? [] : [dirname(path), ...foldersAbove(dirname(path))];
