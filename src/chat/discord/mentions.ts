/**
 * Adds the mentions by which a message notifies people in Discord, such as those who are on call. Messages contain
 * names and logs that others control, so mentions are off by default and only the listed ids are allowed.
 */
import { ComponentType } from 'discord.js'
import type { Identity } from '../../core/roles.ts'
import type { CardDrawing } from './drawings.ts'

/** Together with a title, so many fit into the 2000 characters of a message. */
const maxMentions = 50

interface MessageBody {
  content?: string
  components?: readonly object[]
}

function readIds(identities: readonly Identity[]): { users: string[]; roles: string[] } {
  const limitedIdentities = identities.slice(0, maxMentions)
  return {
    users: limitedIdentities.flatMap((identity) => /^discord:(\d+)$/.exec(identity)?.[1] ?? []),
    roles: limitedIdentities.flatMap((identity) => /^discord:role:(\d+)$/.exec(identity)?.[1] ?? []),
  }
}

/**
 * Mentions users and roles in a drawing. `allowed_mentions` lists exactly these, so no other text notifies anybody. An edit
 * needs the list too: Discord rebuilds the mentions of the message from it.
 */
export function withMentions(drawing: CardDrawing<object>, identities: readonly Identity[] = []): CardDrawing<object> {
  const { users, roles } = readIds(identities)
  const line = [...users.map((id) => `<@${id}>`), ...roles.map((id) => `<@&${id}>`)].join(' ')
  if (line === '') return drawing

  const body = { ...drawing.body, allowed_mentions: { parse: [], users, roles } }
  const { content, components = [] } = drawing.body as MessageBody
  if (content !== undefined) return { ...drawing, body: { ...body, content: `${line} ${content}` } }

  // The first component has the mark by which the message is found again, so the mentions follow the card.
  const display = { type: ComponentType.TextDisplay, content: line }
  return { ...drawing, body: { ...body, components: [...components, display] } }
}
