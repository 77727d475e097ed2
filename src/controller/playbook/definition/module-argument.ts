/** What a module's arguments are declared by: validation, did-you-mean, defaults and their types come of the same table. */

/** What the value is to the module, after `{{ }}` has been replaced. */
interface ArgumentTypes {
  str: string;
  bool: boolean;
  int: number;
  float: number;
  /** Texts; one text with commas is several, as in Ansible. */
  list: readonly string[];
  dict: Readonly<Record<string, unknown>>;
  /** For chmod(1): octal digits with a leading zero, or symbolic. */
  mode: string;
  /** The same, or `preserve`: as the file has it that is copied. */
  copiedMode: string;
  /** Python's, of what grep knows, too. */
  regex: string;
  /** As it stands in the playbook. */
  raw: unknown;
  /** One or several expressions, as written: the module evaluates them itself. */
  expressions: readonly string[];
}

export interface ModuleArgument {
  readonly type: keyof ArgumentTypes;
  readonly required?: true;
  readonly default?: ArgumentTypes[keyof ArgumentTypes];
  readonly choices?: readonly string[];
  /** Other names by which Ansible knows it. */
  readonly aliases?: readonly string[];
}

export type ArgumentTable = Readonly<Record<string, ModuleArgument>>;

type ArgumentValue<Declaration extends ModuleArgument> = Declaration extends {
  readonly choices: readonly (infer Choice)[];
}
  ? Choice
  : ArgumentTypes[Declaration['type']];

/** The values that a module gets for its table: what is neither required nor has a default may be undefined. */
export type ArgumentValues<Table extends ArgumentTable> = {
  readonly [Name in keyof Table]: Table[Name] extends { readonly required: true } | { readonly default: unknown }
    ? ArgumentValue<Table[Name]>
    : ArgumentValue<Table[Name]> | undefined;
};
