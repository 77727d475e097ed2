/** Plays stories in which two features meet. Each one has broken a promise. */
import { describe, expect, it } from 'vitest';
import { CLOSED_PORT, MACHINES, ROLE_PORT, TYPO, VIP } from './site.ts';
import { playStory } from './story.ts';

/** Returns the log. */
async function play(settings, ...faults) {
  const { broken, text, cluster } = await playStory({ settings, faults });
  expect(broken, text).toBeUndefined();
  return cluster.lines.join('\n');
}

const WEBS = ['web1', 'web2', 'web3'];
const setWeb = (keys) => (tree) => Object.assign(tree.services.web, keys);
const reverse = ({ services }) => services.web.realservers.reverse();
const outage = (atS, forS, ...realservers) => ({ type: 'outage', atS, forS, realservers });
const restart = (atS) => ({ type: 'restart', director: 1, atS, forS: 1 });
const drain = (realserver, atS, forS) => ({ type: 'drain', realserver, atS, forS });
/** `mistake` is in the first run only, which dies after `requests` requests to an agent. */
const trial = (edit, { requests, ...more } = {}) => {
  const interruption = requests && { changes: requests };
  return { type: 'trial', atS: 1, forS: 70, interruption, edits: edit ? [edit] : [], ...more };
};
const breakRole = ({ services }) => Object.assign(services.api.checks[1], { tcp: CLOSED_PORT });

describe('the state of a realserver', () => {
  it.each([
    ['a dead one', { edits: [reverse] }, outage(0, 60, 'web1')],
    ['a replica and a standby', { hasPools: true, edits: [reverse] }],
  ])('stays its own across a restart, beside %s', (_what, settings, ...faults) =>
    play({ kind: 'bgp', ...settings }, restart(20), ...faults),
  );

  it('does not go to a new replica with a lower address', () => {
    const add = ({ realservers, services }) => {
      realservers.low = { rip: [MACHINES.low[0]] };
      services.api.realservers.push({ name: 'low' });
    };
    return play(
      { kind: 'bgp', hasPools: true, edits: [({ services }) => services.api.realservers.reverse()] },
      trial(add),
    );
  });

  it('does not go to another host that gets its name', () =>
    play(
      { hasPools: true },
      trial(({ realservers }) => Object.assign(realservers.api1, { rip: [MACHINES.high[0]] })),
    ));

  it('keeps a drain whose name a trial has reused until a restart', () => {
    const mistake = ({ realservers, services }) => {
      realservers.web1 = realservers.web2;
      delete realservers.web2;
      services.web.realservers.splice(1, 1);
    };
    return play({ directors: 1 }, drain('web1', 0, 60), trial(null, { mistake, requests: 1 }), restart(5));
  });

  it('gives a standby no role that it has not shown', () => {
    const addRole = ({ services }) => services.web.checks.push({ tcp: ROLE_PORT, role: true, warmup: '10s' });
    return play({ directors: 1, hasPools: true }, trial(addRole, { requests: 1 }), drain('web1', 1.5, 9), {
      ...drain('web1', 1.5, 9),
      realserver: 'web2',
    });
  });

  it.each([false, true])('stays in fail-open across a restart (with roles and standbys: %s)', async (hasPools) => {
    const page = { type: 'page', atS: 0, forS: 70, realservers: WEBS };
    const log = await play({ directors: 1, hasPools }, page, restart(30));
    expect(log.slice(log.indexOf('restarts'), log.indexOf('ENDS: web1'))).not.toContain('IPVS');
  });

  it.each([false, true])('does not come from start: up for a dead standby (fail-open: %s)', async (failsOpen) => {
    const edits = [setWeb({ start: 'up' })];
    const log = await play({ directors: 1, hasPools: true, failsOpen, edits }, outage(0, 70, ...WEBS), restart(30));
    expect(log.slice(log.indexOf('restarts'), log.indexOf('ENDS: web1'))).not.toContain(':80 weight');
  });

  it('does not come from start: up for a dead one that has the role', () => {
    const edit = ({ services }) => {
      services.api.start = 'up';
      services.api.checks[0] = { tcp: 81, warmup: '20s' };
    };
    return play(
      { directors: 1, hasPools: true, edits: [edit] },
      { type: 'page', atS: 20, forS: 70, realservers: ['api1'] },
      restart(60),
    );
  });

  it('stays in fail-open across a restart beside a file check', () => {
    const edits = [({ services }) => services.web.checks.push({ file: '/up' })];
    return play({ directors: 1, edits }, outage(0, 70, ...WEBS), restart(30));
  });

  it('lets a new primary serve before its changed check has run', async () => {
    const edit = ({ services }) => Object.assign(services.api.checks[0], { warmup: '60s', timeout: '900ms' });
    const change = { type: 'apply', atS: 0, forS: 60, count: 1, edits: [edit] };
    const log = await play({ directors: 1, hasPools: true }, change, {
      type: 'switchover',
      primary: 'web3',
      atS: 0,
      forS: 60,
    });
    expect(log).toMatch(/10.9.1.23:81 weight 1 .*\(web3 has the role\)/);
  });

  it('does not come from the fail-open of another service after a restart', () => {
    const edit = ({ services }) => {
      services.more = { ...services.web, listen: [`${VIP}:82`] };
      services.web = { ...services.web, sorry: { address: MACHINES.sorry[0], quiesce: true } };
    };
    return play({ directors: 1, edits: [edit] }, outage(0, 60, ...WEBS), restart(30));
  });

  it.each(['dr', 'tun'])('does not come from a sorry server on its host, with the mode %s', (mode) => {
    const sorry = { address: MACHINES.web3[0], mode, checks: [{ file: '/up', warmup: '30s' }] };
    return play({ directors: 1, hasFastChecks: true, edits: [setWeb({ sorry })] }, outage(0, 60, ...WEBS), restart(40));
  });

  it('lets a standby replace the sorry server while a repaired check of the others is coming up', () => {
    const mistake = ({ services }) => Object.assign(services.web.checks[0], { tcp: CLOSED_PORT });
    const apply = { type: 'apply', atS: 0, forS: 12, count: 1, edits: [], mistake };
    return play({ kind: 'bgp', hasFastChecks: true, hasPools: true, edits: [setWeb({ sorry: 'local' })] }, apply);
  });

  it('keeps its finished slow start when a trial that began in an outage is undone', () =>
    play(
      { failsOpen: false, edits: [setWeb({ slow_start: '10s' })] },
      outage(0, 15, ...WEBS),
      trial(null, { atS: 14, forS: 40, requests: 1 }),
    ));
});

it.each([
  ['sh', 'reset'],
  ['mh', 'reset'],
  ['sh', 'remove'],
  ['dh', 'remove'],
])('gives all directors the same %s table after one has seen a failure with on_fail: %s', async (scheduler, action) => {
  const refusal = { type: 'refusal', director: 1, atS: 0, forS: 15, realservers: ['web1'] };
  await play({ edits: [setWeb({ scheduler, on_fail: { action } })] }, refusal);
});

it.each(['0s', '1s'])('keeps a leaving realserver that joins again, with a removal after %s', async (after) => {
  const settings = setWeb({ on_fail: { action: 'remove', after }, checks: [{ tcp: 80, warmup: '10s' }] });
  const apply = (atS, edit) => ({ type: 'apply', atS, forS: 30, count: 1, edits: [edit] });
  const leave = apply(15, ({ services }) => services.web.realservers.shift());
  const join = apply(17, ({ services }) => services.web.realservers.push({ name: 'web1' }));
  const log = await play({ directors: 1, edits: [settings] }, leave, join);
  expect(log).toContain('generation 3 is now active');
  expect(log).not.toContain('delete-destination');
});

describe('a reset', () => {
  const resets = [setWeb({ on_fail: { action: 'reset' } })];

  it('waits while fail-open may start', async () => {
    const log = await play({ edits: resets }, { type: 'page', atS: 0, forS: 30, realservers: WEBS });
    expect(log).toContain('web entered fail-open');
    expect(log).not.toContain('reset the connections');
  });

  it('follows the failure of one realserver within a second', async () => {
    const log = await play({ directors: 1, edits: resets }, outage(0, 30, 'web1'));
    const [downS, resetS] = ['web1 is down', 'reset the connections'].map((text) =>
      Number(log.match(`([\\d.]+) .*${text}`)[1]),
    );
    expect(resetS - downS).toBeLessThan(1);
  });

  it('does not come from a role check on trial', async () => {
    expect(await play({ directors: 1, hasPools: true }, trial(null, { mistake: breakRole }))).not.toContain(
      'reset the connections',
    );
  });

  it('comes from a changed role check once that is confirmed', async () => {
    const slower = ({ services }) => Object.assign(services.api.checks[1], { timeout: '900ms' });
    const log = await play({ hasPools: true }, trial(slower), {
      type: 'switchover',
      atS: 40,
      forS: 20,
      primary: 'web3',
    });
    expect(log).toMatch(/lb1 .*is confirmed[\s\S]*lb1 .*reset the connections to 10.9.1.24/);
  });

  it('does not come from the drain of a standby that waits for the fail-back', async () => {
    const log = await play({ hasPools: true }, outage(0, 15, 'web1', 'web2'), drain('web3', 24, 200));
    expect(log.slice(0, log.indexOf('ENDS: web3 is drained'))).not.toContain('reset the connections');
  });
});

describe('a trial', () => {
  it.each(['vrrp', 'bgp'])('waits for the result of a changed script, with %s', async (kind) => {
    const edits = [({ scripts }) => Object.assign(scripts.proxy, { interval: '10s' })];
    const log = await play(
      { kind, hasProxy: true, edits },
      trial(null, { mistake: ({ scripts }) => scripts.proxy.run.push(TYPO) }),
    );
    expect(log).not.toContain('generation 2 is confirmed');
  });

  it('is undone at once if its role check refuses the clients', async () => {
    const log = await play({ directors: 1, hasPools: true }, trial(null, { mistake: breakRole, requests: 1 }));
    expect(log).toContain('service api lost its quorum (api1 does not have the role: connection refused)');
  });

  it.each(
    [{ tcp: CLOSED_PORT }, { tcp: CLOSED_PORT, role: true }].flatMap((check) => [1, 2].map((count) => [check, count])),
  )('fails if the check %j sends all traffic to the standby, with %i directors', async (check, directors) => {
    const edits = [({ services }) => services.web.realservers.splice(1, 1)];
    const mistake = ({ services }) => Object.assign(services.web.realservers[0], { checks: [check] });
    expect(await play({ directors, hasPools: true, edits }, trial(null, { mistake }))).not.toContain(
      'generation 2 is confirmed',
    );
  });

  it.each([
    ['a service', breakRole, ['api1']],
    [
      'the normal realservers',
      ({ services }) =>
        services.web.realservers
          .slice(0, 2)
          .map((own) => Object.assign(own, { checks: [{ tcp: CLOSED_PORT, role: true }] })),
      WEBS.slice(0, 2),
    ],
  ])(
    'that breaks %s is not excused by the same fault on one of two other directors',
    async (_what, mistake, realservers) => {
      const refusal = { type: 'refusal', director: 3, atS: 0, forS: 40, realservers };
      const log = await play({ directors: 3, hasPools: true }, refusal, trial(null, { mistake, atS: 10 }));
      expect(log).not.toContain('generation 2 is confirmed');
    },
  );

  it.each([
    ['lvsctl on the BACKUP', 2, 'apply refused'],
    ['the agent of a single director', 1, 'service api lost its quorum'],
  ])('that breaks a check while no realserver has the role is undone by %s', async (_who, directors, text) => {
    const mistake = ({ services }) => Object.assign(services.api.checks[0], { tcp: CLOSED_PORT });
    const election = { type: 'switchover', primary: 'no realserver', atS: 0, forS: 30 };
    const requests = directors === 1 ? 1 : undefined;
    expect(await play({ directors, hasPools: true }, election, trial(null, { mistake, requests, atS: 15 }))).toContain(
      text,
    );
  });

  describe.each([
    ['a role check', 1, { type: 'switchover', primary: 'no realserver', atS: 0, forS: 30 }],
    ['a check', 0, outage(0, 30, 'api1', 'web3')],
  ])('that changes %s while no realserver can pass it', (_what, index, fault) => {
    const change =
      (keys) =>
      ({ services }) =>
        Object.assign(services.api.checks[index], keys);
    const mistake = change({ tcp: CLOSED_PORT });

    it.each([1, 2])('is not confirmed, with %i directors', async (directors) => {
      const log = await play({ directors, hasPools: true }, fault, trial(null, { mistake, atS: 15 }));
      expect(log).toMatch(/error: no realserver of service api passes its changed (role )?check/);
    });

    it('is not confirmed at the second attempt either', async () => {
      const attempts = [10, 25].map((atS) => trial(null, { mistake, atS, forS: 60 }));
      const log = await play({ directors: 1, hasPools: true }, { ...fault, forS: 50 }, ...attempts);
      expect(log.match(/error: no realserver of service api passes/g)).toHaveLength(2);
    });

    it('is undone by the agent when the confirmed check passes again', async () => {
      const log = await play({ directors: 1, hasPools: true }, fault, trial(null, { mistake, atS: 15, requests: 1 }));
      expect(log).toMatch(/ENDS: [\s\S]*was undone.*service api lost its quorum/);
    });

    it('stays if the new check is right', async () => {
      const story = trial(change({ timeout: '900ms' }), { atS: 15, requests: 1, forS: 40 });
      expect(await play({ directors: 1, hasPools: true }, fault, story)).not.toContain('lost its quorum (');
    });

    it('is confirmed if the previous check has never passed either', async () => {
      const repair = trial(change({ tcp: [80, ROLE_PORT][index] }), { atS: 15 });
      expect(await play({ hasPools: true, edits: [mistake] }, fault, repair)).not.toContain('apply refused');
    });
  });

  it('waits for a changed role check of realservers that fail another check', async () => {
    const mistake = ({ services }) => Object.assign(services.api.checks[1], { tcp: CLOSED_PORT, warmup: '5s' });
    const failure = { type: 'page', atS: 0, forS: 30, realservers: ['api1', 'web3'] };
    const log = await play({ hasPools: true }, failure, trial(null, { mistake, atS: 15 }));
    expect(log).toContain('no realserver of service api passes its changed role check');
  });

  it('that replaces the only realserver beside a sorry server checks it without a warm-up', async () => {
    const addSorry = ({ services }) => Object.assign(services.api, { sorry: { address: MACHINES.sorry[0] } });
    const mistake = ({ realservers, services }) => {
      realservers.api1.rip = [MACHINES.low[0]];
      services.api.checks = [{ tcp: CLOSED_PORT, warmup: '60s' }];
    };
    const log = await play({ directors: 1, edits: [addSorry] }, trial(null, { mistake, requests: 1, atS: 15 }));
    expect(log).toContain('service api lost its quorum');
  });

  it.each(['vrrp', 'bgp'])('that repairs a tracker on a director survives the takeover, with %s', async (kind) => {
    const mistake = ({ scripts }) => scripts.proxy.run.push(TYPO);
    const edits = [({ check_defaults: defaults }) => Object.assign(defaults, { interval: '5s' })];
    const log = await play(
      { kind, hasProxy: true, hasFastChecks: true, edits },
      { type: 'apply', atS: 0, forS: 30, count: 2, edits: [], mistake },
    );
    expect(log).not.toContain('was undone');
  });
});
