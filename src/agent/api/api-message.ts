/** A request to the agent's API, and the response of its route. */

export interface ApiRequest {
  readonly method: string;
  readonly url: URL;
  readonly body: unknown;
}

export type ApiResponse =
  | { readonly json: unknown }
  /** A body that is sent unchanged, with the given media type. */
  | { readonly text: string; readonly type: string }
  /**
   * A response that is a stream of JSON lines. The stream lasts until `end` is called or the client disconnects.
   * `stream` returns a function that stops the stream.
   */
  | { readonly stream: (write: (line: unknown) => void, end: () => void, isBehind: () => boolean) => () => void };
