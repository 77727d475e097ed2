/** `--service S`: what runs is asked of the directors, and wanted again with that one service as the topology has it. */
import type { Config } from '../../../model/config/config.ts';
import { type Reading, readAgain } from '../../cluster/hosts.ts';
import { keepingSysctls, runningConfig, withOneService } from '../../cluster/plan/single-service.ts';
import { type Surroundings, statesIn, unmanagedAmong, type View, viewOf } from '../../cluster/plan/snapshot.ts';
import { AGENT } from '../../host/desired/agent-units.ts';
import { wantedHosts } from '../../host/desired/build-hosts.ts';
import { Failure } from '../../output/failure.ts';
import { quote } from '../../transport/shell/quote.ts';

type Present = Extract<Reading, { readonly facts: unknown }>;

const WHOLE = 'apply the whole topology first';

/** @throws Failure 5 where the service cannot be changed alone. */
export async function readForService(
  topology: Config,
  service: string,
  read: readonly Reading[],
  around: Surroundings,
): Promise<View & { readonly again: (readings: readonly Reading[]) => View }> {
  const running = await runningAt(read, around);
  const config = withOneService(running, topology, service);
  if ('problem' in config) throw new Failure(5, `--service ${service}: ${config.problem}`, [WHOLE]);
  const hosts = new Set(wantedHosts(config).map(({ host }) => host));
  const again = (readings: readonly Reading[]): View => {
    refuseOvertaken(read, readings);
    const view = viewOf(config, unmanagedAmong(config, readings), readings, around);
    return { ...view, readings: view.readings.map(keeping) };
  };
  const concerned = read.filter(({ target }) => hosts.has(target.wanted.host));
  const { x64 } = around.releases;
  const release = 'hash' in x64 ? x64.hash : null;
  return { ...again(await readAgain(again(concerned).readings, release)), again };
}

/** The other services are wanted as they ran at first: to go on would take back what has been applied since. */
function refuseOvertaken(first: readonly Reading[], now: readonly Reading[]): void {
  const hash = statesIn(first)[0]?.config.hash;
  if (statesIn(now).every(({ config }) => config.hash === hash)) return;
  throw new Failure(5, '--service: another run has changed the cluster meanwhile, so nothing is applied', [
    'apply again',
  ]);
}

function keeping(reading: Reading): Reading {
  if (!('facts' in reading)) return reading;
  const { target, facts } = reading;
  return { ...reading, target: { ...target, wanted: keepingSysctls(target.wanted, facts) } };
}

/** Of the directors that have the newest; all that answer must have the same. */
async function runningAt(read: readonly Reading[], { digest }: Surroundings): Promise<Config> {
  const directors = read.filter((one): one is Present => 'facts' in one && one.facts.agent?.state != null);
  const hashes = new Set(directors.map(({ facts }) => facts.agent?.state?.config.hash));
  const [first] = directors;
  if (first === undefined) throw new Failure(5, '--service: no director runs yet, or none answers', [WHOLE]);
  if (hashes.size > 1) throw new Failure(5, '--service: the directors have different configurations', [WHOLE]);
  const { steps } = await first.connection.runScript([{ name: 'configuration', text: `cat ${quote(AGENT.config)}` }]);
  const config = runningConfig(steps[0]?.stdout ?? '', digest);
  if (config !== null) return config;
  throw new Failure(5, `--service: the configuration of ${first.target.wanted.host} cannot be read`, [WHOLE]);
}
