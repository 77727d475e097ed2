/**
 * `npm run bench -- NAME`. Most benchmarks measure lvsctl and a comparable tool in the same run, because ratios vary
 * less between machines than absolute times.
 */
import { RELEASED_COMMITS } from '../compatibility/released.ts';
import { selectRelease } from './subject.ts';

const BENCHES: Readonly<Record<string, (args: readonly string[]) => Promise<void>>> = {
  apply: async (args) => (await import('./apply/apply.ts')).benchApply(args),
  'first-apply': async (args) => (await import('./apply/first-apply.ts')).benchFirstApply(args),
  churn: async (args) => (await import('./churn/churn.ts')).benchChurn(args),
  forwarding: async (args) => (await import('./forwarding/forwarding.ts')).benchForwarding(args),
  verification: async () => (await import('./apply/verification.ts')).benchVerification(),
  maintain: async () => (await import('./maintain/maintain.ts')).benchMaintain(),
  fleet: async (args) => (await import('./fleet/fleet.ts')).benchFleet(args),
  failover: async (args) => (await import('./failover/failover.ts')).benchFailover(args),
  hypervisor: async (args) => (await import('./failover/hypervisor.ts')).benchHypervisor(args),
  ipvs: async (args) => (await import('./ipvs/ipvs.ts')).benchIpvs(args),
  vrrp: async (args) => (await import('./vrrp/vrrp.ts')).benchVrrp(args),
  size: async (args) => (await import('./size/size.ts')).benchSize(args),
  resync: async (args) => (await import('./resync/resync.ts')).benchResync(args),
  'scale-out': async () => (await import('./scale-out/scale-out.ts')).benchScaleOut(),
  top: async (args) => (await import('./top/top.ts')).benchTop(args),
  memory: async (args) => (await import('./memory/memory.ts')).benchMemory(args),
  realserver: async (args) => (await import('./realserver/realserver.ts')).benchRealserver(args),
  checks: async (args) => (await import('./checks/checks.ts')).benchChecks(args),
};

/** The benchmarks that can measure an earlier release instead of this tree. */
const WITH_RELEASE = ['apply', 'checks', 'first-apply', 'forwarding', 'hypervisor', 'ipvs', 'memory'];

const [name = '', ...args] = process.argv.slice(2);
const bench = BENCHES[name];
if (bench === undefined) {
  console.error(`usage: npm run bench -- NAME, where NAME is one of: ${Object.keys(BENCHES).join(', ')}`);
  process.exit(5);
}
if (args.includes('--release')) {
  const [, release = ''] = args.splice(args.indexOf('--release'), 2);
  if (!(WITH_RELEASE.includes(name) && Object.hasOwn(RELEASED_COMMITS, release))) {
    console.error(`--release takes ${Object.keys(RELEASED_COMMITS).join(' or ')}, with: ${WITH_RELEASE.join(', ')}`);
    process.exit(5);
  }
  await selectRelease(release as keyof typeof RELEASED_COMMITS);
}
await bench(args);
