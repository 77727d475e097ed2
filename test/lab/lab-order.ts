/**
 * The fixed order of the lab's test files. It makes runs repeatable and keeps files that share a topology together, because an
 * apply of another topology first waits for the old connections to expire. An unlisted file runs last.
 */
import { basename } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** Each row starts on fresh machines and is independent of the others. The soak boots a lab per row, longest rows first. */
const ROWS: readonly (readonly string[])[] = [
  ['random-faults'],
  ['recipes'],
  ['maintain'],
  ['trust'],
  ['suspects'],
  ['many-instances'],
  ['many-services'],
  ['many-connections'],
  ['resync'],
  ['resync-layouts'],
  ['trials'],
  ['overlaps'],
  ['scale-out'],
  ['scale-out-hosts'],
  ['scale-out-maintenance'],
  ['scale-out-routing'],
  ['scale-out-racks'],
  ['replace-key'],
  ['stock-hosts'],
  ['twos-scheduler'],
  ['stock-firewalls'],
  ['stock-containers'],
  ['hardened-hosts'],
  ['selinux'],
  ['machines', 'faults', 'lifetime', 'kernel-ipvs', 'agent', 'reconcile', 'drain', 'schedulers', 'failover'],
  ['drain-rules'],
  ['lame-duck'],
  ['random-actions'],
  ['playbooks'],
  ['patch-playbooks'],
  ['topologies'],
  ['apply-faults', 'doctor', 'top'],
  ['pinned', 'virtual-mac', 'upgrade'],
  ['ansible'],
  ['maintain-local'],
  ['block-and-weight'],
  ['alerts'],
  ['installation'],
  ['manual'],
  ['handover'],
  ['vrrp-changes'],
  ['two-nodes'],
  ['reflecting-network'],
  ['operations'],
  ['maintain-traffic'],
  ['mixed-releases'],
  ['release-upgrade'],
  ['via-vip'],
  ['data-path'],
  ['tunnels', 'connection-table'],
  ['ipv6'],
  ['migrate'],
  ['classic-migrations'],
  ['keepalived-differential'],
  ['keepalived-generated'],
  ['scripts'],
  ['applications'],
  ['redis'],
  ['patroni'],
  ['standbys'],
  ['nat-layouts'],
  ['examples-under-load'],
  ['containers'],
  ['source-port-reuse'],
  ['port-ranges-and-marks'],
  ['unmanaged'],
  ['per-director'],
  ['vrrp-routes'],
  ['hostile', 'hostile-apply'],
  ['policy'],
  ['health-and-drains'],
  ['history'],
  ['units'],
  ['canary'],
  ['ownership'],
  ['sync'],
  ['quiet-connections'],
  ['ipvs-changes'],
  ['sctp'],
  ['udp'],
];

export const LAB_ORDER = ROWS.flat();

/** Groups test files, named without `.test.ts`, into rows. An unlisted file gets its own row. */
export function groupIntoRows(names: readonly string[]): string[][] {
  const known = ROWS.map((row) => row.filter((name) => names.includes(name)));
  const others = names.filter((name) => !LAB_ORDER.includes(name)).map((name) => [name]);
  return [...known, ...others].filter((row) => row.length > 0);
}

export class LabOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    return [
      ...sorted.filter((file) => !isLab(file)),
      ...sorted.filter(isLab).sort((a, b) => getPosition(a) - getPosition(b)),
    ];
  }
}

function isLab({ project }: TestSpecification): boolean {
  return project.name === 'lab';
}

function getPosition({ moduleId }: TestSpecification): number {
  const position = LAB_ORDER.indexOf(basename(moduleId, '.test.ts'));
  return position < 0 ? LAB_ORDER.length : position;
}
