/** Tells the operator what a change needs from the owners of unmanaged realservers and external VIPs. Does no I/O. */
import { toCanonicalJson } from '../../../model/config/canonical-json.ts';
import type { Config, RealserverConfig } from '../../../model/config/config.ts';
import { formatExportCommand } from '../../../model/config/unmanaged-realservers.ts';
import { listVipAssignments } from '../../../model/config/validate/address-rules.ts';
import { buildOwnerSetup } from '../../host/desired/owner-setup.ts';

interface OwnerWarning {
  readonly path: readonly string[];
  readonly what: string;
}

export function listOwnerWarnings(before: Config, after: Config): OwnerWarning[] {
  const names = new Set([...before.realservers, ...after.realservers].map(({ name }) => name));
  return [
    ...[...names].flatMap((name) =>
      warnOfRealserver(name, before, after).map((text) => ({
        path: ['realservers', name],
        what: `realserver ${name}: ${text}`,
      })),
    ),
    ...warnOfExternalVips(before, after).map((text) => ({ path: ['external_vips'], what: `external_vips: ${text}` })),
  ];
}

function warnOfRealserver(name: string, before: Config, after: Config): string[] {
  const [old, next] = [before, after].map(({ realservers }) => realservers.find((own) => own.name === name));
  if (old?.unmanaged && next === undefined)
    return ['it is unmanaged, so lvsctl does not clean it up; its owner can do that when its connections have ended'];
  if (old?.unmanaged && !next?.unmanaged)
    return ['lvsctl now logs in to it, and keeps the VIPs and tunnels that its owner has configured'];
  if (!next?.unmanaged) return [];
  const isChanged = describeSettings(after, next) !== (old === undefined ? null : describeSettings(before, old));
  return [
    ...(old !== undefined && !old.unmanaged
      ? ['lvsctl no longer logs in to it; what lvsctl has installed there stays, and is no longer updated']
      : []),
    ...(isChanged
      ? [`its owner must run the script from \`${formatExportCommand(name)}\` before it gets clients`]
      : []),
  ];
}

/**
 * Returns null if the host needs no settings. The bypass rules for the other realservers are left out, so that a new
 * realserver does not ask for work on all the others.
 */
function describeSettings(config: Config, realserver: RealserverConfig): string | null {
  const { placed, hasSettings } = buildOwnerSetup(config, realserver);
  const dips = config.directors.flatMap((director) => director.dips.map(({ address }) => address));
  const direct = placed.returnRoute?.direct.filter((address) => dips.includes(address));
  const returnRoute = placed.returnRoute && { ...placed.returnRoute, direct };
  return hasSettings ? toCanonicalJson({ ...placed, returnRoute }) : null;
}

function warnOfExternalVips(before: Config, after: Config): string[] {
  const selectExternal = (managing: Config, { externalVips = [] }: Config) =>
    listVipAssignments(managing).flatMap(({ vip }) => (externalVips.includes(vip.address) ? [vip.address] : []));
  return [
    ...selectExternal(before, after).map(
      (vip) => `lvsctl removes ${vip} from the directors, so its clients fail until its new owner adds it`,
    ),
    ...selectExternal(after, before).map(
      (vip) => `lvsctl takes over ${vip}; stop the program that manages it now, or two directors can answer for it`,
    ),
  ];
}
