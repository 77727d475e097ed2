/** Schema of the top-level keys that only structure the files of a topology. They are gone before it is parsed. */

import { list } from '../parser/combinators.ts';
import { defaulted, optional } from '../parser/keys.ts';
import { text } from '../parser/scalars.ts';

/** Top-level keys that hold YAML anchors, as in Docker Compose. */
export const EXTENSION_KEY = /^x-/;

export const includePattern = text('a path or a glob such as sites/*.yaml', /^[^\n]+$/);

export const includeField = defaulted(
  list(includePattern),
  '[]',
  'Other files that belong to this topology, as paths or globs relative to this file. Each file has the same top-level keys, and may add directors, realservers, services and other named entries. A name may be defined only once, and each path or glob must match a file.',
  'No files are included by default, because a small cluster fits in one file.',
  '[sites/*.yaml]',
);

export const extendedPath = text('the path of one file, such as base.yaml', /^[^\n]+$/);

export const extendsField = optional(
  extendedPath,
  'none',
  'The topology on which this file builds, as a path relative to this file. A mapping here is merged into the same mapping there, `null` removes a key, and any other value replaces the one there. `lvsctl validate --print` shows the result.',
  'base.yaml',
);
