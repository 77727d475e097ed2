import { AGENT_PATHS } from '../desired/agent-units.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './operation.ts';

/** The key by which directors believe each other's word. Another one than before leaves the former valid for a while. */
export const peerSyncKeyOperation: Operation = {
  name: 'exchange key',
  decide({ director }, { agent }, { exchange }) {
    if (!director?.exchanges || agent === null) return { nothing: 'no other director' };
    if (exchange === null) return { nothing: 'made when all directors can be read' };
    const currentKey = agent.exchangeKey;
    if (currentKey !== null && currentKey === exchange.id) return { nothing: 'the same as on the other directors' };
    const change: Change =
      currentKey === null
        ? { sign: '+', what: 'exchange key', why: 'missing' }
        : { sign: '~', what: 'exchange key', why: 'other directors have another' };
    if (exchange.file === null) return toOperationResult([change], [], '');
    return toOperationResult(
      [change],
      [
        // Copied, not linked: its age says how long it counts.
        ...(currentKey === null
          ? []
          : [runCommand('cp', AGENT_PATHS.exchangeKey, `${AGENT_PATHS.exchangeKey}.former`)]),
        { kind: 'write', path: AGENT_PATHS.exchangeKey, mode: 0o600, content: exchange.file },
      ],
      '',
    );
  },
};
