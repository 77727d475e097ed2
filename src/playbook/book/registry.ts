/** Every module of playbooks by all its names. */
import type { Module } from './module.ts';
import { agent } from './modules/agent.ts';
import { assert } from './modules/assert.ts';
import { command } from './modules/command.ts';
import { copy } from './modules/copy.ts';
import { debug } from './modules/debug.ts';
import { director } from './modules/director.ts';
import { drain } from './modules/drain.ts';
import { fail } from './modules/fail.ts';
import { failover } from './modules/failover.ts';
import { file } from './modules/file.ts';
import { lineinfile } from './modules/lineinfile.ts';
import { modprobe } from './modules/modprobe.ts';
import { packages } from './modules/package.ts';
import { pause } from './modules/pause.ts';
import { raw } from './modules/raw.ts';
import { realserver } from './modules/realserver.ts';
import { reboot } from './modules/reboot.ts';
import { script } from './modules/script.ts';
import { service, systemd } from './modules/service.ts';
import { setFact } from './modules/set-fact.ts';
import { shell } from './modules/shell.ts';
import { stat } from './modules/stat.ts';
import { sysctl } from './modules/sysctl.ts';
import { template } from './modules/template.ts';
import { undrain } from './modules/undrain.ts';
import { uri } from './modules/uri.ts';
import { waitFor } from './modules/wait-for.ts';
import { waitForConnection } from './modules/wait-for-connection.ts';
import { waitHealthy } from './modules/wait-healthy.ts';

/** Ansible's, and those that work on the cluster of the topology. */
const MODULES: readonly Module[] = [
  command,
  shell,
  script,
  raw,
  copy,
  template,
  file,
  lineinfile,
  stat,
  packages,
  service,
  systemd,
  sysctl,
  modprobe,
  reboot,
  waitFor,
  waitForConnection,
  uri,
  assert,
  fail,
  debug,
  setFact,
  pause,
  realserver,
  director,
  agent,
  drain,
  undrain,
  failover,
  waitHealthy,
];

/** As Ansible finds them: by the short name, and by the name with its collection. */
export const MODULES_BY_NAME: ReadonlyMap<string, Module> = new Map(
  MODULES.flatMap((module) => {
    const names = [module.name, `ansible.builtin.${module.name}`, `ansible.legacy.${module.name}`];
    return [...names, ...(module.aliases ?? [])].map((name) => [name, module] as const);
  }),
);
