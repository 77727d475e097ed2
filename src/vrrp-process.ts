/**
 * Entry point of a director's VRRP process: `node vrrp.mjs [--config FILE] [--socket PATH] [--handover FILE]
 * [--protections FILE] [--clocks FILE] [--record] [--in-turn] [--start-test]`.
 *
 * - --protections names the file that stores the progress of key changes for HMAC-signed advertisements.
 * - --record starts recording VRRP activity for debugging, in the folder recordings/ next to the configuration.
 * - --in-turn starts a spare process that is ready to replace the active VRRP process (see agent/native/twin.c). The
 * spare changes nothing until it is activated through standard input.
 * - --start-test only loads the program and its addon.
 *
 * SIGTERM and SIGINT stop the process. If the file named by --handover exists, the process first hands over its MASTER
 * roles to other directors, which takes at most 5 s. Otherwise the stop is treated as a restart, and the VIPs stay
 * assigned.
 */

import fs from 'node:fs';
import { Socket } from 'node:net';
import { parseArgs } from 'node:util';
import { systemClock as clock } from './agent/kernel/clock.ts';
import { openFrameSender } from './agent/kernel/packet-frame-sender.ts';
import { openClaimListener } from './agent/kernel/raw-arp-ndp-listener.ts';
import { openVrrpNetwork } from './agent/kernel/raw-vrrp-socket.ts';
import { loadRawio } from './agent/kernel/rawio.ts';
import { openAddresses } from './agent/kernel/rtnetlink-addresses.ts';
import { openMacvlans } from './agent/kernel/rtnetlink-macvlans.ts';
import { openRoutes } from './agent/kernel/rtnetlink-routes.ts';
import { openServiceManager } from './agent/kernel/systemd-notify.ts';
import { readRunningRelease } from './agent/runtime/running-release.ts';
import { collectWithoutHelpers, releaseStartUpMemory, setBackgroundWork } from './agent/runtime/v8-tuning.ts';
import { openClockOffsetStore } from './agent/vrrp/process/hmac-clock-offset-store.ts';
import { type Fields, formatLogLine, type Level } from './agent/vrrp/process/journal-log.ts';
import { startVrrpProcess } from './agent/vrrp/process/main.ts';
import { MasterRecordStore } from './agent/vrrp/process/master-record-store.ts';
import { createLoadMeter, OverloadGuard } from './agent/vrrp/process/overload-guard.ts';
import { createRealtimeSwitch, lacksRealtimePriority } from './agent/vrrp/process/realtime-priority.ts';
import { waitForActivation } from './agent/vrrp/process/spare-process-activation.ts';
import { listenOn } from './agent/vrrp/process/supervisor-socket.ts';

/** From this rate, optimized code saves more CPU time than the compilers cost. */
const BUSY_ADVERTS_PER_SECOND = 50;

const { values } = parseArgs({
  options: {
    config: { type: 'string', default: '/var/lib/lvs-agent/config.json' },
    socket: { type: 'string', default: '/run/lvs-agent/vrrp.sock' },
    handover: { type: 'string', default: '/run/lvs-agent/handover' },
    protections: { type: 'string', default: '/var/lib/lvs-agent/hmac.json' },
    clocks: { type: 'string', default: '/run/lvs-agent/clocks.json' },
    record: { type: 'boolean', default: false },
    'in-turn': { type: 'boolean', default: false },
    'start-test': { type: 'boolean', default: false },
  },
});

const rawio = loadRawio();
if (values['start-test']) process.exit(0);

const log = (level: Level, message: string, fields?: Fields): void => {
  process.stdout.write(formatLogLine(level, message, fields));
};

// An uncaught exception is a bug. Exit immediately, so that a replacement VRRP process on this director can resume the
// advertisements before the BACKUP directors time out and take over.
process.on('uncaughtException', (error) => {
  log('error', 'the VRRP process is exiting because of an unexpected error', { error: error.stack ?? error.message });
  process.exit(1);
});

collectWithoutHelpers();
releaseStartUpMemory(rawio);
setBackgroundWork(false);
if (values['in-turn']) {
  const activationSocket = new Socket({ fd: 0, readable: true, writable: true });
  await waitForActivation(activationSocket, () => process.exit(0));
  activationSocket.unref();
}
const timing = { clock, afterInput: setImmediate };
const addresses = openAddresses(rawio);
const stop = startVrrpProcess(
  values,
  {
    ...timing,
    fs,
    listen: listenOn(values.socket, log),
    onAdvertRate: (perSecond) => {
      if (perSecond >= BUSY_ADVERTS_PER_SECOND) setBackgroundWork(true);
    },
    addresses,
    macvlans: openMacvlans(rawio),
    routes: openRoutes(rawio),
    network: openVrrpNetwork({ rawio, addresses, clock }),
    frames: openFrameSender(rawio),
    claims: openClaimListener(rawio),
    log,
    release: readRunningRelease(import.meta.dirname).hash,
    lacksRealtime: lacksRealtimePriority(process.env),
    clocks: openClockOffsetStore(values.clocks),
    masterRecords: new MasterRecordStore({ ...timing, path: `${values.socket.replace(/\.sock$/, '')}-masters.json` }),
  },
  openServiceManager(rawio, process.env),
  new OverloadGuard({ log, measureLoad: createLoadMeter(), setRealtime: createRealtimeSwitch(rawio) }),
);

for (const signal of ['SIGTERM', 'SIGINT'] as const) {
  process.once(signal, () => {
    // The unit's ExecStop command creates this file, unless the stop is a restart.
    const release = fs.existsSync(values.handover);
    log(
      'notice',
      release
        ? 'stopping: handing over to the other directors'
        : 'restarting: the VIPs stay in place for the next process',
      {
        signal,
      },
    );
    void stop(release).finally(() => process.exit(0));
  });
}
