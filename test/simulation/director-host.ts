/** Joins a simulated machine to a director, so that its files, units and control socket are those of the real agent. */

import { createControlServer } from '../../src/agent/api/server.ts';
import { AGENT_PATHS, AGENT_UNIT, UNCONFINED_UNIT, VRRP_UNIT } from '../../src/controller/host/desired/agent-units.ts';
import { BIRD_UNIT } from '../../src/controller/host/desired/bird-config.ts';
import { MANAGED_PATHS } from '../../src/controller/host/desired/managed-file.ts';
import { HISTORY_FOLDER } from '../../src/controller/reach/records/director-records.ts';
import { ConnectionFailure } from '../../src/controller/transport/ssh/connection-failure.ts';
import { toKernelAddress } from '../../src/model/ipvs-connection.ts';
import { memoize } from '../../src/model/memoize.ts';
import { extractWords, RELEASE_NAMES, toText } from '../controller/cluster/simulated-machine.ts';
import { Host } from './host.ts';
import { createStreams } from './network.ts';
import { CLIENT, REBOOT_MS } from './site.ts';

const { config, confirmedConfig, undoneTrials } = AGENT_PATHS;
const AGENT_FILES = ['config', 'replacedConfig', 'confirmedConfig', 'trialStart', 'holds', 'joining'].map(
  (name) => AGENT_PATHS[name],
);
const UNITS = { [VRRP_UNIT]: 'vrrp', [AGENT_UNIT]: 'supervisor' };
const BIRD_FILE = '/etc/bird/bird.conf';
const REFUSED = 'stdio: connect: Connection refused';
const START_MS = 300;

const getServer = memoize(createControlServer);

export class DirectorHost extends Host {
  /** The release that was installed last. */
  release;
  /** Whether its release keeps it from reaching the realservers. */
  isBroken = false;
  readonly #director;
  #isGoingDown = false;

  constructor(cluster, director) {
    super(cluster, director.name);
    this.#director = director;
    this.current = RELEASE_NAMES.hash;
    this.enabled.add(AGENT_UNIT);
    this.files.set(AGENT_PATHS.exchangeKey, director.fs.readFileSync(AGENT_PATHS.exchangeKey));
  }

  get isUp() {
    return this.#director.kernel !== undefined && !this.#isGoingDown;
  }

  override provision(wanted, shared) {
    super.provision(wanted, shared);
    this.#startWantedUnits();
  }

  /** systemd starts them with the agent. */
  #startWantedUnits() {
    if (this.files.has(MANAGED_PATHS.unconfinedUnit)) this.active.add(UNCONFINED_UNIT);
  }

  stopProgram() {}

  /** Every release of a director needs a reboot. */
  async install(release) {
    const [{ cluster }, director] = [this, this.#director];
    this.release = release;
    if (release.flaw === 'fails to install') return;
    cluster.onHostChange();
    const stopped = Promise.all(['vrrp', 'supervisor'].map((name) => director.stop(name, true)));
    for (const session of this.sessions) session.drop();
    this.#isGoingDown = true;
    await stopped;
    director.powerOff();
    this.#isGoingDown = false;
    await cluster.time.sleep(REBOOT_MS);
    this.isBroken = ['does not start', 'ignores the VIPs'].includes(release.flaw);
    if (director.kernel === undefined) cluster.boot(director);
    cluster.onHostChange();
    if (release.flaw === 'crashes') await cluster.time.sleep(release.lifeS * 1_000);
    if (release.flaw !== 'crashes' || this.release !== release) return;
    cluster.onCrash(this);
    this.isBroken = true;
  }

  repair() {
    this.isBroken = false;
    this.cluster.onHostChange();
  }

  listOwnAddresses() {
    const all = this.#director.kernel?.addresses.addresses() ?? [];
    return all
      .map(
        ({ address, prefixLength, ifindex }) => `${address}/${prefixLength} dev ${['lo', 'eth1', 'eth2'][ifindex - 1]}`,
      )
      .toSorted((one, other) => other.endsWith('eth1') - one.endsWith('eth1'));
  }

  override readClock() {
    return this.#director.clock.wall();
  }

  /** Returns a stream to the control socket. */
  openAgent(session) {
    const { supervisor, processes } = this.#director;
    if (supervisor === undefined) {
      const reason = { kind: 'shell-ended', step: null, exitCode: 1, stderr: REFUSED };
      throw new ConnectionFailure({ host: this.name, target: this.name, phase: 'command', reason });
    }
    const [client, server] = createStreams(this.cluster.time, [session.shell, processes.supervisor]);
    getServer(supervisor).emit('connection', server);
    server.prependOnceListener('data', (request) => {
      const onAnswer = this.cluster.onRequest(this.#director, String(request), session.lvsctl);
      if (onAnswer) client.once('data', (answer) => onAnswer(String(answer).startsWith('HTTP/1.1 200')));
    });
    return client;
  }

  override async run(command, session) {
    const { fs, isDiskFull } = this.#director;
    const { kind, path, argv = [] } = command;
    if (kind === 'write' && isDiskFull && !path.startsWith('/run/')) return { error: 'No space left on device' };
    if (argv[0]?.endsWith('/stdio')) return this.#ask(toText(command.stdin), command.limit, session);
    if (argv[0] === 'systemctl' && /start/.test(argv[1]) && argv[2] in UNITS) return this.#startUnit(argv[1], argv[2]);
    if (argv[0] === 'sh' && argv[4] === config) this.#keepConfig(argv[5], argv[6]);
    if (!AGENT_FILES.includes(path)) return super.run(command, session);
    if (path === config) this.cluster.onHostChange(this.#director);
    fs.rmSync(path, { force: true });
    if (kind === 'write') fs.writeFileSync(path, toText(command.content));
    return '';
  }

  override runProgram(argv, input) {
    if (argv.at(-1) === BIRD_FILE && input !== '') this.files.set(BIRD_FILE, input);
    if (argv.at(-1) === BIRD_FILE) this.active.add(BIRD_UNIT);
    if (argv[0] === 'sh' && argv[2]?.includes(`systemctl stop ${UNCONFINED_UNIT}`)) this.#runGuarded(argv[2]);
    return super.runProgram(argv, input);
  }

  /** Runs `A && B` or `grep -Eqs 'PATTERN' FILE || { A && B; }`. */
  #runGuarded(script) {
    const [, pattern, path, commands = script] = /^grep -Eqs '(.*)' (\S+) \|\| \{ (.*); \}$/.exec(script) ?? [];
    if (pattern && new RegExp(pattern).test(this.#director.fs.readFileSync(path, 'utf8'))) return;
    for (const command of commands.split(' && ')) this.runProgram(command.split(' '), '');
  }

  override async read(step, session) {
    const printed = await super.read(step, session);
    if (step.name !== 'agent' || this.#director.supervisor === undefined) return printed;
    const seconds = Number(/v=\$\(\((\d+) /.exec(step.text)[1]);
    const [request] = /GET \/v1\/state[\s\S]*\r\n\r\n/.exec(step.text);
    const answer = await this.#ask(request, { seconds, message: `\nlate ${seconds}\n` }, session);
    return `${printed}answer\n${answer.error ?? answer}`;
  }

  override listLines(name, script) {
    const { processes, fs } = this.#director;
    const readFile = (path) => fs.existsSync(path) && fs.readFileSync(path, 'utf8').trimEnd();
    const scripts = {
      units: () => Object.entries(UNITS).map(([unit, program]) => processes[program] && `active ${unit}`),
      owner: () => [/"cluster":"[^"]*"/.exec(readFile(config))[0]],
      configuration: () => [readFile(config)],
      trials: () => [readFile(confirmedConfig) && 'trial', readFile(undoneTrials)],
      history: () => [this.#printHistory(script).slice(0, -1)],
      'routing daemon': () => (this.cluster.settings.kind === 'bgp' ? this.#describeBird() : []),
      connections: () => ['status 1'],
      'connection entries': () => [...this.#listEntries(script), 'status 0'],
      'listening sockets': () => [],
      vitals: () => [],
    };
    return scripts[name]?.() ?? super.listLines(name, script);
  }

  /** @returns the agent's response, or `{error}` */
  #ask(request, { seconds, message }, session) {
    if (this.#director.supervisor === undefined) return { error: REFUSED };
    const stream = this.openAgent(session);
    let response = '';
    return new Promise((resolve) => {
      const cancel = this.cluster.time.after(seconds * 1_000, () => {
        resolve({ error: message });
        stream.destroy();
      });
      stream.on('data', (data) => (response += data));
      stream.on('close', () => resolve(response)).on('close', cancel);
      stream.write(request);
    });
  }

  async #startUnit(verb, unit) {
    const [{ cluster }, director, program] = [this, this.#director, UNITS[unit]];
    if (verb === 'restart' && director.processes[program]?.state === 'paused') director.kill(program);
    if (verb === 'restart') await director.stop(program);
    cluster.onHostChange(director);
    this.#startWantedUnits();
    director.start('vrrp');
    await cluster.time.sleep(START_MS);
    director.start(program);
    await cluster.time.sleep(START_MS);
    return '';
  }

  /** Gives config.json a second name, unless that file exists and has the text. */
  #keepConfig(copy, text = '') {
    const { fs } = this.#director;
    if (fs.existsSync(copy) && fs.readFileSync(copy, 'utf8').includes(text)) return;
    fs.rmSync(copy, { force: true });
    fs.linkSync(config, copy);
  }

  #printHistory(script) {
    if (script.startsWith('cat')) return this.files.get(extractWords(script, /cat (\S+)/)[0]) ?? '';
    const files = [...this.files].filter(([path]) => path.startsWith(HISTORY_FOLDER));
    return files.map(([path, content]) => `==> ${path} <==\n${content.split('\n')[0]}\n`).join('\n');
  }

  #describeBird() {
    const hash = this.files.get(BIRD_FILE)?.split('\n')[0].split(' ').at(-1);
    return [
      `path ${BIRD_FILE}`,
      'version 2.0.12',
      hash && `hash ${hash}\nfile managed\ntaken\nrunning bird\nlistening`,
    ];
  }

  /** Lists an entry of the connection table for each destination that the script names and that has a session. */
  #listEntries(script) {
    const { kernel, setup } = this.#director;
    const format = ({ address, port }) =>
      `${toKernelAddress(address)} ${port.toString(16).toUpperCase().padStart(4, '0')}`;
    return setup.services.flatMap(
      ({
        kernelKeys: [key],
        config: {
          listen: [listener],
        },
      }) =>
        (kernel.ipvs.list(key) ?? [])
          .filter(({ active, destination }) => active > 0 && script.includes(toKernelAddress(destination.address)))
          .map(({ destination }) => {
            const client = { address: listener.address.includes(':') ? '2001:db8::7' : CLIENT, port: 49_152 };
            return `TCP ${[client, listener, destination].map(format).join(' ')} ESTABLISHED 899`;
          }),
    );
  }
}
