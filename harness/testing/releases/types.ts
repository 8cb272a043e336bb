/**
 * Lists exports with their members, arguments and results, as the TypeScript compiler resolves them. So a member counts
 * whether it is declared, inherited or picked from another type. Types of Node.js and of other packages are only named.
 */
import * as syntax from 'typescript/ast';
import * as ts from 'typescript/sync';
import { compiler } from '../../core/typescript.ts';
import type { Item } from './surface.ts';

export interface Module {
  /** The path from the root of the repository. */
  readonly file: string;
  /** Gets a member for each export. */
  readonly item: Item;
  /** Default: all exports. */
  readonly names?: readonly string[];
}

export function addExports(root: string, modules: readonly Module[]): void {
  const { options } = compiler().parseConfigFile(`${root}tsconfig.json`);
  using program = compiler().createProgram(
    modules.map(({ file }) => `${root}${file}`),
    options,
  );
  const { checker } = program.getProject();
  const walk = new TypeWalk(checker);
  for (const { file, item, names } of modules) {
    const source = program.getSourceFile(`${root}${file}`);
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} is not a module`);
    walk.addModule(item, module, names);
  }
  walk.finish();
}

/** Longer types are cut, because their members are listed below them. */
const MAX_TYPE_CHARS = 120;

/** Visits types breadth first, so that each is listed under its shortest path. */
class TypeWalk {
  readonly #checker: ts.Checker;
  readonly #open: (readonly [Item, readonly ts.Type[]])[] = [];
  readonly #listed = new Map<string, Item>();

  constructor(checker: ts.Checker) {
    this.#checker = checker;
  }

  addModule(item: Item, module: ts.Symbol, names?: readonly string[]): void {
    const checker = this.#checker;
    for (const exported of checker.getExportsOfModule(module).toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      const { name, flags } = exported;
      if (names?.includes(name) === false) continue;
      const symbol = flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      if (!isPublic(symbol, checker)) continue;
      if (symbol.flags & ts.SymbolFlags.Type) {
        this.#describe(item.at(`type ${name}`), [symbol]);
        this.#open.push([item.at(`type ${name}`), [checker.getDeclaredTypeOfSymbol(symbol)]]);
      }
      if (symbol.flags & ts.SymbolFlags.Value) this.#describe(item.at(name), [symbol]);
      if (symbol.flags & ts.SymbolFlags.Module) this.addModule(item.at(name), symbol);
      if (symbol.flags & ts.SymbolFlags.Value & ~ts.SymbolFlags.Module)
        this.#open.push([item.at(name), [checker.getTypeOfSymbol(symbol)]]);
    }
  }

  finish(): void {
    for (const [item, types] of this.#open) {
      item.type = this.#textOf(types);
      const parts = [...new Set(types.flatMap((type) => this.#alternativesOf(type)))];
      const key = String(parts.map(({ id }) => id).sort());
      item.sameAs = this.#listed.get(key);
      if (item.sameAs !== undefined) continue;
      const members = new Map<string, ts.Type[]>();
      for (const [name, type] of parts.flatMap((part) => [...this.#membersOf(part)])) {
        members.set(name, [...(members.get(name) ?? []), type]);
      }
      const choices = parts.length > 1 ? parts.filter((part) => part.isStringLiteralType()) : [];
      if (members.size + choices.length === 0) continue;
      this.#listed.set(key, item);
      for (const { value } of choices) item.at(JSON.stringify(value));
      for (const [name, all] of members) {
        item.at(name).isRequired = parts.every((part) => this.#requires(part, name));
        this.#describe(
          item.at(name),
          parts.flatMap((part) => part.getProperty(name) ?? []),
        );
        this.#open.push([item.at(name), all]);
      }
    }
  }

  /** Takes the first comment of these symbols, and the signatures of all. */
  #describe(item: Item, symbols: readonly ts.Symbol[]): void {
    const checker = this.#checker;
    const comments = symbols.map((symbol) => {
      const deprecated = symbol.getJsDocTags(checker).filter(({ name }) => name === 'deprecated');
      const notes = deprecated.map(({ text }) => `Deprecated. ${text ?? ''}`);
      return [symbol.getDocumentationComment(checker), ...notes].join(' ').trim();
    });
    item.about = comments.find((comment) => comment !== '') ?? '';
    item.signature = [...new Set(symbols.map((symbol) => signatureOf(symbol, checker)))].join(' | ');
  }

  /** The members of a union. A generic interface stands for all its uses, of which there can be infinitely many. */
  #alternativesOf(type: ts.Type): readonly ts.Type[] {
    if (type.isUnionType()) return type.getTypes().flatMap((one) => this.#alternativesOf(one));
    const written = type.isConditionalType() && !type.getRoot().isDistributive && type.getRoot().node.resolve();
    if (written) {
      const branches = [written.trueType, written.falseType];
      return branches.flatMap((node) => this.#alternativesOf(this.#checker.getTypeFromTypeNode(node)));
    }
    const constraint = type.isTypeParameter() ? type.getConstraint() : undefined;
    if (constraint !== undefined) return this.#alternativesOf(constraint);
    if (type.flags & (ts.TypeFlags.Undefined | ts.TypeFlags.Null)) return [];
    return [type.isTypeReference() && isOurs(type.getSymbol()) ? type.getTarget() : type];
  }

  *#membersOf(type: ts.Type): Generator<readonly [name: string, type: ts.Type]> {
    if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) return;
    const checker = this.#checker;
    if (type.isTypeReference() && !isOurs(type.getSymbol())) {
      const name = type.getSymbol()?.name === 'Promise' ? '(awaited)' : '[]';
      for (const argument of checker.getTypeArguments(type)) yield [name, argument];
      return;
    }
    for (const property of type.getProperties().filter((one) => isPublic(one, checker))) {
      yield [property.name, checker.getTypeOfSymbol(property)];
    }
    for (const index of checker.getIndexInfosOfType(type)) yield ['[]', index.valueType];
    for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
      for (const [i, one] of signature.getParameters().entries()) yield [`(${i + 1})`, checker.getTypeOfSymbol(one)];
      yield ['(result)', signature.getReturnType()];
    }
  }

  #requires(type: ts.Type, name: string): boolean {
    const [, position] = /^\((\d+)\)$/.exec(name) ?? [];
    if (position === undefined)
      return ((type.getProperty(name)?.flags ?? ts.SymbolFlags.Optional) & ts.SymbolFlags.Optional) === 0;
    return [...type.getCallSignatures(), ...type.getConstructSignatures()].every((signature) => {
      const node = signature.getParameters()[Number(position) - 1]?.valueDeclaration?.resolve();
      return (
        node !== undefined &&
        syntax.isParameterDeclaration(node) &&
        !node.dotDotDotToken &&
        !this.#checker.isOptionalParameter(node)
      );
    });
  }

  #textOf(types: readonly ts.Type[]): string {
    const texts = types.map((type) =>
      this.#checker.typeToString(type).replaceAll(/readonly |import\("[^"]*"\)\.?/g, ''),
    );
    const text = [...new Set(texts)].join(' | ');
    return text.length > MAX_TYPE_CHARS ? `${text.slice(0, MAX_TYPE_CHARS)}...` : text;
  }
}

const MAX_INFERRED_CHARS = 50;

/** A signature as it is written in the source, where types have the names that readers can look up. */
function signatureOf(symbol: ts.Symbol, checker: ts.Checker): string {
  const node = symbol.declarations[0]?.resolve();
  if (node === undefined || syntax.isSourceFile(node)) return '';
  if (syntax.isTypeAliasDeclaration(node)) return node.type.getText();
  if (syntax.isInterfaceDeclaration(node) || syntax.isClassDeclaration(node)) {
    const heritage = node.heritageClauses?.map((clause) => clause.getText()) ?? [];
    return [syntax.isClassDeclaration(node) ? 'class' : 'interface', ...heritage].join(' ');
  }
  if ((syntax.isPropertySignatureDeclaration(node) || syntax.isVariableDeclaration(node)) && node.type)
    return node.type.getText();
  const type = checker.getNonNullableType(checker.getTypeOfSymbol(symbol));
  const signature = type.getCallSignatures().at(-1);
  if (signature === undefined) {
    // The order in a long inferred type can change with any edit of the sources.
    const text = checker.typeToString(type);
    return text.length <= MAX_INFERRED_CHARS ? text : checker.isArrayLikeType(type) ? 'Array' : 'object';
  }
  const parameters = signature.getParameters().map((parameter) => {
    const declared = parameter.valueDeclaration?.resolve();
    if (declared === undefined || !syntax.isParameterDeclaration(declared)) return parameter.name;
    const name = `${declared.dotDotDotToken ? '...' : ''}${syntax.isIdentifier(declared.name) ? parameter.name : 'options'}`;
    const text = declared.type?.getText() ?? checker.typeToString(checker.getTypeOfSymbol(parameter));
    return `${name}${checker.isOptionalParameter(declared) ? '?' : ''}: ${text}`;
  });
  const declared = signature.declaration?.resolve();
  const written = declared && syntax.isFunctionLike(declared) ? declared.type : undefined;
  const result = written?.getText() ?? checker.typeToString(signature.getReturnType());
  return `(${parameters.join(', ')}) => ${result}`;
}

const isOurs = (symbol: ts.Symbol | undefined): boolean =>
  symbol?.declarations.every(({ path }) => !path.includes('/node_modules/')) === true;

/** The built declarations leave out what is marked `@internal`. */
const isPublic = (property: ts.Symbol, checker: ts.Checker): boolean =>
  isOurs(property) &&
  !/^(?:#|__[#@]|prototype$)/.test(property.name) &&
  !property.getJsDocTags(checker).some(({ name }) => name === 'internal');
