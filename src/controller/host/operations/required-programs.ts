/** Finds the programs, libraries and firewall modules that an apply or the agent needs but the host lacks. */

import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import { readDrainSettings } from '../desired/restart-settings.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { listAcceptRules } from './firewall/accept-rules.ts';
import { findMissingSupport } from './firewall/direct-rule-support.ts';
import { type Installable, listInstallCommands, listPackages } from './install-commands.ts';
import { suggestModuleFix } from './kernel-module-packages.ts';
import { checkRetrySupport } from './restart-support.ts';

const DIRECT_RULE_PURPOSE = 'let firewalld exempt balanced connections from connection tracking';

type Need = readonly [Installable, purpose: string];

/** @param release - the hash of the agent release that a director should run */
export function checkPrograms(desired: DesiredHost, facts: HostFacts, release: string | null): Finding[] {
  const { system } = facts;
  const { programs, modules } = findMissingSupport(listAcceptRules(desired, facts), facts);
  const missing = [
    ...listNeeds(desired, facts, release).filter(([name]) => isMissing(name, system)),
    ...programs.map((program): Need => [program, DIRECT_RULE_PURPOSE]),
  ];
  const moduleProblem = hostFinding(
    'host.unsupported',
    `kernel modules are missing: ${modules.join(', ')} (to ${DIRECT_RULE_PURPOSE})`,
    `${suggestModuleFix(modules, system)}.`,
  );
  return [
    ...(missing.length > 0 ? [describeMissing(missing, facts)] : []),
    ...(modules.length > 0 ? [moduleProblem] : []),
    ...checkRetrySupport(desired, facts),
  ];
}

function isMissing(name: Installable, system: HostFacts['system']): boolean {
  if (name === 'libatomic') return !system.libatomic;
  return name === 'libstdc++' ? !system.libstdcxx : system.missingPrograms.includes(name);
}

function describeMissing(missing: readonly Need[], { system }: HostFacts): Finding {
  const list = missing.map(([program, purpose]) => `${program} (to ${purpose})`).join(', ');
  const programs = missing.map(([program]) => program);
  const [command] = listInstallCommands(programs, [], system);
  const fix =
    command === undefined
      ? `Install the packages ${listPackages(programs, system)}.`
      : ['Install the packages:', command];
  return hostFinding('host.unsupported', `required programs are missing: ${list}`, fix);
}

function listNeeds(desired: DesiredHost, facts: HostFacts, release: string | null): Need[] {
  const { director, sysctls, modules } = desired;
  const uploads = director !== null && release !== null && !facts.agent?.releases.includes(release);
  const needs: [isNeeded: boolean, Installable, purpose: string][] = [
    [true, 'ip', 'read and set addresses and routes'],
    [readDrainSettings(desired.restarts) !== undefined, 'ss', 'count the clients in a self-drain'],
    [Object.keys(sysctls).length > 0, 'sysctl', 'set kernel parameters'],
    [modules.some(({ name }) => facts.modules[name] !== 'loaded'), 'modprobe', 'load kernel modules'],
    [uploads, 'gzip', 'unpack the agent'],
    [uploads && !facts.agent?.state, 'libstdc++', 'run the agent'],
    [uploads, 'libatomic', 'run the agent'],
    [director?.runsConntrackd === true, 'conntrackd', 'copy the state of routed connections'],
    [director !== null && !facts.system.scriptUser, 'useradd', 'create the user for scripts'],
  ];
  return [
    ...needs.flatMap(([isNeeded, program, purpose]): Need[] => (isNeeded ? [[program, purpose]] : [])),
    ...listAgentFirewallNeeds(desired, facts),
  ];
}

/** The agent writes its rules with nft or with iptables-legacy. It cannot use the nftables variant of iptables. */
function listAgentFirewallNeeds({ director }: DesiredHost, { system, firewallSupport }: HostFacts): Need[] {
  if (director === null || (director.listeners.length === 0 && !director.hasNatRules && !director.runsConntrackd))
    return [];
  if (!system.missingPrograms.includes('iptables-legacy-restore')) return [];
  const purposes = [
    ...(director.listeners.some((listener) => listener.startsWith('fwm ')) ? ['mark packets'] : []),
    ...(director.hasNatRules ? ['set up NAT'] : []),
    ...(director.runsConntrackd ? ['close the port of conntrackd to other hosts'] : []),
    ...(director.listeners.length > 0 ? ['block clients and keep connections in a planned failover'] : []),
  ];
  return [
    [firewallSupport?.absentModules.includes('nf_tables') ? 'iptables-legacy-restore' : 'nft', purposes.join(', ')],
  ];
}
