/** Generates the JSON Schema of the topology for editors, from the same definitions that `lvsctl validate` uses. */

import type { Json } from './parser/combinators.ts';
import { topology } from './schema/topology.ts';

/**
 * Returns the JSON Schema (draft 2020-12) of the topology. The schema covers only the structure, whereas `lvsctl
 * validate` also checks references and conflicting settings.
 */
export function buildTopologyJsonSchema(): Json {
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    title: 'lvsctl topology',
    description: 'One Linux Virtual Server cluster: directors, realservers, virtual addresses and services.',
    ...topology.json,
  };
}
