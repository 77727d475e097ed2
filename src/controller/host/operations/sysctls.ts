/** Sets the live sysctl values of a host, and restores those that are no longer needed. */
import type { DesiredHost } from '../desired/desired-host.ts';
import { GRE_DEVICE } from '../desired/tunnels.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';
import { IPVS_SYSCTL_DEFAULTS } from './ipvs-sysctl-defaults.ts';
import { explainSysctl } from './sysctl-explanations.ts';
import { needsGreCreation, needsGreRebuild } from './tunnels.ts';

/** The order matters: ip_forward comes first, because changing it resets other IPv4 sysctls. */
export const setSysctls: Operation = {
  name: 'sysctls',
  done: 'set the sysctls',
  decide({ sysctls: persistent, modules, placed, director }, facts) {
    const { modules: loaded, agent } = facts;
    const live = omitRebuiltGreSysctls(placed, facts);
    const present = Object.entries(director?.virtualSysctls ?? {}).filter(([key]) => live[key] !== undefined);
    const sysctls = { ...Object.fromEntries(present), ...persistent };
    // A sysctl that does not exist yet may appear once lvsctl has loaded a kernel module or created the GRE device.
    const createsKeys = modules.some(({ name }) => loaded[name] === 'available') || needsGreCreation(placed, facts);
    const differs = Object.entries(sysctls).filter(
      ([key, value]) =>
        live[key] !== value &&
        (live[key] !== undefined || createsKeys) &&
        !isTemporarilySet(agent?.state?.lent?.[key], value, live[key]),
    );
    return toOperationResult(
      differs.map(([key, value]) => describeSysctlChange(key, value, live[key])),
      differs.length === 0
        ? []
        : [runCommand('sysctl', '-q', '-w', ...differs.map(([key, value]) => `${key}=${value}`))],
      'all values are correct',
    );
  },
};

function describeSysctlChange(key: string, value: string, live: string | undefined): Change {
  const shortWhy =
    live === undefined ? 'not available until its kernel module or interface is added' : `currently ${live}`;
  const why = `${shortWhy}${explainSysctl(key, value)}`;
  return { sign: '~', what: `sysctl ${key} = ${value}`, why, shortWhy, code: 'sysctl' };
}

/** A GRE device that is recreated does not inherit its values. */
function omitRebuiltGreSysctls(placed: DesiredHost['placed'], facts: HostFacts): HostFacts['sysctls'] {
  if (!needsGreRebuild(placed, facts)) return facts.sysctls;
  return Object.fromEntries(Object.entries(facts.sysctls).filter(([key]) => !isGreSysctl(key)));
}

function isGreSysctl(key: string): boolean {
  return key.includes(`.conf.${GRE_DEVICE}.`);
}

/** The agent changes some sysctls for a planned failover or a drain, and restores them itself. */
export function isTemporarilySet(
  temporary: { before: string; now: string } | undefined,
  desired: string,
  live: string | undefined,
): boolean {
  return temporary !== undefined && temporary.now === live && temporary.before === desired;
}

/** Restores each sysctl that lvsctl set and no longer needs to its original value, if that value is known. */
export const restoreSysctls: Operation = {
  name: 'former sysctls',
  done: 'restored the sysctls that are no longer needed',
  decide({ sysctls }, { originals, sysctls: live }) {
    // The sysctls of the GRE device disappear with it, before this operation runs.
    const obsolete = Object.keys(originals).filter((key) => !Object.hasOwn(sysctls, key) && !isGreSysctl(key));
    const toRestore = obsolete.flatMap((key) => {
      const value = originals[key] ?? IPVS_SYSCTL_DEFAULTS.get(key);
      return value === undefined || live[key] === undefined || live[key] === value ? [] : [[key, value] as const];
    });
    return toOperationResult(
      toRestore.map(([key, value]) => ({
        sign: '-',
        what: `sysctl ${key}`,
        why: `no longer needed; restored to ${value}`,
      })),
      toRestore.length === 0
        ? []
        : [runCommand('sysctl', '-q', '-w', ...toRestore.map(([key, value]) => `${key}=${value}`))],
      'nothing to restore',
    );
  },
};
