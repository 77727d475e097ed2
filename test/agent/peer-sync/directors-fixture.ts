/** Simulates the directors of a cluster running peer sync, with a shared fake clock and a fake network. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BlockManager } from '../../../src/agent/blocks/block-manager.ts';
import type { StoredConfig } from '../../../src/agent/config/config-schema.ts';
import { decideHolds } from '../../../src/agent/decisions/holds.ts';
import type { Clock } from '../../../src/agent/kernel/clock.ts';
import { OverrideStore } from '../../../src/agent/overrides/override-store.ts';
import { PeerSync } from '../../../src/agent/peer-sync/peer-sync.ts';
import { Journal } from '../../../src/agent/runtime/journal.ts';
import { sha256 } from '../../../src/agent/runtime/signatures.ts';
import { formatKeyFile } from '../../../src/model/config/peer-sync-settings.ts';
import type { Override } from '../../../src/model/table/weight-override.ts';
import { FakeClock } from '../kernel/fakes/fake-clock.ts';
import { FakeClosedConnections } from '../kernel/fakes/fake-closed-connections.ts';
import { FakeDatagrams } from '../kernel/fakes/fake-datagrams.ts';
import { FakeFirewall } from '../kernel/fakes/fake-firewall.ts';
import { createRuntime } from '../runtime-fixture.ts';
import { storedConfig, webTopology } from '../stored-config-fixture.ts';
import { createView } from '../view-fixture.ts';

export const ADDRESSES: Readonly<Record<string, string>> = { lb1: '10.77.1.11', lb2: '10.77.1.12' };

/** Returns the content of a key file. */
export function keyText(key: Uint8Array): string {
  return formatKeyFile(Buffer.from(key).toString('hex'), sha256);
}

export const KEY = new Uint8Array(32).fill(7);

export class Directors {
  readonly clock = new FakeClock(1_000_000);
  readonly datagrams = new FakeDatagrams();
  readonly folders: string[] = [];
  readonly all: Director[] = [];

  /** Adds a director without starting it. */
  add(self: string, options: Partial<StoredConfig> = {}, key: Uint8Array | null = KEY, wallMs = 0): Director {
    const folder = mkdtempSync(join(tmpdir(), 'exchange-'));
    this.folders.push(folder);
    const director = new Director(this, folder, wallMs);
    if (key !== null) director.giveKey(key);
    director.configure({ self, ...options });
    this.all.push(director);
    return director;
  }

  end(): void {
    for (const { peerSync } of this.all) peerSync.stop();
    for (const folder of this.folders) rmSync(folder, { recursive: true });
  }
}

export class Director {
  readonly peerSync: PeerSync;
  readonly store: OverrideStore;
  readonly blocks: BlockManager;
  readonly firewall = new FakeFirewall();
  readonly closed = new FakeClosedConnections();
  readonly lines: string[] = [];
  masters: string[] = [];
  relayedVips: string[] = [];
  isBusy = false;
  degradedVips: string[] = [];
  readonly #clock: Clock;
  readonly #folder: string;
  readonly #wall: () => number;

  /** @param wallMs - how far this director's wall clock is ahead */
  constructor({ clock, datagrams }: Directors, folder: string, wallMs: number) {
    this.#clock = clock;
    this.#folder = folder;
    const wall = () => clock.wall() + wallMs;
    this.#wall = wall;
    const journal = new Journal((line) => this.lines.push(line), wall);
    this.store = new OverrideStore(createRuntime({ folder, journal, wall }));
    const ownClock: Clock = { now: () => clock.now(), wall, setTimer: (atMs, fn) => clock.setTimer(atMs, fn) };
    this.blocks = new BlockManager(
      createRuntime({
        clock: ownClock,
        journal,
        firewall: this.firewall,
        closed: this.closed,
        stateFolder: folder,
        onChange: () => this.peerSync.broadcast(),
      }),
    );
    this.peerSync = new PeerSync({
      ...createRuntime(),
      clock: ownClock,
      blocks: this.blocks,
      datagrams,
      journal,
      keyPath: join(folder, 'exchange.key'),
      overrides: this.store,
      readStatus: () => ({
        masters: this.masters,
        relayedVips: this.relayedVips,
        degradedVips: this.degradedVips,
        ...(this.isBusy && { isBusy: true }),
      }),
      mergeOverrides: (remote, _from, configHash) => {
        if (this.store.merge(remote, configHash).hasChanged) this.peerSync.broadcast();
      },
      onChange: () => {},
    });
  }

  giveKey(key: Uint8Array): void {
    writeFileSync(join(this.#folder, 'exchange.key'), keyText(key));
  }

  takeKey(): void {
    rmSync(join(this.#folder, 'exchange.key'));
  }

  configure(options: Partial<StoredConfig>): void {
    const stored = storedConfig(webTopology({ ports: [1, 2] }), options);
    this.store.configure(stored);
    void this.blocks.configure(stored);
    this.peerSync.configure(stored);
  }

  drain(realserver: string, change: Partial<Override> = {}): void {
    const since = this.#wall();
    const whole = { realserver, service: null, weight: 0, owner: 'ann', reason: null, since, until: null };
    this.store.add([{ ...whole, ...change }]);
    this.peerSync.broadcast();
  }

  undrain(realserver: string): void {
    this.store.remove([realserver], null);
    this.peerSync.broadcast();
  }

  get drained(): string[] {
    return this.store.all.map(({ realserver }) => realserver).sort();
  }

  get holds() {
    const view = createView({ nowMs: this.#clock.now(), peers: this.peerSync.view, blocks: this.blocks });
    return decideHolds(view, { requested: [], joining: [], deferrals: [], rivals: [], restraints: {} });
  }

  get held(): string[] {
    return [...new Set(this.holds.map(({ reason }) => reason))];
  }
}
