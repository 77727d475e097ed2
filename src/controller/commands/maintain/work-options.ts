/** What `maintain` does to the hosts that are out: `--run COMMAND` or `--playbook FILE`. */

import { commandWork, type Work } from '../../cluster/maintenance/command-work.ts';
import { Lines } from '../../cluster/maintenance/host-sessions.ts';
import { Failure } from '../../output/failure.ts';
import type { Output } from '../../output/output.ts';
import type { Playbook } from '../../playbook/definition/playbook.ts';
import { DISK, localFiles } from '../../playbook/local-files.ts';
import { playbookWork } from '../../playbook/maintenance-work.ts';
import { readPlaybook } from '../../playbook/parse/parse-playbook.ts';
import type { Cluster, ClusterOptions } from '../context/cluster.ts';
import { invalid, topologyPath } from '../context/topology.ts';
import { answering } from '../play/command.ts';
import { extraVars } from '../play/extra-vars.ts';
import { usesCluster, whomFor } from '../play/load-hosts.ts';
import { checkHosts, hostsOf } from '../play/validate-hosts.ts';

export interface WorkOptions extends ClusterOptions {
  readonly run?: string;
  readonly playbook?: string;
  readonly extraVars?: readonly string[];
}

/** @throws Failure 5 for a playbook that is wrong, or has nothing to do on one of the hosts */
export async function workFor(
  options: WorkOptions,
  names: readonly string[],
  { targets, connect }: Cluster,
  output: Output,
): Promise<Work> {
  const lines = new Lines(new Map(targets.map(({ wanted, connection }) => [wanted.host, connection])), connect);
  const { run = '', playbook: file } = options;
  if ((run.trim() === '') === (file === undefined))
    throw new Failure(5, 'expected one thing to do', ["--run 'apt-get -y upgrade', or --playbook FILE"]);
  if (file === undefined) return commandWork(run, lines);
  const read = readPlaybook(file, DISK);
  if ('problems' in read) throw invalid(file, read.problems, output);
  const { playbook } = read;
  refuseOwnModules(playbook);
  const vars = extraVars(options.extraVars ?? []);
  const whom = await whomFor(playbook, { ...options, topology: topologyPath(options) });
  checkHosts(playbook, whom, vars, output);
  const meant = new Set(playbook.plays.flatMap((play) => hostsOf(play, whom, vars)));
  const others = names.filter((name) => !meant.has(name));
  if (others.length > 0)
    throw new Failure(5, `${file} has no play for ${others.join(', ')}`, ['`hosts: all` means every host that is out']);
  const around = { connect, localFile: localFiles(file), environment: process.env, ask: answering(output) };
  return playbookWork(
    {
      playbook,
      hosts: whom.hosts,
      here: whom.here,
      extraVars: vars,
      options: { ...around, verbosity: output.verbosity },
    },
    lines,
  );
}

function refuseOwnModules(playbook: Playbook): void {
  if (usesCluster(playbook))
    throw new Failure(5, `${playbook.file} works on the cluster itself, as maintain does`, [
      'leave out drain, undrain, failover and the like, or run it as it is: lvsctl play',
    ]);
}
