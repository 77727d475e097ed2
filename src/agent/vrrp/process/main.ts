/** Assembles the VRRP process: event loop, supervisor socket, configuration file and watchdog. */

import { dirname, join } from 'node:path';
import { WAIT_FOR_PEERS_MS } from '../../../model/config/peer-sync-settings.ts';
import type { ServiceManager } from '../../kernel/systemd-notify.ts';
import type { FileSystem } from '../../runtime/json-file.ts';
import { readStateFile } from '../../runtime/state-file.ts';
import { readHmacState } from '../files/hmac-state-file.ts';
import { JOINING_FILE, JOINING_FORMAT, toJoinHold } from '../files/joining-file.ts';
import { readVrrpConfig } from '../files/vrrp-config-file.ts';
import { type LoopDependencies, VrrpLoop } from './event-loop.ts';
import { RecordingControl } from './event-recording-control.ts';
import type { SupervisorNotification } from './execute-state-machine-actions.ts';
import type { OverloadGuard } from './overload-guard.ts';
import { type LinkHandlers, LinkServer, type Listen } from './supervisor-socket.ts';

export interface VrrpProcessPaths {
  /**
   * The path of the configuration file. The supervisor writes this file, which contains `{generation, hash, self,
   * config}`.
   */
  readonly config: string;
  readonly socket: string;
  /** The path of the file in which the supervisor stores the HMAC key rotation state. */
  readonly protections: string;
  /** Whether to record the VRRP events to a file from start-up. */
  readonly record?: boolean;
}

interface ProcessDependencies extends LoopDependencies {
  readonly fs: FileSystem;
  readonly listen: Listen;
}

const REPORT_INTERVAL_MS = 1_000;
/** systemd gives up on a supervisor that has not started after this time. */
const SUPERVISOR_START_MS = 60_000;

/**
 * Starts the components of the VRRP process.
 * @returns a function that stops the process and resolves when shutdown is complete. The argument of that function says
 * whether to hand over the MASTER roles.
 */
export function startVrrpProcess(
  paths: VrrpProcessPaths,
  dependencies: ProcessDependencies,
  manager: ServiceManager,
  overload: OverloadGuard,
): (release: boolean) => Promise<void> {
  const { clock, fs, listen, log } = dependencies;
  const pending: SupervisorNotification[] = [];
  const sendNotifications = (): void => {
    const changed = new Set(pending.map(({ instance }) => instance));
    if (changed.size > 0) link.broadcast(pending.splice(0), changed);
  };
  const loop = new VrrpLoop(dependencies, (notification) => {
    if (link.hasClients && pending.push(notification) === 1) dependencies.afterInput(sendNotifications);
    return link.hasClients;
  });
  const report: LinkHandlers['report'] = (names) => {
    sendNotifications(); // The supervisor must learn of a transition before it sees the result.
    return { ...loop.report(names), ...(overload.isOverloaded && { isOverloaded: true }) };
  };
  const onMessage: LinkHandlers['onMessage'] = (message, reply) => {
    if (message.type === 'config') {
      const error = loadConfig(loop, paths, dependencies);
      link.broadcastFullReport(); // Report first, so that the verification of a change sees its routes.
      reply({ type: 'configured', error });
    } else if (message.type === 'protections') loadKeyRotations(loop, paths, dependencies);
    else if (message.type === 'holds' || message.type === 'tracking') {
      loop.handleMessage(message);
      link.broadcast([]); // Report now, so that the supervisor sees a released hold or a failed tracker at once.
    } else if (message.type !== 'record') loop.handleMessage(message);
    else if (message.on) reply(recording.start());
    else void recording.end('asked').then(reply);
  };
  const link = new LinkServer(listen, { onMessage, report }, log);
  const recording = new RecordingControl(loop, () => {
    return { folder: join(dirname(paths.config), 'recordings'), log, wallMs: clock.wall() };
  });
  if (paths.record) recording.start();
  holdUntilSupervisorReports(loop, paths, dependencies);
  loadConfig(loop, paths, dependencies);
  let cancel = (): void => undefined;
  const heartbeat = (): void => {
    overload.check();
    link.broadcast([]);
    manager.watchdog();
    cancel = clock.setTimer(clock.now() + REPORT_INTERVAL_MS, heartbeat);
  };
  heartbeat();
  manager.ready();
  fs.rmSync(`${paths.socket}.reloading`, { force: true }); // Ends the reload of the unit (see agent-units.ts).
  // No STOPPING=1: the unit goes on after a reload, and systemd would kill it when the stop times out.
  return async (release) => {
    await loop.stop(release); // Reports and watchdog pings continue while the loop waits for successors.
    cancel();
    sendNotifications();
    await Promise.all([recording.end('stopped'), link.close()]);
  };
}

/**
 * Delays becoming MASTER after start-up, because this director may have missed a configuration change while it was
 * down. The delay ends when the supervisor reports which instances may become MASTER. Without a supervisor, it lasts two
 * seconds, or a minute until an advertisement shows that the configuration still fits. Instances that were MASTER just
 * before a restart of this process keep their VIPs. An instance that has not heard its MASTER since this director
 * joined waits without a time limit.
 */
function holdUntilSupervisorReports(
  loop: VrrpLoop,
  { config }: VrrpProcessPaths,
  { clock, fs }: ProcessDependencies,
): void {
  const holds = (readStateFile(fs, join(dirname(config), JOINING_FILE), JOINING_FORMAT).value ?? []).map(toJoinHold);
  const nowMs = Math.round(clock.now());
  const hold = { instance: null, reason: 'the agent to check the state of the other directors', endsAlone: false };
  if (fs.existsSync(join(dirname(config), 'exchange.key')))
    holds.push(
      { ...hold, untilMs: nowMs + WAIT_FOR_PEERS_MS },
      { ...hold, untilMs: nowMs + SUPERVISOR_START_MS, silentSinceMs: nowMs },
    );
  if (holds.length > 0) loop.handleMessage({ type: 'holds', holds });
}

/**
 * Loads the configuration file. A missing file is not an error, because the supervisor will write one.
 * @returns the reason why the configuration was rejected, or null
 */
function loadConfig(loop: VrrpLoop, paths: VrrpProcessPaths, dependencies: ProcessDependencies): string | null {
  const { fs, log } = dependencies;
  try {
    const file = readVrrpConfig(fs, paths.config);
    if (file === undefined) {
      log('info', 'no configuration yet', { path: paths.config });
      return null;
    }
    loadKeyRotations(loop, paths, dependencies);
    loop.configure(file.config, file.self);
    return null;
  } catch (error) {
    const { message } = error as Error;
    log('error', 'configuration rejected', { path: paths.config, error: message });
    return message;
  }
}

/** Loads the HMAC key rotation state from its file. If the file cannot be read, the current state stays in use. */
function loadKeyRotations(
  loop: VrrpLoop,
  { config, protections }: VrrpProcessPaths,
  { fs, log }: ProcessDependencies,
): void {
  try {
    const rotations = readHmacState(fs, { hmacState: protections, lastGood: join(dirname(config), 'last-good.json') });
    if (rotations !== undefined) loop.setKeyRotations(rotations);
  } catch (error) {
    log('error', 'cannot read the HMAC key rotation state; keeping the current keys', {
      error: (error as Error).message,
    });
  }
}
