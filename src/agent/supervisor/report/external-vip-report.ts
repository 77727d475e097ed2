/** Reports which of the external VIPs this director has now. */
import type { Config } from '../../../model/config/config.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import type { findLocalInterfaces } from '../../kernel/local-addresses.ts';

/** Returns no field if the addresses cannot be read. lvsctl then reports that their holder is unknown. */
export function reportExternalVips(
  config: Config | null,
  find: typeof findLocalInterfaces,
): Pick<AgentState, 'externalVips'> {
  if (config?.externalVips === undefined) return {};
  try {
    const found = find(config.externalVips);
    return { externalVips: config.externalVips.map((address) => ({ address, interface: found.get(address) ?? null })) };
  } catch {
    return {};
  }
}
