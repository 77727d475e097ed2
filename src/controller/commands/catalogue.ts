/**
 * The list of all commands with their one-line summaries. A command's module is loaded only when it runs, so that
 * `--help` does not load the YAML parser, SSH or the terminal UI.
 */
import type { Command } from 'commander';

export interface CatalogueEntry {
  readonly name: string;
  readonly summary: string;
  readonly load: () => Promise<Command>;
}

export const CATALOGUE: readonly CatalogueEntry[] = [
  {
    name: 'init',
    summary: 'write a commented topology and inventory to start from',
    load: async () => (await import('./init/command.ts')).initCommand(),
  },
  {
    name: 'validate',
    summary: 'check a topology: every error, with file, line and column',
    load: async () => (await import('./validate.ts')).validateCommand(),
  },
  {
    name: 'schema',
    summary: 'print a JSON Schema: of topologies for editors, of all that is printed for programs',
    load: async () => (await import('./schema.ts')).schemaCommand(),
  },
  {
    name: 'explain',
    summary: "print a topology key's meaning, default and reason",
    load: async () => (await import('./explain.ts')).explainCommand(),
  },
  {
    name: 'import',
    summary: 'make a topology of keepalived.conf, and tell what it does not carry',
    load: async () => (await import('./import.ts')).importCommand(),
  },
  {
    name: 'export',
    summary: 'write a topology as keepalived.conf, for ipvsadm, DNS or Ansible',
    load: async () => (await import('./export.ts')).exportCommand(),
  },
  {
    name: 'plan',
    summary: 'show what apply would change on each host',
    load: async () => (await import('./plan/command.ts')).planCommand(),
  },
  {
    name: 'apply',
    summary: 'make the hosts what the topology says',
    load: async () => (await import('./apply/command.ts')).applyCommand(),
  },
  {
    name: 'destroy',
    summary: 'undo all that apply did, and only that',
    load: async () => (await import('./destroy.ts')).destroyCommand(),
  },
  {
    name: 'lock',
    summary: 'tell who is changing the cluster, and release that',
    load: async () => (await import('./lock.ts')).lockCommand(),
  },
  {
    name: 'migrate',
    summary: 'from keepalived to lvs-agent on one director, and back',
    load: async () => (await import('./migrate/command.ts')).migrateCommand(),
  },
  {
    name: 'status',
    summary: 'print VRRP states and IPVS tables of all directors',
    load: async () => (await import('./status/command.ts')).statusCommand(),
  },
  {
    name: 'doctor',
    summary: 'follow the path of a request: what is wrong, and what mends it',
    load: async () => (await import('./doctor.ts')).doctorCommand(),
  },
  {
    name: 'events',
    summary: 'what happened on all directors, by time',
    load: async () => (await import('./events.ts')).eventsCommand(),
  },
  {
    name: 'metrics',
    summary: 'metrics of the directors, for Prometheus',
    load: async () => (await import('./metrics.ts')).metricsCommand(),
  },
  {
    name: 'top',
    summary: 'watch and steer the cluster, live',
    load: async () => (await import('./top/command.ts')).topCommand(),
  },
  {
    name: 'failover',
    summary: 'hand VRRP roles over to another director, without losing a connection',
    load: async () => (await import('./failover/command.ts')).failoverCommand(),
  },
  {
    name: 'drain',
    summary: 'take realservers out, at every director, without cutting a connection',
    load: async () => (await import('./drain/drain-command.ts')).drainCommand(),
  },
  {
    name: 'undrain',
    summary: 'give drained realservers their weight back',
    load: async () => (await import('./drain/undrain-command.ts')).undrainCommand(),
  },
  {
    name: 'maintain',
    summary: 'rolling maintenance: hosts out in turn, a command there, and back when they are healthy',
    load: async () => (await import('./maintain/command.ts')).maintainCommand(),
  },
  {
    name: 'play',
    summary: 'run a playbook, written as for Ansible, without Python on the hosts',
    load: async () => (await import('./play/command.ts')).playCommand(),
  },
  {
    name: 'digest',
    summary: "a page's MD5 and SHA-256, as a check wants them",
    load: async () => (await import('./digest.ts')).digestCommand(),
  },
  {
    name: 'completion',
    summary: 'completion of commands, options and names for bash, zsh or fish',
    load: async () => (await import('./completion/command.ts')).completionCommand(CATALOGUE),
  },
  {
    name: 'lab',
    summary: 'boot and break a real cluster of virtual machines on this one',
    load: async () => (await import('./lab/command.ts')).labCommand(),
  },
];
