/** Warns about keys that have no effect without another key. */

import { findClosestNode, type PathStep } from '../parser/yaml-node-tree.ts';
import { listTrackedObjects } from '../vrrp-tracked-objects.ts';
import type { Rule, RuleContext } from './rule.ts';

/** Returns a function that warns if the file has a key below `parent`. `condition` follows the words "has no effect". */
function createWarner({ root, report }: RuleContext, parent: readonly PathStep[]) {
  return (isUnused: boolean, key: string, condition: string): void => {
    const steps = [...parent, ...key.split('.')];
    if (isUnused && findClosestNode(root, steps).path.endsWith(key))
      report(steps, `\`${key}\` has no effect ${condition}`, { severity: 'warning' });
  };
}

function warnAboutServiceKeys(context: RuleContext): void {
  for (const { name, mode, tunnel, sorry, persistence, drain, quorum, realservers } of context.config.services) {
    const warn = createWarner(context, ['services', name]);
    const hasTunnel = mode === 'tun' || (sorry?.kind === 'host' && sorry.mode === 'tun');
    warn(!hasTunnel, 'tunnel', 'without `mode: tun`');
    warn(hasTunnel && tunnel.type !== 'gue', 'tunnel.port', 'without `type: gue`');
    warn(persistence === null && drain.persistent === 'wait', 'drain.persistent', 'without `persistence`');
    warn(quorum.onStop === 'down' && quorum.down === null, 'quorum.on_stop', 'without a `down` command');
    const isUnchecked = realservers.length > 0 && realservers.every(({ checks }) => checks.length === 0);
    const hasStandby = realservers.some(({ standby }) => standby);
    if (isUnchecked && (sorry !== null || hasStandby))
      context.report(
        ['services', name],
        `the service has no checks, so ${hasStandby ? 'no standby' : 'no sorry server'} takes over when a realserver fails`,
        {
          severity: 'warning',
          expected: '`checks`, such as `checks: [tcp]`',
        },
      );
    else warn(isUnchecked, 'on_fail', 'without `checks`');
  }
}

function warnAboutClusterKeys(context: RuleContext): void {
  const { alerts, metrics, directors } = context.config;
  const warn = createWarner(context, []);
  warn(metrics.port === null, 'metrics.interface', 'without `metrics.port`');
  for (const [name, { alert }] of context.rawTopology.vrrp)
    createWarner(context, ['vrrp', name])(
      alert === true && !alerts.smtp && !alerts.webhook,
      'alert',
      'without the top-level section `alerts`',
    );
  if (
    context.config.ssh.host !== undefined &&
    directors.filter(({ ssh }) => ssh.host === undefined).length > 1 &&
    !context.config.inventory
  )
    context.report(['ssh', 'host'], 'lvsctl would log in to this one host for several directors', {
      severity: 'warning',
      expected: '`jump` for a bastion, or `ssh.host` under each director',
    });
}

/** With `per_director`, only the topology of all directors together could tell. */
function warnAboutUntrackedScripts({ config, rawTopology, report }: RuleContext): void {
  if (config.scripts.length === 0) return;
  if ([...rawTopology.vrrp, ...rawTopology.sync_groups].some(([, raw]) => raw.per_director.length > 0)) return;
  const tracked = config.directors.flatMap(({ name }) => listTrackedObjects(config, name).scripts);
  for (const { name } of config.scripts)
    if (!tracked.some((script) => script.name === name))
      report(['scripts', name], 'the script never runs, because nothing tracks it', {
        severity: 'warning',
        expected: `\`track: { scripts: [${name}] }\` in a VRRP instance or an announcement`,
      });
}

export const UNUSED_KEY_RULES: readonly Rule[] = [
  { requires: ['realservers', 'groups'], requiresValidNames: true, check: warnAboutServiceKeys },
  { requires: ['alerts', 'directors'], check: warnAboutClusterKeys },
  { requires: ['directors', 'vrrp', 'sync_groups', 'bgp'], requiresValidNames: true, check: warnAboutUntrackedScripts },
];
