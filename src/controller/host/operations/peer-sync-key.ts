/** Installs on all directors the same exchange.key, which authenticates their peer sync messages. */
import { AGENT_PATHS } from '../desired/agent-units.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

/** A replaced key stays valid for a while, because the directors are not all updated at once. */
export const peerSyncKeyOperation: Operation = {
  name: 'exchange key',
  done: 'installed the peer sync key',
  decide({ director }, { agent }, { exchange }) {
    if (!director?.exchanges || agent === null) return { nothing: 'no other director' };
    if (exchange === null) return { nothing: 'the key cannot be created until all directors are reachable' };
    const currentKey = agent.exchangeKey;
    if (currentKey !== null && currentKey === exchange.id) return { nothing: 'the key matches the other directors' };
    const change: Change =
      currentKey === null
        ? { sign: '+', what: 'peer sync key', why: 'missing' }
        : { sign: '~', what: 'peer sync key', why: 'differs from the key on the other directors' };
    if (exchange.file === null) return toOperationResult([change], [], '');
    return toOperationResult(
      [change],
      [
        // Copy the old key instead of hard-linking it, so that the copy gets the current time as its timestamp. The
        // agent accepts the old key only for a limited time after that timestamp.
        ...(currentKey === null
          ? []
          : [runCommand('cp', AGENT_PATHS.exchangeKey, `${AGENT_PATHS.exchangeKey}.former`)]),
        { kind: 'write', path: AGENT_PATHS.exchangeKey, mode: 0o600, content: exchange.file },
      ],
      '',
    );
  },
};
