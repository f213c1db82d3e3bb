/**
 * A client for the Pushover push notification service. See https://pushover.net/api and
 * https://pushover.net/api/receipts.
 *
 * We send a critical message with emergency priority, so it rings every minute for 15 minutes unless it is acknowledged
 * or cancelled. For such a message Pushover returns a receipt, which is an ID that we poll to learn whether the user
 * has acknowledged it.
 */
import { Agent as HttpAgent } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import { z } from 'zod'
import type { Severity } from '../../../../core/cluster-events.ts'
import type { Secret } from '../../../../core/secret.ts'
import { fitToLimits, PushError, type PushFault, type PushMessage } from './push.ts'
import { faultOfStatus, type PushAnswer, sendRequest } from './request.ts'

/** Messages with this priority keep ringing until they are acknowledged, are cancelled or expire. */
const emergencyPriority = 2
const priorities: Record<Severity, number> = { critical: emergencyPriority, warning: 1, info: 0 }

const ringIntervalSeconds = 60
export const ringForSeconds = 15 * 60

/** Pushover asks clients not to open more concurrent connections than this. */
const maxConnections = 2

const successSchema = z.object({ status: z.literal(1) })
const queuedMessageSchema = successSchema.extend({ receipt: z.string().optional(), info: z.string().optional() })
const receiptSchema = successSchema.extend({ acknowledged: z.number(), expired: z.number() })
/** The body of an error response, which has a key for each invalid parameter. */
const refusalSchema = z.object({ token: z.string().optional(), user: z.string().optional() })

/**
 * Matches a notice such as "no active devices". If all of a user's phones are disabled, Pushover reports success but
 * drops the message, and only the response's `info` field says so.
 */
const noDevicePattern = /\bno (?:\w+ )?devices?\b/i

/** A client for one Pushover application. Every method throws `PushError` on failure. */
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

  /** Sends a message to a user. Only an emergency (critical) message gets a receipt. */
  async send(user: Secret, message: PushMessage): Promise<{ receipt?: string | undefined }> {
    const { id, title, text, severity } = fitToLimits(message)
    const priority = priorities[severity]

    const form = new URLSearchParams({ user: user.reveal(), title, message: text, priority: String(priority) })
    if (priority === emergencyPriority) {
      form.set('retry', String(ringIntervalSeconds))
      form.set('expire', String(ringForSeconds))
      // Tag the message with its ID, so that `stopRinging` can cancel it.
      form.set('tags', id)
    }

    const { receipt, info = '' } = parseResponse(queuedMessageSchema, await this.#post('messages.json', form))
    if (noDevicePattern.test(info)) throw new PushError('bad-user')
    return { receipt }
  }

  async readReceipt(receipt: string): Promise<'acknowledged' | 'expired' | 'ringing'> {
    const url = new URL(`${this.#url}/receipts/${encodeURIComponent(receipt)}.json`)
    url.searchParams.set('token', this.#token.reveal())

    const response = await sendRequest({ method: 'GET', url, agent: this.#agent })
    const { acknowledged, expired } = parseResponse(receiptSchema, response)
    if (acknowledged === 1) return 'acknowledged'
    return expired === 1 ? 'expired' : 'ringing'
  }

  /**
   * Cancels an emergency message. We cancel by tag (the message ID) rather than by receipt, because that also stops a
   * copy whose receipt was lost in a crash or timeout.
   */
  async stopRinging(messageId: string): Promise<void> {
    parseResponse(successSchema, await this.#post(`receipts/cancel_by_tag/${messageId}.json`, new URLSearchParams()))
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

function parseResponse<T>(schema: z.ZodType<T>, response: PushAnswer): T {
  const { data } = schema.safeParse(response.json)
  if (response.status !== 200 || data === undefined) throw new PushError(findFault(response), response)
  return data
}

function findFault({ status, json }: PushAnswer): PushFault {
  const fault = faultOfStatus(status)
  if (fault !== 'refused') return fault

  const invalidFields = refusalSchema.safeParse(json).data
  if (invalidFields?.token !== undefined) return 'bad-token'
  return invalidFields?.user === undefined ? fault : 'bad-user'
}
