/** `lvsctl lab`: manages a local test cluster of virtual machines. The implementation is in the vm-lab folder. */

import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { Command, Option } from 'commander';
import { buildHostCommand } from '../../../../vm-lab/exec.ts';
import {
  getAddress,
  HOSTS,
  listMachines,
  PROFILES,
  parseHost,
  parseMachine,
} from '../../../../vm-lab/hosts-and-addresses.ts';
import { LabError } from '../../../../vm-lab/lab-error.ts';
import { getLabPaths } from '../../../../vm-lab/lab-paths.ts';
import { BACKENDS, type LabSettings, requireHost } from '../../../../vm-lab/lab-settings.ts';
import { startLab, stopLab } from '../../../../vm-lab/lifecycle.ts';
import { openLab } from '../../../../vm-lab/open-running-lab.ts';
import { type HostStatus, type LabStatus, readLabStatus } from '../../../../vm-lab/status.ts';
import { EXIT } from '../../output/exit-code.ts';
import { createOutput, type Output } from '../../output/output.ts';
import { createProgress } from '../../output/progress.ts';
import { formatTable } from '../../output/table.ts';
import { createInterruptSignal } from '../context/interrupt-handler.ts';
import { createYesOption } from '../context/yes-option.ts';
import { faultCommand } from './fault-command.ts';

const EXAMPLES = `
Examples:
  lvsctl lab up                                   needs no root; images are cached in ~/.cache/lvsctl/lab
  lvsctl lab up --name two --profile hostile      start a second lab, with closed firewalls
  lvsctl lab up --backend qemu --profile stock    Debian 13 with firewalld and NetworkManager
  lvsctl apply dr.yaml -i inventory/lab.yaml      deploy to the default lab (other labs: \`inventory\` in their folder)
  lvsctl lab exec client -- curl -s 10.77.1.100   send a request from the client
  lvsctl lab exec lb1 -- 'ipvsadm -Ln | head'     a single argument is run by the shell
  lvsctl lab fault power-off lb1                  see lvsctl lab fault --help
  lvsctl lab down`;

interface LabNameOption {
  readonly name?: string;
}

export function labCommand(): Command {
  const lab = new Command('lab')
    .description('Runs a test cluster of local virtual machines: two directors, three realservers and a client.')
    .addHelpText('after', EXAMPLES);
  const addSubcommand = (name: string, summary: string) =>
    lab
      .command(name)
      .description(summary)
      .option('--name <name>', 'the name of the lab to use, if you run several labs');
  addSubcommand('up', 'boot the machines lb1, lb2, web1, web2 and web3, unless they are already running')
    .addOption(
      new Option(
        '--profile <profile>',
        "the initial configuration of the lab's machines; for example, `hostile` closes their firewalls",
      )
        .choices(PROFILES)
        .default('default'),
    )
    .addOption(
      new Option('--backend <backend>', '`uml` is Debian 12 on User-Mode Linux; `qemu` is Debian 13 on its own kernel')
        .choices(BACKENDS)
        .default('uml'),
    )
    .option('--scale-out', 'add the director lb3, and a BGP router with multipath routing on the client')
    .option('--selinux', 'with QEMU: run SELinux in enforcing mode')
    .option('--no-kvm', 'with QEMU: emulate the processor even if KVM is available')
    .option('--machines <names>', 'boot only these machines, separated by commas')
    .addOption(createYesOption())
    .action(labUp);
  addSubcommand('down', 'stop the lab and delete its machines').addOption(createYesOption()).action(labDown);
  addSubcommand('status', 'show the state and active faults of each machine').action(printLabStatus);
  addSubcommand('ssh', 'log in to a machine').argument('<host>', HOSTS.join(', ')).action(labShell);
  addSubcommand(
    'exec',
    'run a command as root on a lab machine or on the client; a command given as one argument is run by the shell',
  )
    .argument('<host>', HOSTS.join(', '))
    .argument('<command...>')
    .action(labExec);
  addSubcommand('proxy', 'connect stdin and stdout to a TCP port of a lab machine (for the ProxyCommand option of ssh)')
    .argument('<host>')
    .argument('<port>')
    .action(labProxy);
  return lab.addCommand(faultCommand());
}

interface LabUpOptions extends LabNameOption, Omit<LabSettings, 'selinux' | 'scaleOut'> {
  readonly scaleOut?: boolean;
  readonly selinux?: boolean;
  readonly machines?: string;
}

async function labUp(options: LabUpOptions, command: Command): Promise<void> {
  const { name, profile, backend, kvm, selinux = false, scaleOut = false } = options;
  const machines = options.machines?.split(',').map(parseMachine) ?? listMachines({ scaleOut });
  const output = createOutput(command.optsWithGlobals());
  const progress = createProgress(output);
  const reporter = {
    update: (subject: string, what: string) => progress.doing(subject, what),
    done: (subject: string, what: string) => progress.done(subject, what, 'good'),
  };
  const signal = createInterruptSignal();
  const settings = { profile, backend, kvm, selinux, scaleOut };
  try {
    await startLab(getLabPaths(name), { ...settings, machines: [...new Set(machines)], progress: reporter, signal });
  } catch (error) {
    if (error !== signal.reason) throw error;
  } finally {
    progress.end();
  }
  if (signal.aborted) process.exit(EXIT.interrupted);
  printStatusTable(output, await readLabStatus(await openLab(name)));
}

async function labDown({ name }: LabNameOption, command: Command): Promise<void> {
  const output = createOutput(command.optsWithGlobals());
  const paths = getLabPaths(name);
  const existed = await stopLab(paths);
  output.document({ name: paths.name, existed });
  output.note(existed ? `removed the lab ${paths.name}` : `the lab ${paths.name} does not exist`);
}

async function printLabStatus({ name }: LabNameOption, command: Command): Promise<void> {
  printStatusTable(createOutput(command.optsWithGlobals()), await readLabStatus(await openLab(name)));
}

function printStatusTable(output: Output, status: LabStatus): void {
  output.document(status);
  const rows = status.hosts.map((host) => [
    host.host,
    formatHostState(host),
    ...Object.values(host.addresses),
    formatFaults(host),
  ]);
  output.text(formatTable([['HOST', 'STATE', 'MGMT', 'FRONT', 'BACK', 'FAULTS'], ...rows]));
}

function formatHostState({ power, answers }: HostStatus): string {
  if (power !== 'on') return power;
  return answers ? 'up' : 'on, not responding';
}

function formatFaults({ cut, reflecting, impaired }: HostStatus): string {
  const lines = impaired.map((item) => `${item.network} ${item.delayMs} ms delay, ${item.lossPercent} % loss`);
  return [
    ...cut.map((network) => `${network} cut`),
    ...reflecting.map((network) => `${network} reflecting`),
    ...lines,
  ].join('; ');
}

async function labShell(name: string, options: LabNameOption): Promise<void> {
  const lab = await openLab(options.name);
  const host = parseHost(name);
  requireHost(lab, host);
  await runInForeground(
    host === 'client' ? buildHostCommand(lab, host, ['bash']) : ['ssh', '-F', lab.paths.sshConfig, host],
  );
}

async function labExec(name: string, command: string[], options: LabNameOption): Promise<void> {
  const lab = await openLab(options.name);
  const [line = ''] = command;
  requireHost(lab, parseHost(name));
  // If stdin and stdout are terminals, allocate a terminal on the remote machine too, so that Ctrl-C and full-screen
  // programs work.
  const terminal = process.stdin.isTTY && process.stdout.isTTY ? ['-t'] : [];
  await runInForeground(
    buildHostCommand(lab, parseHost(name), command.length === 1 ? ['sh', '-c', line] : command, terminal),
  );
}

async function labProxy(name: string, port: string, options: LabNameOption): Promise<void> {
  const lab = await openLab(options.name);
  const host = parseHost(name);
  if (!/^\d{1,5}$/.test(port))
    throw new LabError(`invalid port ${JSON.stringify(port)}: expected a number`, { code: EXIT.badInput });
  await runInForeground([lab.paths.proxy, getAddress(host, 'mgmt'), port]);
}

/** The program's exit code becomes that of lvsctl, or 128 + n after signal n. */
async function runInForeground([file = '', ...args]: readonly string[]): Promise<void> {
  const child = spawn(file, args, { stdio: 'inherit' });
  const forward = (signal: NodeJS.Signals) => child.kill(signal);
  process.on('SIGINT', forward).on('SIGTERM', forward).on('SIGHUP', forward);
  process.exitCode = await new Promise<number>((resolve, reject) => {
    child
      .on('error', reject)
      .on('close', (code, signal) => resolve(code ?? 128 + (constants.signals[signal ?? 'SIGTERM'] ?? 15)));
  });
}
