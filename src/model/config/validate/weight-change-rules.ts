/** Warns about `slow_start` and `suspect` in services whose scheduler or persistence keeps them from working. */
import { asksForSuspects, canScaleWeights, findSuspectObstacle, UNWEIGHTED_SCHEDULERS } from '../scheduler-traits.ts';
import type { SchedulerName } from '../schema/scheduler.ts';
import type { ServiceConfig } from '../virtual-service.ts';
import type { Rule, RuleContext } from './rule.ts';

/** The smallest weight that rises in enough steps without a scale. */
const MIN_RAMP_WEIGHT = 10;
const OTHER_SCHEDULER = 'the scheduler wlc or wrr';
const KEEPS_VIP = 'keeps the connections of a VIP on one realserver';
const RAMP_OBSTACLES: Partial<Record<SchedulerName, string>> = {
  fo: 'sends all connections to the highest weight',
  ovf: 'fills the realserver with the highest weight first',
  sed: 'sends short connections to the highest weight',
  nq: 'sends short connections to the first idle realserver, whatever its weight',
  twos: 'gives up to twice its share to a realserver that has no closed connections',
  lblc: KEEPS_VIP,
  lblcr: KEEPS_VIP,
};

function findRampProblem({ scheduler, realservers }: ServiceConfig): readonly [string, string] | undefined {
  const obstacle = RAMP_OBSTACLES[scheduler];
  if (obstacle !== undefined) return [`is not gradual, because scheduler ${scheduler} ${obstacle}`, OTHER_SCHEDULER];
  if (canScaleWeights(scheduler)) return undefined;
  if (UNWEIGHTED_SCHEDULERS.includes(scheduler))
    return [`has no effect, because scheduler ${scheduler} treats all weights above 0 alike`, OTHER_SCHEDULER];
  const small = realservers.find(({ weight }) => weight > 0 && weight < MIN_RAMP_WEIGHT);
  return (
    small && [
      `is not gradual with scheduler ${scheduler}, because a weight rises in steps of 1, and ${small.name} has weight ${small.weight}`,
      `weights of at least ${MIN_RAMP_WEIGHT}, or ${OTHER_SCHEDULER}`,
    ]
  );
}

function warnAboutSlowStart({ config, report }: RuleContext): void {
  for (const service of config.services) {
    const problem = service.slowStartMs > 0 ? findRampProblem(service) : undefined;
    if (problem === undefined) continue;
    report(['services', service.name, 'slow_start'], `\`slow_start\` ${problem[0]}`, {
      severity: 'warning',
      expected: `${problem[1]}; alternatively, remove \`slow_start\``,
    });
  }
}

/** `check_defaults` is meant for the services that can use it, so it is reported only if none can. */
function warnAboutSuspects({ rawTopology, config, report }: RuleContext): void {
  const asking = config.services.filter(asksForSuspects);
  const unable = asking.filter((service) => findSuspectObstacle(service) !== undefined);
  const isDefault = rawTopology.check_defaults.suspect;
  if (isDefault && unable.length < asking.length) return;
  for (const service of isDefault ? unable.slice(0, 1) : unable)
    report(
      isDefault ? ['check_defaults', 'suspect'] : ['services', service.name, 'checks'],
      `\`suspect\` has no effect in service ${service.name}, because ${findSuspectObstacle(service)}`,
      { severity: 'warning', expected: 'no `suspect`; a shorter `interval` still finds a failed realserver sooner' },
    );
}

export const WEIGHT_CHANGE_RULES: readonly Rule[] = [
  { requires: [], check: warnAboutSlowStart },
  { requires: ['check_defaults'], check: warnAboutSuspects },
];
