/**
 * All benchmarks. `smallest` has the options that only show, in a minute or two, that a benchmark still works.
 * With `takesRelease`, it can measure an earlier release instead of this tree. `packages` are its Debian packages.
 */
export const BENCHMARKS = {
  apply: {
    load: async () => (await import('./apply/apply.ts')).benchApply,
    smallest: '--rounds 1 --ansible 0',
    packages: { '/usr/lib/python3/dist-packages/ansible_collections/ansible/posix': 'ansible' },
    takesRelease: true,
  },
  'first-apply': {
    load: async () => (await import('./apply/first-apply.ts')).benchFirstApply,
    smallest: '--rounds 1',
    takesRelease: true,
  },
  verification: {
    load: async () => (await import('./apply/verification.ts')).benchVerification,
    smallest: '--rounds 1',
  },
  checks: {
    load: async () => (await import('./checks/checks.ts')).benchChecks,
    smallest: '--rounds 1 --checks 50 --rate 500 --seconds 1',
    takesRelease: true,
  },
  churn: {
    load: async () => (await import('./churn/churn.ts')).benchChurn,
    smallest: '--minutes 0',
  },
  failover: {
    load: async () => (await import('./failover/failover.ts')).benchFailover,
    smallest: '--only hand-over --rate 50 --runs 1',
  },
  hypervisor: {
    load: async () => (await import('./failover/hypervisor.ts')).benchHypervisor,
    smallest: '--rounds 1 --loops 1 --seconds 2',
    takesRelease: true,
  },
  fleet: {
    load: async () => (await import('./fleet/fleet.ts')).benchFleet,
    smallest: '--hosts 3 --rounds 1',
    packages: { 'ansible-playbook': 'ansible-core' },
  },
  forwarding: {
    load: async () => (await import('./forwarding/forwarding.ts')).benchForwarding,
    smallest: '--rounds 1 --rate 100 --warmup 0 --seconds 1',
    takesRelease: true,
  },
  ipvs: {
    load: async () => (await import('./ipvs/ipvs.ts')).benchIpvs,
    smallest: '--rounds 1 --services 20 --big 50 --seconds 1',
    takesRelease: true,
  },
  maintain: {
    load: async () => (await import('./maintain/maintain.ts')).benchMaintain,
    smallest: '--rounds 1 --peer 0',
  },
  memory: {
    load: async () => (await import('./memory/memory.ts')).benchMemory,
    smallest: '--seconds 1',
    takesRelease: true,
  },
  realserver: {
    load: async () => (await import('./realserver/realserver.ts')).benchRealserver,
    smallest: '--phases 1 --programs 1 --patience 4 --rounds 3',
  },
  resync: {
    load: async () => (await import('./resync/resync.ts')).benchResync,
    smallest: '--only size --entries 1000',
  },
  'scale-out': {
    load: async () => (await import('./scale-out/scale-out.ts')).benchScaleOut,
    smallest: '--changes 1 --peer 0',
  },
  sessions: {
    load: async () => (await import('./sessions/sessions.ts')).benchSessions,
    smallest: '--layouts 1 --own 0',
  },
  size: {
    load: async () => (await import('./size/size.ts')).benchSize,
    smallest: '--services 10 --rounds 1 --seconds 1 --offline 100',
  },
  top: {
    load: async () => (await import('./top/top.ts')).benchTop,
    smallest: '--services 20 --seconds 1 --keys 5',
  },
  vrrp: {
    load: async () => (await import('./vrrp/vrrp.ts')).benchVrrp,
    smallest: '--instances 8 --seconds 2',
  },
};
