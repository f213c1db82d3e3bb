/**
 * Adds the mentions that make a Discord message notify users, such as whoever is on call. Our messages contain names
 * and logs that others control, so mentions are disabled by default and we only allow the listed IDs.
 */
import { ComponentType } from 'discord.js'
import type { Identity } from '../../core/roles.ts'
import type { CardDrawing } from './drawings.ts'

/** This many mentions and a title still fit into a message's 2000 characters. */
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
 * Adds mentions of users and roles to a rendered card. `allowed_mentions` lists exactly these, so that no other text
 * can notify anyone. Edits need the list too, because Discord rebuilds the message's mentions from it.
 */
export function withMentions(drawing: CardDrawing<object>, identities: readonly Identity[] = []): CardDrawing<object> {
  const { users, roles } = readIds(identities)
  const mentionText = [...users.map((id) => `<@${id}>`), ...roles.map((id) => `<@&${id}>`)].join(' ')
  if (mentionText === '') return drawing

  const body = { ...drawing.body, allowed_mentions: { parse: [], users, roles } }
  const { content, components = [] } = drawing.body as MessageBody
  if (content !== undefined) return { ...drawing, body: { ...body, content: `${mentionText} ${content}` } }

  // Put the mentions last, because the first component has the marker ID that we use to find the message again.
  const display = { type: ComponentType.TextDisplay, content: mentionText }
  return { ...drawing, body: { ...body, components: [...components, display] } }
}
