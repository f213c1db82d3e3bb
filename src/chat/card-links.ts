/** Resolves links from one chat card to another into the URL of the linked card's message in Slack or Discord. */
import type { Field, Message } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import { pause } from '../core/pause.ts'

interface LinkSource {
  platform: string
  /** Returns the platform's ID for a card's message, or `undefined` if the card hasn't been posted yet. */
  findPosted(card: string): Promise<string | undefined>
  linkTo(posted: string): Promise<string | undefined>
}

/**
 * How long we wait for the linked card to be posted. If a user sends several commands without waiting, their cards are
 * posted at almost the same moment.
 */
const maxPostWaitMs = 600
const checkIntervalMs = 100

/** Sets `url` on each field that links to a card on this platform, if we can find that card's message. */
export async function withCardUrls(message: Message, source: LinkSource): Promise<Message> {
  if (!message.fields?.some(({ link }) => link)) return message

  async function withUrl(field: Field): Promise<Field> {
    // A link's `target` is the linked card's channel, such as `slack:C1`.
    if (!field.link?.target.startsWith(`${source.platform}:`)) return field

    const url = await bestEffort(findUrl(field.link.card, source), 'the field still names the card')
    return url === undefined ? field : { ...field, url }
  }
  return { ...message, fields: await Promise.all(message.fields.map(withUrl)) }
}

async function findUrl(card: string, { findPosted, linkTo }: LinkSource): Promise<string | undefined> {
  const limit = AbortSignal.timeout(maxPostWaitMs)
  let posted = await findPosted(card)
  while (posted === undefined && !limit.aborted) {
    await pause(checkIntervalMs, limit)
    posted = await findPosted(card)
  }
  return posted === undefined ? undefined : linkTo(posted)
}
