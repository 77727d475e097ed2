/** The test files that `npm test` has no time for. They run in the soak, or when they are named on the command line. */
import { LAB_ORDER } from './lab/lab-order.ts';

const QUICK_LAB_FILES = ['operations', 'maintain-traffic', 'random-actions', 'keepalived-differential'];

export const SOAK_ONLY = {
  scenarios: [
    'apply-interrupted',
    'arm64-release',
    'history',
    'included-files',
    'inventories-with-ansible',
    'maintain-interrupted',
    'old-bird',
    'ownership',
    'play-drains',
    'site-playbooks',
    'ssh-passwords',
    'ssh-tokens',
    'uutils',
  ],
  netns: [
    'dead-gateway',
    'refusal-rules',
    'vrrp-invalid-input',
    'vrrp-many-instances',
    'vrrp-pinned',
    'vrrp-virtual-mac',
  ],
  lab: LAB_ORDER.filter((name) => !QUICK_LAB_FILES.includes(name)),
};
