/**
 * One HTTP request and its response, on undici's low-level dispatcher.
 *
 * The Proxmox client must know whether a failed request can have reached the server: a write that was never sent may go
 * to another node, and one that was sent must not. So this file has a handler of its own, which notes the moment at
 * which undici starts to write and reports it as `ExchangeFailed.sent`.
 */
import type { Dispatcher } from 'undici'

/** An HTTP response with any status. */
export interface HttpResponse {
  /** The origin that answered. */
  endpoint: string
  status: number
  /** The reason phrase, in which Proxmox puts the first line of its refusal. */
  reason: string
  contentType: string
  body: string
}

/** There was no complete response. `sent`: the server may have received the request, or a part of it. */
export class ExchangeFailed extends Error {
  readonly sent: boolean

  constructor(sent: boolean, cause: unknown) {
    super('no answer', { cause })
    this.sent = sent
  }
}

/** Much more than any response of Proxmox, but a faulty server must not exhaust the memory. */
const maxBodyBytes = 64 * 1024 * 1024

/**
 * Sends one request and reads the whole response. Rejects with `ExchangeFailed`, at once when `signal` aborts, even while the connection is
 * still being made; a request that was given up before it was connected is never written.
 * @param check called right before the request is written; it stops it by throwing
 */
export function exchange(
  dispatcher: Dispatcher,
  options: Dispatcher.DispatchOptions & { origin: string },
  signal: AbortSignal,
  check: () => void = () => {},
): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const handler = new AnswerHandler(options.origin, { signal, check }, resolve, reject)
    if (!signal.aborted) dispatcher.dispatch(options, handler)
  })
}

/** undici's own `request` does not say whether a request got onto the wire, and does not give up while connecting. */
class AnswerHandler implements Dispatcher.DispatchHandler {
  readonly #answer: HttpResponse
  readonly #signal: AbortSignal
  readonly #check: () => void
  readonly #resolve: (answer: HttpResponse) => void
  readonly #reject: (error: ExchangeFailed) => void
  readonly #chunks: Buffer[] = []
  #receivedBytes = 0
  #controller: Dispatcher.DispatchController | undefined

  constructor(
    endpoint: string,
    { signal, check }: { signal: AbortSignal; check: () => void },
    resolve: (answer: HttpResponse) => void,
    reject: (error: ExchangeFailed) => void,
  ) {
    this.#answer = { endpoint, status: 0, reason: '', contentType: '', body: '' }
    this.#signal = signal
    this.#check = check
    this.#resolve = resolve
    this.#reject = reject
    if (signal.aborted) this.#onAbort()
    else signal.addEventListener('abort', this.#onAbort, { once: true })
  }

  /** undici calls it with the connection ready, right before it writes. */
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
    this.#answer.status = status
    this.#answer.reason = reason
    this.#answer.contentType = String(headers['content-type'] ?? '')
  }

  onResponseData(controller: Dispatcher.DispatchController, chunk: Buffer): void {
    this.#chunks.push(chunk)
    this.#receivedBytes += chunk.length
    if (this.#receivedBytes > maxBodyBytes) controller.abort(new Error('the answer is larger than 64 MiB'))
  }

  onResponseEnd(): void {
    this.#signal.removeEventListener('abort', this.#onAbort)
    this.#resolve({ ...this.#answer, body: Buffer.concat(this.#chunks).toString('utf8') })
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
