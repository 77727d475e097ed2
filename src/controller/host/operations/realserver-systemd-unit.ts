/**
 * Enables and starts lvs-realserver.service, the systemd unit that restores a realserver's VIPs, tunnels and routes at
 * boot.
 */
import type { Command } from '../../transport/shell/command.ts';
import { needsRealserverUnit } from '../desired/realserver-boot-script.ts';
import { REALSERVER_UNIT } from '../desired/realserver-unit.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

/**
 * Enables and starts lvs-realserver.service, which restores a realserver's VIPs, tunnels and routes at boot. lvsctl has
 * already added them to the running system at this point.
 */
export const realserverUnitOperation: Operation = {
  name: 'realserver unit',
  decide({ placed }, { units }) {
    if (!needsRealserverUnit(placed)) return { nothing: 'not needed' };
    const unit = units[REALSERVER_UNIT];
    const changes: Change[] = [];
    const commands: Command[] = [];
    if (!unit?.enabled) {
      changes.push({ sign: '+', what: `${REALSERVER_UNIT} enabled`, why: 'would not start at boot' });
      commands.push(runCommand('systemctl', 'enable', '--quiet', REALSERVER_UNIT));
    }
    if (!unit?.active) {
      changes.push({ sign: '+', what: `${REALSERVER_UNIT} started`, why: 'not active' });
      commands.push(runCommand('systemctl', 'start', REALSERVER_UNIT));
    }
    return toOperationResult(changes, commands, 'enabled and active');
  },
};
