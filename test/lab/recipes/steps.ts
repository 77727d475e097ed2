/** Follows one section of docs/recipes.md in a fresh lab. The commands and configuration lines come from that page. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, onTestFailed } from 'vitest';
import { tryRun } from '../../../vm-lab/exec.ts';
import { powerOff, powerOn } from '../../../vm-lab/faults.ts';
import { buildClientPrefix } from '../../../vm-lab/namespace.ts';
import { read } from '../../docs/pages.ts';
import { LVSCTL } from '../../scenarios/lvsctl-process.ts';
import { eventually } from '../../wait.ts';
import { sh } from '../cluster-commands.ts';
import { labForTests } from '../lab-for-tests.ts';
import { fillIn, toLabAddresses } from './fill-in.ts';

export const API_TOKEN = 'tok-7d20c4b1e96a';
const REQUESTS = 9;
const RECOVERY_MS = 60_000;

export function setUpRecipe(template, labOptions) {
  const lab = labForTests(labOptions);
  const section = read('docs/recipes.md')
    .split('\n## ')
    .find((text) => text.startsWith(`${template}\n`));
  const [fault, repair] = [...section.matchAll(/^ssh (\w+) sudo (.*)/gm)].map(
    ([, host, command]) =>
      (machine = host.replace(/^(?!lb)\D+/, 'web')) =>
        sh(lab(), machine, command),
  );
  const request = toLabAddresses(/Test with `(.*?)`/.exec(section)[1]);
  let cwd = '';

  beforeAll(async () => {
    cwd = await mkdtemp(join(tmpdir(), 'recipe-'));
    await execa(LVSCTL, ['init', cwd, '--template', template]);
    await fillIn(cwd, lab().paths.inventory);
  });
  afterAll(() => rm(cwd, { recursive: true, force: true }));

  /** Runs on the client, so that the test traffic of `doctor` stays inside the lab. */
  async function cli(...args) {
    const words = [...buildClientPrefix(lab().namespace), LVSCTL, ...args, '-t', join(cwd, 'topology.yaml')];
    const options = { env: { API_TOKEN }, all: true, reject: false, stdin: 'ignore', timeout: 600_000 };
    const { exitCode, all } = await execa(words[0], words.slice(1), options);
    return { exitCode, all };
  }

  /** Returns the distinct answers to several requests in a row, such as `web1,web2`, or `failed`. */
  async function ask(command = `${request} -fs -m 2`, client = 'client') {
    const loop = `for _ in $(seq ${REQUESTS}); do ${command} || exit; done`;
    const { exitCode, stdout } = await tryRun(lab(), client, ['sh', '-c', loop]);
    return exitCode === 0 ? [...new Set(String(stdout).match(/\w+/g))].sort().join() : 'failed';
  }

  async function waitFor(answers, askAgain = ask) {
    const startedMs = performance.now();
    const found = await eventually(askAgain, (text) => new RegExp(`^(${answers})$`).test(text), RECOVERY_MS);
    console.log(`${template}: ${found} after ${Math.round(performance.now() - startedMs)} ms`);
    return found;
  }

  const waitForHealth = () =>
    eventually(
      () => cli('doctor'),
      ({ exitCode }) => exitCode === 0,
      180_000,
    );

  return {
    lab,
    request,
    /** Changes topology.yaml or inventory.yaml. */
    edit: async (name, change) => writeFile(join(cwd, name), change(await readFile(join(cwd, name), 'utf8'))),
    /** The lines that the recipe adds to the application's configuration. */
    settings: /```text\n(.*?)```/s.exec(section)?.[1],
    cli,
    ask,
    waitFor,
    fault,
    repair: (machine?: string) => repair(machine).then(waitForHealth),
    async apply() {
      onTestFailed(async () => console.error((await cli('events', '--since', '3m')).all.slice(-6_000)));
      const { exitCode, all } = await cli('apply', '--yes');
      expect(exitCode, all).toBe(0);
      return all;
    },
    async losePower(director, answers, askAgain = ask) {
      if (template !== 'bgp') expect(await sh(lab(), director, 'lvs-agent ctl status')).toMatch(/"state": ?"MASTER"/);
      await sh(lab(), director, 'sync');
      await powerOff(lab(), director);
      await waitFor(answers, askAgain);
      await powerOn(lab(), director);
      await waitForHealth();
    },
  };
}
