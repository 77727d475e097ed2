/** An error that the API returns to the client, with an HTTP status code (RFC 9110 section 15). */
export class HttpError extends Error {
  override name = 'Refusal';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
