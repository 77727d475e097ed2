/**
 * `--service S`: the configuration that runs, with one service of the topology in the place of its former self. Whatever else has
 * changed in the topology waits for an apply without it. Pure.
 */
import type { Config } from '../../../model/config/config.ts';
import { hashedText } from '../../host/desired/agent-config.ts';
import type { Wanted } from '../../host/desired/desired-host.ts';
import { type Digest, PATHS } from '../../host/desired/managed-file.ts';
import type { HostFacts } from '../../host/facts/host-facts.ts';

/** Why a service cannot be changed alone, one clause. */
export interface NotAlone {
  readonly problem: string;
}

/** What a director has of its configuration file. */
export function runningConfig(text: string, digest: Digest): Config | null {
  try {
    const { config, hash } = JSON.parse(text) as { config: Config; hash: string };
    return digest(hashedText(config)) === hash ? config : null;
  } catch {
    return null;
  }
}

export function withOneService(running: Config, topology: Config, name: string): Config | NotAlone {
  const wanted = topology.services.find((one) => one.name === name);
  if (wanted === undefined && !running.services.some((one) => one.name === name)) {
    return { problem: `neither the topology nor the cluster has a service ${name}` };
  }
  const others = running.services.filter((one) => one.name !== name);
  const vips = [
    ...running.instances.flatMap((one) => [...one.vips, ...one.extraVips]),
    ...running.directors.flatMap((one) => one.vips),
  ];
  const held = vips.map(({ address }) => address);
  const strange = wanted?.listen.find(({ address }) => !held.includes(address));
  if (strange) return { problem: `it listens on ${strange.address}, which no director holds yet` };
  const rival = others.find(({ listen }) => listen.some((one) => wanted?.listen.some(isSame(one)) ?? false));
  if (rival) return { problem: `service ${rival.name} still has its listener` };
  const used = new Set(wanted?.realservers.map((one) => one.name));
  const known = new Set(running.realservers.map((one) => one.name));
  const at = running.services.findIndex((one) => one.name === name);
  const services = wanted === undefined ? others : others.toSpliced(at < 0 ? others.length : at, 0, wanted);
  return {
    ...running,
    realservers: [
      ...running.realservers,
      ...topology.realservers.filter((one) => used.has(one.name) && !known.has(one.name)),
    ],
    services,
  };
}

type Listener = Config['services'][number]['listen'][number];

function isSame(one: Listener): (other: Listener) => boolean {
  return (other) => other.protocol === one.protocol && other.address === one.address && other.port === one.port;
}

/** Agents are not told of a host's own sysctls: what lvsctl has set there stays, and what the service needs is added. */
export function keepingSysctls(wanted: Wanted, { files, originals }: Pick<HostFacts, 'files' | 'originals'>): Wanted {
  const lines = (files[PATHS.sysctl]?.content ?? '').split('\n');
  const set = lines.flatMap((line) => {
    const [, key = '', value = ''] = /^-(\S+) = (.*)$/.exec(line) ?? [];
    return Object.hasOwn(originals, key) ? [[key, value] as const] : [];
  });
  const kept = Object.fromEntries(set);
  const added = Object.entries(wanted.sysctls).filter(([key]) => !Object.hasOwn(kept, key));
  return { ...wanted, sysctls: { ...kept, ...Object.fromEntries(added) } };
}
