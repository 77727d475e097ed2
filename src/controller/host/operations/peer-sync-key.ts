/**
 * The operation that gives all directors the same key for authenticating their messages to each other (the peer sync
 * key, in the file exchange.key).
 */
import { AGENT_PATHS } from '../desired/agent-units.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './operation.ts';

/**
 * Installs the key that authenticates peer sync messages. When the key changes, the previous one stays valid for a
 * while.
 */
export const peerSyncKeyOperation: Operation = {
  name: 'exchange key',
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
        // Save the previous key as a copy and not as a hard link, because the copy needs a new timestamp. The age of
        // the copy determines how long the previous key stays valid.
        ...(currentKey === null
          ? []
          : [runCommand('cp', AGENT_PATHS.exchangeKey, `${AGENT_PATHS.exchangeKey}.former`)]),
        { kind: 'write', path: AGENT_PATHS.exchangeKey, mode: 0o600, content: exchange.file },
      ],
      '',
    );
  },
};
