/** The command that `maintain` has started on a host, and its records there. detached-command.test.ts tests the real scripts. */
import * as scripts from '../../src/controller/jobs/maintain/detached-command.ts';

const WORK_MS = 4_000;

export class Work {
  /** The last command as `{command, isRunning, status, endedS}`, until lvsctl removes its records. */
  record;
  /** Every command that has succeeded, in order. */
  readonly succeeded = [];
  readonly #host;

  constructor(host) {
    this.#host = host;
  }

  abort() {
    if (this.record) this.record.isRunning = false;
  }

  runScript(script, [command]) {
    const { isRunning = false, status = '-', endedS } = this.record ?? {};
    const isSame = this.record?.command === command;
    const isDone = isSame && status === 0;
    const start = () => {
      if (isRunning) return isSame ? 'runs\n' : `busy\n${this.record.command}\n`;
      return isDone ? 'done\n' : this.#start(command);
    };
    const answers = {
      [scripts.START_SCRIPT]: start,
      [scripts.POLL_SCRIPT]: () => `boot${this.#host.boots} ${status} ${isRunning ? 'runs' : 'ended'} up 0\n`,
      [scripts.IS_FINISHED_SCRIPT]: () => isDone && `done ${endedS}\n`,
      [scripts.IS_BEGUN_SCRIPT]: () => isSame && 'begun\n',
      [scripts.KEEP_OUTPUT_SCRIPT]: () => {},
      [scripts.CLEAN_UP_SCRIPT]: () => {
        if (!isRunning) this.record = undefined;
      },
    };
    return answers[script]() || '';
  }

  /** The command is `deploy NAME` or `: undo; deploy NAME`, and the cluster knows the release with that name. */
  #start(command) {
    const [host, { cluster }] = [this.#host, this.#host];
    const record = { command, isRunning: true };
    const release = cluster.releases.get(command.split(' ').at(-1));
    this.record = record;
    cluster.log(`${host.name} runs: ${command}`);
    cluster.onWork(host);
    host.stopProgram();
    cluster.time.after(WORK_MS, () => {
      if (!record.isRunning) return;
      const status = release.flaw === 'fails to install' ? 1 : 0;
      Object.assign(record, { isRunning: false, status, endedS: Math.floor(host.readClock() / 1_000) });
      if (status === 0) this.succeeded.push(command);
      host.install(release);
    });
    return 'begun\n';
  }
}
