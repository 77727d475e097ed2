/** Builds the shell script that reads the current state of a host, and parses the script's output. */

import type { Address } from '../../../model/address.ts';
import type { NatTable } from '../../../model/firewall/nat-rule.ts';
import type { FirewallFacts } from '../../../model/firewall/parse-listing.ts';
import type { Step, StepResult } from '../../transport/shell/script-step-types.ts';
import { type AgentFacts, type AgentQuery, agentFact } from './agent-status.ts';
import { type ClockFact, clockFact } from './clock.ts';
import { parseShareRecords, type RecordedShare, recordedSysctlsFact } from './cluster-shares.ts';
import { type CommandRequirements, missingRequirementsFact } from './command-requirements.ts';
import { type ConflictFacts, conflictsFact } from './conflicting-services.ts';
import { directorOwnerFact } from './director-owner.ts';
import { type ExecutionFacts, executionFact } from './execution-policy.ts';
import { type FileContents, fileContentsFact } from './file-contents.ts';
import { firewallFact } from './firewall.ts';
import { type FirewallSupport, firewallSupportFact } from './firewall-support.ts';
import { FTP_HELPER_PORTS_PATH, parseFtpHelperPorts } from './ftp-helper-ports.ts';
import type { Fact } from './host-fact-interface.ts';
import {
  CONNECTION_TABLE_PATHS,
  type ConnectionTableFacts,
  parseConnectionTable,
} from './ipvs-connection-table-size.ts';
import { keepalivedCallsFact, type ScriptLine } from './keepalived.ts';
import { type ModuleState, modulesFact } from './kernel-modules.ts';
import { LOCK_SHELL_FILE } from './lock-paths.ts';
import { extractRecords, type FileFacts, type FileMarkers, parseManagedFiles } from './managed-files.ts';
import { type NetworkFacts, type NetworkQuery, networkFact } from './network.ts';
import { type SystemFacts, systemFact } from './os-and-architecture.ts';
import {
  parseFirewallRecords,
  parseNetworkRecords,
  parseOriginalSysctls,
  type RecordedAcceptRule,
  type RecordedNetwork,
  selectRecords,
} from './parse-applied-settings.ts';
import { type ReplyMarkFacts, replyMarksFact } from './reply-marks.ts';
import { type RetryRuleFacts, retryRulesFact } from './retry-rules.ts';
import { rootProgramsFact, type UnsafePathComponents } from './root-program-permissions.ts';
import { type AnswerRoute, answerRoutesFact } from './route-lookup.ts';
import { type RouteFact, routesFact } from './routes.ts';
import { type RoutingDaemonFacts, type RoutingDaemonQuery, routingDaemonFact } from './routing-daemon.ts';
import { sysctlFilesFact } from './sysctl-files.ts';
import { parseSysctls, toSysctlPath } from './sysctls.ts';
import { type UnitFacts, type UnitQuery, unitsFact } from './systemd-units.ts';
import { type TunnelFacts, tunnelsFact } from './tunnels.ts';

export interface HostFacts {
  readonly system: SystemFacts;
  readonly modules: Readonly<Record<string, ModuleState>>;
  readonly sysctls: Readonly<Record<string, string>>;
  /** The content of /etc/sysctl.conf and of the files in the sysctl.d folders. */
  readonly sysctlFiles: FileContents;
  readonly files: Readonly<Record<string, FileFacts>>;
  /** The VIPs, tunnels and routes that lvsctl maintains on the host, for all clusters. */
  readonly placed: RecordedNetwork;
  /** The part of `placed` that the host had before lvsctl needed it. */
  readonly preexisting: RecordedNetwork;
  /** What each cluster needs on the host. Release 0.1.0 did not record this. */
  readonly shares: readonly RecordedShare[];
  /** The cluster that the host serves as a director, or null. */
  readonly directorOf: string | null;
  readonly originals: Readonly<Record<string, string | null>>;
  readonly network: NetworkFacts;
  readonly tunnels: TunnelFacts;
  /** The host's IPv4 routes. They are read only if the host may have tunnels; otherwise the list is empty. */
  readonly routes: readonly RouteFact[];
  /** How a DR or TUN realserver routes its answers to clients on other networks. */
  readonly answerRoutes: readonly AnswerRoute[];
  /** The rules that translate incoming packets. They are read only on directors. */
  readonly natTables: readonly NatTable[];
  /** Absent if the host needs no return route. */
  readonly replyMarks?: ReplyMarkFacts;
  /** Absent if the topology has no `retry_refused` for the host. */
  readonly retryRules?: RetryRuleFacts;
  readonly connectionTable: ConnectionTableFacts;
  /** The ports of the kernel's FTP helper. Absent if the helper is not loaded. */
  readonly ftpHelperPorts?: readonly number[];
  readonly units: Readonly<Record<string, UnitFacts>>;
  readonly firewall: FirewallFacts;
  /** Absent in facts that a release before 0.9.0 stored. */
  readonly firewallSupport?: FirewallSupport;
  readonly opened: readonly RecordedAcceptRule[];
  /** Other software that manages addresses or IPVS services on this host. null if the host is not a director. */
  readonly rivals: ConflictFacts | null;
  /** For each program that runs as root, a file or folder in its path that non-root users can modify. */
  readonly changeable: UnsafePathComponents;
  /** What the commands of the topology need but the host lacks. Absent if the host runs no commands. */
  readonly missingForCommands?: CommandRequirements;
  /** The commands in the scripts of the topology that stop or start keepalived. Absent if there are none. */
  readonly keepalivedCalls?: readonly ScriptLine[];
  /** The agent's state and installed releases. null if the host is not a director. */
  readonly agent: AgentFacts | null;
  /** Absent unless the host is a director that announces VIPs, or has done so. */
  readonly routingDaemon?: RoutingDaemonFacts;
  /** Absent unless the host is a director. */
  readonly execution?: ExecutionFacts;
  /** The host's current time. It is read only on directors. */
  readonly clock: ClockFact;
  /** The host's total memory. It is read only on directors. */
  readonly memoryKib?: number;
  /** Whether the cluster lock exists, even if it is stale. */
  readonly isLocked: boolean;
}

export interface HostQuery {
  readonly modules: readonly string[];
  readonly sysctls: readonly string[];
  readonly paths: readonly string[];
  readonly marks: FileMarkers;
  /** The managed file that records the original sysctl values. */
  readonly sysctlFile: string;
  readonly agentConfigFiles: readonly string[];
  readonly units: readonly UnitQuery[];
  readonly table: number;
  /** Absent if the host needs no return route. */
  readonly replyMarks?: string;
  readonly retryRules?: string;
  readonly destinations: readonly Address[];
  readonly answers: readonly { readonly vip: Address; readonly client: Address }[];
  readonly ipv6: NetworkQuery['ipv6'];
  readonly interfaces: readonly string[];
  readonly greDevice: string;
  readonly tunnelled: boolean;
  readonly tunnelDevices: readonly string[];
  readonly scriptUser: string;
  /** Files that will be executed as root, each as an absolute path or as a name in the PATH. */
  readonly rootPrograms: readonly string[];
  readonly commandPaths: readonly string[];
  readonly routingDaemon: RoutingDaemonQuery;
  readonly commandRequirements: CommandRequirements | null;
  readonly agent: (AgentQuery & { readonly release: string }) | null;
}

export function buildFactSteps(query: HostQuery): Step[] {
  const step = <Query>(fact: Fact<Query, unknown>, factQuery: Query): Step => ({
    name: fact.name,
    text: fact.script(factQuery),
  });
  const { agent } = query;
  return [
    step(systemFact, { release: agent?.release ?? null }),
    ...(query.modules.length > 0 ? [step(modulesFact, query.modules)] : []),
    step(fileContentsFact, [
      ...query.sysctls.map(toSysctlPath),
      ...query.paths,
      ...CONNECTION_TABLE_PATHS,
      FTP_HELPER_PORTS_PATH,
      PASSWD,
      ...(agent ? [MEMINFO] : []),
      LOCK_SHELL_FILE,
    ]),
    step(recordedSysctlsFact, { file: query.sysctlFile, pathsAlreadyRead: query.sysctls.map(toSysctlPath) }),
    step(sysctlFilesFact, null),
    step(directorOwnerFact, query.agentConfigFiles),
    step(networkFact, query),
    step(tunnelsFact, query),
    step(routesFact, query),
    ...(query.answers.length > 0 ? [step(answerRoutesFact, query.answers)] : []),
    ...(query.replyMarks ? [step(replyMarksFact, query.replyMarks)] : []),
    ...(query.retryRules ? [step(retryRulesFact, query.retryRules)] : []),
    step(unitsFact, query.units),
    step(firewallFact, agent ? ['filter', 'nat'] : ['filter']),
    step(firewallSupportFact, { isDirector: agent !== null }),
    ...(query.rootPrograms.length > 0 ? [step(rootProgramsFact, query.rootPrograms)] : []),
    ...(query.commandRequirements ? [step(missingRequirementsFact, query.commandRequirements)] : []),
    ...(query.commandPaths.length > 0 ? [step(keepalivedCallsFact, query.commandPaths)] : []),
    ...(agent
      ? [
          step(conflictsFact, { interfaces: query.interfaces, socket: agent.socket }),
          step(routingDaemonFact, query.routingDaemon),
          step(executionFact, agent),
          step(agentFact, agent),
          step(clockFact, null),
        ]
      : []),
  ];
}

/** The path of the user database (passwd(5)). */
const PASSWD = '/etc/passwd';
const MEMINFO = '/proc/meminfo';

/** `results` may be in any order. A part that did not run counts as having printed nothing. */
export function parseFacts(results: readonly StepResult[], { paths, marks, scriptUser }: HostQuery): HostFacts {
  const printed = new Map(results.map(({ name, stdout }) => [name, stdout]));
  const read = <Result>(fact: Fact<never, Result>): Result => fact.parse(printed.get(fact.name) ?? '');
  const texts = read(fileContentsFact);
  const files = parseManagedFiles(texts, paths, marks);
  const records = extractRecords(files, marks);
  const { firewall, natTables } = read(firewallFact);
  const [routingDaemon, keepalivedCalls] = [read(routingDaemonFact), read(keepalivedCallsFact)];
  return {
    system: { ...read(systemFact), scriptUser: `\n${texts[PASSWD] ?? ''}`.includes(`\n${scriptUser}:`) },
    modules: read(modulesFact),
    sysctls: { ...read(recordedSysctlsFact), ...parseSysctls(texts) },
    sysctlFiles: read(sysctlFilesFact),
    files,
    placed: parseNetworkRecords(records),
    preexisting: parseNetworkRecords(selectRecords(records, 'found')),
    shares: parseShareRecords(records),
    directorOf: read(directorOwnerFact),
    originals: parseOriginalSysctls(records),
    network: read(networkFact),
    tunnels: read(tunnelsFact),
    routes: read(routesFact),
    answerRoutes: read(answerRoutesFact),
    natTables,
    ...(printed.has(replyMarksFact.name) && { replyMarks: read(replyMarksFact) }),
    ...(printed.has(retryRulesFact.name) && { retryRules: read(retryRulesFact) }),
    connectionTable: parseConnectionTable(texts),
    ...parseFtpHelperPorts(texts),
    units: read(unitsFact),
    firewall,
    firewallSupport: read(firewallSupportFact),
    opened: parseFirewallRecords(records),
    changeable: read(rootProgramsFact),
    ...(printed.has(missingRequirementsFact.name) && { missingForCommands: read(missingRequirementsFact) }),
    ...(keepalivedCalls.length > 0 && { keepalivedCalls }),
    rivals: printed.has(conflictsFact.name) ? read(conflictsFact) : null,
    agent: printed.has(agentFact.name) ? read(agentFact) : null,
    ...(routingDaemon && { routingDaemon }),
    ...(printed.has(executionFact.name) && { execution: read(executionFact) }),
    clock: read(clockFact),
    ...parseMemory(texts[MEMINFO]),
    isLocked: texts[LOCK_SHELL_FILE] !== undefined,
  };
}

function parseMemory(meminfo = ''): Pick<HostFacts, 'memoryKib'> {
  const total = /^MemTotal: +(\d+) kB/m.exec(meminfo)?.[1];
  return total === undefined ? {} : { memoryKib: Number(total) };
}
