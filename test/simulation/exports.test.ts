/** Compares the exports of random topologies with the tables that real agents write for them. */
import * as fc from 'fast-check';
import { expect, inject, it } from 'vitest';
import { formatIpvsadmRules, listIpvsadmLosses } from '../../src/controller/convert/ipvsadm/format-rules.ts';
import { formatListener, parseIpvsadmRules } from '../../src/controller/convert/ipvsadm/parse-rules.ts';
import { exportKeepalived } from '../../src/controller/convert/keepalived/export/export-keepalived.ts';
import { selectDirectorConfig } from '../../src/model/config/per-director.ts';
import { removesFailed } from '../../src/model/table/healthy-table.ts';
import { importText } from '../controller/convert/keepalived/import-sample.ts';
import { isSettable, KEYS } from './keys.ts';
import { startCluster } from './story.ts';

const SERVICE_KEYS = KEYS.filter(isSettable)
  .map(({ path }) => path)
  .filter((path) => /^(services|realservers)\./.test(path) && !/checks|notify|only_when_master|slow_start/.test(path));

const addShares = (blue) => (tree) => {
  if (tree.services.web.one_writer) return;
  tree.groups = { blue: ['web1', 'web2'], green: ['web3'] };
  tree.services.web.shares = { blue: `${blue}%`, green: `${100 - blue}%` };
};

const addUdp = ({ services: { web } }) => web.listen.push(`${web.listen[0]}/udp`);

const anySettings = fc.record({
  kind: fc.constantFrom('vrrp', 'sync-group', 'bgp'),
  hasPools: fc.boolean(),
  hasWriters: fc.constantFrom(false, false, true),
  hasIpv6: fc.constantFrom(false, false, true),
  edits: fc
    .tuple(
      fc.array(fc.integer({ min: 0, max: 100 }).map(addShares), { maxLength: 1 }),
      fc.array(fc.record({ name: fc.constantFrom(...SERVICE_KEYS), seed: fc.nat() }), { minLength: 4, maxLength: 10 }),
    )
    .map((edits) => edits.flat()),
});

function describeKernel({ service, destinations }) {
  const { id, scheduler, onePacket, persistence } = service;
  const listener = id.kind === 'mark' ? { mark: id.mark, isV6: id.family === 6 } : id;
  const servers = destinations.map(({ destination }) => ({ ...destination, mode: destination.forward }));
  return [
    formatListener(listener),
    describe(scheduler, onePacket, persistence && persistence.timeoutMs / 1000, servers),
  ];
}

function describeRules(config) {
  const { services } = parseIpvsadmRules('', formatIpvsadmRules(config));
  return services.map((own) => [
    formatListener(own.listener),
    describe(own.scheduler, own.onePacket, own.persistenceSeconds, own.destinations),
  ]);
}

function describe(scheduler, onePacket, persistence, destinations) {
  const servers = destinations.map(({ address, port, mode, weight, upperThreshold, lowerThreshold }) =>
    [address, mode === 'nat' ? port : '', mode, weight, upperThreshold, lowerThreshold].join(' '),
  );
  return { scheduler, onePacket, persistence, servers: servers.sort() };
}

const listFailureActions = ({ services }) =>
  services.flatMap((service) =>
    service.listen.map((own) => [
      `${own.protocol} ${own.address} ${own.port}`,
      removesFailed({ ...service, listen: [own] }),
    ]),
  );

const reports = (losses, { name }, keys) =>
  losses.some(({ path }) => keys.some((key) => path === `services.${name}.${key}`));

async function startExample(settings) {
  const cluster = await startCluster(settings);
  await cluster.run(40);
  const { kernel, name } = cluster.directors[0];
  const config = selectDirectorConfig(cluster.stored.config, name);
  const table = new Map((await kernel.ipvs.read()).map(describeKernel));
  return { config, table, story: cluster.edits.join('\n'), ...exportKeepalived(cluster.stored.config, 'left out') };
}

function compareIpvsadm({ config, table, story }, service) {
  const own = { ...config, services: [service] };
  const isRoleUnknown = reports(listIpvsadmLosses(own), service, ['checks.role']);
  for (const [listener, rules] of describeRules(own))
    if (isRoleUnknown)
      expect(
        rules.servers.filter((server) => server.split(' ')[3] !== '0'),
        story,
      ).toEqual([]);
    else expect(rules, story).toEqual(table.get(listener));
}

/** The import stands for keepalived; test/lab compares the two. Returns the number of compared IPVS services. */
function compareKeepalived({ config, table, story, files: [{ text }], untold }, service, imported) {
  const own = { ...config, services: [service] };
  const actions = new Map(listFailureActions(imported));
  if (service.mark === null && !reports(untold, service, ['on_fail.action', 'drain']))
    for (const [listener, removes] of listFailureActions(own)) expect(actions.get(listener), story).toBe(removes);
  const hasRoles = reports(listIpvsadmLosses(own), service, ['checks.role']);
  if (hasRoles || reports(untold, service, ['one_writer', 'realservers.standby', 'shares', 'sorry.quiesce'])) return 0;
  const rules = new Map(describeRules(imported));
  const listeners = describeRules(own).map(([listener]) => listener);
  for (const listener of listeners) expect(rules.get(listener), `${story}\n${text}`).toEqual(table.get(listener));
  return listeners.length;
}

it('the ipvsadm and keepalived exports give the table of the agent, or report the difference', {
  timeout: 900_000,
}, async () => {
  let compared = 0;
  const property = fc.asyncProperty(fc.noShrink(anySettings), async (settings) => {
    const example = await startExample(settings);
    const imported = importText(example.files[0].text).topology.config;
    for (const service of example.config.services) {
      compareIpvsadm(example, service);
      // Without an instance or with an open question, the import gives no configuration.
      if (imported !== null) compared += compareKeepalived(example, service, imported);
    }
  });
  await fc.assert(property, { numRuns: inject('soak') ? 300 : 12, examples: [[{ edits: [addUdp] }]] });
  expect(compared).toBeGreaterThan(0);
});
