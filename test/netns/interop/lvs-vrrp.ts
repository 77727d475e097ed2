import type { Config } from '../../../src/model/config/config.ts';
import { address, configuration, instance, vip } from '../../agent/vrrp/protocol/config-fixtures.ts';
import { waitUntil } from '../../wait.ts';
import { VrrpAgent } from '../vrrp/agent.ts';
import { getAdvertSource, getHostAddress, type RouterConf, type RouterFactory } from './router.ts';

export const createLvsRouter: RouterFactory = (lan, host, conf) => {
  const agent = new VrrpAgent(lan, host, buildConfig(host, conf));
  return {
    source: getAdvertSource(lan, host, conf),
    start: async () => {
      await agent.start().connect();
      await waitUntil(
        () => `${host} is BACKUP or MASTER; output: ${agent.lines.join('\n')}`,
        () => ['BACKUP', 'MASTER'].includes(agent.instance()?.state ?? ''),
      );
    },
    setPriority: (priority) => {
      const config = buildConfig(host, { ...conf, priority });
      agent.writeConfig(config);
      agent.send({ type: 'config', config });
    },
    stop: () => void agent.stopPermanently(),
    crash: () => agent.signal('SIGKILL'),
    holds: (text) => lan.hasAddress(host, text),
  };
};

/** Builds a one-director configuration. With unicast, the other router is listed in `foreignPeers`. */
function buildConfig(host: string, conf: RouterConf): Config {
  const { version, family, transport, priority, preempt, intervalMs, vips, password, checksum, peer } = conf;
  const source = family === 6 && transport === 'multicast' ? null : address(getHostAddress(host, family));
  return configuration(
    [
      instance({
        version,
        family,
        transport,
        preempt,
        advertIntervalMs: intervalMs,
        checksum: checksum ?? 'pseudo-header',
        vips: vips.map((text) => vip(text)),
        multicastGroup: address(family === 4 ? '224.0.0.18' : 'ff02::12'),
        authentication: password === null ? null : { pass: { source: 'literal', value: password } },
        speakers: [{ director: host, interface: 'eth1', source, priority }],
        foreignPeers: transport === 'unicast' ? [address(peer)] : [],
      }),
    ],
    { directors: [{ name: host, dips: [], vips: [], ssh: {}, sysctl: {} }] },
  );
}
