/** The components that keep the state which the kernel's connection sync leaves out. */
import { runsConntrackd } from '../../model/config/connection-sync.ts';
import { memoize } from '../../model/memoize.ts';
import type { StoredConfig } from '../config/config-schema.ts';
import { Conntrackd, type ConntrackdOptions } from './conntrackd.ts';
import { MappingCopier, type MappingCopierOptions } from './mapping-copier.ts';
import { endOnePacketFlows } from './one-packet-flows.ts';
import { SourceNatTakeover, type SourceNatTakeoverOptions } from './source-nat-takeover.ts';
import { SyncWatch, type SyncWatchOptions } from './sync-watch.ts';
import { TemplateKeeper } from './template-keeper.ts';
import { findVipRoles, type VipRoles } from './vip-roles.ts';

type SessionsOptions = ConntrackdOptions &
  MappingCopierOptions &
  Omit<SourceNatTakeoverOptions, 'copyMappings'> &
  Omit<SyncWatchOptions, 'onTemplates'>;

const NO_ROLES: VipRoles = new Map();

/** Most clusters need no roles here, and some have thousands of VIPs. */
const needsRoles = memoize(
  ({ config }: StoredConfig) =>
    runsConntrackd(config) || config.services.some(({ persistence, sourceNat }) => persistence || sourceNat),
);

export class Sessions {
  readonly syncWatch: SyncWatch;
  readonly templates: TemplateKeeper;
  readonly mappings: MappingCopier;
  readonly takeover: SourceNatTakeover;
  readonly conntrackd: Conntrackd;
  readonly #options: SessionsOptions;
  #isActive = false;

  constructor(options: SessionsOptions) {
    this.#options = options;
    this.templates = new TemplateKeeper(options);
    this.syncWatch = new SyncWatch({ ...options, onTemplates: (templates) => this.templates.hear(templates) });
    this.mappings = new MappingCopier(options);
    this.takeover = new SourceNatTakeover({ ...options, copyMappings: (...given) => this.mappings.copy(...given) });
    this.conntrackd = new Conntrackd(options);
  }

  get alarms(): string[] {
    const parts = [this.syncWatch, this.templates, this.mappings, this.conntrackd];
    return [...parts.map(({ risk }) => risk), ...Object.values(this.takeover.risks)].flatMap(({ alarms }) => alarms);
  }

  /** Call this after IPVS has a new configuration. */
  configure(stored: StoredConfig | null): void {
    this.#isActive = true;
    if (stored !== null) void endOnePacketFlows(stored, this.#options);
    this.update();
  }

  /** Call this about once a second, and after VRRP transitions. */
  update(hasTakenOver = false): void {
    if (!this.#isActive) return;
    const { view } = this.#options;
    const { stored } = view;
    const roles = stored !== null && needsRoles(stored) ? findVipRoles(view) : NO_ROLES;
    this.templates.update(roles, hasTakenOver);
    this.syncWatch.update();
    this.conntrackd.update(stored, roles);
    if (stored === null || roles === undefined) return;
    this.takeover.update(stored, roles);
    this.mappings.update(stored, roles);
  }

  /** The firewall rules stay, because the VRRP process can take over without the agent. */
  async stop(): Promise<void> {
    this.#isActive = false;
    this.syncWatch.stop();
    await this.conntrackd.stop();
  }
}
