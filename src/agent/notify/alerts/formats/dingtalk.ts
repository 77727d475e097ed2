/**
 * The text message for a custom bot of DingTalk, with its keyword and its signature. Source:
 * https://help.dingtalk.io/open/development/custom-robots-send-group-messages
 */
import { createHmac } from 'node:crypto';
import type { WebhookConfig } from '../../../../model/config/schema/alerts.ts';
import { parseJsonObject } from '../webhook-response.ts';
import { formatChatLine, MAX_ALERTS_PER_MESSAGE } from './chat-text.ts';
import type { WebhookFormat } from './webhook-format.ts';

export function createDingTalkFormat({ keyword, signingSecret }: WebhookConfig): WebhookFormat {
  return {
    // A bot that gets more than 20 messages in a minute is blocked for 10 minutes. This pause allows three directors.
    pauseMs: 10_000,
    maxBatchSize: MAX_ALERTS_PER_MESSAGE,
    buildBodies(alerts) {
      const lines = alerts.map((alert) => formatChatLine(alert)).join('\n');
      // The keyword must appear exactly as the bot has it, so it is not escaped.
      const content = keyword === undefined ? lines : `${keyword}\n${lines}`;
      // DingTalk drops a retry that has the `msgUuid` of a message that it has already sent.
      return [{ msgtype: 'text', text: { content }, msgUuid: `${alerts[0]?.id}-${alerts.length}` }];
    },
    ...(signingSecret && { sign: (now: number) => sign(signingSecret.value, now) }),
    isExpectedBody: (body) => parseJsonObject(body)?.['errcode'] !== undefined,
  };
}

/** DingTalk accepts a signature for one hour, so every attempt needs a new one. */
function sign(secret: string, now: number): Record<string, string> {
  const timestamp = String(Math.round(now));
  return { timestamp, sign: createHmac('sha256', secret).update(`${timestamp}\n${secret}`).digest('base64') };
}
