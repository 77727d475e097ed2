/** Starts and removes lvs-unconfined.service, which exists only on directors that have an unconfined command. */
import { AGENT_PATHS, AGENT_UNIT, UNCONFINED_UNIT } from '../desired/agent-units.ts';
import { hasUnconfinedCommand } from '../desired/director-commands.ts';
import { MANAGED_PATHS } from '../desired/managed-file.ts';
import { type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';
import { listFileChanges } from './managed-files.ts';

/** Starts the service before a running agent gets its first unconfined command. A starting agent pulls it in itself. */
export const startUnconfinedService: Operation = {
  name: 'unconfined commands',
  done: 'started lvs-unconfined.service',
  decide(desired, facts, context) {
    if (!hasUnconfinedCommand(desired.director)) return { nothing: 'no command is unconfined' };
    if (!facts.units[AGENT_UNIT]?.active) return { nothing: `${AGENT_UNIT} starts the service` };
    const isActive = facts.units[UNCONFINED_UNIT]?.active ?? false;
    const hasChanged = listFileChanges(desired, facts, context).some(
      ({ path }) => path === MANAGED_PATHS.unconfinedUnit,
    );
    if (isActive && !hasChanged) return { nothing: 'already running' };
    const [verb, why] = isActive ? ['restart', 'the unit file has changed'] : ['start', 'not running'];
    return toOperationResult(
      [{ sign: '~', what: `${UNCONFINED_UNIT} ${verb}ed`, why }],
      [runCommand('systemctl', verb, UNCONFINED_UNIT)],
      'already running',
    );
  },
};

const REMOVE_SCRIPT = `systemctl stop ${UNCONFINED_UNIT} && rm -f ${MANAGED_PATHS.unconfinedUnit} && systemctl daemon-reload`;
/** An agent that has refused the new configuration still needs the service. */
const IS_STILL_NEEDED = `grep -Eqs '"unconfined": ?true' ${AGENT_PATHS.config}`;

/** Removes the service after the agent has its new configuration, so that no tracker fails in between. */
export const removeUnconfinedService: Operation = {
  name: 'former unconfined commands',
  done: 'removed lvs-unconfined.service',
  decide(desired, facts, context) {
    const path = MANAGED_PATHS.unconfinedUnit;
    if (facts.files[path] === undefined) return { nothing: 'not installed' };
    const isObsolete = listFileChanges(desired, facts, context).some(
      (file) => file.path === path && file.after === null,
    );
    if (!isObsolete || context.isTrial) return { nothing: 'still needed' };
    const isGuarded = desired.director !== null && facts.agent?.state?.config.hash !== context.configHash;
    const script = isGuarded ? `${IS_STILL_NEEDED} || { ${REMOVE_SCRIPT}; }` : REMOVE_SCRIPT;
    return toOperationResult(
      [{ sign: '-', what: path, why: 'no longer needed' }],
      [runCommand('sh', '-c', script)],
      '',
    );
  },
};
