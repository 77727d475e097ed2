/** The director-specific part of `lvsctl destroy`: removes the agent and all its data. */

import type { Command } from '../../transport/shell/command.ts';
import { AGENT_PATHS, AGENT_UNIT, SCRIPT_USER, VRRP_UNIT } from '../desired/agent-units.ts';
import { type DesiredHost, EMPTY_REALSERVER_NETWORK } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Change, type OperationResult, runCommand, toOperationResult } from './host-operation-interface.ts';

type EmptyHostSource = Pick<DesiredHost, 'host' | 'cluster' | 'identity' | 'director' | 'wasDirector'>;

/** Returns a desired state in which the cluster needs nothing on the host. */
export function buildEmptyDesiredHost(desired: EmptyHostSource): DesiredHost {
  const { host, cluster, identity, director, wasDirector } = desired;
  const role = { director: null, ...(director !== null || wasDirector ? { wasDirector: true as const } : {}) };
  const lists = { modules: [], serves: [], inbound: [], stillOpen: [], onLink: [] };
  return { host, cluster, identity, ...role, sysctls: {}, placed: EMPTY_REALSERVER_NETWORK, opens: false, ...lists };
}

/** The exit code of systemctl(1) for a unit that does not exist. */
const NO_SUCH_UNIT = 5;

/** With one `systemctl` call, both units see a permanent stop, so a MASTER releases its VIPs. */
export const STOP_AGENT: Command = {
  kind: 'run',
  argv: ['systemctl', 'stop', AGENT_UNIT, VRRP_UNIT],
  ok: [0, NO_SUCH_UNIT],
};

/**
 * The script that removes the firewall rules of a stopped agent: its nftables tables, or its iptables-legacy chains. The
 * names are those in agent/kernel/nftables-rules.ts, iptables-rules.ts and the *-scripts.ts files beside them.
 * iptables-legacy runs only if the table is in use, because any call would create that table.
 */
export const REMOVE_AGENT_RULES_SCRIPT = `for table in 'inet lvs_agent' 'ip lvs_agent' 'ip6 lvs_agent' 'inet lvs_agent_block' 'inet lvs_agent_sync' 'inet lvs_agent_notrack' 'inet lvs_agent_refusal' 'inet lvs_agent_reply' 'inet lvs_agent_delay' 'inet lvs_agent_peers' 'inet lvs_agent_hold'; do
  if nft list table $table >/dev/null 2>&1; then nft delete table $table || return; fi
done
for family in ip ip6; do
  for chain in LVS-AGENT LVS-AGENT-SYNC LVS-AGENT-NOTRACK LVS-AGENT-NAT LVS-AGENT-REFUSAL LVS-AGENT-REPLY LVS-AGENT-DELAY LVS-AGENT-PEERS LVS-AGENT-HOLD LVS-AGENT-BLOCK LVS-AGENT-DROP; do
    case $chain in
      LVS-AGENT | LVS-AGENT-SYNC) table=mangle hook=PREROUTING ;;
      LVS-AGENT-NOTRACK) table=raw hook=PREROUTING ;;
      LVS-AGENT-NAT) table=nat hook=POSTROUTING ;;
      LVS-AGENT-REFUSAL) table=mangle hook=OUTPUT ;;
      LVS-AGENT-REPLY) table=mangle hook=POSTROUTING ;;
      *) table=mangle hook=INPUT ;;
    esac
    grep -qsx "$table" "/proc/net/\${family}_tables_names" || continue
    set -- "\${family}tables-legacy" -w 5 -t "$table"
    "$@" -F "$chain" 2>/dev/null || continue
    while "$@" -D "$hook" -j "$chain" 2>/dev/null; do :; done
    "$@" -X "$chain" || return
  done
done
:`;

/** The exit code of userdel(8) for a user that does not exist. */
const NO_SUCH_USER = 6;

export function removeAgent({ agent, system }: HostFacts): OperationResult {
  if (agent === null) return { nothing: 'not a director' };
  const { releases, leftovers, command, exchangeKey } = agent;
  const isInstalled = releases.length > 0 || leftovers.length > 0 || command || exchangeKey !== null;
  const why = 'lvsctl is being removed from this host';
  const changes: Change[] = [
    ...(isInstalled ? [{ sign: '-', what: `${AGENT_PATHS.root} and the agent's data`, why } as const] : []),
    ...(system.scriptUser ? [{ sign: '-', what: `user ${SCRIPT_USER}`, why } as const] : []),
  ];
  const folders = [AGENT_PATHS.root, AGENT_PATHS.config, AGENT_PATHS.controlSocket].map((path) =>
    path === AGENT_PATHS.root ? path : path.slice(0, path.lastIndexOf('/')),
  );
  const commands: Command[] = [
    ...(isInstalled ? [runCommand('rm', '-rf', ...folders, AGENT_PATHS.command)] : []),
    // Without --force, userdel fails while a daemon that an unconfined command started still runs as this user.
    ...(system.scriptUser
      ? [{ kind: 'run', argv: ['userdel', '--force', SCRIPT_USER], ok: [0, NO_SUCH_USER] } satisfies Command]
      : []),
  ];
  return toOperationResult(changes, commands, 'the agent is not installed');
}
