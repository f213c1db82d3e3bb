/**
 * Sends push notifications through ntfy. Phones subscribe to a topic, which is the last part of a URL such as
 * `https://ntfy.sh/my-alerts`. Anyone who knows that URL may be able to read the topic, so we treat it as a secret.
 */
import { z } from 'zod'
import type { Severity } from '../../../../core/cluster-events.ts'
import type { Secret } from '../../../../core/secret.ts'
import { fitToLimits, PushError, type PushMessage } from './push.ts'
import { faultOfStatus, sendRequest } from './request.ts'

export interface NtfyTopic {
  url: Secret
  token?: Secret | undefined
  /** The CA certificate in PEM format, if the server's certificate was signed by a private CA. */
  ca?: string | undefined
}

/** ntfy's priorities range from 1 to 5, where 3 is an ordinary notification. */
const priorities: Record<Severity, number> = { critical: 5, warning: 4, info: 3 }

/** The response that proves that ntfy stored the message. Status 200 isn't enough: a proxy's login page has it too. */
const publishedMessageSchema = z.object({ id: z.string(), event: z.literal('message') })

/**
 * Publishes a message to the topic. We post JSON to the server's root URL rather than to the topic, because the title
 * would otherwise go in a header, which can't contain accented characters.
 * @throws PushError if the message wasn't published
 */
export async function publishToNtfy({ url, token, ca }: NtfyTopic, message: PushMessage): Promise<void> {
  const { id, title, text, severity } = fitToLimits(message)
  const topicUrl = new URL(url.reveal())
  const topic = topicUrl.pathname.split('/').at(-1)

  const headers: Record<string, string> = { 'content-type': 'application/json' }
  if (token) headers.authorization = `Bearer ${token.reveal()}`

  // Set `sequence_id` so that a resent message replaces the first copy on the phone.
  const body = JSON.stringify({ topic, title, message: text, priority: priorities[severity], sequence_id: id })
  const response = await sendRequest({ method: 'POST', url: new URL('.', topicUrl), headers, body, ca })

  const isPublished = response.status === 200 && publishedMessageSchema.safeParse(response.json).success
  if (!isPublished) throw new PushError(faultOfStatus(response.status), response)
}
