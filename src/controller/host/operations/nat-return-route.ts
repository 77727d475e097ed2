/** Adds and removes the policy rules and routing table that send NAT replies through the director. */
import { type Address, type Family, getFamily } from '../../../model/address.ts';
import type { Command } from '../../transport/shell/command.ts';
import { RETURN_TABLE, type ReturnRoute } from '../desired/desired-host.ts';
import { toPortSelector } from '../desired/return-route.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import type { PolicyRule } from '../facts/network.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';
import { isKernelBefore } from './kernel-version.ts';

const TABLE = String(RETURN_TABLE);

/** The first release of Linux whose policy rules can match ports. An older kernel ignores such a selector. */
const PORT_RULES_KERNEL = [4, 17] as const;

/**
 * For NAT, routes the replies through the director with policy rules and a separate table. Existing routes are
 * unchanged. New rules are added before the rules that they replace are deleted, so that no reply misses the table.
 */
export const addReturnRoute: Operation = {
  name: 'return route',
  done: 'added the rules of the return route',
  decide({ placed: { returnRoute } }, facts) {
    if (returnRoute === null) return { nothing: 'no NAT service uses this host' };
    const desired = buildRules(returnRoute, facts);
    const rules = desired.filter((rule) => !hasRule(facts.network.rules, rule));
    const family = getFamily(returnRoute.rip);
    const replaced = listOwnRules(facts).filter((rule) => getRuleFamily(rule) === family && !hasRule(desired, rule));
    const why = returnRoute.ports === undefined || canMatchPorts(facts) ? 'missing' : NO_PORT_RULES_REASON;
    const via = findReturnGateway(facts, family);
    const routeDiffers = via !== returnRoute.via;
    const changes: Change[] = [
      ...(routeDiffers
        ? [
            {
              sign: via === null ? '+' : '~',
              what: `default via ${returnRoute.via} in table ${TABLE}`,
              why: via === null ? 'missing' : `currently via ${via}`,
            } as const,
          ]
        : []),
      ...rules.map((rule): Change => ({ sign: '+', what: `rule ${formatRule(rule)}`, why })),
      ...replaced.map(describeRemoval),
    ];
    const commands: Command[] = [
      ...(routeDiffers
        ? [ipCommand(family, 'route', 'replace', 'default', 'via', returnRoute.via, 'table', TABLE)]
        : []),
      ...rules.map((rule) => ipCommand(family, 'rule', 'add', ...toRuleArguments(rule))),
      ...replaced.map(buildDeleteCommand),
    ];
    return toOperationResult(changes, commands, 'the rules and the route are present');
  },
};

const NO_PORT_RULES_REASON =
  'missing; all packets from the RIP will use the gateway, because matching ports needs Linux and iproute2 4.17';

/** Removes our policy rules, and flushes the table, of each family that no longer has a return route. */
export const removeReturnRoute: Operation = {
  name: 'former return route',
  done: 'removed the old return route',
  decide({ placed: { returnRoute } }, facts) {
    if (facts.placed.returnRoute === null) return { nothing: 'no return route was configured' };
    const kept = returnRoute && getFamily(returnRoute.rip);
    const obsolete = listOwnRules(facts).filter((rule) => getRuleFamily(rule) !== kept);
    const emptied = ([4, 6] satisfies Family[]).filter(
      (family) => findReturnGateway(facts, family) !== null && family !== kept,
    );
    return toOperationResult(
      [
        ...obsolete.map(describeRemoval),
        ...emptied.map(
          (family): Change => ({
            sign: '-',
            what: `${family === 6 ? 'IPv6 ' : ''}table ${TABLE}`,
            why: 'no longer needed',
          }),
        ),
      ],
      [
        ...obsolete.map(buildDeleteCommand),
        ...emptied.map((family) => ipCommand(family, 'route', 'flush', 'table', TABLE)),
      ],
      'no obsolete rules',
    );
  },
};

/** Lists the rules that lvsctl has added. Without a record of a return route, rules of these priorities are not ours. */
function listOwnRules({ network, placed }: HostFacts): PolicyRule[] {
  if (placed.returnRoute === null) return [];
  return network.rules.filter(({ priority }) => priority === RETURN_TABLE || priority === RETURN_TABLE - 1);
}

function getRuleFamily({ from }: PolicyRule): Family {
  return getFamily(from as Address);
}

function describeRemoval(rule: PolicyRule): Change {
  return { sign: '-', what: `rule ${formatRule(rule)}`, why: 'no longer needed' };
}

function buildDeleteCommand(rule: PolicyRule): Command {
  return ipCommand(getRuleFamily(rule), 'rule', 'del', ...toRuleArguments(rule));
}

function canMatchPorts({ network, system }: HostFacts): boolean {
  return !isKernelBefore(system, PORT_RULES_KERNEL) && network.lacksPortRules === undefined;
}

function findReturnGateway({ network }: HostFacts, family: Family): Address | null {
  return network.returnVias.find((via) => getFamily(via) === family) ?? null;
}

/** Each family has its own rules and tables, and `ip` uses IPv4 without -6. */
function ipCommand(family: Family, ...args: readonly string[]): Command {
  return runCommand('ip', ...(family === 6 ? ['-6'] : []), ...args);
}

/**
 * Returns the policy rules that route a NAT realserver's replies through the gateway address on the MASTER director.
 * Replies to health checks are exempt. They use the main routing table, so that they go straight to the director that
 * sent the check.
 */
function buildRules({ rip, direct, ports }: ReturnRoute, facts: HostFacts): PolicyRule[] {
  const rule = { priority: RETURN_TABLE, from: rip, to: null, table: TABLE };
  return [
    ...direct.map((to) => ({ priority: RETURN_TABLE - 1, from: rip, to, table: 'main' })),
    ...(ports !== undefined && canMatchPorts(facts) ? ports.map((port) => ({ ...rule, port })) : [rule]),
  ];
}

function hasRule(rules: readonly PolicyRule[], rule: PolicyRule): boolean {
  return rules.some((other) => formatRule(other) === formatRule(rule));
}

function formatRule({ priority, from, to, port, table }: PolicyRule): string {
  return `${priority}: from ${from}${to === null ? '' : ` to ${to}`}${port === undefined ? '' : ` port ${port}`} lookup ${table}`;
}

function toRuleArguments({ priority, from, to, port, table }: PolicyRule): string[] {
  const selectors = [...(to === null ? [] : ['to', to]), ...(port === undefined ? [] : toPortSelector(port))];
  return ['from', from, ...selectors, 'lookup', table, 'priority', String(priority)];
}
