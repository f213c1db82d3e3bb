import { ComponentType } from 'discord.js'
import type { Identity } from '../../core/roles.ts'
import type { Drawing } from './drawings.ts'

/** Together with a title, so many fit into the 2000 characters of a message. */
const maxMentions = 50

interface MessageBody {
  content?: string
  components?: readonly object[]
}

/**
 * Adds mentions of users and roles to a drawing. `allowed_mentions` lists exactly these, so no other text of the message
 * notifies anybody.
 */
export function withMentions<Body extends object>(drawing: Drawing<Body>, identities: readonly Identity[] = []): Drawing<Body> {
  const listed = identities.slice(0, maxMentions)
  const users = listed.flatMap((identity) => /^discord:(\d+)$/.exec(identity)?.[1] ?? [])
  const roles = listed.flatMap((identity) => /^discord:role:(\d+)$/.exec(identity)?.[1] ?? [])
  const line = [...users.map((id) => `<@${id}>`), ...roles.map((id) => `<@&${id}>`)].join(' ')
  if (line === '') return drawing

  const { content, components = [] } = drawing.body as MessageBody
  const body = { ...drawing.body, allowed_mentions: { parse: [], users, roles } }
  if (content !== undefined) return { ...drawing, body: { ...body, content: `${line} ${content}` } }

  // The first component has the mark by which the message is found again, so the mentions follow the card.
  const display = { type: ComponentType.TextDisplay, content: line }
  return { ...drawing, body: { ...body, components: [...components, display] } }
}
