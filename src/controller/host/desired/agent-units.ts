/**
 * The systemd units of a director. lvs-agent is the supervisor (health checks, IPVS, scripts, control socket).
 * lvs-vrrp runs VRRP at real-time priority and starts no child programs. Each unit can crash and restart independently.
 * lvs-unconfined starts the commands that must run outside the agent's sandbox.
 *
 * Stopping lvs-agent also stops lvs-vrrp, through ExecStop. PartOf is not used, because it would restart the VRRP
 * process whenever systemd restarts a crashed agent. PropagatesStopTo is not used, because it requires systemd 249.
 */
import { UNCONFINED_SOCKET } from '../../../model/config/schema/run-as.ts';
import { MANAGED_PATHS, toUnitCommand } from './managed-file.ts';

export const AGENT_UNIT = 'lvs-agent.service';
export const VRRP_UNIT = 'lvs-vrrp.service';
export const UNCONFINED_UNIT = 'lvs-unconfined.service';
export const SCRIPT_USER = 'lvs-script';
/** A sandboxed command that runs as root has these capabilities too (see run-as.h). */
export const AGENT_CAPABILITIES =
  'CAP_NET_ADMIN CAP_NET_RAW CAP_NET_BIND_SERVICE CAP_SETUID CAP_SETGID CAP_SETPCAP CAP_KILL';

export const AGENT_PATHS = {
  root: '/opt/lvs-agent',
  releases: '/opt/lvs-agent/releases',
  current: '/opt/lvs-agent/current',
  command: '/usr/local/sbin/lvs-agent',
  config: '/var/lib/lvs-agent/config.json',
  replacedConfig: '/var/lib/lvs-agent/replaced-config.json',
  /** The configuration to which the agent returns. It exists only during a trial (agent/config/trial-store.ts). */
  confirmedConfig: '/var/lib/lvs-agent/confirmed.json',
  /** A marker file that tells the next agent process to begin a trial. Without it, a start ends the trial. */
  trialStart: '/run/lvs-agent/trial',
  undoneTrials: '/var/lib/lvs-agent/undone-trials.json',
  exchangeKey: '/var/lib/lvs-agent/exchange.key',
  holds: '/var/lib/lvs-agent/holds.json',
  joining: '/var/lib/lvs-agent/joining.json',
  controlSocket: '/run/lvs-agent/control.sock',
  vrrpSocket: '/run/lvs-agent/vrrp.sock',
  /** The file in which the agent lists the sysctls that it has changed temporarily. */
  temporarySysctls: '/run/lvs-agent/sysctls.json',
  /** If this file exists at SIGTERM, it is a stop and no restart, so the VRRP process hands its VIPs over. */
  handover: '/run/lvs-agent/handover',
  /** A marker file that a new VRRP process deletes when it is active. */
  reloading: '/run/lvs-agent/vrrp.sock.reloading',
} as const;

/**
 * Settings common to lvs-agent and lvs-vrrp. MemoryDenyWriteExecute is omitted, because the JIT compiler needs memory
 * that is both writable and executable. The runtime directory is kept when a unit stops, because both units have their
 * sockets in it. A crashed unit is restarted without limit.
 */
const SHARED_UNIT_SETTINGS = `Restart=always
RestartSec=100ms
RuntimeDirectory=lvs-agent
RuntimeDirectoryMode=0700
RuntimeDirectoryPreserve=yes
StateDirectory=lvs-agent
StateDirectoryMode=0700
UMask=0077
MemorySwapMax=0
NoNewPrivileges=yes
ProtectKernelTunables=yes
ProtectKernelModules=yes
ProtectKernelLogs=yes
ProtectControlGroups=yes
ProtectClock=yes
ProtectHostname=yes
RestrictNamespaces=yes
RestrictSUIDSGID=yes
LockPersonality=yes
SystemCallArchitectures=native
RestrictAddressFamilies=AF_UNIX AF_NETLINK AF_PACKET AF_INET AF_INET6`;

/**
 * Builds the ExecStop script. ExecStop also runs on a restart, so the script inspects systemd's job list to distinguish
 * a stop from a restart. On a stop, the script creates the marker file that tells the process to hand its VIPs over to
 * another director. On a restart, the new process continues with the existing state. ExecStop does not run when the
 * process crashes.
 */
function buildStopScript(unit: string, extraCommands = ''): string {
  const job = `${unit.replace('.', '[.]')} +(re)?start`;
  return `systemctl list-jobs --no-legend | grep -Eq "${job}" || { : >${AGENT_PATHS.handover}${extraCommands}; }`;
}

/** `+` skips the sandbox, whose setup would take longer than all other work of stopping the unit. */
function toUnsandboxedCommand(script: string): string {
  return `+/bin/sh -c '${script}'`;
}

/** Without its JIT compiler, Node needs no memory that is both writable and executable. */
function renderNodeCommand(isJitless: boolean): string {
  return `${AGENT_PATHS.current}/node${isJitless ? ' --jitless' : ''}`;
}

const AGENT_SANDBOX = `RestrictRealtime=yes
ProtectSystem=full
ProtectHome=read-only
# The agent changes sloppy_tcp and other settings during a handover. The path exists only if ip_vs is loaded.
ReadWritePaths=-/proc/sys/net/ipv4/vs
# The agent sets accept_local and rp_filter while it verifies the paths to the realservers.
ReadWritePaths=-/proc/sys/net/ipv4/conf
# The agent raises this limit briefly while it starts the kernel's sync daemon.
ReadWritePaths=-/proc/sys/net/core/rmem_max`;

/** Returns the settings of lvs-agent that restrict its commands, apart from the capabilities. */
export function listSandboxSettings(): string[] {
  const lines = `${AGENT_SANDBOX}\n${SHARED_UNIT_SETTINGS}`.split('\n');
  return lines.filter((line) => !/^(#|Restart|RuntimeDirectory|StateDirectory|MemorySwapMax)/.test(line));
}

/**
 * With a large table, the young generation would grow to 64 MB and stay there. The baseline compiler and each helper
 * thread cost memory too, and the code that matters gets optimized without them.
 */
export const AGENT_NODE_OPTIONS = ['--max-semi-space-size=4', '--no-sparkplug', '--v8-pool-size=1'] as const;

export function renderAgentUnit(isJitless: boolean): string {
  return `[Unit]
Description=LVS agent: health checks, IPVS and the control socket
After=network.target systemd-modules-load.service systemd-sysctl.service
Wants=${VRRP_UNIT}
# This unit is installed only if a command is unconfined.
Wants=${UNCONFINED_UNIT}
After=${UNCONFINED_UNIT}
StartLimitIntervalSec=0

[Service]
Type=notify
NotifyAccess=main
WatchdogSec=30
TimeoutStartSec=60
TimeoutStopSec=20
# Send SIGTERM only to the agent, which waits for running notify commands and stops them itself.
KillMode=mixed
ExecStartPre=-+${toUnitCommand(MANAGED_PATHS.directorScript)}
ExecStart=${renderNodeCommand(isJitless)} ${AGENT_NODE_OPTIONS.join(' ')} ${AGENT_PATHS.current}/agent.mjs --config ${AGENT_PATHS.config} --socket ${AGENT_PATHS.controlSocket} --vrrp-socket ${AGENT_PATHS.vrrpSocket}
ExecStop=${toUnsandboxedCommand(buildStopScript(AGENT_UNIT, `; systemctl stop --no-block ${VRRP_UNIT}`))}
${AGENT_SANDBOX}
# Needed for IPVS, raw sockets and low ports, and to start and kill scripts as ${SCRIPT_USER} (without capabilities).
CapabilityBoundingSet=${AGENT_CAPABILITIES}
${SHARED_UNIT_SETTINGS}

[Install]
WantedBy=multi-user.target
`;
}

/**
 * Renders the unit that starts unconfined commands for the agent. It is one long-running service, because a transient
 * unit for each command would add lines to the journal at every run of a tracker. The shell gives the service the
 * SELinux domain of ordinary services.
 */
export function renderUnconfinedUnit(): string {
  const helper = `${AGENT_PATHS.current}/lvs-run`;
  return `[Unit]
Description=LVS agent: unconfined commands
StartLimitIntervalSec=0
StopWhenUnneeded=yes

[Service]
ExecStart=/bin/sh -c 'exec ${helper} --listen ${UNCONFINED_SOCKET} ${helper} --unconfined'
SyslogIdentifier=lvs-unconfined
Restart=always
RestartSec=100ms
# The service waits for a running notify command, which may take 30 s.
TimeoutStopSec=32
# Daemons that a command has started keep running when this service stops.
KillMode=process
OOMPolicy=continue
RuntimeDirectory=lvs-agent
RuntimeDirectoryMode=0700
RuntimeDirectoryPreserve=yes
`;
}

/**
 * Node options that keep the heap small and compile all code at start-up. By default, V8 compiles a function on its
 * first call and discards unused bytecode. A BACKUP would then have to compile the failover code while clients wait.
 */
export const VRRP_NODE_OPTIONS = [
  '--max-semi-space-size=1',
  '--max-old-space-size=64',
  '--no-lazy',
  '--no-flush-bytecode',
] as const;

/**
 * Renders the systemd unit for VRRP. The unit runs a small launcher, `twin` (see twin.c), which starts two VRRP
 * processes: an active one, and a spare that can replace it at once. A reload therefore switches to a new agent release
 * without interrupting VRRP. Real-time CPU use is limited, so an endless loop is killed before it blocks a CPU. systemd
 * sends SIGTERM only to `twin`, which forwards the signal once.
 *
 * Any change to the unit text, even to a comment, needs a restart, which a MASTER postpones (see vrrp-service.ts).
 *
 * A marker file tells the VRRP process to hand over its VIPs when it stops. Usually lvs-agent has already created this
 * file when ExecStop runs. If not, the ExecStop script inspects systemd's job list to distinguish a stop from a
 * restart.
 *
 * The process starts no other programs, so its sandbox is stricter than the agent's. Older versions of systemd ignore
 * the settings that they do not know.
 */
export function renderVrrpUnit(isJitless: boolean): string {
  return `[Unit]
Description=LVS agent: VRRP
After=network.target
StartLimitIntervalSec=0

[Service]
Type=notify
NotifyAccess=all
KillMode=mixed
WatchdogSec=10
TimeoutStartSec=60
# A hand-over takes 5 s at most.
TimeoutStopSec=10
ExecStartPre=-/bin/rm -f ${AGENT_PATHS.handover}
ExecStart=${AGENT_PATHS.current}/twin ${renderNodeCommand(isJitless)} ${VRRP_NODE_OPTIONS.join(' ')} ${AGENT_PATHS.current}/vrrp.mjs --config ${AGENT_PATHS.config} --socket ${AGENT_PATHS.vrrpSocket} --in-turn
ExecReload=/bin/kill -HUP $MAINPID
ExecStop=${toUnsandboxedCommand(`[ -e ${AGENT_PATHS.handover} ] || { ${buildStopScript(VRRP_UNIT)}; }`)}
Environment=LVS_REALTIME_PRIORITY=50
LimitRTPRIO=50
LimitRTTIME=10s
OOMScoreAdjust=-900
CapabilityBoundingSet=CAP_NET_ADMIN CAP_NET_RAW
ProtectSystem=strict
ProtectHome=yes
ProtectProc=invisible
PrivateDevices=yes
SystemCallFilter=@system-service
SystemCallFilter=~@privileged
# libuv and V8 try system calls that they can do without, such as io_uring_setup and pkey_alloc.
SystemCallErrorNumber=EPERM
${SHARED_UNIT_SETTINGS}
`;
}

/**
 * Renders a temporary addition to the VRRP unit, with which a reload lasts until the new process is active, or 30 s.
 * A process of a release before 0.13.0 sends STOPPING=1 when it is replaced. If the reload is already over, systemd
 * waits for the whole unit to stop and then kills it. During the reload, READY=1 of the new process cancels that.
 */
export function renderVrrpReloadDropIn(): string {
  const wait = `for _ in $$(seq 150); do [ -e ${AGENT_PATHS.reloading} ] || break; sleep 0.2; done`;
  return `[Service]\nExecReload=${toUnsandboxedCommand(wait)}\n`;
}
