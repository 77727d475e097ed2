/** The systemd units of `self_drain`. Only the first one is active outside a drain, and it has no process. */
import { SELF_DRAIN_PORT } from '../../../model/config/self-drain-protocol.ts';
import { MANAGED_PATHS, toUnitCommand } from './managed-file.ts';

export const DRAIN_UNIT = 'lvs-drain.service';
export const DRAIN_SOCKET = 'lvs-draining.socket';
export const DRAIN_FOLDER = '/run/lvs-drain';
/** It exists from the start of a shutdown. */
export const SHUTDOWN_MARK = `${DRAIN_FOLDER}/shutdown`;

const COMMAND = toUnitCommand(MANAGED_PATHS.drainCommand);

/** systemd stops units in the reverse order, so this one stops before every service that multi-user.target has started. */
export function renderDrainUnit(timeoutS: number): string {
  return `[Unit]
Description=LVS realserver: drain before a shutdown
After=multi-user.target network.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=${COMMAND} boot
ExecStop=${COMMAND} shutdown
TimeoutStopSec=${timeoutS + 20}

[Install]
WantedBy=multi-user.target
`;
}

/** During a shutdown, systemd starts only units without the default dependencies. */
export function renderDrainSocket(): string {
  return `[Unit]
Description=LVS realserver: tell the directors about a drain
DefaultDependencies=no

[Socket]
ListenStream=${SELF_DRAIN_PORT}
BindIPv6Only=both
Accept=yes
MaxConnectionsPerSource=4
TriggerLimitIntervalSec=0
ExecStopPost=/bin/rm -rf ${DRAIN_FOLDER}
`;
}

/** The slice that systemd would create for the instances has the default dependencies. */
export function renderDrainAnswerUnit(): string {
  return `[Unit]
Description=LVS realserver: answer a director
DefaultDependencies=no
CollectMode=inactive-or-failed

[Service]
Slice=system.slice
ExecStart=-${COMMAND} answer
StandardInput=socket
StandardError=journal
RuntimeMaxSec=5
LogLevelMax=warning
CapabilityBoundingSet=
`;
}
