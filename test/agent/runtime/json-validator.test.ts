import { describe, expect, it } from 'vitest';
import * as z from 'zod/mini';
import { findProblem, ValidationError, validate } from '../../../src/agent/runtime/json-validator.ts';
import { addedLater, dictionary, integer, nonEmptyList, unchecked } from '../../../src/model/config/field-schemas.ts';

const schema = z.object({
  name: z.string(),
  mode: z.literal(['dr', 'nat']),
  ports: dictionary(nonEmptyList(integer(1, 9))),
  newer: addedLater(z.boolean()),
  ignored: unchecked<string>(),
});
const valid = { name: 'web', mode: 'dr', ports: { http: [1] } };

describe('validator', () => {
  it('returns the same object, with its unknown keys', () => {
    const value = { unknown: 1, ...valid };
    expect(validate(schema, value, 'body')).toBe(value);
    expect(value).toEqual({ unknown: 1, ...valid });
  });

  it('accepts any value in an unchecked field', () => {
    expect(findProblem(schema, { ...valid, ignored: 1 }, 'body')).toBeUndefined();
  });

  it.each<[object, string]>([
    [{ name: undefined }, 'body.name: expected a string'],
    [{ mode: 's3cret' }, 'body.mode: expected dr or nat'],
    [{ newer: 's3cret' }, 'body.newer: expected true or false'],
    [{ ports: [] }, 'body.ports: expected an object'],
    [{ ports: { http: 's3cret' } }, 'body.ports.http: expected a list'],
    [{ ports: { http: [] } }, 'body.ports.http: expected at least one entry'],
    [{ ports: { http: [1, 10] } }, 'body.ports.http[1]: expected a whole number from 1 to 9'],
    [{ ports: JSON.parse('{"__proto__":1}') }, 'body.ports.__proto__: expected a list'],
  ])('rejects %j with the path and the expectation, but not the value', (change, message) => {
    expect(() => validate(schema, { ...valid, ...change }, 'body')).toThrow(new ValidationError(message));
  });

  it('reports the first problem of a very long invalid list', () => {
    const ports = { http: new Array(500_000).fill(0) };
    expect(findProblem(schema, { ...valid, ports }, 'body')).toContain('body.ports.http[0]: ');
  });

  it('reports the first problem of a very large invalid object', () => {
    const ports = Object.fromEntries(Array.from({ length: 200_000 }, (_, index) => [`key${index}`, 0]));
    expect(findProblem(schema, { ...valid, ports }, 'body')).toBe('body.ports.key0: expected a list');
  });
});
