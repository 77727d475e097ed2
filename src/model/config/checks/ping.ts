/** The ping check. */

import { required } from '../parser/keys.ts';
import { onlyTrue } from '../parser/scalars.ts';
import { checkRecord, defineCheck } from './check-kind.ts';

export const pingCheck = defineCheck({
  keys: checkRecord('a ping check', {
    ping: required(onlyTrue, 'Ping check: sends an ICMP or ICMPv6 echo request and requires a reply.', 'true'),
  }),
  protocol: null,
  isBare: true,
  describeProbe: (_options, endpoint) => `ping ${endpoint}`,
  findProblem: (_options, { port, from }) =>
    port === null && !from?.port ? undefined : ['a ping check cannot have a port', 'a ping check without `port`'],
});
