/**
 * Sends a push notification through ntfy, a service in which phones subscribe to a topic, the last part of a URL like
 * `https://ntfy.sh/my-alerts`. Whoever knows that URL may be able to read the topic, so it is kept as a secret.
 */
import { z } from 'zod'
import type { Severity } from '../../../../core/cluster-events.ts'
import type { Secret } from '../../../../core/secret.ts'
import { fitToLimits, PushError, type PushMessage } from './push.ts'
import { faultOfStatus, sendRequest } from './request.ts'

export interface NtfyTopic {
  url: Secret
  token?: Secret | undefined
  /** PEM of the authority that has signed the server's certificate, if it is a private one. */
  ca?: string | undefined
}

/** ntfy's priorities go from 1 to 5, and 3 is that of an ordinary notification. */
const priorities: Record<Severity, number> = { critical: 5, warning: 4, info: 3 }

/** A proxy's login page is answered with 200 too, so only the stored message proves that ntfy has it. */
const publishedMessageSchema = z.object({ id: z.string(), event: z.literal('message') })

/**
 * Publishes as JSON to the server's root, because a header cannot carry a title with accents.
 * @throws PushError
 */
export async function publishToNtfy({ url, token, ca }: NtfyTopic, message: PushMessage): Promise<void> {
  const { id, title, text, severity } = fitToLimits(message)
  const topicUrl = new URL(url.reveal())
  const topic = topicUrl.pathname.split('/').at(-1)

  const headers: Record<string, string> = { 'content-type': 'application/json' }
  if (token) headers.authorization = `Bearer ${token.reveal()}`

  // With the same sequence id, a message that is sent again replaces the first one on the phone.
  const body = JSON.stringify({ topic, title, message: text, priority: priorities[severity], sequence_id: id })
  const answer = await sendRequest({ method: 'POST', url: new URL('.', topicUrl), headers, body, ca })

  const isPublished = answer.status === 200 && publishedMessageSchema.safeParse(answer.json).success
  if (!isPublished) throw new PushError(faultOfStatus(answer.status), answer)
}
