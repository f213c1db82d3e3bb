/**
 * A client for the push service Pushover: https://pushover.net/api and https://pushover.net/api/receipts.
 *
 * A critical message is sent as an emergency, which rings every minute for 15 minutes unless it is acknowledged or
 * cancelled. Pushover answers it with a receipt, an id under which the acknowledgement can be polled.
 */
import { Agent as HttpAgent } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import { z } from 'zod'
import type { Severity } from '../../../../core/cluster-events.ts'
import type { Secret } from '../../../../core/secret.ts'
import { fitToLimits, PushError, type PushFault, type PushMessage } from './push.ts'
import { faultOfStatus, type PushAnswer, sendRequest } from './request.ts'

/** An emergency rings again and again until it is acknowledged, is cancelled or expires. */
const emergencyPriority = 2
const priorities: Record<Severity, number> = { critical: emergencyPriority, warning: 1, info: 0 }

const ringIntervalSeconds = 60
export const ringForSeconds = 15 * 60

/** Pushover asks for no more connections at once. */
const maxConnections = 2

const successSchema = z.object({ status: z.literal(1) })
const queuedMessageSchema = successSchema.extend({ receipt: z.string().optional(), info: z.string().optional() })
const receiptSchema = successSchema.extend({ acknowledged: z.number(), expired: z.number() })
/** A refusal has a key for each parameter that is wrong. */
const refusalSchema = z.object({ token: z.string().optional(), user: z.string().optional() })

/** For a user whose phones are all disabled, Pushover reports success and drops the message. Only `info` says so. */
const noDevicePattern = /\bno (?:\w+ )?devices?\b/i

/** One application. Every method throws `PushError`. */
export class Pushover {
  readonly #url: string
  readonly #token: Secret
  readonly #agent: HttpAgent

  constructor({ url, token }: { url: string; token: Secret }) {
    const Agent = url.startsWith('https:') ? HttpsAgent : HttpAgent
    this.#url = url
    this.#token = token
    this.#agent = new Agent({ maxSockets: maxConnections })
  }

  /** Only an emergency gets a receipt. */
  async send(user: Secret, message: PushMessage): Promise<{ receipt?: string | undefined }> {
    const { id, title, text, severity } = fitToLimits(message)
    const priority = priorities[severity]

    const form = new URLSearchParams({ user: user.reveal(), title, message: text, priority: String(priority) })
    if (priority === emergencyPriority) {
      form.set('retry', String(ringIntervalSeconds))
      form.set('expire', String(ringForSeconds))
      form.set('tags', id)
    }

    const { receipt, info = '' } = readAnswer(queuedMessageSchema, await this.#post('messages.json', form))
    if (noDevicePattern.test(info)) throw new PushError('bad-user')
    return { receipt }
  }

  async readReceipt(receipt: string): Promise<'acknowledged' | 'expired' | 'ringing'> {
    const url = new URL(`${this.#url}/receipts/${encodeURIComponent(receipt)}.json`)
    url.searchParams.set('token', this.#token.reveal())

    const answer = await sendRequest({ method: 'GET', url, agent: this.#agent })
    const { acknowledged, expired } = readAnswer(receiptSchema, answer)
    if (acknowledged === 1) return 'acknowledged'
    return expired === 1 ? 'expired' : 'ringing'
  }

  /** Cancels by the tag, which also stops a copy whose receipt was lost in a crash or a time-out. */
  async stopRinging(messageId: string): Promise<void> {
    readAnswer(successSchema, await this.#post(`receipts/cancel_by_tag/${messageId}.json`, new URLSearchParams()))
  }

  #post(path: string, form: URLSearchParams): Promise<PushAnswer> {
    form.set('token', this.#token.reveal())
    return sendRequest({
      method: 'POST',
      url: new URL(`${this.#url}/${path}`),
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
      body: form.toString(),
      agent: this.#agent,
    })
  }
}

function readAnswer<T>(schema: z.ZodType<T>, answer: PushAnswer): T {
  const { data } = schema.safeParse(answer.json)
  if (answer.status !== 200 || data === undefined) throw new PushError(findFault(answer), answer)
  return data
}

function findFault({ status, json }: PushAnswer): PushFault {
  const fault = faultOfStatus(status)
  if (fault !== 'refused') return fault

  const invalidFields = refusalSchema.safeParse(json).data
  if (invalidFields?.token !== undefined) return 'bad-token'
  return invalidFields?.user === undefined ? fault : 'bad-user'
}
