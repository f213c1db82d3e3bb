/** Turns a field's link to another card into the address of that card's message in Slack or Discord. */
import type { Field, Message } from '../core/message.ts'
import { bestEffort } from '../core/observed.ts'
import { pause } from '../core/pause.ts'

interface LinkSource {
  platform: string
  /** Returns the platform's id of a card's message, once the card is posted. */
  findPosted(card: string): Promise<string | undefined>
  linkTo(posted: string): Promise<string | undefined>
}

/** Lines that are typed ahead are posted at almost the same moment, so the linked card gets a short time to appear. */
const maxPostWaitMs = 600
const checkIntervalMs = 100

export async function withCardUrls(message: Message, source: LinkSource): Promise<Message> {
  if (!message.fields?.some(({ link }) => link)) return message

  async function withUrl(field: Field): Promise<Field> {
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
