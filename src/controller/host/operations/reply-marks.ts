/** Adds and removes the rules that route the NAT replies of published ports (see ../desired/reply-marks.ts). */
import { getFamily } from '../../../model/address.ts';
import {
  listReplyLabels,
  REPLY_MARK_PRIORITY,
  renderMarkFunction,
  renderTranslatesFunction,
  renderUnmarkFunction,
} from '../desired/reply-marks.ts';
import { type Operation, runCommand } from './host-operation-interface.ts';

const SUBJECT = 'rules for the NAT replies of published ports';

export const addReplyMarks: Operation = {
  name: 'published ports',
  done: 'added the rules for published ports',
  decide({ placed: { returnRoute } }, { replyMarks }) {
    if (returnRoute === null || !replyMarks?.isNeeded) return { nothing: 'no NAT rule passes requests on' };
    const [wanted, present] = [listReplyLabels(returnRoute), new Set(replyMarks.labels)];
    if (
      replyMarks.hasPolicyRule &&
      new Set(wanted).size === present.size &&
      wanted.every((label) => present.has(label))
    )
      return { nothing: 'the rules are present' };
    const isMissing = !replyMarks.hasPolicyRule || present.size === 0;
    return {
      changes: [{ sign: isMissing ? '+' : '~', what: SUBJECT, why: isMissing ? 'missing' : 'they differ' }],
      commands: [runCommand('sh', '-c', `${renderMarkFunction(returnRoute)}mark_replies`)],
    };
  },
};

export const removeReplyMarks: Operation = {
  name: 'former published ports',
  done: 'removed the rules for published ports',
  decide({ placed: { returnRoute } }, { placed, network }) {
    const family = placed.returnRoute && getFamily(placed.returnRoute.rip);
    const isKept = returnRoute !== null && getFamily(returnRoute.rip) === family;
    if (family === null || isKept || !network.rules.some(({ priority }) => priority === REPLY_MARK_PRIORITY))
      return { nothing: 'no obsolete rules' };
    const functions = `${renderTranslatesFunction(family)}${renderUnmarkFunction(family)}`;
    return {
      changes: [{ sign: '-', what: SUBJECT, why: 'no longer needed' }],
      commands: [runCommand('sh', '-c', `${functions}unmark_replies`)],
    };
  },
};
