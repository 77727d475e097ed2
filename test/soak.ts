/** What only the soak runs, and how it is divided into shards. */

/** The only lab file of `npm test`. */
export const STORY = 'story';

/** Files that `npm test` runs only if they are named on the command line. */
export const SOAK_ONLY = {
  scenarios: [
    'apply-interrupted',
    'apply-verification',
    'arm64-release',
    'history',
    'host-removal',
    'included-files',
    'inventories-with-ansible',
    'maintain-interrupted',
    'maintain-results',
    'old-bird',
    'ownership',
    'play-drains',
    'site-playbooks',
    'ssh-passwords',
    'ssh-tokens',
    'unresponsive-director',
    'uutils',
  ],
  netns: [
    'dead-gateway',
    'refusal-rules',
    'sessions',
    'sync-echo',
    'vrrp-invalid-input',
    'vrrp-many-instances',
    'vrrp-pinned',
    'vrrp-virtual-mac',
  ],
};

/**
 * `steps` run whole, with the soak's numbers of cases. Each entry of `labs` boots one lab, and names the files in
 * test/lab that share it, in their order. An apply of another topology can wait for old connections, so only files
 * with similar clusters share a lab.
 */
export const SHARDS: readonly { readonly steps: readonly string[]; readonly labs: readonly string[] }[] = [
  {
    steps: ['unit', 'netns'],
    labs: [
      'machines faults lifetime kernel-ipvs',
      'installation',
      'manual',
      'keepalived-differential',
      'keepalived-generated',
    ],
  },
  {
    steps: ['scenarios'],
    labs: ['ansible playbooks', 'patch-playbooks', 'maintain-local', 'maintain', 'bad-releases', 'scripts'],
  },
  {
    steps: [],
    labs: ['stock-hosts', 'stock-firewalls', 'stock-containers', 'hardened-hosts', 'selinux', 'hostile hostile-apply'],
  },
  {
    steps: [],
    labs: [
      'scale-out',
      'scale-out-hosts',
      'scale-out-maintenance',
      'scale-out-routing',
      'scale-out-racks',
      'applications',
      'redis',
      'patroni',
      'standbys',
      'recipes',
    ],
  },
  {
    steps: [],
    labs: [
      'topologies',
      'tunnels connection-table',
      'ipv6',
      'protocols',
      'nat-layouts',
      'host-faults',
      'port-ranges-and-marks',
      'two-nodes',
      'unmanaged',
      'per-director',
      'via-vip',
      'data-path',
      'containers',
      'source-port-reuse',
      'units',
    ],
  },
  {
    steps: [],
    labs: [
      'handover',
      'lame-duck',
      'reflecting-network',
      'resync',
      'resync-layouts',
      'sessions',
      'overlaps',
      'quiet-connections ipvs-changes',
      'pinned virtual-mac',
      'vrrp-routes',
      'random-actions',
      'replace-key',
      'alerts',
      'trials',
    ],
  },
  {
    steps: [],
    labs: [
      'sync failover',
      'agent reconcile drain schedulers',
      'sorry-server',
      'upgrades',
      'first-release',
      'history canary vrrp-changes',
      'trust',
      'apply-faults doctor top',
      'ownership',
      'drain-rules',
      'health-and-drains',
      'block-and-weight',
      'suspects',
      'restarts',
    ],
  },
  {
    steps: ['benchmarks'],
    labs: ['many-instances', 'many-services', 'many-connections', 'migrate', 'classic-migrations'],
  },
];

export const SOAK_LAB_FILES = SHARDS.flatMap(({ labs }) => labs.flatMap((names) => names.split(' ')));
