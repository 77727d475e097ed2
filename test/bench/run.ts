/**
 * `npm run bench -- NAME`. Most benchmarks measure lvsctl and a comparable tool in the same run, because ratios vary
 * less between machines than absolute times.
 */
const BENCHES: Readonly<Record<string, (args: readonly string[]) => Promise<void>>> = {
  apply: async () => (await import('./apply/apply.ts')).benchApply(),
  verification: async () => (await import('./apply/verification.ts')).benchVerification(),
  maintain: async () => (await import('./maintain/maintain.ts')).benchMaintain(),
  fleet: async (args) => (await import('./fleet/fleet.ts')).benchFleet(args),
  failover: async (args) => (await import('./failover/failover.ts')).benchFailover(args),
  ipvs: async (args) => (await import('./ipvs/ipvs.ts')).benchIpvs(args),
  vrrp: async (args) => (await import('./vrrp/vrrp.ts')).benchVrrp(args),
  size: async (args) => (await import('./size/size.ts')).benchSize(args),
  resync: async (args) => (await import('./resync/resync.ts')).benchResync(args),
  'scale-out': async () => (await import('./scale-out/scale-out.ts')).benchScaleOut(),
  top: async (args) => (await import('./top/top.ts')).benchTop(args),
  memory: async (args) => (await import('./memory/memory.ts')).benchMemory(args),
  checks: async (args) => (await import('./checks/checks.ts')).benchChecks(args),
};

const [name = '', ...args] = process.argv.slice(2);
const bench = BENCHES[name];
if (bench === undefined) {
  console.error(`usage: npm run bench -- NAME, where NAME is one of: ${Object.keys(BENCHES).join(', ')}`);
  process.exit(5);
}
await bench(args);
