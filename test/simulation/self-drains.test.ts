/** Plays the reboots and deploys of realservers that drain themselves. */
import { describe, expect, it } from 'vitest';
import { playStory } from './story.ts';
import { buildTopology, DEFAULT_SETTINGS } from './topology.ts';

const ALL = ['web1', 'web2', 'web3'];
const drain = (realservers, atS, forS, reason = 'shutdown') => ({ type: 'selfDrain', realservers, atS, forS, reason });

/** Returns each list of realservers that the MASTER has used for `web`, and the last state of lb1. */
async function play(faults, edit = (_topology) => {}, more = {}) {
  const settings = { ...DEFAULT_SETTINGS, hasSelfDrain: true, hasFastChecks: true, ...more };
  const topology = buildTopology(settings);
  topology.services.web.notify = { down: ['/fence'] };
  edit(topology);
  const used = [];
  let falls = 0;
  const { broken, text, cluster } = await playStory({ settings: { ...settings, topology }, faults }, (own) => {
    const master = own.directors.find((director) => own.claims(director, own.vips[0]));
    const now = master && own.listWeighted(master, 80).sort().join();
    if (now !== undefined && now !== used.at(-1)) used.push(now);
    if (master?.setup.services[0].members.some((member) => master.isDamped(member))) falls++;
  });
  expect(broken, text).toBeUndefined();
  expect(used.at(-1)).toBe(ALL.join());
  return { used, falls, log: cluster.lines.join('\n') };
}

/** The applications answer with the draining status for a while, and then restart, if `restartS` is given. */
const answerDraining = (realservers, forS, restartS = 0) => ({
  atS: 1,
  forS,
  isShared: true,
  describe: () => `${realservers} answer with the draining status`,
  begin({ cluster }) {
    const set = (values) => realservers.map((name) => Object.assign(cluster.machines.get(name).selfDrain, values));
    set({ answersStatus: true });
    return async () => {
      set({ answersStatus: false, isAway: restartS > 0 });
      await cluster.time.sleep(restartS * 1_000);
      set({ isAway: false });
    };
  },
});

describe('the draining status of a check', () => {
  function addStatus(topology) {
    topology.self_drain = false;
    topology.services.web.checks = [{ http: '/', draining_status: 410 }];
    topology.services.web.on_fail = { action: 'reset' };
  }

  it('drains a realserver, whose restart is then no fault', async () => {
    const { used, log } = await play([answerDraining(['web2'], 10, 15)], addStatus);
    expect(used).toEqual([ALL.join(), 'web1,web3', ALL.join()]);
    expect(log).not.toMatch(/is down|notify command|reset/);
  });

  it('leaves the service its quorum', async () => {
    const { used, log } = await play([answerDraining(ALL, 10)], addStatus);
    expect(Math.min(...used.map((own) => own.match(/web/g)?.length ?? 0))).toBe(1);
    expect(log).not.toContain('lost quorum');
  });
});

describe('a realserver that drains itself', () => {
  it('leaves and returns again and again without a fault, a reset or a flap count', async () => {
    const faults = [0, 30, 60].map((atS, turn) => drain(['web1'], atS, 15, turn === 1 ? 'command' : 'shutdown'));
    const { used, falls, log } = await play(faults, ({ services }) => (services.web.on_fail = { action: 'reset' }));
    expect(used.filter((own) => own === 'web2,web3')).toHaveLength(3);
    expect(falls).toBe(0);
    expect(log).not.toMatch(/is down|notify command|flapping|reset/);
  });

  it.each([
    ['vrrp', 1],
    ['vrrp', 2],
    ['bgp', 1],
  ])('waits for the others if all leave at once, with %s and a quorum of %i', async (kind, weight) => {
    const setQuorum = ({ services }) => (services.web.quorum = { weight });
    const { used, log } = await play([drain(ALL.toReversed(), 0, 8)], setQuorum, { kind });
    expect(Math.min(...used.map((own) => own.match(/web/g)?.length ?? 0))).toBe(weight);
    expect(log).toContain('cannot do without it');
    expect(log).not.toMatch(/lost quorum|is down/);
  });

  it('leaves at its limit if the others stay away, and the lost quorum is a fault', async () => {
    const { used, log } = await play([drain(ALL, 0, 70)]);
    expect(used).toContain('');
    expect(log).toContain('web lost quorum');
  });

  it('serves again if the others fail while it waits', async () => {
    const outage = { type: 'outage', realservers: ['web2', 'web3'], atS: 1, forS: 20 };
    const { used } = await play([drain(['web1'], 0.5, 5), outage], (own) => (own.check_defaults.interval = '500ms'));
    expect(used).toContain('web1');
  });

  it('is still no fault after a restart of the agent', async () => {
    const { log } = await play([drain(['web1'], 0, 40), { type: 'restart', director: 1, atS: 20, forS: 1 }]);
    expect(log).not.toMatch(/is down|notify command/);
  });

  it('counts as down if it does not return in time', async () => {
    const { log } = await play([drain(['web1'], 0, 60)], (own) => (own.self_drain.return_within = '30s'));
    expect(log).toMatch(/web1 has not returned in time[\s\S]*notify command "down"/);
  });

  it("does not end an operator's drain", async () => {
    const { used } = await play([drain(['web1'], 2, 5), { type: 'drain', realserver: 'web1', atS: 0, forS: 60 }]);
    expect(used).toEqual(['web2,web3', ALL.join()]);
  });

  it('stays in a service whose scheduler would refuse its clients', async () => {
    const { log } = await play([drain(['web1'], 0, 10)], ({ services }) => (services.web.scheduler = 'dh'));
    expect(log).toContain('cannot do without it');
    expect(log).not.toContain('gets no new connections');
  });
});
