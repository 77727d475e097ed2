/**
 * Takes the screenshots of `lvsctl top` for README.md and docs, after a build:
 * `bin/run node test/screenshots-program.ts [FOLDER [SIZES_FOLDER]]`. Boots a lab, sends traffic, and runs `top` in tmux,
 * first on the healthy cluster and then after a realserver and the MASTER have failed. SIZES_FOLDER gets the first screen
 * at three sizes, for a review of the layout. Takes about six minutes.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { powerOff } from '../vm-lab/faults.ts';
import { getLabPaths } from '../vm-lab/lab-paths.ts';
import { startLab, stopLab } from '../vm-lab/lifecycle.ts';
import { type Lab, openLab } from '../vm-lab/open-running-lab.ts';
import { startLongLivedConnections, startRequests } from '../vm-lab/traffic.ts';
import { findVipOwners, lvsctl, sh } from './lab/cluster-commands.ts';
import { LVSCTL } from './scenarios/lvsctl-process.ts';
import { Terminal, type TerminalSize } from './scenarios/terminal.ts';
import { writePicture } from './screen-picture.ts';

const LAB = 'screenshots';
const VIP = '10.77.1.100';
const TOPOLOGY = `cluster: shop
directors:
  lb1: { dip: { eth1: 10.77.1.11 } }
  lb2: { dip: { eth1: 10.77.1.12 } }
realservers:
  web1: { rip: 10.77.1.21 }
  web2: { rip: 10.77.1.22, weight: 2 }
  web3: { rip: 10.77.1.23, weight: 3 }
vrrp:
  public: { vrid: 51, vips: [${VIP}], prefer: [lb1, lb2] }
services:
  http: { listen: '${VIP}:80', mode: dr, scheduler: wrr, checks: [{ http: /index.html, status: 200 }] }
  https: { listen: '${VIP}:443', mode: dr, scheduler: wlc, realservers: [web1, web2], checks: [tcp] }
`;
const DOCS_SIZE: TerminalSize = { columns: 120, rows: 40 };
const SIZES: readonly TerminalSize[] = [{ columns: 80, rows: 24 }, DOCS_SIZE, { columns: 200, rows: 50 }];
const DOCS_FILES = { healthy: 'top-services.png', failure: 'top-failure.png' } as const;
const OTHER_VIEWS = { size: { columns: 108, rows: 19 }, keys: { rates: '2', realservers: '3', vrrp: '4' } } as const;
/** Extra load as [requests per second, seconds]. The phases last long enough to fill the widest graph. */
const LOAD_PHASES = [
  [5, 15],
  [20, 20],
  [8, 15],
  [30, 20],
  [14, 20],
  [24, 20],
] as const;

const [folder = 'docs/images', sizesFolder] = process.argv.slice(2);
const scratch = mkdtempSync(join(tmpdir(), 'lvsctl-screenshots-'));
const topology = join(scratch, 'topology.yaml');
const screens = SIZES.map((size) => ({ size, terminal: new Terminal() }));
const viewsTerminal = new Terminal();
try {
  writeFileSync(topology, TOPOLOGY);
  await startLab(getLabPaths(LAB), { kvm: false });
  await takeScreenshots(await openLab(LAB));
} finally {
  await Promise.all([viewsTerminal, ...screens.map(({ terminal }) => terminal)].map((terminal) => terminal.close()));
  await stopLab(getLabPaths(LAB));
  rmSync(scratch, { recursive: true, force: true });
}

async function takeScreenshots(lab: Lab): Promise<void> {
  const applied = await lvsctl(lab, ['apply', topology, '--yes']);
  if (applied.exitCode !== 0) throw new Error(`apply failed:\n${applied.stdout}\n${applied.stderr}`);
  for (const { size, terminal } of [...screens, { size: OTHER_VIEWS.size, terminal: viewsTerminal }]) {
    await terminal.open(size);
    await terminal.run(`${LVSCTL} top ${topology} -i ${lab.paths.inventory}`);
  }
  const sendRequests = (url: string, perSecond: number, seconds: number) =>
    startRequests(lab, url, { intervalMs: 1_000 / perSecond, timeoutMs: 2_000, durationMs: seconds * 1_000 });
  const steady = [
    sendRequests(`http://${VIP}/`, 20, 400),
    sendRequests(`https://${VIP}/`, 4, 400),
    startLongLivedConnections(lab, `http://${VIP}/`, { connections: 18, durationMs: 400_000 }),
  ];
  try {
    for (const [perSecond, seconds] of LOAD_PHASES) await sendRequests(`http://${VIP}/`, perSecond, seconds).report;
    await captureFirstScreens('healthy', /HEALTHY/);
    for (const [name, key] of Object.entries(OTHER_VIEWS.keys)) await captureView([key], name, /HEALTHY[\s\S]*^sync/m);
    const [master = 'lb1'] = await findVipOwners(lab, VIP);
    await sh(lab, master, 'tc qdisc add dev eth1 root netem loss 8%; sleep 15; tc qdisc del dev eth1 root');
    await captureView(['c'], 'directors', /HEALTHY[\s\S]*packets per second/);
    await sh(lab, 'web2', 'pkill -SEGV -o nginx; sleep 1; pkill -KILL nginx; :');
    await captureView(['1', 'j', 'j', 'l'], 'log', /DEGRADED[\s\S]*SEGV/);
    await pause(20_000);
    await powerOff(lab, master);
    await captureFirstScreens('failure', /DEGRADED[\s\S]*✗ down/, 15_000);
    for (const { size, terminal } of screens.filter(({ size }) => size === DOCS_SIZE)) {
      await terminal.press('[');
      await capture(terminal, size, resolve(folder, 'top-past.png'), /PAST[\s\S]*ago {2}/);
    }
  } finally {
    await Promise.all(steady.map((traffic) => traffic.stop()));
  }
}

async function captureView(keys: readonly string[], name: string, expected: RegExp): Promise<void> {
  await viewsTerminal.press(...keys);
  await capture(viewsTerminal, OTHER_VIEWS.size, resolve(folder, `top-${name}.png`), expected);
}

/** @param settleMs - the time for the kernel's rate estimates to follow a change */
async function captureFirstScreens(name: keyof typeof DOCS_FILES, expected: RegExp, settleMs = 0): Promise<void> {
  await pause(settleMs);
  for (const { size, terminal } of screens) {
    await terminal.press('g', 'j', 'j');
    if (size === DOCS_SIZE) await capture(terminal, size, resolve(folder, DOCS_FILES[name]), expected);
    if (sizesFolder !== undefined)
      await capture(terminal, size, resolve(sizesFolder, `top-${size.columns}x${size.rows}-${name}.png`), expected);
  }
}

/** Waits until the screen shows what is expected, and saves it. */
async function capture(terminal: Terminal, size: TerminalSize, path: string, expected: RegExp): Promise<void> {
  for (const deadline = performance.now() + 60_000; ;) {
    await pause(500);
    const screen = await terminal.screenWithColors();
    if (expected.test(stripVTControlCharacters(screen))) return await writePicture(path, screen, size);
    if (performance.now() > deadline) throw new Error(`the screen for ${path} does not match ${expected}:\n${screen}`);
  }
}
