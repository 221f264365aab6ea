// The parts of OpenAPI 3.1 that Plumbline's document uses.

export interface JsonSchema {
  $ref?: string;
  type?: string | string[];
  format?: string;
  description?: string;
  enum?: unknown[];
  items?: JsonSchema;
  properties?: Record<string, JsonSchema>;
  additionalProperties?: JsonSchema | boolean;
  required?: string[];
  allOf?: JsonSchema[];
  oneOf?: JsonSchema[];
  anyOf?: JsonSchema[];
}

export interface Content {
  $ref?: string;
  description?: string;
  content?: Record<string, { schema?: JsonSchema }>;
}

export interface Operation {
  method: string;
  path: string;
  operationId: string;
  tags?: string[];
  summary?: string;
  description?: string;
  parameters?: { name: string; in: string; required?: boolean; description?: string; schema?: JsonSchema }[];
  requestBody?: Content;
  responses: Record<string, Content>;
}

export type Schemas = Record<string, JsonSchema>;

export interface Document {
  info: { version: string };
  paths: Record<string, Record<string, Omit<Operation, "method" | "path">>>;
  components: { schemas: Schemas; responses?: Record<string, Content> };
}

export interface Property {
  name: string;
  required: boolean;
  schema: JsonSchema;
  description?: string;
}

const nameOf = (ref: string): string => ref.slice(ref.lastIndexOf("/") + 1);

/** Every operation, with references to shared responses resolved. */
export function operationsOf({ paths, components }: Document): Operation[] {
  const resolve = (response: Content): Content =>
    response.$ref ? (components.responses?.[nameOf(response.$ref)] ?? response) : response;
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      ...operation,
      method: method.toUpperCase(),
      path,
      responses: Object.fromEntries(
        Object.entries(operation.responses).map(([status, response]) => [status, resolve(response)]),
      ),
    })),
  );
}

/** `string | null`, `array of Run`, `"plan" | "apply"`. */
export function typeOf(schema: JsonSchema, schemas: Schemas): string {
  if (schema.$ref) {
    const isObject = propertiesOf(schema, schemas).length > 0;
    return isObject ? nameOf(schema.$ref) : typeOf(schemas[nameOf(schema.$ref)] ?? {}, schemas);
  }
  if (schema.enum) return schema.enum.map((value) => JSON.stringify(value)).join(" | ");
  const alternatives = schema.oneOf ?? schema.anyOf;
  if (alternatives) return [...new Set(alternatives.map((one) => typeOf(one, schemas)))].join(" | ");
  const values = schema.additionalProperties;
  return [schema.type ?? (schema.allOf ? "object" : "any")]
    .flat()
    .map((type) => {
      if (type === "array") return `array of ${typeOf(schema.items ?? {}, schemas)}`;
      if (type === "object" && typeof values === "object") return `map of ${typeOf(values, schemas)}`;
      return type === "string" && schema.format ? `string (${schema.format})` : type;
    })
    .join(" | ");
}

/** The fields of an object, or of the objects in an array or map. A field of only some alternatives is optional. */
export function propertiesOf(schema: JsonSchema, schemas: Schemas): Property[] {
  const nested = (one: JsonSchema) => propertiesOf(one, schemas);
  if (schema.$ref) return nested(schemas[nameOf(schema.$ref)] ?? {});
  if (schema.items) return nested(schema.items);
  if (schema.allOf) return schema.allOf.flatMap(nested);
  const alternatives = (schema.oneOf ?? schema.anyOf)?.filter(({ type }) => type !== "null").map(nested);
  if (alternatives) {
    return [...new Set(alternatives.flat().map(({ name }) => name))].flatMap((name) => {
      const found = alternatives.flat().filter((property) => property.name === name);
      const required = found.length === alternatives.length && found.every((property) => property.required);
      return found
        .slice(0, 1)
        .map((first) => ({ ...first, required, schema: { oneOf: found.map(({ schema }) => schema) } }));
    });
  }
  if (!schema.properties && typeof schema.additionalProperties === "object")
    return nested(schema.additionalProperties);
  return Object.entries(schema.properties ?? {}).map(([name, property]) => ({
    name,
    required: schema.required?.includes(name) ?? false,
    schema: property,
    description: property.description ?? property.oneOf?.find(({ description }) => description)?.description,
  }));
}
