/** Adds and removes the policy rules and routing table that send NAT replies through the director. */
import { type Address, type Family, getFamily } from '../../../model/address.ts';
import type { Command } from '../../transport/shell/command.ts';
import { RETURN_TABLE, type ReturnRoute } from '../desired/desired-host.ts';
import type { HostFacts } from '../facts/host-facts.ts';
import { type Change, type Operation, runCommand, toOperationResult } from './host-operation-interface.ts';

const TABLE = String(RETURN_TABLE);

interface RoutingRule {
  readonly priority: number;
  readonly from: string;
  readonly to: string | null;
  readonly table: string;
}

/**
 * For NAT, routes packets from the RIP through the director with a policy rule and a separate table. Existing routes
 * are unchanged.
 */
export const addReturnRoute: Operation = {
  name: 'return route',
  decide({ placed: { returnRoute } }, facts) {
    if (returnRoute === null) return { nothing: 'no NAT service uses this host' };
    const rules = buildRules(returnRoute).filter((rule) => !hasRule(facts, rule));
    const family = getFamily(returnRoute.rip);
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
      ...rules.map((rule): Change => ({ sign: '+', what: `rule ${formatRule(rule)}`, why: 'missing' })),
    ];
    const commands: Command[] = [
      ...(routeDiffers
        ? [ipCommand(family, 'route', 'replace', 'default', 'via', returnRoute.via, 'table', TABLE)]
        : []),
      ...rules.map((rule) => ipCommand(family, 'rule', 'add', ...toRuleArguments(rule))),
    ];
    return toOperationResult(changes, commands, 'the rules and the route are present');
  },
};

/** Removes our obsolete policy rules, and flushes the table of each family that no longer has a return route. */
export const removeReturnRoute: Operation = {
  name: 'former return route',
  decide({ placed: { returnRoute } }, facts) {
    const { network, placed } = facts;
    if (placed.returnRoute === null) return { nothing: 'no return route was configured' };
    const desired = returnRoute === null ? [] : buildRules(returnRoute).map(formatRule);
    const obsolete = network.rules
      .filter(({ priority }) => priority === RETURN_TABLE || priority === RETURN_TABLE - 1)
      .filter((rule) => !desired.includes(formatRule(rule)));
    const emptied = ([4, 6] satisfies Family[]).filter(
      (family) =>
        findReturnGateway(facts, family) !== null && (returnRoute === null || getFamily(returnRoute.rip) !== family),
    );
    return toOperationResult(
      [
        ...obsolete.map((rule): Change => ({ sign: '-', what: `rule ${formatRule(rule)}`, why: 'no longer needed' })),
        ...emptied.map(
          (family): Change => ({
            sign: '-',
            what: `${family === 6 ? 'IPv6 ' : ''}table ${TABLE}`,
            why: 'no longer needed',
          }),
        ),
      ],
      [
        ...obsolete.map((rule) => ipCommand(getFamily(rule.from as Address), 'rule', 'del', ...toRuleArguments(rule))),
        ...emptied.map((family) => ipCommand(family, 'route', 'flush', 'table', TABLE)),
      ],
      'no obsolete rules',
    );
  },
};

function findReturnGateway({ network }: HostFacts, family: Family): Address | null {
  return network.returnVias.find((via) => getFamily(via) === family) ?? null;
}

/**
 * Builds an `ip` command for one address family. Rules and tables are separate for each family, and `ip` uses IPv4
 * unless -6 is given.
 */
function ipCommand(family: Family, ...args: readonly string[]): Command {
  return runCommand('ip', ...(family === 6 ? ['-6'] : []), ...args);
}

/**
 * Returns the policy rules that route a NAT realserver's replies through the gateway address on the MASTER director.
 * Replies to health checks are exempt. They use the main routing table, so that they go straight to the director that
 * sent the check.
 */
function buildRules({ rip, direct }: ReturnRoute): RoutingRule[] {
  return [
    ...direct.map((to) => ({ priority: RETURN_TABLE - 1, from: rip, to, table: 'main' })),
    { priority: RETURN_TABLE, from: rip, to: null, table: TABLE },
  ];
}

function hasRule({ network }: HostFacts, rule: RoutingRule): boolean {
  return network.rules.some((other) => formatRule(other) === formatRule(rule));
}

function formatRule({ priority, from, to, table }: RoutingRule): string {
  return `${priority}: from ${from}${to === null ? '' : ` to ${to}`} lookup ${table}`;
}

function toRuleArguments({ priority, from, to, table }: RoutingRule): string[] {
  return ['from', from, ...(to === null ? [] : ['to', to]), 'lookup', table, 'priority', String(priority)];
}
