/**
 * Compiles the TypeScript examples of all documents against the sources, as if they were stored at the paths that they
 * name. Nothing is written to disk. Examples can import each other, also from other documents.
 */
import { posix } from 'node:path';
import ts from 'typescript';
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
  const program = ts.createProgram([...examples.keys()], options(), hostOf(examples));
  return [...examples].flatMap(([path, { document, line }]) => {
    const source = program.getSourceFile(path);
    // Without a file, the compiler would check all sources.
    if (source === undefined) return [`${document}:${line}: check= must name a TypeScript file`];
    const found = [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)];
    return found.map(({ messageText, start = 0 }) => {
      const at = line + source.getLineAndCharacterOfPosition(start).line;
      return `${document}:${at}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`;
    });
  });
}

interface Example extends Block {
  readonly document: string;
}

/** The compiler options of the project. */
function options(): ts.CompilerOptions {
  const { config } = ts.readConfigFile(`${ROOT}tsconfig.json`, ts.sys.readFile);
  return {
    ...ts.parseJsonConfigFileContent({ ...config, include: [], files: [] }, ts.sys, ROOT).options,
    noEmit: true,
    // Examples import the package by its name, which stands for the sources here.
    paths: {
      'consistency-harness': [`${ROOT}harness/index.ts`],
      'consistency-harness/checkers': [`${ROOT}checkers/index.ts`],
      'consistency-harness/histories': [`${ROOT}histories/index.ts`],
    },
  };
}

function hostOf(examples: ReadonlyMap<string, Block>): ts.CompilerHost {
  const host = ts.createCompilerHost(options());
  const { fileExists, readFile } = host;
  host.fileExists = (path) => examples.has(path) || fileExists(path);
  host.readFile = (path) => examples.get(path)?.text ?? readFile(path);
  const { getSourceFile } = host;
  host.getSourceFile = (path, languageVersion, ...rest) => {
    const example = examples.get(path);
    return example === undefined
      ? getSourceFile(path, languageVersion, ...rest)
      : ts.createSourceFile(path, example.text, languageVersion);
  };
  // The folder of an example may not exist on disk.
  host.directoryExists = (path) =>
    ts.sys.directoryExists(path) || [...examples.keys()].some((of) => of.startsWith(path));
  return host;
}
