/** Lists the tracked scripts and the script checks that keepalived runs on a director, and the accounts that it uses. */
import type { Address } from '../../../model/address.ts';
import type { Config } from '../../../model/config/config.ts';
import type { Argv } from '../../../model/config/field-schemas.ts';
import { toShellCommand } from '../../../model/config/shell-command.ts';
import { type Draft, toPlainValue } from '../editable-yaml-tree.ts';
import type { KeepalivedConfig } from './import/keepalived-config.ts';
import { findService, listKeepalivedKeys } from './service-keys.ts';

export interface KeepalivedScript {
  /** The name of the vrrp_script. For a MISC_CHECK, it is the name of the service in the topology. */
  readonly name: string;
  /** The realserver of a MISC_CHECK, or null for a vrrp_script. */
  readonly address: Address | null;
  readonly run: Argv;
  readonly user: string;
  readonly group?: string;
}

export function listKeepalivedScripts(config: Config, { scripts, services }: KeepalivedConfig): KeepalivedScript[] {
  const trackers = scripts.flatMap(({ key, draft }) => readScript({ name: key, address: null }, draft, 'run'));
  const checks = services.flatMap((service) => {
    const name = findService(config, listKeepalivedKeys(service)[0] ?? '')?.name ?? '';
    const list = service.parts.find(({ key }) => key === 'checks')?.draft;
    const shared = list?.kind === 'list' ? list.items.map(({ draft }) => draft) : [];
    return service.destinations.flatMap(({ address, checks: own }) =>
      [...shared, ...own].flatMap((draft) => readScript({ name, address }, draft, 'script')),
    );
  });
  return [...trackers, ...checks];
}

function readScript(
  subject: Pick<KeepalivedScript, 'name' | 'address'>,
  draft: Draft,
  key: string,
): KeepalivedScript[] {
  const { [key]: command, user = 'root', group } = toPlainValue(draft) as Readonly<Record<string, unknown>>;
  if (command === undefined) return [];
  const words = Array.isArray(command) ? command.map(String) : toShellCommand(String(command));
  // The importer escapes `${`, because it starts a reference to a secret in a topology.
  const run = words.map((word) => word.replaceAll('$${', '${'));
  return [{ ...subject, run, user: String(user), ...(typeof group === 'string' && { group }) }];
}
