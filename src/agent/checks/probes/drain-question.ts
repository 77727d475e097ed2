/** Asks a realserver once whether it drains itself (see model/config/self-drain-protocol.ts). */
import type { Address } from '../../../model/address.ts';
import {
  type DrainAnswer,
  type DrainQuestion,
  formatDrainQuestion,
  parseDrainAnswer,
  SELF_DRAIN_PORT,
} from '../../../model/config/self-drain-protocol.ts';
import type { TcpConnector } from '../../kernel/tcp-connector.ts';

/** `denied` is a refused connection. A `problem` leaves it unknown whether the realserver drains. */
export type DrainReply = DrainAnswer | 'denied' | { readonly problem: string };

/** The promise never rejects. */
export type AskRealserver = (address: Address, question: DrainQuestion) => Promise<DrainReply>;

const TIMEOUT_MS = 3_000;
const MAX_ANSWER_BYTES = 200;

export function createDrainQuestioner(connector: TcpConnector, port = SELF_DRAIN_PORT): AskRealserver {
  return async (address, question) => {
    const { promise, resolve } = Promise.withResolvers<DrainReply>();
    const timer = setTimeout(resolve, TIMEOUT_MS, { problem: `no answer within ${TIMEOUT_MS / 1_000} s` }).unref();
    let text = '';
    const pending = connector.openRaw(
      { address, port, from: null, mark: null },
      {
        onOpen(connection) {
          connection.on('data', (data) => {
            text += data.toString('latin1', 0, MAX_ANSWER_BYTES);
            if (text.includes('\n') || text.length >= MAX_ANSWER_BYTES)
              resolve(parseDrainAnswer(text) ?? { problem: 'another program answers there' });
          });
          connection.on('end', () => resolve({ problem: 'the connection was closed without an answer' }));
          connection.on('error', ({ code = 'unknown error' }) => resolve({ problem: code }));
          connection.write(formatDrainQuestion(question));
        },
        onError: (code) => resolve(code === 'ECONNREFUSED' ? 'denied' : { problem: code }),
      },
    );
    const reply = await promise;
    clearTimeout(timer);
    pending.close();
    return reply;
  };
}
