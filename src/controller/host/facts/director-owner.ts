/** Reads the name of the cluster that a host serves as a director. */
import { quote } from '../../transport/shell/quote.ts';
import type { Fact } from './host-fact-interface.ts';

/**
 * Reads the cluster name from the agent's configuration files, so that the name is known even if the agent is stopped.
 * The query lists the files in order of precedence. Only the name leaves the host, because the files contain secrets.
 * The result is null if the host has no agent configuration.
 */
export const directorOwnerFact: Fact<readonly string[], string | null> = {
  name: 'owner',
  script: (files) => `for f in ${files.map(quote).join(' ')}; do
  if [ -e "$f" ] && grep -o '"cluster": *"[^"]*"' "$f"; then break; fi
done
:`,
  // Use only the first `"cluster"` key. The services come after the cluster name in the file, so a later key of that
  // name can only be an HTTP header of a health check.
  parse: (printed) => /^"cluster": *"([\w.-]+)"/.exec(printed)?.[1] ?? null,
};
