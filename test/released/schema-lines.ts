/** Writes JSON Schemas with one line per field. */

interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
  readonly items?: Schema;
  readonly prefixItems?: readonly Schema[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
}

/**
 * Lines such as `run.total.errors: integer`. `?` marks an optional field, and `|1` the second of several objects. An object that is
 * already listed is named by its first path.
 */
export function schemaLines(schemas: readonly (readonly [name: string, schema: Schema])[]): string[] {
  const firstPaths = new Map<string, string>();

  function linesOf(schema: Schema, path: string, root: Schema): string[] {
    if (schema.$ref !== undefined) {
      const target = schema.$ref
        .split('/')
        .slice(1)
        .reduce((parent, key) => parent[key], root);
      return linesOf(target, path, root);
    }
    const choices = schema.anyOf ?? schema.oneOf ?? schema.allOf;
    if (choices !== undefined) {
      const objects = choices.filter(({ properties }) => properties !== undefined);
      const pathOf = (choice: Schema): string =>
        objects.indexOf(choice) > 0 ? `${path}|${objects.indexOf(choice)}` : path;
      return choices.flatMap((choice) => linesOf(choice, pathOf(choice), root));
    }
    if (schema.prefixItems) return schema.prefixItems.flatMap((item, i) => linesOf(item, `${path}[${i}]`, root));
    if (schema.items) return linesOf(schema.items, `${path}[]`, root);
    const { properties, required = [], additionalProperties } = schema;
    if (properties !== undefined) {
      const key = JSON.stringify([properties, required]);
      if (firstPaths.has(key)) return [`${path}: like ${firstPaths.get(key)}`];
      firstPaths.set(key, path);
      return Object.keys(properties)
        .sort()
        .flatMap((name) => linesOf(properties[name]!, `${path}.${name}${required.includes(name) ? '' : '?'}`, root));
    }
    if (typeof additionalProperties === 'object') return linesOf(additionalProperties, `${path}.*`, root);
    const values = schema.enum ?? ('const' in schema ? [schema.const] : undefined);
    return [`${path}: ${(values?.map((value) => JSON.stringify(value)) ?? [schema.type ?? 'any'].flat()).join(' | ')}`];
  }

  const lines = schemas.flatMap(([name, schema]) => linesOf(schema, name, schema));
  const byPath = Map.groupBy(lines, (line) => line.slice(0, line.indexOf(': ')));
  return [...byPath].map(([path, own]) => `${path}: ${own.map((line) => line.slice(path.length + 2)).join(' | ')}`);
}
