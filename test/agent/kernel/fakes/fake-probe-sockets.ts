/** Fake {@link ProbeSockets}. A callback computes the peer's response to each request. */
import type {
  ProbePeer,
  ProbeSocket,
  ProbeSocketHandlers,
  ProbeSockets,
} from '../../../../src/agent/kernel/probe-sockets.ts';

/** The response datagrams in order (empty for no response), or an error code. */
export type FakeAnswer = readonly Uint8Array[] | string;

export class FakeProbeSockets implements ProbeSockets {
  readonly peers: ProbePeer[] = [];
  readonly #answer: (request: Uint8Array, peer: ProbePeer) => FakeAnswer;

  constructor(answer: (request: Uint8Array, peer: ProbePeer) => FakeAnswer = () => []) {
    this.#answer = answer;
  }

  open(peer: ProbePeer, { onData, onError }: ProbeSocketHandlers): ProbeSocket {
    this.peers.push(peer);
    let isOpen = true;
    return {
      send: (bytes) => {
        const answer = this.#answer(bytes, peer);
        if (typeof answer === 'string') {
          isOpen = false;
          onError(answer, false);
          return;
        }
        for (const datagram of answer) setImmediate(() => isOpen && onData(datagram));
      },
      close: () => {
        isOpen = false;
      },
    };
  }
}
