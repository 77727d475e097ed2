/** Reads a file with a peer sync key. The secret stays on the host. */
import type { Fact } from './host-fact-interface.ts';

export interface KeyFacts {
  readonly id: string;
  readonly replacements: number;
}

export const keyFileFact: Fact<string, KeyFacts | null> = {
  name: 'peer sync key',
  script: (path) => `[ ! -r '${path}' ] || {
  read -r v && echo "key $v"
  while read -r v; do case $v in 'replacements '*) echo "$v" ;; esac; done
} <'${path}'`,
  parse(printed) {
    const id = /^key ([0-9a-f]{32})$/m.exec(printed)?.[1];
    return id === undefined ? null : { id, replacements: Number(/^replacements (\d{1,9})$/m.exec(printed)?.[1] ?? 0) };
  },
};
