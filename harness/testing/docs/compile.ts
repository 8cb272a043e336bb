/**
 * Compiles the TypeScript examples of all documents against the sources, as if they were stored at the paths that they
 * name. Nothing is written to disk. Examples can import each other, also from other documents.
 */
import { posix } from 'node:path';
import { createFileSystemLayer } from 'typescript/fs';
import { type CompilerOptions, flattenDiagnosticMessage } from 'typescript/sync';
import { compiler } from '../../core/typescript.ts';
import { ROOT, type TextFile } from '../tidy/source.ts';
import { type Block, blocksOf } from './blocks.ts';

/** Returns the errors of the compiler, with the line numbers of the documents. */
export function compileExamples(documents: readonly TextFile[]): string[] {
  const examples = new Map<string, Example>();
  for (const { path: document, text } of documents) {
    for (const block of blocksOf(text)) {
      const path = block.attributes.get('check');
      if (path !== undefined && block.language !== 'yaml') examples.set(posix.join(ROOT, path), { ...block, document });
    }
  }
  using snapshot = compiler().createSnapshot({
    fileSystem: createFileSystemLayer([...examples].map(([path, { text }]) => [path, text])),
    createPrograms: [{ rootFiles: [...examples.keys()], compilerOptions: options() }],
  });
  const [program] = snapshot.operation.createdPrograms;
  return [...examples].flatMap(([path, { document, line }]) => {
    if (program.getSourceFile(path) === undefined) return [`${document}:${line}: check= must name a TypeScript file`];
    return [...program.getSyntacticDiagnostics(path), ...program.getSemanticDiagnostics(path)].map(
      (found) => `${document}:${line + (found.startPosition?.line ?? 0)}: ${flattenDiagnosticMessage(found, ' ')}`,
    );
  });
}

interface Example extends Block {
  readonly document: string;
}

/** The compiler options of the project. */
function options(): CompilerOptions {
  return {
    ...compiler().parseConfigFile(`${ROOT}tsconfig.json`).options,
    noEmit: true,
    // Examples import the package by its name, which stands for the sources here.
    paths: {
      'consistency-harness': [`${ROOT}harness/index.ts`],
      'consistency-harness/checkers': [`${ROOT}checkers/index.ts`],
      'consistency-harness/histories': [`${ROOT}histories/index.ts`],
    },
  };
}
