/** Reads the agent's current state from its control socket, and the releases installed on disk. */

import type { AgentState } from '../../../model/status/agent-state.ts';
import { type AgentStateCore, agentStateCore } from '../../../model/status/agent-state-core.ts';
import { parseAgentState } from '../../../model/status/parse-state.ts';
import { type RunningInstance, stateWithInstances } from '../../../model/status/running-instances.ts';
import { type Fact, splitNonEmptyLines } from './host-fact-interface.ts';
import { parseRawHttpResponse } from './http-response.ts';
import { keyFileFact } from './peer-sync-key.ts';

export interface AgentFacts {
  /** The state that the agent reports, or null if the agent does not respond or its response is unusable. */
  readonly state: AgentState | null;
  /** Why the agent's state could not be read, such as `it is not running`. Null if the state was read. */
  readonly silence: string | null;
  /** Set if the agent accepted the request, but did not answer it in time. */
  readonly isHung?: true;
  /**
   * Present if the agent responded but `state` is null, because lvsctl does not understand the response. `core` is null
   * if not even the version and the roles could be read. `instances` is present if the VRRP parameters could be read.
   */
  readonly unreadable?: {
    readonly core: AgentStateCore | null;
    readonly instances?: readonly RunningInstance[] | undefined;
  };
  /** Folder name of the release that the `current` link points to, if that release is complete. */
  readonly current: string | null;
  /** The version of that release, which is known even while the agent is stopped. */
  readonly installedVersion?: string | undefined;
  /** The folder names of the agent releases that are completely installed. */
  readonly releases: readonly string[];
  /** Maps the hash of each installed Node.js binary to the name of an agent release that contains this binary. */
  readonly nodes: Readonly<Record<string, string>>;
  /** The hash of the VRRP process's files, by installed release. Release 0.1.0 has no entry. */
  readonly vrrpParts: Readonly<Record<string, string>>;
  /** Paths left by interrupted uploads. */
  readonly leftovers: readonly string[];
  /** Whether the `lvs-agent` command is installed. */
  readonly command: boolean;
  /** The fingerprint of the peer sync key, or null if the director has none. */
  readonly exchangeKey: string | null;
  /** Absent unless the key comes from `lvsctl replace-key`. */
  readonly keyReplacements?: number;
}

export interface AgentQuery {
  readonly root: string;
  readonly socket: string;
  readonly command: string;
  readonly exchangeKey: string;
  /** The agent's configuration file. */
  readonly config: string;
  /** How long the agent may take to answer. The time grows with the size of its configuration. */
  readonly waitSeconds: { readonly min: number; readonly max: number };
}

/** The size of configuration for which an agent gets one more second. A small cluster has less. */
const BYTES_PER_SECOND = 16_384;

/** With HTTP/1.0, the response is never chunked and ends with the stream. Agents before 0.13.0 ignore `form`. */
const STATE_REQUEST = 'GET /v1/state?form=compact HTTP/1.0\r\nHost: agent\r\n\r\n';

/**
 * Reads the state of the running agent, its installed releases and the fingerprint of the key that the directors share.
 * The time limit runs on the director, so that a hung agent does not block the shell, which may hold the cluster lock.
 *
 * A release folder is complete if it contains the file `stamp`, which is written last during installation. The three
 * lines of that file are the hashes of the release, the Node.js binary and the files of the VRRP process. The
 * fingerprint is the first line of the key file; the key itself is not read.
 */
export const agentFact: Fact<AgentQuery, AgentFacts> = {
  name: 'agent',
  script: ({
    root,
    socket,
    command,
    exchangeKey,
    config,
    waitSeconds: { min, max },
  }) => `for d in '${root}'/releases/*/; do
  if [ -f "\${d}stamp" ] && { read -r v; read -r n; read -r p || p=; } <"\${d}stamp"; then
    [ ! "$d" -ef '${root}/current' ] || echo "current $v"
    echo "release $v $n $p"
  elif [ -d "$d" ]; then echo "leftover \${d%/}"; fi
done
for f in '${root}'/incoming*; do [ ! -e "$f" ] || echo "leftover $f"; done
[ ! -r '${root}/current/version' ] || { read -r v <'${root}/current/version' && echo "version $v"; }
[ ! -x '${command}' ] || echo command
${keyFileFact.script(exchangeKey)}
if [ -S '${socket}' ] && [ -x '${root}/current/stdio' ]; then
  v=$({ wc -c <'${config}'; } 2>/dev/null) || v=0
  v=$((${min} + v / ${BYTES_PER_SECOND}))
  [ "$v" -le ${max} ] || v=${max}
  echo answer
  timeout "$v" '${root}/current/stdio' '${socket}' <<'REQUEST' 2>&1 || [ $? != 124 ] || printf '\\nlate %s\\n' "$v"
${STATE_REQUEST.slice(0, -1)}
REQUEST
fi
:`,
  parse(printed) {
    const cut = printed.indexOf('answer\n');
    const head = cut < 0 ? printed : printed.slice(0, cut);
    const [lines, key] = [splitNonEmptyLines(head), keyFileFact.parse(head)];
    const releases = lines.flatMap((line) => {
      const [, name, node, parts] = /^release ([0-9a-f]+) ?([0-9a-f]*) ?([0-9a-f]*)$/.exec(line) ?? [];
      return name === undefined ? [] : [{ name, node: node ?? '', parts: parts ?? '' }];
    });
    return {
      ...(cut < 0
        ? { state: null, silence: 'it is not running' }
        : parseStateResponse(printed.slice(cut + 'answer\n'.length))),
      current: lines.find((line) => line.startsWith('current '))?.slice('current '.length) ?? null,
      installedVersion: lines.find((line) => line.startsWith('version '))?.slice('version '.length),
      releases: releases.map(({ name }) => name),
      nodes: Object.fromEntries(releases.map(({ name, node }) => [node, name])),
      vrrpParts: Object.fromEntries(releases.flatMap(({ name, parts }) => (parts ? [[name, parts]] : []))),
      leftovers: lines.flatMap((line) => /^leftover (\/\S+)$/.exec(line)?.[1] ?? []),
      command: lines.includes('command'),
      exchangeKey: key?.id ?? null,
      ...(key?.replacements ? { keyReplacements: key.replacements } : {}),
    };
  },
};

function parseStateResponse(response: string): Pick<AgentFacts, 'state' | 'silence' | 'isHung' | 'unreadable'> {
  const [, seconds] = /\nlate (\d+)\n$/.exec(response.slice(-20)) ?? [];
  if (seconds !== undefined)
    return { state: null, silence: `the agent does not answer within ${seconds} s`, isHung: true };
  if (response === '') return { state: null, silence: 'it closed the connection without an answer' };
  const parsed = parseRawHttpResponse(response);
  if (parsed === null) return { state: null, silence: `the request failed (${response.trim().slice(0, 200)})` };
  if (parsed.status !== 200)
    return { state: null, silence: `it returned HTTP status ${parsed.status}`, unreadable: { core: null } };
  // An agent that ends while it answers is no sign of a newer release.
  if (parsed.isCut) return { state: null, silence: 'its response ended early' };
  try {
    const body: unknown = JSON.parse(parsed.body);
    const state = parseAgentState(body);
    if (state.success) return { state: state.data, silence: null };
    const issue = state.error.issues[0];
    return {
      state: null,
      silence: `its state has an unexpected format (${issue?.path.join('.')}: ${issue?.message})`,
      unreadable: {
        core: agentStateCore.safeParse(body).data ?? null,
        instances: stateWithInstances.safeParse(body).data?.vrrp.instances,
      },
    };
  } catch {
    return { state: null, silence: 'its response is not valid JSON', unreadable: { core: null } };
  }
}

/** Returns the version, the generation and the roles that the agent reported, or null if they are unknown. */
export function getAgentCore(agent: AgentFacts | null): AgentStateCore | null {
  return agent?.state ?? agent?.unreadable?.core ?? null;
}
