/** Reads and changes the key files of one director. */
import { KEY_SUFFIXES } from '../../../model/config/peer-sync-settings.ts';
import type { AgentState } from '../../../model/status/agent-state.ts';
import { AGENT_PATHS } from '../../host/desired/agent-units.ts';
import { type KeyFacts, keyFileFact } from '../../host/facts/peer-sync-key.ts';
import { runCommand } from '../../host/operations/host-operation-interface.ts';
import { createDirectorAgent, SCRIPT_TIMEOUT_MS } from '../../reach/director-agent.ts';
import { buildLogSteps } from '../../reach/host-change-log.ts';
import { HostError } from '../../reach/host-failure.ts';
import { extractErrorCause } from '../../transport/shell/error-cause.ts';
import type { Step } from '../../transport/shell/script-step-types.ts';
import type { Connection } from '../../transport/ssh/connection.ts';

export interface KeyHolder {
  readonly name: string;
  /** null if the agent does not respond. It then reads the files when it starts. */
  readonly readState: (() => Promise<AgentState>) | null;
  readKeys(): Promise<{ readonly current: KeyFacts | null; readonly next: KeyFacts | null }>;
  addNext(file: string): Promise<void>;
  /** Makes that key the only one. */
  activateNext(): Promise<void>;
}

const CURRENT = AGENT_PATHS.exchangeKey;
const NEXT = CURRENT + KEY_SUFFIXES.next;

interface HolderOptions {
  readonly hasAgent: boolean;
  /** Who makes the change, for the log on the host. */
  readonly signature: string;
  readonly signal: AbortSignal;
}

export function createKeyHolder(name: string, connection: Connection, options: HolderOptions): KeyHolder {
  const { hasAgent, signature, signal } = options;
  const run = async (script: readonly Step[]): Promise<string[]> => {
    const { steps, failed } = await connection.runScript(script, { timeoutMs: SCRIPT_TIMEOUT_MS, signal });
    if (failed !== null) throw new HostError(name, `cannot ${failed.name}: ${extractErrorCause(failed.stderr)}`);
    return steps.map(({ stdout }) => stdout);
  };
  return {
    name,
    readState: hasAgent ? createDirectorAgent(name, connection, signal).state : null,
    async readKeys() {
      const steps = [CURRENT, NEXT].map((path) => ({ name: `read ${path}`, text: keyFileFact.script(path) }));
      const [current = '', next = ''] = await run(steps);
      return { current: keyFileFact.parse(current), next: keyFileFact.parse(next) };
    },
    async addNext(secret) {
      await run([
        { name: 'write the new key', commands: [{ kind: 'write', path: NEXT, mode: 0o600, content: { secret } }] },
      ]);
    },
    async activateNext() {
      const commands = [
        runCommand('rm', '-f', CURRENT + KEY_SUFFIXES.former),
        runCommand('mv', '-f', NEXT, CURRENT),
        runCommand('sync', '-f', CURRENT),
      ];
      const log = buildLogSteps(signature, [{ sign: '~', what: 'peer sync key', why: 'replaced' }]);
      await run([...log, { name: 'remove the old key', commands }]);
    },
  };
}
