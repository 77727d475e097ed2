/**
 * A small validator for untrusted JSON. A schema returns a message with the path of the first problem, or undefined if
 * the value is valid. Unknown keys are allowed, so that a newer lvsctl works with an older agent.
 */

export type Schema<T> = {
  (value: unknown, path: string): string | undefined;
  /** Only carries the type; never set at run time. */
  readonly of?: T;
};

export type Infer<S> = S extends Schema<infer T> ? T : never;

/** Thrown when a value does not match its schema. */
export class ValidationError extends Error {
  override name = 'ValidationError';
}

/** @throws ValidationError */
export function validate<T>(schema: Schema<T>, value: unknown, path: string): T {
  const problem = schema(value, path);
  if (problem !== undefined) throw new ValidationError(problem);
  return value as T;
}

function fromPredicate(isValid: (value: unknown) => boolean, expected: string) {
  return (value: unknown, path: string) => (isValid(value) ? undefined : `${path}: expected ${expected}`);
}

export const text: Schema<string> = fromPredicate((value) => typeof value === 'string', 'a string');
export const flag: Schema<boolean> = fromPredicate((value) => typeof value === 'boolean', 'true or false');

export function integer(low: number, high: number): Schema<number> {
  const isValid = (value: unknown): boolean => Number.isInteger(value) && Number(value) >= low && Number(value) <= high;
  return fromPredicate(isValid, `a whole number from ${low} to ${high}`);
}

export function decimal(low: number, high: number): Schema<number> {
  const isValid = (value: unknown): boolean => typeof value === 'number' && value >= low && value <= high;
  return fromPredicate(isValid, `a number from ${low} to ${high}`);
}

export function oneOf<const T extends string | number | boolean | null>(...values: readonly T[]): Schema<T> {
  return fromPredicate((value) => values.includes(value as T), values.map(String).join(' or '));
}

export function matching<T extends string = string>(isValid: (text: string) => boolean, expected: string): Schema<T> {
  return fromPredicate((value) => typeof value === 'string' && isValid(value), expected);
}

export function nullable<T>(schema: Schema<T>): Schema<T | null> {
  return (value, path) => (value === null ? undefined : schema(value, path));
}

export function optional<T>(schema: Schema<T>): Schema<T | undefined> {
  return (value, path) => (value === undefined ? undefined : schema(value, path));
}

export function list<T>(schema: Schema<T>, atLeast = 0): Schema<readonly T[]> {
  return (value, path) => {
    if (!Array.isArray(value)) return `${path}: expected a list`;
    if (value.length < atLeast) return `${path}: expected at least ${atLeast} entries`;
    return findFirstProblem(value, (entry, index) => schema(entry, `${path}[${index}]`));
  };
}

export function record<T>(schema: Schema<T>): Schema<Readonly<Record<string, T>>> {
  return (value, path) => {
    if (!isObject(value)) return `${path}: expected an object`;
    return findFirstProblem(Object.entries(value), ([key, entry]) => schema(entry, `${path}.${key}`));
  };
}

type Fields = Readonly<Record<string, Schema<unknown>>>;

export function object<F extends Fields>(fields: F): Schema<{ readonly [K in keyof F]: Infer<F[K]> }> {
  const entries = Object.entries(fields);
  return (value, path) => {
    if (!isObject(value)) return `${path}: expected an object`;
    return findFirstProblem(entries, ([key, schema]) =>
      schema(Object.hasOwn(value, key) ? value[key] : undefined, `${path}.${key}`),
    );
  };
}

/** A discriminated union: the object's `kind` field selects the schema. */
export function variant<M extends Readonly<Record<string, Schema<unknown>>>>(kinds: M): Schema<Infer<M[keyof M]>> {
  return (value, path) => {
    const kind = isObject(value) ? value['kind'] : undefined;
    const schema = typeof kind === 'string' && Object.hasOwn(kinds, kind) ? kinds[kind] : undefined;
    return schema === undefined ? `${path}.kind: expected ${Object.keys(kinds).join(' or ')}` : schema(value, path);
  };
}

export function both<A, B>(left: Schema<A>, right: Schema<B>): Schema<A & B> {
  return (value, path) => left(value, path) ?? right(value, path);
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function findFirstProblem<T>(values: readonly T[], getProblem: (value: T, index: number) => string | undefined) {
  for (const [index, value] of values.entries()) {
    const problem = getProblem(value, index);
    if (problem !== undefined) return problem;
  }
  return undefined;
}
