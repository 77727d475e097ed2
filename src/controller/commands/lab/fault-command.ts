/** `lvsctl lab fault`: injects a fault into the lab, or clears it. */

import { Command } from 'commander';
import {
  addDelay,
  addPacketLoss,
  cutLink,
  heal,
  powerOff,
  powerOn,
  reboot,
  reflectMulticast,
  stall,
} from '../../../../vm-lab/faults.ts';
import { parseHost, parseMachine, parseNetwork } from '../../../../vm-lab/hosts-and-addresses.ts';
import { LabError } from '../../../../vm-lab/lab-error.ts';
import { requireHost } from '../../../../vm-lab/lab-settings.ts';
import { type Lab, openLab } from '../../../../vm-lab/open-running-lab.ts';
import { parseDurationMs, parsePercent } from '../../../../vm-lab/parse-units.ts';
import { EXIT } from '../../output/exit-code.ts';
import { createOutput } from '../../output/output.ts';
import { createInterruptSignal } from '../context/interrupt-handler.ts';
import { createYesOption } from '../context/yes-option.ts';

interface Fault {
  readonly usage: string;
  readonly summary: string;
  /** The minimum and maximum number of command-line arguments that this fault takes. */
  readonly words: readonly [number, number];
  readonly inject: (lab: Lab, ...words: string[]) => Promise<void>;
}

const FAULTS: Readonly<Record<string, Fault>> = {
  'power-off': {
    usage: 'H',
    summary: "cut the machine's power; its disk is kept",
    words: [1, 1],
    inject: (lab, host = '') => powerOff(lab, parseMachine(host)),
  },
  'power-on': {
    usage: 'H',
    summary: 'boot the machine and wait until it is ready',
    words: [1, 1],
    inject: (lab, host = '') => powerOn(lab, parseMachine(host)),
  },
  reboot: {
    usage: 'H',
    summary: 'reboot cleanly and wait until the machine is ready',
    words: [1, 1],
    inject: (lab, host = '') => reboot(lab, parseMachine(host)),
  },
  cut: {
    usage: 'H NET',
    summary: 'disconnect the host from the network',
    words: [2, 2],
    inject: (lab, host = '', network = '') => cutLink(lab, parseHost(host), parseNetwork(network)),
  },
  reflect: {
    usage: 'H NET',
    summary: "return the host's own multicast and broadcast frames to it",
    words: [2, 2],
    inject: (lab, host = '', network = '') => reflectMulticast(lab, parseMachine(host), parseNetwork(network)),
  },
  heal: {
    usage: '[H [NET]]',
    summary: 'remove the injected network faults and pauses from one link, one host, or all hosts',
    words: [0, 2],
    inject: (lab, host, network) =>
      heal(
        lab,
        host === undefined ? undefined : parseHost(host),
        network === undefined ? undefined : parseNetwork(network),
      ),
  },
  delay: {
    usage: 'H NET 50ms',
    summary: 'delay every packet to and from the host',
    words: [3, 3],
    inject: (lab, host = '', network = '', time = '') =>
      addDelay(lab, parseHost(host), parseNetwork(network), parseDurationMs(time)),
  },
  loss: {
    usage: 'H NET 10%',
    summary: 'drop a percentage of the packets to and from the host',
    words: [3, 3],
    inject: (lab, host = '', network = '', part = '') =>
      addPacketLoss(lab, parseHost(host), parseNetwork(network), parsePercent(part)),
  },
  stall: {
    usage: 'H 3s',
    summary: 'pause the machine for this long, and wait until it resumes',
    words: [2, 2],
    inject: (lab, host = '', time = '') =>
      stall(lab, parseMachine(host), parseDurationMs(time), createInterruptSignal()),
  },
};

const USAGES = Object.entries(FAULTS).map(
  ([name, { usage, summary }]) => `  lvsctl lab fault ${`${name} ${usage}`.padEnd(20)} ${summary}`,
);

export function faultCommand(): Command {
  return new Command('fault')
    .description('inject a fault into the lab, or remove one')
    .argument('<what>', Object.keys(FAULTS).join(', '))
    .argument(
      '[words...]',
      'H is a host: lb1 lb2 web1 web2 web3 (also client, for cut and heal); NET is a network: mgmt front back',
    )
    .option('--name <name>', 'the name of the lab to use, if you run several labs')
    .addOption(createYesOption())
    .addHelpText('after', `\nFaults:\n${USAGES.join('\n')}`)
    .action(labFault);
}

/** The arguments are validated first, so that a mistyped command injects no fault. */
async function labFault(what: string, words: string[], { name }: { name?: string }, command: Command): Promise<void> {
  const fault = FAULTS[what];
  if (fault === undefined)
    throw new LabError(`unknown fault ${JSON.stringify(what)}`, { code: EXIT.badInput, hints: USAGES });
  const [minArgs, maxArgs] = fault.words;
  if (words.length < minArgs || words.length > maxArgs) {
    throw new LabError(`usage: lvsctl lab fault ${what} ${fault.usage}`, { code: EXIT.badInput });
  }
  const [lab, [host]] = [await openLab(name), words];
  if (host !== undefined) requireHost(lab, parseHost(host));
  await fault.inject(lab, ...words);
  createOutput(command.optsWithGlobals()).document({ fault: what, words });
}
