/** One run of the real lvsctl on a simulated machine of an operator. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { EventEmitter } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CATALOGUE } from '../../src/controller/commands/command-list.ts';
import { rootCommand } from '../../src/controller/commands/root-command.ts';
import { isExpectedError, reportFailure } from '../../src/controller/output/report-error.ts';
import { withSystem } from '../../src/controller/system.ts';
import { fakeReleaseBuilder } from '../controller/cluster/simulated-cluster.ts';
import { Session } from './ssh.ts';
import { TOPOLOGY_FOLDER } from './topology.ts';
import { Process } from './virtual-time.ts';

const OFFLINE_MS = 40_000;
/** Without a folder, lvsctl keeps no run history. */
const ENVIRONMENT = { XDG_STATE_HOME: '/dev/null', NO_COLOR: '1' };

/** The ways in which a run is cut short. */
export const INTERRUPTIONS = {
  'is killed': (lvsctl) => lvsctl.kill(),
  'gets Ctrl-C': (lvsctl) => lvsctl.pressCtrlC(1),
  'gets Ctrl-C twice': (lvsctl) => lvsctl.pressCtrlC(2),
  'loses its network': (lvsctl) => lvsctl.goOffline(),
};

let runs = 0;

export class Lvsctl {
  readonly cluster;
  readonly argv: string[];
  readonly process: Process;
  readonly sessions = new Set<Session>();
  /** Resolves when the run has ended or was killed. */
  readonly ended: Promise<void>;
  /** Stays undefined if the run is killed. */
  exitCode: number | undefined;
  /** All that it has printed, and the part of it that went to stdout. */
  output = '';
  stdout = '';
  isOffline = false;
  hadLock = false;
  readonly #signals = new EventEmitter();
  readonly #interruption;
  #enter;

  /**
   * @param interruption - `{how, changes, requests}`: it comes after that many requests that change an agent, and then
   * that many more of any kind. With `counted`, only changes that match this pattern count.
   */
  constructor(cluster, argv, interruption?) {
    this.cluster = cluster;
    this.argv = argv;
    this.process = new Process(cluster.time, cluster.clock);
    this.#interruption = interruption && { how: 'is killed', changes: 0, requests: 0, counted: /./, ...interruption };
    this.ended = new Promise((resolve) => this.process.onExit(resolve));
  }

  /** Starts the command with this topology in its file. */
  start(topology) {
    const file = join(TOPOLOGY_FOLDER, `lvsctl-simulation-${process.pid}-${++runs}.yaml`);
    writeFileSync(file, JSON.stringify(topology));
    this.process.onExit(() => rmSync(file));
    this.#log('starts');
    withSystem(this.#createSystem(file), () => {
      this.#enter = AsyncLocalStorage.snapshot();
      this.cluster.time
        .waitFor(CATALOGUE.find(({ name }) => name === this.argv[0]).load())
        .then((command) => this.#run(command, ['-t', file, ...this.argv]));
    });
    return this;
  }

  kill() {
    this.process.kill();
    for (const session of this.sessions) session.drop();
  }

  /** Without a handler, the signal ends the process. */
  pressCtrlC(times) {
    for (let count = 0; count < times; count++) if (!this.#enter(() => this.#signals.emit('SIGINT'))) this.kill();
  }

  goOffline() {
    this.isOffline = true;
    for (const session of this.sessions) session.fallSilent();
    this.process.after(OFFLINE_MS, () => (this.isOffline = false));
  }

  countChange(request) {
    const due = this.#interruption;
    if (due?.counted.test(request) && due.changes-- === 1 && due.requests === 0)
      this.cluster.time.after(0, this.#interrupt);
  }

  countRequest() {
    const due = this.#interruption;
    if (due?.changes <= 0 && due.requests-- === 1) this.#interrupt();
  }

  readonly #interrupt = () => {
    if (this.process.state === 'dead') return;
    this.#log(this.#interruption.how);
    INTERRUPTIONS[this.#interruption.how](this);
  };

  /** Ends the simulation. */
  readonly crash = (error) =>
    this.cluster.time.after(0, () => {
      throw error;
    });

  async #run(command, argv) {
    const program = rootCommand();
    try {
      await program.addCommand(command.copyInheritedSettings(program)).parseAsync(argv, { from: 'user' });
    } catch (error) {
      process.exitCode = reportFailure(error, isExpectedError(error) ? [] : ['-vv']);
    }
    const exitCode = process.exitCode;
    process.exitCode = undefined;
    if (this.process.state === 'dead') return;
    this.exitCode = exitCode;
    this.#log(`exits with ${exitCode}`);
    this.kill();
  }

  #createSystem(file) {
    const { cluster } = this;
    const setTimer = (ms, work) => this.process.after(ms, () => this.#enter(work));
    const print = (printed) => {
      const text = printed.replaceAll(file, 'topology.yaml');
      this.output += text;
      for (const line of text.trimEnd().split('\n')) cluster.log(`  ${this.argv[0]}| ${line}`);
    };
    const printData = (text) => {
      this.stdout += text;
      print(text);
    };
    return {
      ...cluster.clock,
      setTimer,
      abortAfter(ms) {
        const controller = new AbortController();
        setTimer(ms, () => controller.abort());
        return controller.signal;
      },
      out: { write: printData, on() {} },
      err: { write: print, on() {} },
      env: ENVIRONMENT,
      signals: this.#signals,
      connect: (settings, options) => new Session(this, settings, cluster.findHost(settings)).logIn(options),
      releaseBuilder: fakeReleaseBuilder,
      tryConnect: async (address, port) => cluster.tryConnect(address, port),
    };
  }

  #log(event) {
    this.cluster.log(`operator: lvsctl ${this.argv.join(' ')} ${event}`);
  }
}
