/**
 * Sends one HTTP request and reads its response, using undici's low-level dispatcher API.
 *
 * The Proxmox client needs to know whether a failed request could have reached the server. A write that was never sent
 * can be retried on another node, but one that was sent must not be. So we use a custom handler, which notes when
 * undici starts writing and reports that as `ExchangeFailed.sent`.
 */
import type { Dispatcher } from 'undici'

/** An HTTP response with any status. */
export interface HttpResponse {
  /** The origin that responded. */
  endpoint: string
  status: number
  /** The HTTP reason phrase, in which Proxmox puts the first line of its error message. */
  reason: string
  contentType: string
  body: string
  /** True if the response came from Quorum's simulator, which says so in a header. */
  isSimulated: boolean
}

/** Thrown if there was no complete response. `sent` means that the server may have received some of the request. */
export class ExchangeFailed extends Error {
  readonly sent: boolean

  constructor(sent: boolean, cause: unknown) {
    super('no answer', { cause })
    this.sent = sent
  }
}

/** Far more than any real Proxmox response, but it keeps a faulty server from exhausting our memory. */
const maxBodyBytes = 64 * 1024 * 1024

/**
 * Sends a request and reads the whole response, or rejects with `ExchangeFailed`. Aborting `signal` rejects
 * immediately, even while still connecting, and in that case the request is never written.
 * @param check Called right before the request is written. It can throw to stop the request.
 */
export function exchange(
  dispatcher: Dispatcher,
  options: Dispatcher.DispatchOptions & { origin: string },
  signal: AbortSignal,
  check: () => void = () => {},
): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const handler = new ResponseHandler(options.origin, { signal, check }, resolve, reject)
    if (!signal.aborted) dispatcher.dispatch(options, handler)
  })
}

/** Collects the response. undici's `request` doesn't report whether anything was sent, or abort while connecting. */
class ResponseHandler implements Dispatcher.DispatchHandler {
  readonly #response: HttpResponse
  readonly #signal: AbortSignal
  readonly #check: () => void
  readonly #resolve: (answer: HttpResponse) => void
  readonly #reject: (error: ExchangeFailed) => void
  readonly #chunks: Buffer[] = []
  #receivedBytes = 0
  /** Set just before the request is written, so it also tells us whether anything may have been sent. */
  #controller: Dispatcher.DispatchController | undefined

  constructor(
    endpoint: string,
    { signal, check }: { signal: AbortSignal; check: () => void },
    resolve: (answer: HttpResponse) => void,
    reject: (error: ExchangeFailed) => void,
  ) {
    this.#response = { endpoint, status: 0, reason: '', contentType: '', body: '', isSimulated: false }
    this.#signal = signal
    this.#check = check
    this.#resolve = resolve
    this.#reject = reject
    if (signal.aborted) this.#onAbort()
    else signal.addEventListener('abort', this.#onAbort, { once: true })
  }

  /** Called by undici once the connection is ready, right before it writes the request. */
  onRequestStart(controller: Dispatcher.DispatchController): void {
    try {
      if (this.#signal.aborted) throw this.#signal.reason
      this.#check()
      this.#controller = controller
    } catch (error) {
      controller.abort(error as Error)
    }
  }

  onResponseStart(
    _controller: Dispatcher.DispatchController,
    status: number,
    headers: Record<string, string | string[] | undefined>,
    reason = '',
  ): void {
    this.#response.status = status
    this.#response.reason = reason
    this.#response.contentType = String(headers['content-type'] ?? '')
    this.#response.isSimulated = 'quorum-simulator' in headers
  }

  onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    this.#chunks.push(chunk)
    this.#receivedBytes += chunk.length
    if (this.#receivedBytes > maxBodyBytes) controller.abort(new Error('the answer is larger than 64 MiB'))
  }

  onResponseEnd(): void {
    this.#signal.removeEventListener('abort', this.#onAbort)
    this.#resolve({ ...this.#response, body: Buffer.concat(this.#chunks).toString('utf8') })
  }

  onResponseError(_controller: Dispatcher.DispatchController, error: Error): void {
    this.#signal.removeEventListener('abort', this.#onAbort)
    this.#reject(new ExchangeFailed(this.#controller !== undefined, error))
  }

  readonly #onAbort = (): void => {
    this.#reject(new ExchangeFailed(this.#controller !== undefined, this.#signal.reason))
    this.#controller?.abort(this.#signal.reason)
  }
}
