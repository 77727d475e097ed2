/** Decides how the VRRP process of a director is replaced, so that a MASTER does not stop advertising. */

import { type Finding, hostFinding } from '../../../model/finding.ts';
import type { Command } from '../../transport/shell/command.ts';
import { AGENT_PATHS, AGENT_UNIT, renderVrrpReloadDropIn, renderVrrpUnit, VRRP_UNIT } from '../desired/agent-units.ts';
import type { DesiredHost } from '../desired/desired-host.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type OperationContext, runCommand } from './host-operation-interface.ts';
import { hasUnitChanged, UNIT_CHANGED } from './managed-files.ts';

const DROP_IN_FOLDER = `/run/systemd/system/${VRRP_UNIT}.d`;
const RELOAD_DROP_IN = `${DROP_IN_FOLDER}/lvsctl-reload.conf`;

/**
 * Returns whether the VRRP process must be restarted or reloaded, and why. A reload is used for upgrades: the old
 * process keeps running until the new one is ready. Returns null if neither is needed. That includes the case that
 * lvs-agent and lvs-vrrp are both stopped, because starting lvs-agent also starts lvs-vrrp.
 */
export function findVrrpRestartReason(
  desired: DesiredHost,
  facts: HostFacts,
  context: OperationContext,
): { verb: 'restart' | 'reload'; why: string } | null {
  if (!facts.units[AGENT_UNIT]?.active && !facts.units[VRRP_UNIT]?.active) return null;
  if (!facts.units[VRRP_UNIT]?.active) return { verb: 'restart', why: 'not running' };
  if (hasUnitChanged(MANAGED_PATHS.vrrpUnit, VRRP_UNIT, desired, facts, context) && !postponesRestart(desired, facts))
    return { verb: 'restart', why: UNIT_CHANGED };
  const state = facts.agent?.state;
  const running = state?.vrrp.release ?? state?.release ?? facts.agent?.current ?? null;
  if (running === null || running === context.release) return null;
  // An upgrade deletes all releases but the current one, and the process must not run from a deleted release.
  const staysInstalled = facts.agent?.current === running || facts.agent?.current === context.release;
  if (staysInstalled && facts.agent?.vrrpParts[running] === context.vrrpParts) return null;
  return { verb: 'reload', why: `currently running release ${running.slice(0, 12)}` };
}

/**
 * After a restart, no advertisement is sent until Node has loaded, which can take longer than the BACKUPs wait. So a
 * director that may be MASTER keeps its old unit settings. A new command line cannot wait, because a reload would start
 * the new process with the old one.
 */
function postponesRestart({ director }: DesiredHost, { agent, files, system, units }: HostFacts): boolean {
  const vrrp = agent?.state?.vrrp;
  const mayBeMaster = vrrp === undefined || (vrrp.alive && vrrp.instances.some(({ state }) => state === 'MASTER'));
  if (!director?.exchanges || !units[VRRP_UNIT]?.active || !mayBeMaster) return false;
  const findCommandLine = (unit = ''): string | undefined => /^ExecStart=.*/m.exec(unit)?.[0];
  const wanted = findCommandLine(renderVrrpUnit(system.deniesExecmem ?? false));
  return findCommandLine(files[MANAGED_PATHS.vrrpUnit]?.content) === wanted;
}

export function listVrrpUnitWarnings(desired: DesiredHost, facts: HostFacts, context: OperationContext): Finding[] {
  if (!postponesRestart(desired, facts)) return [];
  if (!hasUnitChanged(MANAGED_PATHS.vrrpUnit, VRRP_UNIT, desired, facts, context)) return [];
  return [
    hostFinding(
      'host.left_over',
      `${VRRP_UNIT} keeps its old systemd settings, because a restart on a MASTER can cause a failover`,
      `To use the new settings, make another director MASTER (lvsctl failover) and run lvsctl apply. A reboot also loads them.`,
    ),
  ];
}

export function buildVrrpRestartCommands(verb: 'restart' | 'reload'): Command[] {
  const replace = runCommand('systemctl', verb, VRRP_UNIT);
  if (verb === 'restart') return [replace];
  const readUnits = runCommand('systemctl', 'daemon-reload');
  return [
    { kind: 'write', path: RELOAD_DROP_IN, mode: 0o644, content: renderVrrpReloadDropIn() },
    readUnits,
    { kind: 'write', path: AGENT_PATHS.reloading, mode: 0o600, content: '' },
    replace,
    { kind: 'remove', path: RELOAD_DROP_IN },
    // The folder stays if the operator has files in it.
    { kind: 'run', argv: ['rmdir', DROP_IN_FOLDER], ok: [0, 1] },
    readUnits,
  ];
}
