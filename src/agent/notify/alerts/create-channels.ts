/** Creates the channels that send alerts over the network. */
import type { AlertsConfig } from '../../../model/config/config.ts';
import type { Channel } from './channel.ts';
import { createMailChannel } from './mail-channel.ts';
import { createWebhookChannel } from './webhook-channel.ts';

export function createChannels({ smtp, webhook }: AlertsConfig, director: string): Channel[] {
  return [
    ...(smtp === null ? [] : [createMailChannel(smtp, director)]),
    ...(webhook === null ? [] : [createWebhookChannel(webhook)]),
  ];
}
