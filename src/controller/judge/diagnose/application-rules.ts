/** Diagnostic rules for VIPs without services: compares what listens on the MASTER and on each BACKUP. Does no I/O. */

import type { Address } from '../../../model/address.ts';
import { groupBySyncGroup, listNotifySections } from '../../../model/config/sync-group.ts';
import { createFinding, type Finding } from '../../../model/finding.ts';
import type { HostDiagnostics } from '../../host/facts/diagnostics.ts';
import {
  formatVipPorts,
  getNonlocalBindKey,
  listApplicationVips,
  listMissingPorts,
  type VipPort,
} from '../verify/vip-ports.ts';
import type { HostsEvidence } from './diagnostic-data.ts';

interface Listener {
  readonly host: string;
  readonly isMaster: boolean;
  readonly vitals: HostDiagnostics;
}

export function diagnoseApplications({ config, hosts }: HostsEvidence): Finding[] {
  return groupBySyncGroup(config, [...config.instances]).flatMap((members) => {
    const names = members.map(({ name }) => name);
    const directors = hosts.flatMap(({ host, read }): Listener[] => {
      const own = read?.facts.agent?.state?.vrrp.instances.find(({ name }) => name === names[0]);
      // Every host listens for SSH, so an empty list means that it was not read.
      return own && read?.vitals.listening.length
        ? [{ host, isMaster: own.state === 'MASTER', vitals: read.vitals }]
        : [];
    });
    const [master, vips] = [directors.find(({ isMaster }) => isMaster), listApplicationVips(config, names)];
    if (master === undefined || vips.length === 0) return [];
    const hasCommand = listNotifySections(config, names).some((notify) => (notify.master ?? notify.any) !== null);
    return directors
      .filter(({ isMaster }) => !isMaster)
      .flatMap((backup) => [
        ...compareMaster(vips, master, backup),
        ...compareBackup(vips, master, backup, hasCommand),
      ]);
  });
}

function compareMaster(vips: readonly Address[], master: Listener, backup: Listener): Finding[] {
  const ports = listMissingPorts(vips, backup.vitals.listening, master.vitals.listening);
  if (ports.length === 0) return [];
  // A program on the wildcard address may have nothing to do with the VIP.
  const severity = ports.some(({ isBoundToVip }) => isBoundToVip) ? 'failure' : 'warning';
  const details = { director: master.host, severity, evidence: `a program listens there on ${backup.host}` } as const;
  const message = `nothing listens on ${formatVipPorts(ports)} on ${master.host}, the MASTER`;
  const fix = `if clients use it, start and enable that program on ${master.host}, and track it (\`track.scripts\`)`;
  return [createFinding('host.port_missing_on_master', details, message, [fix, ...suggestNonlocalBind(ports, master)])];
}

function compareBackup(vips: readonly Address[], master: Listener, backup: Listener, hasCommand: boolean): Finding[] {
  const ports = listMissingPorts(vips, master.vitals.listening, backup.vitals.listening);
  const sysctls = suggestNonlocalBind(ports, backup);
  // The command for MASTER may start the program.
  if (ports.length === 0 || (hasCommand && sysctls.length === 0)) return [];
  const condition = hasCommand ? 'unless a notify command starts it' : 'if clients use that port';
  const start = `start and enable the program on ${backup.host}, ${condition}`;
  const details = { director: backup.host, evidence: `a program listens there on ${master.host}, the MASTER` };
  const message = `nothing listens on ${formatVipPorts(ports)} on ${backup.host}, so a failover may close it`;
  return [createFinding('host.port_missing_on_backup', details, message, [...sysctls, start])];
}

function suggestNonlocalBind(ports: readonly VipPort[], { vitals }: Listener): string[] {
  const keys = new Set(ports.flatMap(({ vip, isBoundToVip }) => (isBoundToVip ? getNonlocalBindKey(vip) : [])));
  return [...keys]
    .filter((key) => !vitals.nonlocalBind.includes(key))
    .map(
      (key) =>
        `set ${key}: 1 in the sysctl map of each director and run lvsctl apply; without it, the program cannot bind the VIP on a BACKUP`,
    );
}
