/** Tests the scheduler twos on Debian 13's own kernel. It is random, so it has no reference implementation. */
import { expect, it } from 'vitest';
import { sh, situationPath } from './cluster-commands.ts';
import { labForTests } from './lab-for-tests.ts';
import { STOCK_TIMEOUT_MS, STOCK_URLS, succeed } from './stock-cluster.ts';

const lab = labForTests({ fresh: true, backend: 'qemu', machines: ['lb1', 'web1', 'web2'] });
const TOPOLOGY = situationPath('stock/twos');
const REQUESTS = 200;

async function countAnswers() {
  const text = await sh(lab(), 'client', `for i in $(seq ${REQUESTS}); do curl -s -m 10 ${STOCK_URLS.dr}; echo; done`);
  return { web1: text.split('web1').length - 1, web2: text.split('web2').length - 1 };
}

it('twos prefers the higher weight, and skips a drained realserver', { timeout: STOCK_TIMEOUT_MS }, async () => {
  await succeed(lab(), 'apply', TOPOLOGY, '--yes');
  expect(await sh(lab(), 'lb1', 'cat /proc/net/ip_vs')).toMatch(/^TCP .* twos/m);
  const { web1, web2 } = await countAnswers();
  console.log({ web1, web2 });
  expect(web1 + web2).toBe(REQUESTS);
  expect(web1).toBeGreaterThan(0);
  expect(web2).toBeGreaterThan(web1);
  await succeed(lab(), 'drain', 'web2', '-t', TOPOLOGY);
  expect(await countAnswers()).toEqual({ web1: REQUESTS, web2: 0 });
});
