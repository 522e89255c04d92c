/** Lists the fields of the exported types, and turns such a list into a program that reads each field. */
import { join } from 'node:path';
import ts from 'typescript';

const PRIMITIVES = [
  [ts.TypeFlags.StringLike, 'string'],
  [ts.TypeFlags.NumberLike, 'number'],
  [ts.TypeFlags.BooleanLike, 'boolean'],
] as const;

/** Such as `PlanResult.disks[].name string`, for every field of every exported type of a built checkout. A literal gets a line too. */
export function listTypePaths(checkout: string): string[] {
  const entry = join(checkout, 'dist/harness/index.d.ts');
  const program = ts.createProgram([entry], { strict: true, module: ts.ModuleKind.NodeNext, types: [] });
  const checker = program.getTypeChecker();
  const isOwn = ({ declarations = [] }: ts.Symbol): boolean =>
    declarations.every((node) => !/\/(typescript\/lib|@types)\//.test(node.getSourceFile().fileName));
  const walk = (type: ts.Type, path: string, parents: readonly ts.Type[]): string[] => {
    if (parents.includes(type)) return [];
    if (type.isUnion()) return type.types.flatMap((member) => walk(member, path, parents));
    const primitive = PRIMITIVES.find(([flags]) => type.flags & flags);
    const isLiteral = type.flags & (ts.TypeFlags.BooleanLiteral | ts.TypeFlags.StringLiteral);
    const literal = isLiteral && /^[\w"-]+$/.exec(checker.typeToString(type))?.[0];
    if (primitive) return [`${path} ${primitive[1]}`, ...(literal ? [`${path} ${literal}`] : [])];
    const below = (child: ts.Type | undefined, step: string): string[] =>
      child ? walk(child, path + step, [...parents, type]) : [];
    if (checker.isArrayLikeType(type)) return below(type.getNumberIndexType(), '[]');
    const fields = type.getProperties().filter((field) => isOwn(field) && /^[\w-]+$/.test(field.name));
    return [
      ...fields.flatMap((field) => below(checker.getTypeOfSymbol(field), `.${field.name}`)),
      ...below(type.getStringIndexType(), '{}'),
    ];
  };
  const paths = checker
    .getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)!)!)
    .flatMap((name) => {
      const symbol = name.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(name) : name;
      return symbol.flags & ts.SymbolFlags.Type ? walk(checker.getDeclaredTypeOfSymbol(symbol), name.name, []) : [];
    });
  return [...new Set(paths)].sort();
}

const HEADER = `import type * as api from 'etcdmark';
type Named<T> = { [K in keyof T as string extends K ? never : K]-?: T[K] };
type Field<T, K> = T extends object ? (K extends keyof Named<T> ? Named<T>[K] : never) : never;
type Item<T> = T extends readonly (infer I)[] ? I : never;
type Value<T> = T extends object ? (string extends keyof T ? T[string & keyof T] : never) : never;
type Has<T, Primitive, Path> = [Extract<T, Primitive>] extends [never] ? Path : true;
type Holds<T, Literal, Path> = [Literal] extends [T] ? true : Path;
type Check<T extends true> = T;`;

/** The program compiles only if every path exists and can hold its primitive type or literal. Each error names its path. */
export function consumerOf(paths: readonly string[]): string {
  const lines = [HEADER];
  const aliases = new Map<string, string>();
  const aliasOf = (path: string): string => {
    const [, parent, step] = /^(.+)(\[\]|\{\}|\.[\w-]+)$/.exec(path) ?? [];
    if (parent === undefined || step === undefined) return `api.${path}`;
    if (!aliases.has(path)) {
      const of = aliasOf(parent);
      const type = { '[]': `Item<${of}>`, '{}': `Value<${of}>` }[step] ?? `Field<${of}, '${step.slice(1)}'>`;
      aliases.set(path, `T${lines.length}`);
      lines.push(`type T${lines.length} = ${type};`);
    }
    return aliases.get(path)!;
  };
  for (const line of paths) {
    const [path, primitive] = line.split(' ');
    const alias = aliasOf(path!);
    const test = PRIMITIVES.some(([, name]) => name === primitive) ? 'Has' : 'Holds';
    lines.push(`export type C${lines.length} = Check<${test}<${alias}, ${primitive}, '${line}'>>;`);
  }
  return lines.join('\n');
}
