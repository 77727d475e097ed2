/**
 * Types for declaring the arguments of a playbook module in a table. Validation, spelling suggestions, defaults and
 * TypeScript types are all derived from that table.
 */

/** The TypeScript type that a module receives for each argument type, after templates are expanded. */
interface ArgumentTypes {
  str: string;
  bool: boolean;
  int: number;
  float: number;
  /** A list of strings. As in Ansible, a single string is split at commas. */
  list: readonly string[];
  dict: Readonly<Record<string, unknown>>;
  /** A mode for chmod(1): octal with a leading zero, or symbolic. */
  mode: string;
  /** A file mode as in `mode`, or the word `preserve`, which keeps the mode of the source file. */
  copiedMode: string;
  /** A Python regular expression, limited to the syntax that can be translated for grep. */
  regex: string;
  /** Any value, without type conversion. */
  raw: unknown;
  /** One or more unevaluated Jinja expressions, which the module evaluates itself. */
  expressions: readonly string[];
}

export interface ModuleArgument {
  readonly type: keyof ArgumentTypes;
  readonly required?: true;
  readonly default?: ArgumentTypes[keyof ArgumentTypes];
  readonly choices?: readonly string[];
  /** Alternative names that Ansible accepts for the argument. */
  readonly aliases?: readonly string[];
}

export type ArgumentTable = Readonly<Record<string, ModuleArgument>>;

type ArgumentValue<Declaration extends ModuleArgument> = Declaration extends {
  readonly choices: readonly (infer Choice)[];
}
  ? Choice
  : ArgumentTypes[Declaration['type']];

/** The argument values that a module receives. An optional argument without a default may be undefined. */
export type ArgumentValues<Table extends ArgumentTable> = {
  readonly [Name in keyof Table]: Table[Name] extends { readonly required: true } | { readonly default: unknown }
    ? ArgumentValue<Table[Name]>
    : ArgumentValue<Table[Name]> | undefined;
};
