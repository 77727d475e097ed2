/**
 * The list of all commands with their one-line summaries. A command's module is loaded only when the command runs, so
 * that `--help` does not load the YAML parser, SSH or the terminal UI.
 */
import type { Command } from 'commander';

export interface CatalogueEntry {
  readonly name: string;
  readonly summary: string;
  readonly load: () => Promise<Command>;
}

export interface CommandGroup {
  /** What the operator wants to do. It is the heading in `--help` and in the command reference. */
  readonly task: string;
  readonly commands: readonly CatalogueEntry[];
}

export const COMMAND_GROUPS: readonly CommandGroup[] = [
  {
    task: 'Write a topology',
    commands: [
      {
        name: 'init',
        summary: 'create a topology and an inventory from a template',
        load: async () => (await import('./init/command.ts')).initCommand(),
      },
      {
        name: 'validate',
        summary: 'check a topology and report every error with its position',
        load: async () => (await import('./validate.ts')).validateCommand(),
      },
      {
        name: 'explain',
        summary: 'describe a topology key and its default',
        load: async () => (await import('./explain.ts')).explainCommand(),
      },
      {
        name: 'schema',
        summary: 'print the JSON Schema of the topology or of a JSON output',
        load: async () => (await import('./schema.ts')).schemaCommand(),
      },
      {
        name: 'digest',
        summary: "print a web page's MD5 and SHA-256 for use in a health check",
        load: async () => (await import('./http-digest.ts')).digestCommand(),
      },
    ],
  },
  {
    task: 'Deploy and change a cluster',
    commands: [
      {
        name: 'plan',
        summary: 'show what `lvsctl apply` would change',
        load: async () => (await import('./plan/command.ts')).planCommand(),
      },
      {
        name: 'apply',
        summary: 'apply the topology to the hosts',
        load: async () => (await import('./apply/command.ts')).applyCommand(),
      },
      {
        name: 'history',
        summary: 'list, print and compare the topologies that were applied',
        load: async () => (await import('./history/command.ts')).historyCommand(),
      },
      {
        name: 'rollback',
        summary: 'apply an earlier topology from the history',
        load: async () => (await import('./rollback.ts')).rollbackCommand(),
      },
      {
        name: 'lock',
        summary: 'show or release the cluster lock',
        load: async () => (await import('./lock.ts')).lockCommand(),
      },
      {
        name: 'destroy',
        summary: 'remove everything that `lvsctl apply` installed',
        load: async () => (await import('./destroy.ts')).destroyCommand(),
      },
    ],
  },
  {
    task: 'Watch a cluster and find faults',
    commands: [
      {
        name: 'status',
        summary: 'show the VRRP states and IPVS tables of all directors',
        load: async () => (await import('./status/command.ts')).statusCommand(),
      },
      {
        name: 'top',
        summary: 'monitor and control the cluster in a live full-screen view',
        load: async () => (await import('./top/command.ts')).topCommand(),
      },
      {
        name: 'doctor',
        summary: 'diagnose the cluster and suggest fixes',
        load: async () => (await import('./doctor.ts')).doctorCommand(),
      },
      {
        name: 'events',
        summary: 'show the events of all directors in time order',
        load: async () => (await import('./events.ts')).eventsCommand(),
      },
      {
        name: 'metrics',
        summary: "print the directors' metrics in Prometheus format",
        load: async () => (await import('./metrics.ts')).metricsCommand(),
      },
      {
        name: 'alert',
        summary: 'send a test alert from every director',
        load: async () => (await import('./alert/command.ts')).alertCommand(),
      },
    ],
  },
  {
    task: 'Control the traffic',
    commands: [
      {
        name: 'drain',
        summary: 'stop sending new connections to realservers',
        load: async () => (await import('./drain/drain-command.ts')).drainCommand(),
      },
      {
        name: 'undrain',
        summary: 'return drained realservers to service',
        load: async () => (await import('./drain/undrain-command.ts')).undrainCommand(),
      },
      {
        name: 'weight',
        summary: 'override or reset the weight of realservers',
        load: async () => (await import('./weight/command.ts')).weightCommand(),
      },
      {
        name: 'failover',
        summary: 'move the VIPs to another director',
        load: async () => (await import('./failover/command.ts')).failoverCommand(),
      },
      {
        name: 'withdraw',
        summary: 'withdraw the BGP routes of a director',
        load: async () => (await import('./withdraw/withdraw-command.ts')).withdrawCommand(),
      },
      {
        name: 'announce',
        summary: 'return a withdrawn director to service',
        load: async () => (await import('./withdraw/announce-command.ts')).announceCommand(),
      },
      {
        name: 'block',
        summary: 'block abusive clients from all services, or list the blocks',
        load: async () => (await import('./block/block-command.ts')).blockCommand(),
      },
      {
        name: 'unblock',
        summary: 'let blocked clients use the services again',
        load: async () => (await import('./block/unblock-command.ts')).unblockCommand(),
      },
    ],
  },
  {
    task: 'Maintain the hosts',
    commands: [
      {
        name: 'maintain',
        summary: 'rolling maintenance: drain hosts, run a command, return them to service',
        load: async () => (await import('./maintain/command.ts')).maintainCommand(),
      },
      {
        name: 'play',
        summary: 'run an Ansible-style playbook (no Python needed on the hosts)',
        load: async () => (await import('./play/command.ts')).playCommand(),
      },
      {
        name: 'replace-key',
        summary: 'replace the key that authenticates the messages between directors',
        load: async () => (await import('./replace-key.ts')).replaceKeyCommand(),
      },
    ],
  },
  {
    task: 'Move from or to other programs',
    commands: [
      {
        name: 'import',
        summary: 'convert keepalived.conf or IPVS rules to a topology',
        load: async () => (await import('./import/command.ts')).importCommand(),
      },
      {
        name: 'migrate',
        summary: 'replace keepalived with lvs-agent on one director, or switch back',
        load: async () => (await import('./migrate/command.ts')).migrateCommand(),
      },
      {
        name: 'export',
        summary: 'export a topology for keepalived, ipvsadm, BIRD, FRR and others',
        load: async () => (await import('./export.ts')).exportCommand(),
      },
    ],
  },
  {
    task: 'Set up this machine',
    commands: [
      {
        name: 'lab',
        summary: 'run a test cluster of local virtual machines and inject faults',
        load: async () => (await import('./lab/command.ts')).labCommand(),
      },
      {
        name: 'completion',
        summary: 'print a shell completion script for bash, zsh or fish',
        load: async () => (await import('./completion/command.ts')).completionCommand(CATALOGUE),
      },
      {
        name: 'fetch-node',
        summary: "store the directors' Node.js binary, for work without network access",
        load: async () => (await import('./fetch-node.ts')).fetchNodeCommand(),
      },
    ],
  },
];

export const CATALOGUE: readonly CatalogueEntry[] = COMMAND_GROUPS.flatMap(({ commands }) => commands);
