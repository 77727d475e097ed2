/** The errors of the agent's API. An error response has the body `{ "error": message, "code": code }`. */

/** The HTTP status (RFC 9110 section 15) of each error code. Codes are stable across releases; messages are not. */
const STATUS_BY_CODE = {
  malformed_request: 400,
  invalid_json: 400,
  invalid_request: 400,
  unknown_path: 404,
  unknown_instance: 404,
  unknown_service: 404,
  unknown_realserver: 404,
  unknown_announcement: 404,
  no_history: 404,
  method_not_allowed: 405,
  stale_generation: 409,
  no_trial: 409,
  unsafe_drain: 409,
  unsafe_block: 409,
  unsafe_withdrawal: 409,
  too_many_blocks: 409,
  not_master: 409,
  recording_failed: 409,
  body_too_large: 413,
  config_rolled_back: 422,
  internal_error: 500,
  firewall_failed: 500,
  vrrp_unavailable: 503,
} as const;

export type HttpErrorCode = keyof typeof STATUS_BY_CODE;

export class HttpError extends Error {
  override name = 'HttpError';
  readonly code: HttpErrorCode;
  readonly status: number;

  constructor(code: HttpErrorCode, message: string) {
    super(message);
    this.code = code;
    this.status = STATUS_BY_CODE[code];
  }

  get body(): { readonly error: string; readonly code: HttpErrorCode } {
    return { error: this.message, code: this.code };
  }
}
